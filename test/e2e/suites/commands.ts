import { type ActionRun, type Inputs, startAction } from '../harness/action.ts';
import { claimNoneLost, claimPromoted, claimRestored, claimStatus, runAction } from '../harness/case.ts';
import { annotate, COMMAND, storeOf } from '../harness/command.ts';
import { createGate } from '../harness/gate.ts';
import {
  during,
  IMAGE,
  NEW,
  type Opened,
  openRelease,
  UNTOUCHED,
  untilBaking,
  weightNow,
} from '../harness/interrupted.ts';
import { at, listAt, textAt } from '../harness/json.ts';
import { paths } from '../harness/kube.ts';
import type { Context } from '../harness/shop.ts';
import { median, spread } from '../harness/statistics.ts';
import type { Suite } from '../harness/suite.ts';
import { percent } from '../harness/traffic.ts';

const STATE_CONFIG_MAP = 'canary-rollout-checkout';
const MAX_COMMAND_LATENCY_MS = 2000;
/** The number of samples that an assertion about a median needs. */
const SAMPLE_COUNT = 20;
/** With more concurrent aborts than this, the test would measure the machine's load. */
const MAX_CONCURRENT_ABORTS = 3;
const UNCHANGED_AFTER_PROMOTION = ['HTTPRoute/checkout', 'Service/checkout'] as const;

const parseSavedState = (object: unknown): unknown => JSON.parse(textAt(object, 'data', 'state') || 'null');

/** Records each command that the rollout acted on, with the time when it appeared in the saved state. */
const watchHandledCommands = async ({ kube }: Context, namespace: string) => {
  const handledCommands: { readonly name: string; readonly at: number }[] = [];
  const stop = await kube.watch(paths.configMaps(namespace), STATE_CONFIG_MAP, (object) => {
    const savedCommands = listAt(parseSavedState(object), 'asked');
    for (const command of savedCommands.slice(handledCommands.length))
      handledCommands.push({ name: textAt(command, 'name'), at: Date.now() });
  });
  return { seen: handledCommands, stop };
};

const runCommandJob = (
  context: Context,
  { opened, inputs }: Opened,
  command: string,
  extraInputs: Inputs = {},
): Promise<ActionRun> => {
  const { namespace } = opened.shop;
  const { prometheus = '', kubeconfig = '' } = inputs;
  return runAction(context, { command, deployment: 'checkout', namespace, kubeconfig, prometheus, ...extraInputs });
};

/** Asserts the median latency in the full form. The short form has too few samples, so it only prints them. */
const expectMedianLatencyWithinLimit = (
  { claims, full }: Context,
  label: string,
  latencies: readonly number[],
): void => {
  if (full) claims.claim(label, median(latencies) <= MAX_COMMAND_LATENCY_MS, spread(latencies, 'ms'));
  else claims.note(label, spread(latencies, 'ms'));
};

/** Pauses and resumes a rollout repeatedly by annotation, then promotes it from another job. */
const runPauseResumePromoteCase = async (context: Context): Promise<void> => {
  const { claims } = context;
  const release = await openRelease(context, 'steered');
  const { opened, weights } = release;
  const action = startAction({ ...release.inputs, weights: '10, 50', interval: '60s' }, context.github.url);
  await untilBaking(context, action, release);
  const commandWatch = await watchHandledCommands(context, 'steered');
  const latencies: number[] = [];
  for (let index = 0; index < (context.full ? SAMPLE_COUNT : 2); index += 1) {
    const sentAt = Date.now();
    await annotate(context.kube, 'steered', index % 2 === 0 ? 'pause' : 'resume');
    await during(context, action, 'the command', async () => commandWatch.seen.length > index);
    const ms = (commandWatch.seen[index]?.at ?? Number.NaN) - sentAt;
    latencies.push(ms);
    claims.figure({ kind: 'latency', what: 'command', ms });
    await during(context, action, 'the acknowledgement', async () => {
      const object = await context.kube.get(storeOf('steered'));
      return at(object, 'metadata', 'annotations', COMMAND) === undefined;
    });
  }
  commandWatch.stop();
  expectMedianLatencyWithinLimit(context, 'a command by kubectl is acted on within two seconds', latencies);
  const promoteRun = await runCommandJob(context, release, 'promote');
  claimStatus(context, promoteRun, 'accepted', 'handed-over', 0);
  const run = await action.done;
  weights.stop();
  claimStatus(context, run, 'promoted', 'completed', 0);
  const held = weights.held().map(({ weight }) => Number(weight.toFixed(2)));
  claims.claim('the step that was left is skipped', !held.includes(0.5), held);
  claimNoneLost(context, await opened.traffic.end());
  await claimPromoted(context, opened, 'checkout', IMAGE);
  await claimRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

/** Aborts a rollout, and returns the ms from the command to the last request that reached the canary. */
const measureAbortLatency = async (context: Context, namespace: string): Promise<number> => {
  const release = await openRelease(context, namespace);
  const { opened, weights } = release;
  const action = startAction({ ...release.inputs, interval: '60s' }, context.github.url);
  await untilBaking(context, action, release);
  const sentAt = Date.now();
  await annotate(context.kube, namespace, 'abort');
  const run = await action.done;
  weights.stop();
  claimStatus(context, run, 'aborted', 'aborted-by-user', 1);
  const lastCanaryRequestAt = opened.traffic.answers.findLast(({ version }) => version === NEW)?.sentAt ?? Number.NaN;
  const ms = Math.round(lastCanaryRequestAt - sentAt);
  context.claims.figure({ kind: 'latency', what: 'abort to last canary request', ms });
  claimNoneLost(context, await opened.traffic.end());
  await claimRestored(context, opened, UNTOUCHED);
  return ms;
};

const runRepeatedAbortsCase = async (context: Context): Promise<void> => {
  const gate = createGate(MAX_CONCURRENT_ABORTS);
  const runAbort = async (_: unknown, index: number): Promise<number> => {
    const leaveGate = await gate.enter();
    return measureAbortLatency(context, `aborted-${index + 1}`).finally(leaveGate);
  };
  const latencies = await Promise.all(Array.from({ length: SAMPLE_COUNT }, runAbort));
  expectMedianLatencyWithinLimit(
    context,
    'an abort by kubectl keeps users from the canary within two seconds',
    latencies,
  );
};

/** The first job ends at the `until` weight, and a later job resumes from there. */
const runUntilWeightCase = async (context: Context): Promise<void> => {
  const { claims } = context;
  const release = await openRelease(context, 'waiting');
  const { opened, inputs, weights } = release;
  const firstRun = await runAction(context, { ...inputs, until: '10' });
  claimStatus(context, firstRun, 'paused', 'paused', 0);
  claims.claim('the weight stays', Math.abs(weightNow(weights) - 0.1) < 0.0005, percent(weightNow(weights)));
  const statusRun = await runCommandJob(context, release, 'status');
  claims.claim('status lists it', listAt(statusRun.result, 'rollouts').length === 1, at(statusRun.result, 'rollouts'));
  const from = weights.held().length;
  const resumeRun = await runCommandJob(context, release, 'resume');
  weights.stop();
  claimStatus(context, resumeRun, 'promoted', 'completed', 0);
  const laterWeights = weights
    .held()
    .slice(from)
    .map(({ weight }) => Number(weight.toFixed(2)));
  claims.claim(
    'what was passed is not repeated',
    laterWeights.every((weight) => weight !== 0.1),
    laterWeights,
  );
  claimNoneLost(context, await opened.traffic.end());
  await claimPromoted(context, opened, 'checkout', IMAGE);
  await claimRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

/** The user's own deploy step updates stable while all traffic is on the canary. */
const runExternalDeployCase = async (context: Context): Promise<void> => {
  const release = await openRelease(context, 'deployed');
  const { opened, inputs, weights } = release;
  const firstRun = await runAction(context, { ...inputs, weights: '50', until: 'promotion' });
  claimStatus(context, firstRun, 'paused', 'paused', 0);
  context.claims.claim('all traffic is on the canary', weightNow(weights) === 1, percent(weightNow(weights)));
  const path = `${paths.deployments('deployed')}/checkout`;
  const containers = listAt(await context.kube.get(path), 'spec', 'template', 'spec', 'containers');
  const updated = containers.map((container) => ({ ...(container as object), image: IMAGE }));
  await context.kube.merge(path, { spec: { template: { spec: { containers: updated } } } });
  const resumeRun = await runCommandJob(context, release, 'resume');
  weights.stop();
  claimStatus(context, resumeRun, 'promoted', 'completed', 0);
  claimNoneLost(context, await opened.traffic.end());
  await claimPromoted(context, opened, 'checkout', IMAGE);
  await claimRestored(context, opened, UNCHANGED_AFTER_PROMOTION);
};

export const commands: Suite = {
  name: 'commands',
  title: 'pause, resume, promote and abort from outside, and rollouts that wait between two jobs',
  alone: 'full',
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
