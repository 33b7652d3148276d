import { setTimeout as sleep } from 'node:timers/promises';
import { type FaultProxy, startFaultProxy } from '../harness/fault-proxy.ts';
import { createFaultInjector, type FaultInjection, type FaultInjector, type InjectionRecord } from './inject.ts';
import { createPhaseTracker, type FaultPhase } from './moments.ts';
import type { FaultEnvironment, FaultRunHandle, FaultRunOutcome, FaultRunRequest, StableStatus } from './world.ts';

/** A release, with the faults to inject into it. */
export interface FaultTrial {
  readonly tag: string;
  readonly injections: readonly FaultInjection[];
  readonly gitHubIsDead: boolean;
}

export interface TrialResult {
  readonly trial: FaultTrial;
  readonly ended: FaultRunOutcome;
  /** True if a run hit the trial's timeout and was killed. */
  readonly isTooLong: boolean;
  readonly before: StableStatus;
  /** The outcome of the recovery run, which releases another version. Null if the first run needed no recovery. */
  readonly recoveryRun: FaultRunOutcome | null;
  readonly injected: readonly InjectionRecord[];
  readonly after: StableStatus;
  readonly weight: number;
  readonly leftovers: readonly string[];
  readonly sent: number;
  readonly lost: number;
  readonly lostText: string;
  /**
   * The time from the first fault until the canary's weight returned to 0. Null if the release was promoted, or if
   * either event did not happen.
   */
  readonly safeAfterMs: number | null;
}

/** Allows for a stage's 60 s timeout, the 30 s Lease, and stalled requests. */
const RUN_TIMEOUT_MS = 180_000;

const isBadTag = (tag: string): boolean => tag.includes('bad');

/** Returns the tag of a good version to release after the trial's version. */
const getNextGoodTag = ({ tag }: FaultTrial): string => `${tag.replace(/-bad\d*/, '')}-next`;

const waitForRunOrKill = async (
  running: FaultRunHandle,
): Promise<{ readonly ended: FaultRunOutcome; readonly isTooLong: boolean }> => {
  const state = { isTooLong: false };
  const timer = setTimeout(() => {
    state.isTooLong = true;
    running.kill();
  }, RUN_TIMEOUT_MS);
  try {
    return { ended: await running.done, ...state };
  } finally {
    clearTimeout(timer);
  }
};

/** True if the run was killed, halted or paused, so that another run must put the traffic back on stable. */
const needsRecoveryRun = ({ status }: FaultRunOutcome): boolean =>
  status === '' || status === 'halted' || status === 'paused';

interface Proxies {
  readonly api: FaultProxy;
  readonly metrics: FaultProxy;
}

const buildRunRequest = (
  world: FaultEnvironment,
  { api, metrics }: Proxies,
  trial: FaultTrial,
  tag: string,
): FaultRunRequest => ({
  image: world.imageOf(tag),
  kubeconfig: world.kubeconfig(api.url),
  prometheus: metrics.url,
  gitHubIsDead: trial.gitHubIsDead,
});

interface ActiveTrial {
  readonly running: FaultRunHandle;
  readonly injector: FaultInjector;
  readonly proxies: Proxies;
  /** Ends the faults. They apply only to the first run, and not to the recovery run. */
  readonly endFaults: () => Promise<void>;
}

const startTrial = async (world: FaultEnvironment, trial: FaultTrial): Promise<ActiveTrial> => {
  const phaseListener: { enter: (moment: FaultPhase) => void } = { enter: () => {} };
  const phaseTracker = createPhaseTracker((moment) => phaseListener.enter(moment));
  const proxies = {
    api: await startFaultProxy({ ...world.api, onRequest: phaseTracker.see }),
    metrics: await startFaultProxy(world.metrics),
  };
  const injector = createFaultInjector(trial.injections, proxies);
  const running = world.start(buildRunRequest(world, proxies, trial, trial.tag));
  phaseListener.enter = injector.enter;
  phaseListener.enter('checking');
  const endFaults = (): Promise<void> => {
    phaseListener.enter = () => {};
    return injector.clear();
  };
  return { running, injector, proxies, endFaults };
};

const findFirstFaultTime = (injected: readonly InjectionRecord[]): number | null =>
  injected.reduce<number | null>(
    (first, { startedAt }) => (startedAt === null ? first : Math.min(first ?? startedAt, startedAt)),
    null,
  );

/** User traffic follows a route change with a short delay. */
const TRAFFIC_SETTLE_MS = 300;

/** Runs one release with its faults to the end. If it is left unfinished, a second run recovers it. */
export const runFaultTrial = async (world: FaultEnvironment, trial: FaultTrial): Promise<TrialResult> => {
  const before = await world.stable();
  const startedAt = Date.now();
  const { running, injector, proxies, endFaults } = await startTrial(world, trial);
  try {
    const { ended, isTooLong } = await waitForRunOrKill(running);
    await endFaults();
    const isUnfinished = needsRecoveryRun(ended);
    const recovery = isUnfinished
      ? await waitForRunOrKill(world.start(buildRunRequest(world, proxies, trial, getNextGoodTag(trial))))
      : null;
    await sleep(TRAFFIC_SETTLE_MS);
    const { weight, since } = world.weight();
    const firstFaultAt = findFirstFaultTime(injector.injected);
    const isTrafficRestored =
      weight === 0 && firstFaultAt !== null && ended.status !== 'promoted' && since > firstFaultAt;
    const { sent, lost, text } = world.users(startedAt, isBadTag(trial.tag) ? trial.tag : '');
    return {
      trial,
      ended,
      isTooLong: isTooLong || recovery?.isTooLong === true,
      before,
      recoveryRun: recovery?.ended ?? null,
      injected: injector.injected,
      after: await world.stable(),
      weight,
      leftovers: await world.leftovers(),
      sent,
      lost,
      lostText: text,
      safeAfterMs: isTrafficRestored ? since - firstFaultAt : null,
    };
  } finally {
    proxies.api.stop();
    proxies.metrics.stop();
  }
};

const SAFE_STATUSES: readonly string[] = ['promoted', 'rolled-back', 'aborted', 'rejected', 'halted'];

const listOutcomeProblems = ({ trial, ended, recoveryRun }: TrialResult): readonly string[] => {
  const last = recoveryRun ?? ended;
  return [
    ...(SAFE_STATUSES.includes(ended.status) ? [] : [`the run ended as "${ended.status}"`]),
    ...(recoveryRun === null || recoveryRun.status === 'promoted'
      ? []
      : [`the next run ended as "${recoveryRun.status}"`]),
    ...(isBadTag(trial.tag) && ended.status === 'promoted' ? ['a bad version was promoted'] : []),
    ...(!isBadTag(trial.tag) && last.reasonCode === 'metric-failed' ? ['a good version failed canary analysis'] : []),
  ];
};

const listClusterStateProblems = (
  world: FaultEnvironment,
  { trial, ended, recoveryRun, before, after, weight }: TrialResult,
): readonly string[] => {
  let expected = before.image;
  if (recoveryRun !== null) expected = world.imageOf(getNextGoodTag(trial));
  else if (ended.status === 'promoted') expected = world.imageOf(trial.tag);
  return [
    ...(weight === 0 ? [] : [`the canary still has weight ${weight * 100}%`]),
    ...(after.image === expected ? [] : [`stable runs ${after.image}, not ${expected}`]),
    ...(after.ready ? [] : ['stable is not ready']),
  ];
};

/** Checks the invariants that must hold after any rollout, under any faults outside the path of user requests. */
export const listTrialProblems = (world: FaultEnvironment, result: TrialResult): readonly string[] => [
  ...(result.isTooLong ? [`the run did not end within ${RUN_TIMEOUT_MS / 1000} s`] : []),
  ...listOutcomeProblems(result),
  ...listClusterStateProblems(world, result),
  ...(result.leftovers.length === 0 ? [] : [`left behind: ${result.leftovers.join(', ')}`]),
  ...(result.lost === 0 ? [] : [`lost ${result.lostText}`]),
  ...(result.sent > 0 ? [] : ['no user request was sent']),
];

const getLogTail = ({ log }: FaultRunOutcome): string =>
  log
    .trimEnd()
    .split('\n')
    .filter((line) => !/^::(add-mask|debug)::/.test(line))
    .slice(-60)
    .join('\n');

/** Formats the outcome and log tail of each run, to help debug a failed trial. */
export const formatTrialDiagnostics = (result: TrialResult): string => {
  const { ended, recoveryRun } = result;
  const formatOutcome = ({ status, reasonCode, reason }: FaultRunOutcome): string =>
    `${status || 'killed'} (${reasonCode}): ${reason}`;
  return [
    formatOutcome(ended),
    getLogTail(ended),
    ...(recoveryRun === null ? [] : [`--- the next run: ${formatOutcome(recoveryRun)}`, getLogTail(recoveryRun)]),
  ].join('\n');
};
