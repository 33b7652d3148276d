import type { ActionRun, Inputs } from '../../harness/action.ts';
import { claimNoneLost, claimPromoted, claimShares, claimStatus, runAction } from '../../harness/case.ts';
import { heldUntilWritten } from '../../harness/held.ts';
import { imageOf } from '../../harness/objects.ts';
import { type Context, untilMeasured } from '../../harness/shop.ts';
import {
  type Answered,
  fits,
  lostSince,
  percent,
  shareOf,
  startTraffic,
  type Traffic,
  untilServed,
} from '../../harness/traffic.ts';
import { hostOf, type Plane, type RouterCase, STABLE } from './case.ts';
import { claimBack, claimJournal, claimStrict } from './claims.ts';
import { before, beside, inputsOf, isPromoted, type Opened, openIn } from './open.ts';

const WEIGHTS = { full: [5, 20, 50, 80], short: [5, 50] } as const;
const GOOD = '2.0';
const BAD = '3.0-bad20';

/** Users from now on, measured by Prometheus. */
const users = async (context: Context, plane: Plane, namespace: string): Promise<Traffic> => {
  const sender = plane.sender(hostOf(namespace));
  await untilServed(sender);
  const rps = context.full ? 200 : 50;
  const traffic = startTraffic({ sender, rps, seed: `${context.seed} ${namespace}` });
  await untilMeasured({ namespace }, plane.metric);
  return traffic;
};

const inputsFor = (opened: Opened, { metrics }: Plane, version: string): Inputs => ({
  ...inputsOf(opened.one, opened.shop, version),
  ...(metrics === undefined ? {} : { metrics }),
  drain: '2s',
});

/** The answers of stable and canary: beside others, weights are of what those two get. Others get what they always did. */
const besideOthers = ({ claims }: Context, { others }: Plane, answers: readonly Answered[]): readonly Answered[] => {
  if (others === undefined) return answers;
  const found = shareOf(answers, others.version, 0, Number.POSITIVE_INFINITY);
  const measured = `${percent(found.share)} of ${found.requests} requests`;
  claims.claim(`others get ${percent(others.share)} all the time`, fits(found, others.share), measured);
  return answers.filter(({ version }) => version !== others.version);
};

const good = (context: Context, opened: Opened, plane: Plane): Promise<ActionRun> =>
  beside(context, opened.one, opened.shop.namespace, async (journal) => {
    const asked = WEIGHTS[context.full ? 'full' : 'short'];
    const traffic = await users(context, plane, opened.shop.namespace);
    const inputs = { ...inputsFor(opened, plane, GOOD), weights: asked.join(', ') };
    const run = await runAction(context, { ...inputs, ...opened.one.inputs });
    const report = await traffic.end();
    const weights = asked.map((weight) => weight / 100);
    claimStatus(context, run, 'promoted', 'completed', 0);
    if (!isPromoted(run)) return run;
    claimNoneLost(context, report);
    claimShares(
      context,
      heldUntilWritten(context, opened.shop.user, opened.one.watched, journal.held()),
      besideOthers(context, plane, traffic.answers),
      GOOD,
      plane.expressed?.(weights) ?? weights,
    );
    if (opened.one.unit !== 'pods') claimJournal(context, journal, weights);
    await claimPromoted(context, opened, STABLE, imageOf(STABLE, GOOD));
    return run;
  });

/** Only the bad version's own failures may reach users, and only until it is rolled back. */
const bad = (context: Context, opened: Opened, plane: Plane): Promise<void> =>
  beside(context, opened.one, opened.shop.namespace, async () => {
    const traffic = await users(context, plane, opened.shop.namespace);
    const inputs = { ...inputsFor(opened, plane, BAD), weights: '20, 50', interval: '30s' };
    const run = await runAction(context, inputs);
    const report = await traffic.end();
    claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
    const others = lostSince(traffic.answers, 0, BAD);
    const count = others.length + report.notSent;
    context.claims.figure({ kind: 'requests', sent: report.sent, lost: count });
    const measured = `${count} others of ${report.sent} ${JSON.stringify(others.slice(0, 3))}`;
    context.claims.claim('only the bad version fails requests', count === 0, measured);
    context.claims.note('requests harmed', `${report.versions[BAD]?.non2xx ?? 0} of ${report.sent}`);
  });

/** With real users through a real data plane. */
export const planeCase = async (
  context: Context,
  one: RouterCase,
  plane: Plane,
  namespace: string,
): Promise<ActionRun> => {
  const shop = await openIn(context, one, namespace);
  const opened = { one, shop, before: await before(context, one, shop) };
  const run = await good(context, opened, plane);
  if (!isPromoted(run)) return run;
  await claimBack(context, opened, true);
  if (context.full) {
    const again = { ...opened, before: await before(context, one, shop) };
    await bad(context, again, plane);
    await claimBack(context, again, false);
  }
  claimStrict(context, opened);
  return run;
};
