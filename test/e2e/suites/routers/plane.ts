import type { ActionInputs, ActionRun } from '../../harness/action.ts';
import {
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  expectTrafficSplits,
  ROUTE_SETTLE_MS,
  runActionOnStack,
} from '../../harness/case.ts';
import { buildImageRef } from '../../harness/objects.ts';
import { type SuiteContext, waitForPrometheusSamples, waitForRouterSamples } from '../../harness/shop.ts';
import {
  formatSharePercent,
  isShareWithinTolerance,
  listLostRequestsSince,
  measureVersionShare,
  startUserTraffic,
  type UserResponse,
  type UserTraffic,
  waitUntilAppResponds,
} from '../../harness/traffic.ts';
import { clipWeightSpansAtWrites } from '../../harness/weight-spans.ts';
import type { LoadReport } from '../../stack/tally.ts';
import { expectAtomicWeightChanges, expectRouterObjectsRestored, expectStrictlyValidatedWrites } from './assertions.ts';
import { getShopHost, type RouterCase, type RouterDataPlane, STABLE_NAME } from './case.ts';
import {
  buildRouterCaseInputs,
  deployRouterCase,
  isRunPromoted,
  type OpenedRouterCase,
  runWithSplitJournal,
  snapshotRouterCase,
} from './open.ts';

const WEIGHTS = { full: [5, 20, 50, 80], short: [5, 50] } as const;
const GOOD_VERSION = '2.0';
const BAD_VERSION = '3.0-bad20';

/** Starts traffic through the data plane, and waits until Prometheus has measured it. */
export const startDataPlaneTraffic = async (
  context: SuiteContext,
  plane: RouterDataPlane,
  namespace: string,
): Promise<UserTraffic> => {
  const sender = plane.sender(getShopHost(namespace));
  await waitUntilAppResponds(sender, plane.others?.version);
  const rps = context.full ? 200 : 50;
  const traffic = startUserTraffic({ sender, rps, seed: `${context.seed} ${namespace}` });
  if (plane.series === undefined) await waitForPrometheusSamples({ namespace }, plane.metric);
  else await waitForRouterSamples(context, plane.series(namespace));
  return traffic;
};

export const buildDataPlaneInputs = (
  opened: OpenedRouterCase,
  { metrics }: RouterDataPlane,
  version: string,
): ActionInputs => ({
  ...buildRouterCaseInputs(opened.routerCase, opened.shop, version),
  ...(metrics === undefined ? {} : { metrics }),
  drain: '2s',
});

/**
 * Asserts that another backend in the split keeps its share. Returns only the responses of stable and the canary,
 * because the weights divide those.
 */
const checkAndExcludeOtherBackend = (
  { claims }: SuiteContext,
  { others }: RouterDataPlane,
  answers: readonly UserResponse[],
): readonly UserResponse[] => {
  if (others === undefined) return answers;
  const otherShare = measureVersionShare(answers, others.version, 0, Number.POSITIVE_INFINITY);
  const measured = `${formatSharePercent(otherShare.share)} of ${otherShare.requests} requests`;
  claims.claim(
    `the other backend keeps its ${formatSharePercent(others.share)} share of requests`,
    isShareWithinTolerance(otherShare, others.share),
    measured,
  );
  return answers.filter(({ version }) => version !== others.version);
};

export const runGoodDataPlaneRelease = (
  context: SuiteContext,
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
): Promise<ActionRun> =>
  runWithSplitJournal(context, opened.routerCase, opened.shop.namespace, async (journal) => {
    const requestedWeights = WEIGHTS[context.full ? 'full' : 'short'];
    const traffic = await startDataPlaneTraffic(context, plane, opened.shop.namespace);
    const inputs = { ...buildDataPlaneInputs(opened, plane, GOOD_VERSION), weights: requestedWeights.join(', ') };
    const run = await runActionOnStack(context, { ...inputs, ...opened.routerCase.inputs });
    const report = await traffic.end();
    const weights = requestedWeights.map((weight) => weight / 100);
    expectRunStatus(context, run, 'promoted', 'completed', 0);
    if (!isRunPromoted(run)) return run;
    expectNoLostRequests(context, report);
    expectTrafficSplits(
      context,
      clipWeightSpansAtWrites(context, opened.shop.user, opened.routerCase.watched, journal.held()),
      checkAndExcludeOtherBackend(context, plane, traffic.answers),
      GOOD_VERSION,
      plane.expressed?.(weights) ?? weights,
      plane.lagMs,
    );
    if (opened.routerCase.unit !== 'pods') expectAtomicWeightChanges(context, journal, weights, plane.primingWeights);
    await expectStablePromoted(context, opened, STABLE_NAME, buildImageRef(STABLE_NAME, GOOD_VERSION));
    return run;
  });

/**
 * Asserts that the proxy loses no request in a release that is rolled back. A rollback does not pass through the priming
 * weight, so Envoy Gateway may answer 500 at that moment, as the docs say. The figure counts those requests too.
 */
export const expectNoLossBesideRollback = (
  { claims }: SuiteContext,
  plane: RouterDataPlane,
  responses: readonly UserResponse[],
  { sent, notSent }: LoadReport,
  canaryVersion: string,
): void => {
  const lost = listLostRequestsSince(responses, 0, BAD_VERSION);
  const rolledBackAt = responses.findLast(({ version }) => version === canaryVersion)?.sentAt ?? 0;
  const isRemovedCluster = ({ code, sentAt }: UserResponse): boolean =>
    plane.hasClusterPerVersion === true && code === 500 && Math.abs(sentAt - rolledBackAt) < ROUTE_SETTLE_MS;
  claims.figure({ kind: 'requests', sent, lost: lost.length + notSent });
  const measured = `${lost.length + notSent} of ${sent} requests ${JSON.stringify(lost.slice(0, 3))}`;
  const exception = plane.hasClusterPerVersion !== true ? '' : ', except at the moment of the rollback';
  claims.claim(`the proxy loses no request${exception}`, notSent === 0 && lost.every(isRemovedCluster), measured);
};

/** Only the bad version's own failures may reach users, and only until it is rolled back. */
export const runBadDataPlaneRelease = (
  context: SuiteContext,
  opened: OpenedRouterCase,
  plane: RouterDataPlane,
): Promise<ActionRun> =>
  runWithSplitJournal(context, opened.routerCase, opened.shop.namespace, async () => {
    const traffic = await startDataPlaneTraffic(context, plane, opened.shop.namespace);
    const inputs = { ...buildDataPlaneInputs(opened, plane, BAD_VERSION), weights: '20, 50', interval: '30s' };
    const run = await runActionOnStack(context, inputs);
    const report = await traffic.end();
    expectRunStatus(context, run, 'rolled-back', 'metric-failed', 1);
    expectNoLossBesideRollback(context, plane, traffic.answers, report, BAD_VERSION);
    context.claims.note('failed canary requests', `${report.versions[BAD_VERSION]?.non2xx ?? 0} of ${report.sent}`);
    return run;
  });

/** Releases a router case with real traffic through a real data plane. */
export const runDataPlaneCase = async (
  context: SuiteContext,
  routerCase: RouterCase,
  plane: RouterDataPlane,
  namespace: string,
): Promise<ActionRun> => {
  const shop = await deployRouterCase(context, routerCase, namespace);
  const opened = { routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) };
  const run = await runGoodDataPlaneRelease(context, opened, plane);
  if (!isRunPromoted(run)) return run;
  await expectRouterObjectsRestored(context, opened, true);
  if (context.full) {
    const reopened = { ...opened, before: await snapshotRouterCase(context, routerCase, shop) };
    await runBadDataPlaneRelease(context, reopened, plane);
    await expectRouterObjectsRestored(context, reopened, false);
  }
  expectStrictlyValidatedWrites(context, opened);
  return run;
};
