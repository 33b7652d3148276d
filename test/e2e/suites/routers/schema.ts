import type { ActionInputs } from '../../harness/action.ts';
import { type ActionRun, formatLogTail, startAction } from '../../harness/action.ts';
import { readAuditEvents } from '../../harness/audit.ts';
import { expectRunStatus, expectStablePromoted, runActionOnStack } from '../../harness/case.ts';
import { annotateStateWithCommand, getStateConfigMapPath } from '../../harness/command.ts';
import { getStringAtPath } from '../../harness/json.ts';
import { buildImageRef } from '../../harness/objects.ts';
import type { SuiteContext } from '../../harness/shop.ts';
import { expectAtomicWeightChanges, expectRouterObjectsRestored, expectStrictlyValidatedWrites } from './assertions.ts';
import { type RouterCase, STABLE_NAME } from './case.ts';
import { computeCommonCanaryShare, type SplitJournal } from './journal.ts';
import {
  buildRouterCaseInputs,
  deployRouterCase,
  isRunPromoted,
  type OpenedRouterCase,
  runWithSplitJournal,
  snapshotRouterCase,
} from './open.ts';

const WEIGHTS = [5, 20, 50, 80];
/** A cloud load balancer gets two minutes to add the canary backend, two to settle, and two for the first weight. */
const MAX_SETTLE_MS = 600_000;

const openRouterCase = async (
  context: SuiteContext,
  routerCase: RouterCase,
  namespace: string,
): Promise<OpenedRouterCase> => {
  const shop = await deployRouterCase(context, routerCase, namespace);
  return { routerCase, shop, before: await snapshotRouterCase(context, routerCase, shop) };
};

/** These cases have no traffic, so the release has no metrics. It waits only for a mocked status. */
const buildInputsWithoutMetrics = (
  routerCase: RouterCase,
  opened: OpenedRouterCase,
  version: string,
  weights: readonly number[],
): ActionInputs => ({
  ...buildRouterCaseInputs(routerCase, opened.shop, version),
  metrics: '',
  prometheus: '',
  weights: weights.join(', '),
  interval: '2s',
  drain: '1s',
});

const runReleaseWithoutTraffic = (
  context: SuiteContext,
  routerCase: RouterCase,
  opened: OpenedRouterCase,
  weights: readonly number[],
): Promise<ActionRun> =>
  runWithSplitJournal(context, routerCase, opened.shop.namespace, async (journal, mockController) => {
    const run = await runActionOnStack(context, buildInputsWithoutMetrics(routerCase, opened, '2.0', weights));
    expectRunStatus(context, run, 'promoted', 'completed', 0);
    if (!isRunPromoted(run)) return run;
    expectAtomicWeightChanges(
      context,
      journal,
      weights.map((weight) => weight / 100),
    );
    const { written, refused } = mockController.statusWrites();
    if (routerCase.mockStatus !== undefined)
      context.claims.claim(
        "the API server accepts the mock controller's status updates",
        refused.length === 0 && written > 0,
        refused.length === 0 ? `${written} written` : refused,
      );
    return run;
  });

/** True if the route has this weight, and the saved state shows that the weight is confirmed and being held. */
const isBakingAtWeight = async (
  { kube }: SuiteContext,
  opened: OpenedRouterCase,
  journal: SplitJournal,
  share: number,
): Promise<boolean> => {
  if (Math.abs(computeCommonCanaryShare(journal.versions().at(-1)?.splits ?? []) - share) >= 0.0006) return false;
  const { body } = await kube.call('GET', getStateConfigMapPath(opened.shop.namespace));
  return getStringAtPath(JSON.parse(getStringAtPath(body, 'data', 'state') || 'null'), 'stage', 'name') === 'bake';
};

/** Aborts a release in the middle of a step, using only the command annotation. */
const runAbortedRelease = (
  context: SuiteContext,
  routerCase: RouterCase,
  opened: OpenedRouterCase,
  weight: number,
): Promise<ActionRun> =>
  runWithSplitJournal(context, routerCase, opened.shop.namespace, async (journal) => {
    const inputs = { ...buildInputsWithoutMetrics(routerCase, opened, '3.0', [weight]), interval: '60s' };
    const action = startAction(inputs, context.github.url);
    const share = weight / 100;
    const weightHeld = context.kube.until(
      `the bake stage at weight ${weight}%`,
      () => isBakingAtWeight(context, opened, journal, share),
      MAX_SETTLE_MS,
    );
    const endedEarly = action.done.then((run) =>
      Promise.reject(new Error(`the action exited before it reached the weight: ${formatLogTail(run)}`)),
    );
    for (const promise of [weightHeld, endedEarly]) promise.catch(() => {}); // The promise that loses the race may still reject later.
    await Promise.race([weightHeld, endedEarly]);
    await annotateStateWithCommand(context.kube, opened.shop.namespace, 'abort');
    const run = await action.done;
    expectRunStatus(context, run, 'aborted', 'aborted-by-user', 1);
    expectAtomicWeightChanges(context, journal, [share]);
    return run;
  });

/** Plans the release, so that the API server validates each of its writes in a dry run. */
export const runPlannedRouterCase = async (
  context: SuiteContext,
  routerCase: RouterCase,
  namespace: string,
): Promise<ActionRun> => {
  const opened = await openRouterCase(context, routerCase, namespace);
  const run = await runWithSplitJournal(context, routerCase, namespace, () =>
    runActionOnStack(context, { ...buildInputsWithoutMetrics(routerCase, opened, '2.0', WEIGHTS), command: 'plan' }),
  );
  expectRunStatus(context, run, 'planned', 'planned', 0);
  const dryRunWrites = readAuditEvents(context.stack.auditLog, opened.shop.user).filter(({ uri }) =>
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
    'the API server accepts every write in a strict dry run',
    invalidWrites.length === 0 && dryRunWrites.length > 0,
    measured,
  );
  await expectRouterObjectsRestored(context, opened, false);
  return run;
};

const runPromotionAndExpectRestored = async (context: SuiteContext, opened: OpenedRouterCase): Promise<ActionRun> => {
  const run = await runReleaseWithoutTraffic(context, opened.routerCase, opened, WEIGHTS);
  if (!isRunPromoted(run)) return run;
  await expectStablePromoted(context, opened, STABLE_NAME, buildImageRef(STABLE_NAME, '2.0'));
  await expectRouterObjectsRestored(context, opened, true);
  return run;
};

const runAbortAndExpectRestored = async (context: SuiteContext, opened: OpenedRouterCase): Promise<ActionRun> => {
  const reopened = { ...opened, before: await snapshotRouterCase(context, opened.routerCase, opened.shop) };
  const run = await runAbortedRelease(context, reopened.routerCase, reopened, 20);
  await expectRouterObjectsRestored(context, reopened, false);
  expectStrictlyValidatedWrites(context, reopened);
  return run;
};

/**
 * Releases against the real API server without a data plane. Checks the weights that are written, and that every change
 * is undone.
 */
export const runSchemaOnlyCase = async (
  context: SuiteContext,
  routerCase: RouterCase,
  namespace: string,
): Promise<ActionRun> => {
  const opened = await openRouterCase(context, routerCase, namespace);
  if (routerCase.isSlow === true) return runAbortAndExpectRestored(context, opened);
  const run = await runPromotionAndExpectRestored(context, opened);
  if (isRunPromoted(run)) await runAbortAndExpectRestored(context, opened);
  return run;
};
