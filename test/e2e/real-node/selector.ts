// Cases for blue-green without a router. The Service's selector is switched, and the clients record which version
// served them.
import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionInputs, RunningAction } from '../harness/action.ts';
import type { RequestSample } from './apps/client/client.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { pollUntilTrue } from './cluster.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';
import { buildRealWatchdogInputs, prepareWatchdogAccount } from './watchdog.ts';

const SELECTOR_INPUTS: ActionInputs = { route: 'selector', weights: '', interval: '20s', 'keep-stable': '5m' };
const WITHOUT_METRICS: ActionInputs = { ...SELECTOR_INPUTS, metrics: '', interval: '10s' };
/** kube-proxy syncs once a second, and Traefik throttles changes to 2s. */
const SWITCH_PROPAGATION_MS = 4_000;
/** Sends traffic over new connections through kube-proxy, and over Traefik's own connections. */
const NEW_CONNECTIONS: NonNullable<RealNodeCase['loads']> = [{ direct: true, keepAlive: false, rps: 10 }, { rps: 10 }];

const readServiceSpecAndMetadata = (scene: CaseNamespace): Promise<string> =>
  scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec}{.metadata.labels}{.metadata.annotations}']);

/** Waits until the Service selects this app, and returns the time at which that was first observed. */
const waitForSelector = async (scene: CaseNamespace, app: string): Promise<number> => {
  const readSelector = (): Promise<string> =>
    scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec.selector.app}']);
  await pollUntilTrue(`the Service to select ${app}`, 300_000, async () => (await readSelector()) === app);
  return Date.now();
};

const measureSecondsToLastRequest = (samples: readonly RequestSample[], version: string, since: number): number =>
  Math.max(0, ...samples.filter((sample) => sample.version === version).map(({ at }) => at - since)) / 1000;

const selectSamplesBetween = (samples: readonly RequestSample[], from: number, to: number): readonly RequestSample[] =>
  samples.filter(({ at }) => at > from && at < to);

/** Aborts a release `ms` after it has switched the Service's selector. */
const abortAfterSwitch = async (
  scene: CaseNamespace,
  action: RunningAction,
  ms: number,
): Promise<{ release: ObservedRelease; switchedAt: number; abortedAt: number }> => {
  const switchedAt = await waitForSelector(scene, 'checkout-canary');
  await sleep(ms);
  const abortedAt = Date.now();
  await scene.kubectl(['annotate', 'configmap/canary-rollout-checkout', 'canary-rollout.github.io/command=abort']);
  const release = await scene.finish('v2-aborted', action);
  expectReleaseOutcome(scene, release, 'aborted, aborted-by-user');
  return { release, switchedAt, abortedAt };
};

const runAbortThenPromoteCase = async (scene: CaseNamespace): Promise<void> => {
  const before = await readServiceSpecAndMetadata(scene);
  const inputs = { ...SELECTOR_INPUTS, drain: '5s' };
  const { release, switchedAt, abortedAt } = await abortAfterSwitch(scene, scene.start('v2', inputs), 15_000);
  expectNoFailedSamples(scene, release);
  const { samples } = release;
  expectAllServedByVersion(
    scene,
    'after the selector switch, the new version serves every request',
    selectSamplesBetween(samples, switchedAt + SWITCH_PROPAGATION_MS, abortedAt),
    'v2',
  );
  const seconds = measureSecondsToLastRequest(samples, 'v2', abortedAt);
  scene.claim(
    `an abort returns all traffic to stable within ${SWITCH_PROPAGATION_MS / 1000} s`,
    seconds * 1000 < SWITCH_PROPAGATION_MS,
    `last v2 request after ${seconds}s`,
  );
  const good = await scene.release('v2', { ...inputs, 'keep-stable': '30s' });
  expectReleaseOutcome(scene, good, 'promoted, completed');
  expectNoFailedSamples(scene, good);
  const after = await readServiceSpecAndMetadata(scene);
  scene.claim('the Service is restored', after === before, after === before ? 'spec, labels, annotations' : after);
};

const runBadReleaseCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await scene.release('fail50', { ...SELECTOR_INPUTS, drain: '5s' });
  expectReleaseOutcome(scene, release, 'rolled-back, metric-failed');
  const lost = selectFailedSamples(release.samples).filter(({ version }) => version !== 'fail50');
  const firstBadRequestAt = release.samples.find(({ version }) => version === 'fail50')?.at ?? 0;
  const exposureText = `the bad version served users for ${measureSecondsToLastRequest(release.samples, 'fail50', firstBadRequestAt)}s`;
  scene.claim(
    'only the bad version fails requests',
    lost.length === 0,
    `${formatSampleFailures(lost)} lost; ${exposureText}`,
  );
};

/**
 * Ten connection pools each reconnect once a minute. Those that reconnect after the switch are on the canary at the
 * abort.
 */
const runOpenConnectionsCase = async (scene: CaseNamespace): Promise<void> => {
  const { release, switchedAt, abortedAt } = await abortAfterSwitch(scene, scene.start('v2', WITHOUT_METRICS), 30_000);
  const lateSamples = selectSamplesBetween(release.samples, switchedAt + 25_000, abortedAt);
  const onStable = lateSamples.filter(({ version }) => version === 'v1').length;
  const isSplit = onStable > 0 && onStable < lateSamples.length;
  scene.claim(
    'some open connections stay on stable after the switch',
    isSplit,
    `25s after the switch: ${onStable} of ${lateSamples.length} on v1`,
  );
  const after = await scene.samples(abortedAt, abortedAt + 75_000);
  const seconds = measureSecondsToLastRequest(after, 'v2', abortedAt);
  const detail = `last v2 request after ${seconds}s; failed: ${formatSampleFailures(after)}`;
  scene.claim(
    'after the abort, open connections stay on the canary until they close',
    seconds * 1000 > SWITCH_PROPAGATION_MS && seconds < 70,
    detail,
  );
};

const runSelectorWatchdogCase = async (scene: CaseNamespace): Promise<void> => {
  const inputs = { ...buildRealWatchdogInputs(scene), ...WITHOUT_METRICS };
  await scene.kubectl(['apply', '-f', '-'], await prepareWatchdogAccount(scene, inputs));
  const action = scene.start('v2', inputs);
  await waitForSelector(scene, 'checkout-canary').finally(() => action.kill('SIGKILL'));
  const { run } = await scene.finish('v2', action);
  const switchedBackAt = await waitForSelector(scene, 'checkout');
  const samples = await scene.samples(run.startedAt, switchedBackAt + 2 * SWITCH_PROPAGATION_MS);
  const seconds = measureSecondsToLastRequest(samples, 'v2', run.endedAt);
  scene.claim(
    'the watchdog switches the selector back to stable',
    seconds > 15 && seconds < 55,
    `last v2 request ${seconds}s after the kill`,
  );
  scene.claim('no request fails', selectFailedSamples(samples).length === 0, formatSampleFailures(samples));
};

export const SELECTOR_CASES: readonly RealNodeCase[] = [
  {
    name: 'selector',
    title: '`route: selector`; an abort and a promotion lose no request',
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: runAbortThenPromoteCase,
  },
  {
    name: 'selector-bad',
    title: "`route: selector`; a bad version is compared with stable's baseline and rolled back",
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: runBadReleaseCase,
  },
  {
    name: 'selector-open',
    title: '`route: selector`; open connections do not follow the switch',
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
