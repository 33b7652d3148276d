import { type ActionInputs, type ActionRun, startAction } from '../harness/action.ts';
import {
  expectClusterRestored,
  expectNoLostRequests,
  expectRunStatus,
  expectStablePromoted,
  runActionOnStack,
} from '../harness/case.ts';
import { annotateStateWithCommand, COMMAND_ANNOTATION_KEY, getStateConfigMapPath } from '../harness/command.ts';
import {
  APP_OBJECT_NAMES,
  getCurrentWeight,
  NEW_VERSION,
  NEW_VERSION_IMAGE,
  type PreparedRelease,
  prepareWatchedRelease,
  waitForFirstStepTraffic,
  waitWhileActionRuns,
} from '../harness/interrupted.ts';
import { getArrayAtPath, getStringAtPath, getValueAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import { createSemaphore } from '../harness/semaphore.ts';
import type { SuiteContext } from '../harness/shop.ts';
import { computeSampleMedian, formatMedianAndRange } from '../harness/statistics.ts';
import type { E2eSuite } from '../harness/suite.ts';
import { formatSharePercent } from '../harness/traffic.ts';

const STATE_CONFIG_MAP = 'canary-rollout-checkout';
const MAX_COMMAND_LATENCY_MS = 2000;
/** The number of samples that an assertion about a median needs. */
const SAMPLE_COUNT = 20;
/** With more concurrent aborts than this, the test would measure the machine's load. */
const MAX_CONCURRENT_ABORTS = 3;
const UNCHANGED_AFTER_PROMOTION = ['HTTPRoute/checkout', 'Service/checkout'] as const;

const parseSavedState = (object: unknown): unknown => JSON.parse(getStringAtPath(object, 'data', 'state') || 'null');

/** Records each command that the rollout acted on, with the time when it appeared in the saved state. */
const watchHandledCommands = async ({ kube }: SuiteContext, namespace: string) => {
  const handledCommands: { readonly name: string; readonly at: number }[] = [];
  const stop = await kube.watch(apiPaths.configMaps(namespace), STATE_CONFIG_MAP, (object) => {
    const savedCommands = getArrayAtPath(parseSavedState(object), 'control', 'commands');
    for (const command of savedCommands.slice(handledCommands.length))
      handledCommands.push({ name: getStringAtPath(command, 'name'), at: Date.now() });
  });
  return { seen: handledCommands, stop };
};

const runCommandJob = (
  context: SuiteContext,
  { opened, inputs }: PreparedRelease,
  command: string,
  extraInputs: ActionInputs = {},
): Promise<ActionRun> => {
  const { namespace } = opened.shop;
  const { prometheus = '', kubeconfig = '' } = inputs;
  return runActionOnStack(context, {
    command,
    deployment: 'checkout',
    namespace,
    kubeconfig,
    prometheus,
    ...extraInputs,
  });
};

/** Asserts the median latency in the full form. The short form has too few samples, so it only prints them. */
const expectMedianLatencyWithinLimit = (
  { claims, full }: SuiteContext,
  label: string,
  latencies: readonly number[],
): void => {
  if (full)
    claims.claim(
      label,
      computeSampleMedian(latencies) <= MAX_COMMAND_LATENCY_MS,
      formatMedianAndRange(latencies, 'ms'),
    );
  else claims.note(label, formatMedianAndRange(latencies, 'ms'));
};

/** Pauses and resumes a rollout repeatedly by annotation, then promotes it from another job. */
const runPauseResumePromoteCase = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, 'steered');
  const { opened, weights } = release;
  const action = startAction({ ...release.inputs, weights: '10, 50', interval: '60s' }, context.github.url);
  await waitForFirstStepTraffic(context, action, release, 0.1);
  const commandWatch = await watchHandledCommands(context, 'steered');
  const latencies: number[] = [];
  for (let index = 0; index < (context.full ? SAMPLE_COUNT : 2); index += 1) {
    const sentAt = Date.now();
    await annotateStateWithCommand(context.kube, 'steered', index % 2 === 0 ? 'pause' : 'resume');
    await waitWhileActionRuns(
      context,
      action,
      'the command to appear in the saved state',
      async () => commandWatch.seen.length > index,
    );
    const ms = (commandWatch.seen[index]?.at ?? Number.NaN) - sentAt;
    latencies.push(ms);
    claims.figure({ kind: 'latency', description: 'command', ms });
    await waitWhileActionRuns(context, action, 'the removal of the command annotation', async () => {
      const object = await context.kube.get(getStateConfigMapPath('steered'));
      return getValueAtPath(object, 'metadata', 'annotations', COMMAND_ANNOTATION_KEY) === undefined;
    });
  }
  commandWatch.stop();
  expectMedianLatencyWithinLimit(
    context,
    `time from a kubectl command until the rollout acts on it (limit for the median: ${MAX_COMMAND_LATENCY_MS} ms)`,
    latencies,
  );
  const promoteRun = await runCommandJob(context, release, 'promote');
  expectRunStatus(context, promoteRun, 'accepted', 'handed-over', 0);
  const run = await action.done;
  weights.stop();
  expectRunStatus(context, run, 'promoted', 'completed', 0);
  const held = weights.held().map(({ weight }) => Number(weight.toFixed(2)));
  claims.claim('promote skips the remaining 50% step', !held.includes(0.5), held);
  expectNoLostRequests(context, await opened.traffic.end());
  await expectStablePromoted(context, opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

/** Aborts a rollout, and returns the ms from the command to the last request that reached the canary. */
const measureAbortLatency = async (context: SuiteContext, namespace: string): Promise<number> => {
  const release = await prepareWatchedRelease(context, namespace);
  const { opened, weights } = release;
  const action = startAction({ ...release.inputs, weights: '50', interval: '60s' }, context.github.url);
  await waitForFirstStepTraffic(context, action, release, 0.5);
  const sentAt = Date.now();
  await annotateStateWithCommand(context.kube, namespace, 'abort');
  const run = await action.done;
  weights.stop();
  expectRunStatus(context, run, 'aborted', 'aborted-by-user', 1);
  const lastCanaryRequestAt =
    opened.traffic.answers.findLast(({ version }) => version === NEW_VERSION)?.sentAt ?? Number.NaN;
  const ms = Math.round(lastCanaryRequestAt - sentAt);
  context.claims.figure({ kind: 'latency', description: 'abort to last canary request', ms });
  expectNoLostRequests(context, await opened.traffic.end());
  await expectClusterRestored(context, opened, APP_OBJECT_NAMES);
  return ms;
};

const runRepeatedAbortsCase = async (context: SuiteContext): Promise<void> => {
  const gate = createSemaphore(MAX_CONCURRENT_ABORTS);
  const runAbort = async (_: unknown, index: number): Promise<number> => {
    const leaveGate = await gate.enter();
    return measureAbortLatency(context, `aborted-${index + 1}`).finally(leaveGate);
  };
  const latencies = await Promise.all(Array.from({ length: SAMPLE_COUNT }, runAbort));
  expectMedianLatencyWithinLimit(
    context,
    `time from a kubectl abort to the last canary request (limit for the median: ${MAX_COMMAND_LATENCY_MS} ms)`,
    latencies,
  );
};

/** The first job ends at the `until` weight, and a later job resumes from there. */
const runUntilWeightCase = async (context: SuiteContext): Promise<void> => {
  const { claims } = context;
  const release = await prepareWatchedRelease(context, 'waiting');
  const { opened, inputs, weights } = release;
  const firstRun = await runActionOnStack(context, { ...inputs, until: '10' });
  expectRunStatus(context, firstRun, 'paused', 'paused', 0);
  claims.claim(
    "the canary's weight stays at 10% after the first job",
    Math.abs(getCurrentWeight(weights) - 0.1) < 0.0005,
    formatSharePercent(getCurrentWeight(weights)),
  );
  const statusRun = await runCommandJob(context, release, 'status');
  claims.claim(
    'the status command lists the paused rollout',
    getArrayAtPath(statusRun.result, 'rollouts').length === 1,
    getValueAtPath(statusRun.result, 'rollouts'),
  );
  const from = weights.held().length;
  const resumeRun = await runCommandJob(context, release, 'resume');
  weights.stop();
  expectRunStatus(context, resumeRun, 'promoted', 'completed', 0);
  const laterWeights = weights
    .held()
    .slice(from)
    .map(({ weight }) => Number(weight.toFixed(2)));
  claims.claim(
    'resume does not repeat the finished 10% step',
    laterWeights.every((weight) => weight !== 0.1),
    laterWeights,
  );
  expectNoLostRequests(context, await opened.traffic.end());
  await expectStablePromoted(context, opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

/** The user's own deploy step updates stable while all traffic is on the canary. */
const runExternalDeployCase = async (context: SuiteContext): Promise<void> => {
  const release = await prepareWatchedRelease(context, 'deployed');
  const { opened, inputs, weights } = release;
  const firstRun = await runActionOnStack(context, { ...inputs, weights: '50', until: 'promotion' });
  expectRunStatus(context, firstRun, 'paused', 'paused', 0);
  context.claims.claim(
    'all traffic is on the canary',
    getCurrentWeight(weights) === 1,
    formatSharePercent(getCurrentWeight(weights)),
  );
  const path = `${apiPaths.deployments('deployed')}/checkout`;
  const containers = getArrayAtPath(await context.kube.get(path), 'spec', 'template', 'spec', 'containers');
  const updated = containers.map((container) => ({ ...(container as object), image: NEW_VERSION_IMAGE }));
  await context.kube.merge(path, { spec: { template: { spec: { containers: updated } } } });
  const resumeRun = await runCommandJob(context, release, 'resume');
  weights.stop();
  expectRunStatus(context, resumeRun, 'promoted', 'completed', 0);
  expectNoLostRequests(context, await opened.traffic.end());
  await expectStablePromoted(context, opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

export const commandsSuite: E2eSuite = {
  name: 'commands',
  title:
    'pause, resume, promote and abort commands control a running rollout, and a paused rollout resumes in a later job',
  runsAlone: 'full',
  run: async (context) => {
    if (!context.full) return runPauseResumePromoteCase(context);
    await Promise.all([
      runPauseResumePromoteCase(context),
      runUntilWeightCase(context),
      runExternalDeployCase(context),
    ]);
    await runRepeatedAbortsCase(context); // The latency measurement runs with no other case next to it.
  },
};
