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
/** A cloud load balancer gets two minutes to add the canary backend, two to settle, and two for the first weight. */
const MAX_SETTLE_MS = 600_000;

const openRouterCase = async (context: Context, routerCase: RouterCase, namespace: string): Promise<Opened> => {
  const shop = await openIn(context, routerCase, namespace);
  return { one: routerCase, shop, before: await before(context, routerCase, shop) };
};

/** These cases have no traffic, so the release has no metrics. It waits only for a mocked status. */
const buildInputsWithoutMetrics = (
  routerCase: RouterCase,
  opened: Opened,
  version: string,
  weights: readonly number[],
): Inputs => ({
  ...inputsOf(routerCase, opened.shop, version),
  metrics: '',
  prometheus: '',
  weights: weights.join(', '),
  interval: '2s',
  drain: '1s',
});

const runReleaseWithoutTraffic = (
  context: Context,
  routerCase: RouterCase,
  opened: Opened,
  weights: readonly number[],
): Promise<ActionRun> =>
  beside(context, routerCase, opened.shop.namespace, async (journal, mockController) => {
    const run = await runAction(context, buildInputsWithoutMetrics(routerCase, opened, '2.0', weights));
    claimStatus(context, run, 'promoted', 'completed', 0);
    if (!isPromoted(run)) return run;
    claimJournal(
      context,
      journal,
      weights.map((weight) => weight / 100),
    );
    const { written, refused } = mockController.played();
    if (routerCase.plays !== undefined)
      context.claims.claim(
        'the statuses played are accepted',
        refused.length === 0 && written > 0,
        refused.length === 0 ? `${written} written` : refused,
      );
    return run;
  });

/** True if the route has this weight, and the saved state shows that the weight is confirmed and being held. */
const isBakingAtWeight = async (
  { kube }: Context,
  opened: Opened,
  journal: Journal,
  share: number,
): Promise<boolean> => {
  if (Math.abs(shareIn(journal.versions().at(-1)?.splits ?? []) - share) >= 0.0006) return false;
  const { body } = await kube.call('GET', storeOf(opened.shop.namespace));
  return textAt(JSON.parse(textAt(body, 'data', 'state') || 'null'), 'stage', 'name') === 'bake';
};

/** Aborts a release in the middle of a step, using only the command annotation. */
const runAbortedRelease = (
  context: Context,
  routerCase: RouterCase,
  opened: Opened,
  weight: number,
): Promise<ActionRun> =>
  beside(context, routerCase, opened.shop.namespace, async (journal) => {
    const inputs = { ...buildInputsWithoutMetrics(routerCase, opened, '3.0', [weight]), interval: '60s' };
    const action = startAction(inputs, context.github.url);
    const share = weight / 100;
    const weightHeld = context.kube.until(
      `${weight} % held`,
      () => isBakingAtWeight(context, opened, journal, share),
      MAX_SETTLE_MS,
    );
    const endedEarly = action.done.then((run) =>
      Promise.reject(new Error(`it ended before the weight: ${tailOf(run)}`)),
    );
    for (const promise of [weightHeld, endedEarly]) promise.catch(() => {}); // The promise that loses the race may still reject later.
    await Promise.race([weightHeld, endedEarly]);
    await annotate(context.kube, opened.shop.namespace, 'abort');
    const run = await action.done;
    claimStatus(context, run, 'aborted', 'aborted-by-user', 1);
    claimJournal(context, journal, [share]);
    return run;
  });

/** Plans the release, so that the API server validates each of its writes in a dry run. */
export const plannedCase = async (context: Context, routerCase: RouterCase, namespace: string): Promise<ActionRun> => {
  const opened = await openRouterCase(context, routerCase, namespace);
  const run = await beside(context, routerCase, namespace, () =>
    runAction(context, { ...buildInputsWithoutMetrics(routerCase, opened, '2.0', WEIGHTS), command: 'plan' }),
  );
  claimStatus(context, run, 'planned', 'planned', 0);
  const dryRunWrites = auditOf(context.stack.auditLog, opened.shop.user).filter(({ uri }) =>
    uri.includes('dryRun=All'),
  );
  const invalidWrites = dryRunWrites.filter(
    ({ uri, status }) => status >= 300 || !uri.includes('fieldValidation=Strict'),
  );
  const measured =
    invalidWrites.length === 0
      ? `${dryRunWrites.length} writes`
      : invalidWrites.map(({ uri, status }) => `${status} ${uri}`);
  context.claims.claim(
    'the API server would accept every write',
    invalidWrites.length === 0 && dryRunWrites.length > 0,
    measured,
  );
  await claimBack(context, opened, false);
  return run;
};

const runPromotionAndExpectRestored = async (context: Context, opened: Opened): Promise<ActionRun> => {
  const run = await runReleaseWithoutTraffic(context, opened.one, opened, WEIGHTS);
  if (!isPromoted(run)) return run;
  await claimPromoted(context, opened, STABLE, imageOf(STABLE, '2.0'));
  await claimBack(context, opened, true);
  return run;
};

const runAbortAndExpectRestored = async (context: Context, opened: Opened): Promise<ActionRun> => {
  const reopened = { ...opened, before: await before(context, opened.one, opened.shop) };
  const run = await runAbortedRelease(context, reopened.one, reopened, 20);
  await claimBack(context, reopened, false);
  claimStrict(context, reopened);
  return run;
};

/**
 * Releases against the real API server without a data plane. Checks the weights that are written, and that every change
 * is undone.
 */
export const schemaCase = async (context: Context, routerCase: RouterCase, namespace: string): Promise<ActionRun> => {
  const opened = await openRouterCase(context, routerCase, namespace);
  if (routerCase.isSlow === true) return runAbortAndExpectRestored(context, opened);
  const run = await runPromotionAndExpectRestored(context, opened);
  if (isPromoted(run)) await runAbortAndExpectRestored(context, opened);
  return run;
};
