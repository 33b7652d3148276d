import { setTimeout as sleep } from 'node:timers/promises';
import { type ActionInputs, type ActionRun, formatLogTail } from './action.ts';
import { type CrashSite, resolveCrashSite } from './crash-points.ts';
import { getStringAtPath } from './json.ts';
import { apiPaths } from './kube.ts';
import { listSnapshotDifferences, takeNamespaceSnapshot } from './leftovers.ts';
import {
  APP_NAME,
  buildQuickReleaseInputs,
  type CrashScenario,
  runThroughCrashProxy,
  type WatchedCase,
  withWatchedCase,
} from './scene.ts';
import type { Semaphore } from './semaphore.ts';
import type { SuiteContext } from './shop.ts';
import type { UserResponse } from './traffic.ts';
import type { WeightWatch } from './weight-watch.ts';

/** The rollout of a killed run, still under user traffic and waiting to be recovered. */
export interface CrashedRollout extends WatchedCase {
  readonly namespace: string;
  readonly site: CrashSite;
  /** The killed run's inputs, but without the crash proxy. */
  readonly inputs: ActionInputs;
  /** The time of the kill, in epoch ms. */
  readonly killedAt: number;
}

export interface RecoveryResult {
  /** The status and reason code that the recovery run reported. */
  readonly outcome: string;
  /** The reason why the recovery counts as failed. Null if it succeeded. */
  readonly problem: string | null;
}

/** A recovery method that is set up for one run, and that recovers the rollout after the run is killed. */
export interface RecoverySession {
  /** The extra inputs that the run needs for this recovery method. */
  readonly inputs: ActionInputs;
  recover(context: SuiteContext, crashed: CrashedRollout): Promise<RecoveryResult>;
  end(): void;
}

/** A way to recover a killed run's rollout, such as the next run, a sweep or the watchdog. */
export interface RecoveryMethod {
  readonly name: string;
  /** True if a rollout that is killed before the point of no return must end on the old version. */
  readonly mustRollBack: boolean;
  /** True if this recovery method applies to a crash at that site. */
  covers(site: CrashSite): boolean;
  /** Sets up the recovery method. It is called with the run's inputs before the run starts. */
  prepare(context: SuiteContext, scene: WatchedCase, inputs: ActionInputs): Promise<RecoverySession>;
}

/** A row of the crash matrix: the result of one crash site with one recovery method. */
export interface CrashResult {
  readonly site: CrashSite;
  readonly recovery: string;
  /** True if the run was killed at the intended site. */
  readonly isReached: boolean;
  /** The canary's weight in the route when the run was killed. */
  readonly weightAtKill: number;
  readonly finalWeight: number;
  /** Stable's image at the end. */
  readonly stable: string;
  /** The objects, labels and annotations that were left behind. */
  readonly leftovers: readonly string[];
  readonly sent: number;
  readonly lost: number;
  /** The number of requests that the bad version failed after the kill. */
  readonly failedCanaryRequests: number;
  /** The time in ms from the kill until one good version had all traffic. NaN if that never happened. */
  readonly safeMs: number;
  /** The time in ms from the kill until the recovery finished. */
  readonly cleanMs: number;
  readonly outcome: string;
  readonly problem: string | null;
}

export const isLostRequest = ({ code, version }: UserResponse): boolean =>
  (code < 200 || code > 299) && !version.includes('bad');
const isBadVersionError = ({ code, version }: UserResponse): boolean =>
  (code < 200 || code > 299) && version.includes('bad');

/**
 * The watch may report the killed run's last write late. No other run changes the weights in this time, because the
 * Lease has not expired yet.
 */
const WATCH_LAG_MS = 3000;

/** Returns the time in ms from `at` until one good version had all traffic, or NaN if that never happened. */
const measureTimeToSafety = (weights: WeightWatch, at: number, isBad: boolean): number => {
  const isSafe = (weight: number): boolean => weight === 0 || (weight === 1 && !isBad);
  const safeSpan = weights.held().find(({ weight, to }) => to > at + WATCH_LAG_MS && isSafe(weight));
  return safeSpan === undefined ? Number.NaN : Math.max(0, safeSpan.from - at);
};

/** Lists the differences from the initial snapshot, after giving the garbage collector up to 10 seconds. */
export const waitAndListLeftovers = async (
  context: SuiteContext,
  { opened }: WatchedCase,
): Promise<readonly string[]> => {
  let leftovers: readonly string[] = [];
  for (let tries = 0; tries < 20; tries += 1) {
    leftovers = listSnapshotDifferences(opened.before, await takeNamespaceSnapshot(context.kube, opened.shop));
    if (leftovers.length === 0) return leftovers;
    await sleep(500);
  }
  return leftovers;
};

const buildCrashResult = async (
  context: SuiteContext,
  crashed: CrashedRollout,
  method: RecoveryMethod,
  recoveryResult: RecoveryResult,
  cleanMs: number,
): Promise<CrashResult> => {
  const { namespace, opened, weights, killedAt, site } = crashed;
  const held = weights.held();
  const leftovers = await waitAndListLeftovers(context, crashed);
  const stable = await context.kube.get(`${apiPaths.deployments(namespace)}/${APP_NAME}`);
  await opened.traffic.end();
  const { answers } = opened.traffic;
  return {
    site,
    recovery: method.name,
    isReached: true,
    weightAtKill: held.findLast(({ from }) => from <= killedAt + WATCH_LAG_MS)?.weight ?? 0,
    finalWeight: weights.held().at(-1)?.weight ?? 0,
    stable: getStringAtPath(stable, 'spec', 'template', 'spec', 'containers', 0, 'image'),
    leftovers,
    sent: answers.length,
    lost: answers.filter(isLostRequest).length,
    failedCanaryRequests: answers.filter((response) => isBadVersionError(response) && response.sentAt >= killedAt)
      .length,
    safeMs: measureTimeToSafety(weights, killedAt, site.scenario === 'failing'),
    cleanMs,
    ...recoveryResult,
  };
};

const buildUnreachedResult = (site: CrashSite, method: RecoveryMethod, run: ActionRun): CrashResult => ({
  site,
  recovery: method.name,
  isReached: false,
  weightAtKill: Number.NaN,
  finalWeight: Number.NaN,
  stable: '',
  leftovers: [],
  sent: 0,
  lost: 0,
  failedCanaryRequests: 0,
  safeMs: Number.NaN,
  cleanMs: Number.NaN,
  outcome: `${run.outputs['status']}`,
  problem: `the crash point was not reached: ${formatLogTail(run)}`,
});

export interface CrashCaseOptions {
  readonly scenario: CrashScenario;
  readonly site: CrashSite;
  readonly recovery: RecoveryMethod;
  readonly gate: Semaphore;
}

/**
 * Kills a run at a crash site, and then recovers its rollout. The concurrency slot is released after the kill, because
 * the recovery mostly waits.
 */
export const runCrashCase = async (
  context: SuiteContext,
  namespace: string,
  { scenario, site, recovery, gate }: CrashCaseOptions,
): Promise<CrashResult> => {
  const releaseSlot = await gate.enter();
  return withWatchedCase(context, namespace, async (scene) => {
    const inputs = buildQuickReleaseInputs(scene.opened, scenario);
    const session = await recovery.prepare(context, scene, inputs);
    const scenarioWithInputs = { ...scenario, inputs: { ...scenario.inputs, ...session.inputs } };
    const { run, proxy } = await runThroughCrashProxy(context, scene, scenarioWithInputs, site.crash).finally(
      releaseSlot,
    );
    const crashEvent = proxy.getCrash();
    if (crashEvent === undefined) return buildUnreachedResult(site, recovery, run);
    const resolvedSite = resolveCrashSite(site, crashEvent.write);
    const crashed: CrashedRollout = { ...scene, namespace, site: resolvedSite, inputs, killedAt: crashEvent.at };
    const recoveryResult = await session.recover(context, crashed).finally(session.end);
    return buildCrashResult(context, crashed, recovery, recoveryResult, Date.now() - crashEvent.at);
  }).finally(releaseSlot);
};
