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
const GOOD_VERSION = '2.0';
const BAD_VERSION = '3.0-bad20';

/** Starts traffic through the data plane, and waits until Prometheus has measured it. */
const startDataPlaneTraffic = async (context: Context, plane: Plane, namespace: string): Promise<Traffic> => {
  const sender = plane.sender(hostOf(namespace));
  await untilServed(sender);
  const rps = context.full ? 200 : 50;
  const traffic = startTraffic({ sender, rps, seed: `${context.seed} ${namespace}` });
  await untilMeasured({ namespace }, plane.metric);
  return traffic;
};

const buildDataPlaneInputs = (opened: Opened, { metrics }: Plane, version: string): Inputs => ({
  ...inputsOf(opened.one, opened.shop, version),
  ...(metrics === undefined ? {} : { metrics }),
  drain: '2s',
});

/**
 * Asserts that another backend in the split keeps its share. Returns only the responses of stable and the canary,
 * because the weights divide those.
 */
const checkAndExcludeOtherBackend = (
  { claims }: Context,
  { others }: Plane,
  answers: readonly Answered[],
): readonly Answered[] => {
  if (others === undefined) return answers;
  const otherShare = shareOf(answers, others.version, 0, Number.POSITIVE_INFINITY);
  const measured = `${percent(otherShare.share)} of ${otherShare.requests} requests`;
  claims.claim(`others get ${percent(others.share)} all the time`, fits(otherShare, others.share), measured);
  return answers.filter(({ version }) => version !== others.version);
};

const runGoodDataPlaneRelease = (context: Context, opened: Opened, plane: Plane): Promise<ActionRun> =>
  beside(context, opened.one, opened.shop.namespace, async (journal) => {
    const requestedWeights = WEIGHTS[context.full ? 'full' : 'short'];
    const traffic = await startDataPlaneTraffic(context, plane, opened.shop.namespace);
    const inputs = { ...buildDataPlaneInputs(opened, plane, GOOD_VERSION), weights: requestedWeights.join(', ') };
    const run = await runAction(context, { ...inputs, ...opened.one.inputs });
    const report = await traffic.end();
    const weights = requestedWeights.map((weight) => weight / 100);
    claimStatus(context, run, 'promoted', 'completed', 0);
    if (!isPromoted(run)) return run;
    claimNoneLost(context, report);
    claimShares(
      context,
      heldUntilWritten(context, opened.shop.user, opened.one.watched, journal.held()),
      checkAndExcludeOtherBackend(context, plane, traffic.answers),
      GOOD_VERSION,
      plane.expressed?.(weights) ?? weights,
    );
    if (opened.one.unit !== 'pods') claimJournal(context, journal, weights);
    await claimPromoted(context, opened, STABLE, imageOf(STABLE, GOOD_VERSION));
    return run;
  });

/** Only the bad version's own failures may reach users, and only until it is rolled back. */
const runBadDataPlaneRelease = (context: Context, opened: Opened, plane: Plane): Promise<void> =>
  beside(context, opened.one, opened.shop.namespace, async () => {
    const traffic = await startDataPlaneTraffic(context, plane, opened.shop.namespace);
    const inputs = { ...buildDataPlaneInputs(opened, plane, BAD_VERSION), weights: '20, 50', interval: '30s' };
    const run = await runAction(context, inputs);
    const report = await traffic.end();
    claimStatus(context, run, 'rolled-back', 'metric-failed', 1);
    const lostRequests = lostSince(traffic.answers, 0, BAD_VERSION);
    const lostCount = lostRequests.length + report.notSent;
    context.claims.figure({ kind: 'requests', sent: report.sent, lost: lostCount });
    const measured = `${lostCount} others of ${report.sent} ${JSON.stringify(lostRequests.slice(0, 3))}`;
    context.claims.claim('only the bad version fails requests', lostCount === 0, measured);
    context.claims.note('requests harmed', `${report.versions[BAD_VERSION]?.non2xx ?? 0} of ${report.sent}`);
  });

/** Releases a router case with real traffic through a real data plane. */
export const planeCase = async (
  context: Context,
  routerCase: RouterCase,
  plane: Plane,
  namespace: string,
): Promise<ActionRun> => {
  const shop = await openIn(context, routerCase, namespace);
  const opened = { one: routerCase, shop, before: await before(context, routerCase, shop) };
  const run = await runGoodDataPlaneRelease(context, opened, plane);
  if (!isPromoted(run)) return run;
  await claimBack(context, opened, true);
  if (context.full) {
    const reopened = { ...opened, before: await before(context, routerCase, shop) };
    await runBadDataPlaneRelease(context, reopened, plane);
    await claimBack(context, reopened, false);
  }
  claimStrict(context, opened);
  return run;
};
