// Cases for blue-green without a router. The Service's selector is switched, and the clients record which version
// served them.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Inputs, RunningAction } from '../harness/action.ts';
import type { Sample } from './apps/client/client.ts';
import { assertAllOn, assertNoFailures, assertOutcome, failedOf, failuresText } from './assertions.ts';
import type { Case } from './cases.ts';
import { until } from './cluster.ts';
import type { Release, Scene } from './scene.ts';
import { setUp, watchdogInputs } from './watchdog.ts';

const SELECTOR_INPUTS: Inputs = { route: 'selector', weights: '', interval: '20s', 'keep-stable': '5m' };
const WITHOUT_METRICS: Inputs = { ...SELECTOR_INPUTS, metrics: '', interval: '10s' };
/** kube-proxy syncs once a second, and Traefik throttles changes to 2s. */
const SWITCH_PROPAGATION_MS = 4_000;
/** Sends traffic over new connections through kube-proxy, and over Traefik's own connections. */
const NEW_CONNECTIONS: NonNullable<Case['loads']> = [{ direct: true, keepAlive: false, rps: 10 }, { rps: 10 }];

const readServiceSpecAndMetadata = (scene: Scene): Promise<string> =>
  scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec}{.metadata.labels}{.metadata.annotations}']);

/** Waits until the Service selects this app, and returns the time at which that was first observed. */
const waitForSelector = async (scene: Scene, app: string): Promise<number> => {
  const readSelector = (): Promise<string> =>
    scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec.selector.app}']);
  await until(`the Service to select ${app}`, 300_000, async () => (await readSelector()) === app);
  return Date.now();
};

const measureSecondsToLastRequest = (samples: readonly Sample[], version: string, since: number): number =>
  Math.max(0, ...samples.filter((sample) => sample.version === version).map(({ at }) => at - since)) / 1000;

const selectSamplesBetween = (samples: readonly Sample[], from: number, to: number): readonly Sample[] =>
  samples.filter(({ at }) => at > from && at < to);

/** Aborts a release `ms` after it has switched the Service's selector. */
const abortAfterSwitch = async (
  scene: Scene,
  action: RunningAction,
  ms: number,
): Promise<{ release: Release; switchedAt: number; abortedAt: number }> => {
  const switchedAt = await waitForSelector(scene, 'checkout-canary');
  await sleep(ms);
  const abortedAt = Date.now();
  await scene.kubectl(['annotate', 'configmap/canary-rollout-checkout', 'canary-rollout.github.io/command=abort']);
  const release = await scene.finish('v2-aborted', action);
  assertOutcome(scene, release, 'aborted, aborted-by-user');
  return { release, switchedAt, abortedAt };
};

const runAbortThenPromoteCase = async (scene: Scene): Promise<void> => {
  const before = await readServiceSpecAndMetadata(scene);
  const inputs = { ...SELECTOR_INPUTS, drain: '5s' };
  const { release, switchedAt, abortedAt } = await abortAfterSwitch(scene, scene.start('v2', inputs), 15_000);
  assertNoFailures(scene, release);
  const { samples } = release;
  assertAllOn(
    scene,
    'the switch moves everybody',
    selectSamplesBetween(samples, switchedAt + SWITCH_PROPAGATION_MS, abortedAt),
    'v2',
  );
  const seconds = measureSecondsToLastRequest(samples, 'v2', abortedAt);
  scene.claim(
    'the abort moves everybody back',
    seconds * 1000 < SWITCH_PROPAGATION_MS,
    `last v2 request after ${seconds}s`,
  );
  const good = await scene.release('v2', { ...inputs, 'keep-stable': '30s' });
  assertOutcome(scene, good, 'promoted, completed');
  assertNoFailures(scene, good);
  const after = await readServiceSpecAndMetadata(scene);
  scene.claim('the Service is as it was', after === before, after === before ? 'spec, labels, annotations' : after);
};

const runBadReleaseCase = async (scene: Scene): Promise<void> => {
  const release = await scene.release('fail50', { ...SELECTOR_INPUTS, drain: '5s' });
  assertOutcome(scene, release, 'rolled-back, metric-failed');
  const lost = failedOf(release.samples).filter(({ version }) => version !== 'fail50');
  const firstBadRequestAt = release.samples.find(({ version }) => version === 'fail50')?.at ?? 0;
  const exposureText = `users met it for ${measureSecondsToLastRequest(release.samples, 'fail50', firstBadRequestAt)}s`;
  scene.claim(
    "only the bad version's own errors fail",
    lost.length === 0,
    `${failuresText(lost)} lost; ${exposureText}`,
  );
};

/**
 * Ten connection pools each reconnect once a minute. Those that reconnect after the switch are on the canary at the
 * abort.
 */
const runOpenConnectionsCase = async (scene: Scene): Promise<void> => {
  const { release, switchedAt, abortedAt } = await abortAfterSwitch(scene, scene.start('v2', WITHOUT_METRICS), 30_000);
  const lateSamples = selectSamplesBetween(release.samples, switchedAt + 25_000, abortedAt);
  const onStable = lateSamples.filter(({ version }) => version === 'v1').length;
  const isSplit = onStable > 0 && onStable < lateSamples.length;
  scene.claim(
    'open connections stay on stable',
    isSplit,
    `25s after the switch: ${onStable} of ${lateSamples.length} on v1`,
  );
  const after = await scene.samples(abortedAt, abortedAt + 75_000);
  const seconds = measureSecondsToLastRequest(after, 'v2', abortedAt);
  const detail = `last v2 request after ${seconds}s; failed: ${failuresText(after)}`;
  scene.claim('they stay on the canary until they end', seconds * 1000 > SWITCH_PROPAGATION_MS && seconds < 70, detail);
};

const runSelectorWatchdogCase = async (scene: Scene): Promise<void> => {
  const inputs = { ...watchdogInputs(scene), ...WITHOUT_METRICS };
  await scene.kubectl(['apply', '-f', '-'], await setUp(scene, inputs));
  const action = scene.start('v2', inputs);
  await waitForSelector(scene, 'checkout-canary').finally(() => action.kill('SIGKILL'));
  const { run } = await scene.finish('v2', action);
  const switchedBackAt = await waitForSelector(scene, 'checkout');
  const samples = await scene.samples(run.startedAt, switchedBackAt + 2 * SWITCH_PROPAGATION_MS);
  const seconds = measureSecondsToLastRequest(samples, 'v2', run.endedAt);
  scene.claim('the watchdog switches back', seconds > 15 && seconds < 55, `last v2 request ${seconds}s after the kill`);
  scene.claim('no request fails', failedOf(samples).length === 0, failuresText(samples));
};

export const SELECTOR_CASES: readonly Case[] = [
  {
    name: 'selector',
    title: '`route: selector`; an abort and a promotion lose no request',
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: runAbortThenPromoteCase,
  },
  {
    name: 'selector-bad',
    title: "`route: selector`; errors against stable's baseline",
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: runBadReleaseCase,
  },
  {
    name: 'selector-open',
    title: '`route: selector`; open connections do not follow',
    app: 'express',
    loads: [{ direct: true, clients: 10, reconnectMs: 60_000 }],
    play: runOpenConnectionsCase,
  },
  {
    name: 'selector-watchdog',
    title: '`route: selector`; the runner is killed after the switch',
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: runSelectorWatchdogCase,
  },
];
