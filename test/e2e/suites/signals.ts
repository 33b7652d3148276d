import {
  type ActionInputs,
  type ActionRun,
  formatLogTail,
  type RunningAction,
  startAction,
} from '../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus } from '../harness/case.ts';
import { isLostRequest, waitAndListLeftovers } from '../harness/crash-case.ts';
import { type CrashSite, listCrashSites } from '../harness/crash-points.ts';
import {
  APP_OBJECT_NAMES,
  getCurrentWeight,
  NEW_VERSION,
  prepareWatchedRelease,
  runPostStep,
  waitForFirstStepTraffic,
} from '../harness/interrupted.ts';
import {
  buildQuickReleaseInputs,
  type CrashAction,
  GOOD_RELEASE_SCENARIO,
  runThroughCrashProxy,
  runUndisturbedScenario,
  withWatchedCase,
} from '../harness/scene.ts';
import { createSemaphore, type Semaphore } from '../harness/semaphore.ts';
import type { SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatAlignedTable } from '../harness/table.ts';
import { formatSharePercent, isShareWithinTolerance, measureVersionShare } from '../harness/traffic.ts';

/** Few cases run at once, so that a measured case has most of the machine to itself. */
const MAX_CONCURRENT_CASES = 3;
/** With half of the traffic, the canary gets a request every 40 ms. */
const RPS = 50;
const LONG_STEP_INPUTS: ActionInputs = { weights: '50', interval: '60s' };
const SAMPLE_COUNT = 20;
/** These limits are twice the targets, because other processes may share the machine. */
const MAX_ROLLBACK_WRITE_MS = 600;
const MAX_TRAFFIC_RETURN_MS = 2000;
const MAX_POST_STEP_MS = 4 * 60_000;

/** Signals the action as a runner, a person or the system would. Resolves when the process has exited. */
type SignalSender = (action: RunningAction) => Promise<ActionRun>;

const createSingleSignalSender =
  (signal: NodeJS.Signals): SignalSender =>
  (action) => {
    action.kill(signal);
    return action.done;
  };

const SIGNAL_SENDERS: Readonly<Record<string, SignalSender>> = {
  runner: (action) => action.cancel(),
  sigterm: createSingleSignalSender('SIGTERM'),
  sighup: createSingleSignalSender('SIGHUP'),
  twice: (action) => {
    setTimeout(() => action.kill('SIGINT'), 200);
    return action.cancel();
  },
};

interface CancelLatency {
  /** The time from the signal until the API server received the write that returns traffic to stable. */
  readonly rollbackWriteMs: number;
  /** The time from the signal until the last request that reached the canary was sent. */
  readonly trafficMs: number;
}

/** Returns when the API server received the first successful HTTPRoute write after `since`. */
const findRouteWriteTime = ({ stack }: SuiteContext, user: string, since: number): number =>
  selectWriteEvents(readAuditEvents(stack.auditLog, user)).find(
    ({ resource, at, status }) => resource === 'httproutes' && at >= since && status < 300,
  )?.at ?? Number.NaN;

/** Signals the action in the middle of a step, and measures how fast traffic returns to stable. */
const runCancelDuringStep = async (
  context: SuiteContext,
  namespace: string,
  send: SignalSender,
): Promise<CancelLatency> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, namespace, RPS);
  const { opened, weights } = release;
  const inputs = { ...release.inputs, ...LONG_STEP_INPUTS };
  const action = startAction(inputs, context.github.url);
  await waitForFirstStepTraffic(context, action, release, 0.5);
  const signalledAt = Date.now();
  const mainRun = await send(action);
  const postRun = await runPostStep(context, inputs, mainRun);
  weights.stop();
  const report = await opened.traffic.end();
  // The runner kills the main step after ten seconds. The post step then finishes the rollback.
  expectRunStatus(context, mainRun.outputs['status'] === undefined ? postRun : mainRun, 'aborted', 'cancelled', 1);
  claims.claim(
    "the canary's weight is back at 0",
    getCurrentWeight(weights) === 0,
    formatSharePercent(getCurrentWeight(weights)),
  );
  expectNoLostRequests(context, report);
  await expectClusterRestored(context, opened, APP_OBJECT_NAMES);
  const lastCanaryRequestAt =
    opened.traffic.answers.findLast(({ version }) => version === NEW_VERSION)?.sentAt ?? Number.NaN;
  const rollbackWriteAt = findRouteWriteTime(context, opened.shop.user, signalledAt);
  return {
    rollbackWriteMs: Math.round(rollbackWriteAt - signalledAt),
    trafficMs: Math.round(lastCanaryRequestAt - signalledAt),
  };
};

const expectFastRollbackOnSignal = ({ claims, full }: SuiteContext, latencies: readonly CancelLatency[]): void => {
  const rollbackLatencies = latencies.map(({ rollbackWriteMs }) => rollbackWriteMs);
  const trafficLatencies = latencies.map(({ trafficMs }) => trafficMs);
  for (const ms of rollbackLatencies) claims.figure({ kind: 'latency', description: 'signal to rollback write', ms });
  for (const ms of trafficLatencies)
    claims.figure({ kind: 'latency', description: 'signal to last canary request', ms });
  claims.note("time from the signal to the rollback's route write", formatMedianAndRange(rollbackLatencies, 'ms'));
  claims.note('time from the signal to the last canary request', formatMedianAndRange(trafficLatencies, 'ms'));
  if (!full) return; // The short form has too few samples for a median.
  claims.claim(
    `the median time from the signal to the rollback's route write is at most ${MAX_ROLLBACK_WRITE_MS} ms`,
    computeSampleMedian(rollbackLatencies) <= MAX_ROLLBACK_WRITE_MS,
    formatMedianAndRange(rollbackLatencies, 'ms'),
  );
  claims.claim(
    `the median time from the signal to the last canary request is at most ${MAX_TRAFFIC_RETURN_MS} ms`,
    computeSampleMedian(trafficLatencies) <= MAX_TRAFFIC_RETURN_MS,
    formatMedianAndRange(trafficLatencies, 'ms'),
  );
};

/** The result of a cancel during one write, which is delayed for longer than the rollback takes. */
interface CancelledWriteResult {
  readonly site: CrashSite;
  readonly outcome: string;
  readonly postMs: number;
  readonly weight: number;
  readonly lost: number;
  readonly leftovers: readonly string[];
  readonly log: string;
}

const WRITE_DELAY_MS = 500;

const runCancelAtWrite = (context: SuiteContext, namespace: string, site: CrashSite): Promise<CancelledWriteResult> =>
  withWatchedCase(context, namespace, async (scene) => {
    const cancelAndDelay: CrashAction = async (action) => {
      action.cancel().catch(() => {}); // The process's exit is awaited elsewhere.
      await new Promise((resolve) => void setTimeout(resolve, WRITE_DELAY_MS));
      return 'alive' as const;
    };
    const { run, proxy } = await runThroughCrashProxy(
      context,
      scene,
      GOOD_RELEASE_SCENARIO,
      site.crash,
      cancelAndDelay,
    );
    const postStartedAt = Date.now();
    const postRun = await startAction(
      buildQuickReleaseInputs(scene.opened, GOOD_RELEASE_SCENARIO),
      context.github.url,
      run.state,
    ).done;
    const postMs = Date.now() - postStartedAt;
    const statuses = [run, postRun].map(({ outputs }) => outputs['status']).filter((status) => status !== undefined);
    const isOver = statuses.at(-1) !== 'halted';
    const leftovers = isOver ? await waitAndListLeftovers(context, scene) : [];
    await scene.opened.traffic.end();
    return {
      site,
      outcome: proxy.getCrash() === undefined ? 'not reached' : statuses.join(', '),
      postMs,
      weight: getCurrentWeight(scene.weights),
      lost: scene.opened.traffic.answers.filter(isLostRequest).length,
      leftovers,
      log: `${formatLogTail(run)} ⏎ ${formatLogTail(postRun)}`,
    };
  });

/**
 * Before the point of no return, traffic must be back on stable. After it, the new version must serve, from either
 * Deployment.
 */
const isSafeCancelResult = ({ site, outcome, weight, lost, leftovers, postMs }: CancelledWriteResult): boolean => {
  if (lost > 0 || leftovers.length > 0 || postMs > MAX_POST_STEP_MS) return false;
  const isRolledBack = outcome === 'aborted' && weight === 0;
  const isForward = outcome === 'halted' || (outcome === 'promoted' && weight === 0);
  if (site.isPastPointOfNoReturn === null) return isRolledBack || isForward;
  return site.isPastPointOfNoReturn ? isForward : isRolledBack;
};

/** Returns a point before the first write of each stage, and a point within each stage that only waits. */
const discoverCancelPoints = async (context: SuiteContext): Promise<readonly CrashSite[]> => {
  const { proxy } = await runUndisturbedScenario(context, 'signal-none', GOOD_RELEASE_SCENARIO);
  return listCrashSites(GOOD_RELEASE_SCENARIO.name, proxy.writes).filter(({ crash }) => crash.when !== 'after');
};

const TABLE_HEADER = ['cancelled at', 'status', 'final weight', 'leftovers', 'lost', 'post step'];

const formatCancelRow = ({
  site,
  outcome,
  weight,
  leftovers,
  lost,
  postMs,
}: CancelledWriteResult): readonly string[] => [
  site.name,
  outcome,
  formatSharePercent(weight),
  `${leftovers.length}`,
  `${lost}`,
  `${(postMs / 1000).toFixed(1)} s`,
];

const runCancelInEveryStage = async (context: SuiteContext, gate: Semaphore): Promise<void> => {
  const places = await discoverCancelPoints(context);
  const rows = await Promise.all(
    places.map((place, index) =>
      runWithSemaphore(gate, () => runCancelAtWrite(context, `signal-at-${index + 1}`, place)),
    ),
  );
  const unsafeRows = rows.filter((row) => !isSafeCancelResult(row));
  const { claims } = context;
  for (const row of unsafeRows) claims.note(row.site.name, `${row.leftovers.join(', ')} ${row.log}`);
  const label = 'a cancel in any stage rolls back before the point of no return, and keeps the new version after it';
  claims.claim(label, unsafeRows.length === 0, `${rows.length} stages, ${unsafeRows.length} unsafe`);
  claims.print(`\n${formatAlignedTable([TABLE_HEADER, ...rows.map(formatCancelRow)])}\n`);
};

/** With `on-cancel: keep`, a cancelled rollout pauses, and the canary keeps its traffic. */
const runOnCancelKeepCase = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, 'signal-keep', RPS);
  const { opened, weights } = release;
  const inputs: ActionInputs = { ...release.inputs, ...LONG_STEP_INPUTS, 'on-cancel': 'keep' };
  const action = startAction(inputs, context.github.url);
  await waitForFirstStepTraffic(context, action, release, 0.5);
  const mainRun = await action.cancel();
  const postRun = await runPostStep(context, inputs, mainRun);
  expectRunStatus(context, mainRun, 'paused', 'cancelled', 0);
  const from = Date.now();
  await context.kube.until(
    '150 responses after the cancel',
    async () => opened.traffic.answers.filter(({ sentAt }) => sentAt > from).length > 150,
  );
  const share = measureVersionShare(opened.traffic.answers, NEW_VERSION, from, Date.now());
  claims.claim(
    'on-cancel: keep: the canary keeps 50% of the traffic',
    isShareWithinTolerance(share, 0.5),
    `${formatSharePercent(share.share)} of ${share.requests}`,
  );
  claims.claim('on-cancel: keep: the post step exits with 0', postRun.exitCode === 0, formatLogTail(postRun));
  const { namespace, kubeconfig } = opened.shop;
  const abort: ActionInputs = { ...release.inputs, command: 'abort', deployment: 'checkout', namespace, kubeconfig };
  expectRunStatus(context, await startAction(abort, context.github.url).done, 'aborted', 'aborted-by-user', 1);
  weights.stop();
  expectNoLostRequests(context, await opened.traffic.end());
  await expectClusterRestored(context, opened, APP_OBJECT_NAMES);
};

const runWithSemaphore = async <T>(gate: Semaphore, task: () => Promise<T>): Promise<T> => {
  const freeSlot = await gate.enter();
  return task().finally(freeSlot);
};

/** The full form runs alone, because it measures latencies. */
export const signalsSuite: E2eSuite = {
  name: 'signals',
  title: 'SIGINT, SIGTERM or SIGHUP returns traffic to stable quickly, in any stage before the point of no return',
  runsAlone: 'full',
  run: async (context) => {
    const gate = createSemaphore(MAX_CONCURRENT_CASES);
    const sends = context.full ? Object.keys(SIGNAL_SENDERS) : ['runner'];
    const names = sends.flatMap((name) =>
      Array.from(
        { length: context.full && name === 'runner' ? SAMPLE_COUNT : 1 },
        (_, index) => `${name}-${index + 1}`,
      ),
    );
    const latencies = await Promise.all(
      names.map((name) =>
        runWithSemaphore(gate, () =>
          runCancelDuringStep(
            context,
            `signal-${name}`,
            SIGNAL_SENDERS[name.replace(/-\d+$/, '')] ?? createSingleSignalSender('SIGINT'),
          ),
        ),
      ),
    );
    expectFastRollbackOnSignal(context, latencies);
    if (context.full)
      await Promise.all([
        runWithSemaphore(gate, () => runOnCancelKeepCase(context)),
        runCancelInEveryStage(context, gate),
      ]);
  },
};
