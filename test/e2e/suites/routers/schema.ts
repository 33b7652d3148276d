import type { Inputs } from '../../harness/action.ts';
import { type ActionRun, startAction, tailOf } from '../../harness/action.ts';
import { auditOf } from '../../harness/audit.ts';
import { claimPromoted, claimStatus, runAction } from '../../harness/case.ts';
import { annotate, storeOf } from '../../harness/command.ts';
import { textAt } from '../../harness/json.ts';
import { imageOf } from '../../harness/objects.ts';
import type { Context } from '../../harness/shop.ts';
import { type RouterCase, STABLE } from './case.ts';
import { claimBack, claimJournal, claimStrict } from './claims.ts';
import { type Journal, shareIn } from './journal.ts';
import { before, beside, inputsOf, isPromoted, type Opened, openIn } from './open.ts';

const WEIGHTS = [5, 20, 50, 80];
/** A cloud's load balancer is given two minutes for an entry, two for it to stand, and two for the first weight. */
const LONGEST_SETTLE_MS = 600_000;

const openOne = async (context: Context, one: RouterCase, namespace: string): Promise<Opened> => {
  const shop = await openIn(context, one, namespace);
  return { one, shop, before: await before(context, one, shop) };
};

/** Nobody sends requests here: nothing is measured, and no status but a played one is waited for. */
const quick = (one: RouterCase, opened: Opened, version: string, weights: readonly number[]): Inputs => ({
  ...inputsOf(one, opened.shop, version),
  metrics: '',
  prometheus: '',
  weights: weights.join(', '),
  interval: '2s',
  drain: '1s',
});

const release = (context: Context, one: RouterCase, opened: Opened, weights: readonly number[]): Promise<ActionRun> =>
  beside(context, one, opened.shop.namespace, async (journal, player) => {
    const run = await runAction(context, quick(one, opened, '2.0', weights));
    claimStatus(context, run, 'promoted', 'completed', 0);
    if (!isPromoted(run)) return run;
    claimJournal(
      context,
      journal,
      weights.map((weight) => weight / 100),
    );
    const { written, refused } = player.played();
    if (one.plays !== undefined)
      context.claims.claim(
        'the statuses played are accepted',
        refused.length === 0 && written > 0,
        refused.length === 0 ? `${written} written` : refused,
      );
    return run;
  });

/** Whether the weight is there, and the saved state says that it is verified and held. */
const isHeld = async ({ kube }: Context, opened: Opened, journal: Journal, share: number): Promise<boolean> => {
  if (Math.abs(shareIn(journal.versions().at(-1)?.splits ?? []) - share) >= 0.0006) return false;
  const { body } = await kube.call('GET', storeOf(opened.shop.namespace));
  return textAt(JSON.parse(textAt(body, 'data', 'state') || 'null'), 'stage', 'name') === 'bake';
};

/** Ended by a person in the middle of a step, with nothing but an annotation. */
const aborted = (context: Context, one: RouterCase, opened: Opened, weight: number): Promise<ActionRun> =>
  beside(context, one, opened.shop.namespace, async (journal) => {
    const inputs = { ...quick(one, opened, '3.0', [weight]), interval: '60s' };
    const action = startAction(inputs, context.github.url);
    const share = weight / 100;
    const held = context.kube.until(
      `${weight} % held`,
      () => isHeld(context, opened, journal, share),
      LONGEST_SETTLE_MS,
    );
    const early = action.done.then((run) => Promise.reject(new Error(`it ended before the weight: ${tailOf(run)}`)));
    for (const late of [held, early]) late.catch(() => {}); // One of them comes too late.
    await Promise.race([held, early]);
    await annotate(context.kube, opened.shop.namespace, 'abort');
    const run = await action.done;
    claimStatus(context, run, 'aborted', 'aborted-by-user', 1);
    claimJournal(context, journal, [share]);
    return run;
  });

/** Every write of the release is sent to the API server, which checks it and carries nothing out. */
export const plannedCase = async (context: Context, one: RouterCase, namespace: string): Promise<ActionRun> => {
  const opened = await openOne(context, one, namespace);
  const run = await beside(context, one, namespace, () =>
    runAction(context, { ...quick(one, opened, '2.0', WEIGHTS), command: 'plan' }),
  );
  claimStatus(context, run, 'planned', 'planned', 0);
  const dry = auditOf(context.stack.auditLog, opened.shop.user).filter(({ uri }) => uri.includes('dryRun=All'));
  const refused = dry.filter(({ uri, status }) => status >= 300 || !uri.includes('fieldValidation=Strict'));
  const measured = refused.length === 0 ? `${dry.length} writes` : refused.map(({ uri, status }) => `${status} ${uri}`);
  context.claims.claim('the API server would accept every write', refused.length === 0 && dry.length > 0, measured);
  await claimBack(context, opened, false);
  return run;
};

const whole = async (context: Context, opened: Opened): Promise<ActionRun> => {
  const run = await release(context, opened.one, opened, WEIGHTS);
  if (!isPromoted(run)) return run;
  await claimPromoted(context, opened, STABLE, imageOf(STABLE, '2.0'));
  await claimBack(context, opened, true);
  return run;
};

const stopped = async (context: Context, opened: Opened): Promise<ActionRun> => {
  const again = { ...opened, before: await before(context, opened.one, opened.shop) };
  const run = await aborted(context, again.one, again, 20);
  await claimBack(context, again, false);
  claimStrict(context, again);
  return run;
};

/** On the real API server, with nobody behind the objects: what is written, and that all of it is taken back. */
export const schemaCase = async (context: Context, one: RouterCase, namespace: string): Promise<ActionRun> => {
  const opened = await openOne(context, one, namespace);
  if (one.isSlow === true) return stopped(context, opened);
  const run = await whole(context, opened);
  if (isPromoted(run)) await stopped(context, opened);
  return run;
};
