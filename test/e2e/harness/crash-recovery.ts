import { setTimeout as sleep } from 'node:timers/promises';
import { PROMETHEUS_URL } from '../stack/settings.ts';
import { type ActionInputs, type ActionRun, formatLogTail, startAction } from './action.ts';
import type { CrashedRollout, RecoveryMethod, RecoveryResult, RecoverySession } from './crash-case.ts';
import { buildImageRef } from './objects.ts';
import { APP_NAME, type WatchedCase } from './scene.ts';
import type { SuiteContext } from './shop.ts';
import {
  fetchWatchdogJob,
  grantWatchdogPermissions,
  startWatchdogPod,
  WATCHDOG_AFTER_SECONDS,
  type WatchdogPod,
  watchdogInputs,
} from './watchdog-pod.ts';

const formatRunStatus = (run: ActionRun): string =>
  `${run.outputs['status'] || 'no status'} ${run.outputs['reason-code'] ?? ''}`;

/** Turns a recovery run into a result, which is a failure unless the run ended with one of the expected statuses. */
const toRecoveryResult = (run: ActionRun, expectedStatuses: readonly string[]): RecoveryResult => {
  const isExpected = expectedStatuses.includes(run.outputs['status'] ?? '');
  return { outcome: formatRunStatus(run), problem: isExpected ? null : formatLogTail(run) };
};

const runActionWithInputs = (context: SuiteContext, inputs: ActionInputs): Promise<ActionRun> =>
  startAction(inputs, context.github.url).done;

/** Defines a recovery method that applies to every crash site, and needs no setup before the crash. */
const defineRecoveryWithoutSetup = (
  recover: RecoverySession['recover'],
): Omit<RecoveryMethod, 'name' | 'mustRollBack'> => ({
  covers: () => true,
  prepare: async () => ({ inputs: {}, recover, end: () => {} }),
});

/** Recovers the rollout by running the same workflow again, as a re-run or the next commit would. */
export const recoveryByNextRun: RecoveryMethod = {
  name: 'next run',
  mustRollBack: false,
  ...defineRecoveryWithoutSetup(async (context, { inputs, site }) => {
    const expectedStatuses = site.scenario === 'failing' ? ['rolled-back'] : ['promoted', 'unchanged', 'rolled-back'];
    return toRecoveryResult(await runActionWithInputs(context, inputs), expectedStatuses);
  }),
};

/** Recovers the rollout by releasing another image. That run first finishes the killed run's rollout. */
export const recoveryByNewImage: RecoveryMethod = {
  name: 'other image',
  mustRollBack: false,
  ...defineRecoveryWithoutSetup(async (context, { inputs }) =>
    toRecoveryResult(await runActionWithInputs(context, { ...inputs, image: buildImageRef('checkout', '3.0') }), [
      'promoted',
    ]),
  ),
};

const buildSweepInputs = ({ opened }: CrashedRollout): ActionInputs => ({
  command: 'sweep',
  namespace: opened.shop.namespace,
  kubeconfig: opened.shop.kubeconfig,
  prometheus: PROMETHEUS_URL,
});

/** Recovers the rollout with `command: sweep`, as a scheduled workflow would. */
export const recoveryBySweep: RecoveryMethod = {
  name: 'sweep',
  mustRollBack: true,
  ...defineRecoveryWithoutSetup(async (context, crashed) =>
    toRecoveryResult(await runActionWithInputs(context, buildSweepInputs(crashed)), ['accepted']),
  ),
};

/** The watchdog's own delay, plus a margin for its polling on a busy machine. */
const WATCHDOG_TIMEOUT_MS = (WATCHDOG_AFTER_SECONDS + 40) * 1000;

/** Starts the watchdog pod's command as soon as the watchdog Job exists. */
const startPodWhenJobExists = (
  context: SuiteContext,
  { opened }: WatchedCase,
): { pod(): WatchdogPod | null; end(): void } => {
  const { namespace } = opened.shop;
  let pod: WatchdogPod | null = null;
  let isOver = false;
  const pollForJob = async (): Promise<void> => {
    while (!isOver && (await fetchWatchdogJob(context, namespace, APP_NAME)) === null) await sleep(100);
    if (!isOver) pod = await startWatchdogPod(context, namespace, APP_NAME);
    if (isOver) pod?.kill();
  };
  const polling = pollForJob().catch(() => {}); // If the pod does not start, the recovery result reports it.
  return {
    pod: () => pod,
    end: () => {
      isOver = true;
      void polling.then(() => pod?.kill());
    },
  };
};

/** Recovers the rollout with the watchdog Job, which returns traffic to stable. A sweep then cleans up. */
export const recoveryByWatchdog: RecoveryMethod = {
  name: 'watchdog',
  mustRollBack: true,
  // At other crash sites, the watchdog has no traffic that it may return to stable.
  covers: ({ name, isPastPointOfNoReturn }) =>
    isPastPointOfNoReturn === false && /progressing\/(scale|shift to 70|bake)|promoting/.test(name),
  prepare: async (context, scene, inputs) => {
    await grantWatchdogPermissions(context, scene.opened.shop, inputs);
    const { pod, end } = startPodWhenJobExists(context, scene);
    const recover: RecoverySession['recover'] = async (_context, crashed) => {
      const { weights, killedAt } = crashed;
      const isTrafficOnStable = (): boolean => weights.held().at(-1)?.weight === 0;
      while (!isTrafficOnStable() && Date.now() - killedAt < WATCHDOG_TIMEOUT_MS) await sleep(100);
      const wasTrafficRestored = isTrafficOnStable();
      const log = pod()?.log().split('\n').slice(-5).join(' ⏎ ') ?? "the watchdog's pod never ran";
      const sweepResult = toRecoveryResult(await runActionWithInputs(context, buildSweepInputs(crashed)), ['accepted']);
      return wasTrafficRestored ? sweepResult : { ...sweepResult, problem: `the watchdog did nothing: ${log}` };
    };
    return { inputs: watchdogInputs, recover, end };
  },
};
