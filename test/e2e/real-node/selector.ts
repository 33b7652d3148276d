// Blue-green without a router: the Service's selector is switched, and the clients say who answered them.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Inputs, RunningAction } from '../harness/action.ts';
import type { Sample } from './apps/client/client.ts';
import { assertAllOn, assertNoFailures, assertOutcome, failedOf, failuresText } from './assertions.ts';
import type { Case } from './cases.ts';
import { until } from './cluster.ts';
import type { Release, Scene } from './scene.ts';
import { setUp, watchdogInputs } from './watchdog.ts';

const SELECTOR: Inputs = { route: 'selector', weights: '', interval: '20s', 'keep-stable': '5m' };
const WITHOUT_METRICS: Inputs = { ...SELECTOR, metrics: '', interval: '10s' };
/** kube-proxy syncs once a second, and Traefik throttles changes to 2s. */
const FOLLOWS_MS = 4_000;
/** New connections through kube-proxy, and Traefik's own. */
const NEW_CONNECTIONS: NonNullable<Case['loads']> = [{ direct: true, keepAlive: false, rps: 10 }, { rps: 10 }];

const serviceOf = (scene: Scene): Promise<string> =>
  scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec}{.metadata.labels}{.metadata.annotations}']);

/** When the selector was first seen to have this value. */
const selects = async (scene: Scene, app: string): Promise<number> => {
  const now = (): Promise<string> => scene.kubectl(['get', 'service/checkout', '-o', 'jsonpath={.spec.selector.app}']);
  await until(`the Service to select ${app}`, 300_000, async () => (await now()) === app);
  return Date.now();
};

const secondsUntilLast = (samples: readonly Sample[], version: string, since: number): number =>
  Math.max(0, ...samples.filter((sample) => sample.version === version).map(({ at }) => at - since)) / 1000;

const between = (samples: readonly Sample[], from: number, to: number): readonly Sample[] =>
  samples.filter(({ at }) => at > from && at < to);

/** Aborts a release some time after its switch. */
const abortAfter = async (
  scene: Scene,
  action: RunningAction,
  ms: number,
): Promise<{ release: Release; switchedAt: number; abortedAt: number }> => {
  const switchedAt = await selects(scene, 'checkout-canary');
  await sleep(ms);
  const abortedAt = Date.now();
  await scene.kubectl(['annotate', 'configmap/canary-rollout-checkout', 'canary-rollout.github.io/command=abort']);
  const release = await scene.finish('v2-aborted', action);
  assertOutcome(scene, release, 'aborted, aborted-by-user');
  return { release, switchedAt, abortedAt };
};

const abortThenPromote = async (scene: Scene): Promise<void> => {
  const before = await serviceOf(scene);
  const inputs = { ...SELECTOR, drain: '5s' };
  const { release, switchedAt, abortedAt } = await abortAfter(scene, scene.start('v2', inputs), 15_000);
  assertNoFailures(scene, release);
  const { samples } = release;
  assertAllOn(scene, 'the switch moves everybody', between(samples, switchedAt + FOLLOWS_MS, abortedAt), 'v2');
  const seconds = secondsUntilLast(samples, 'v2', abortedAt);
  scene.claim('the abort moves everybody back', seconds * 1000 < FOLLOWS_MS, `last v2 request after ${seconds}s`);
  const good = await scene.release('v2', { ...inputs, 'keep-stable': '30s' });
  assertOutcome(scene, good, 'promoted, completed');
  assertNoFailures(scene, good);
  const after = await serviceOf(scene);
  scene.claim('the Service is as it was', after === before, after === before ? 'spec, labels, annotations' : after);
};

const bad = async (scene: Scene): Promise<void> => {
  const release = await scene.release('fail50', { ...SELECTOR, drain: '5s' });
  assertOutcome(scene, release, 'rolled-back, metric-failed');
  const lost = failedOf(release.samples).filter(({ version }) => version !== 'fail50');
  const first = release.samples.find(({ version }) => version === 'fail50')?.at ?? 0;
  const exposed = `users met it for ${secondsUntilLast(release.samples, 'fail50', first)}s`;
  scene.claim("only the bad version's own errors fail", lost.length === 0, `${failuresText(lost)} lost; ${exposed}`);
};

/** Ten pools that each reconnect once a minute. Those that did so after the switch are on the canary at the abort. */
const openConnections = async (scene: Scene): Promise<void> => {
  const { release, switchedAt, abortedAt } = await abortAfter(scene, scene.start('v2', WITHOUT_METRICS), 30_000);
  const late = between(release.samples, switchedAt + 25_000, abortedAt);
  const onStable = late.filter(({ version }) => version === 'v1').length;
  const isSplit = onStable > 0 && onStable < late.length;
  scene.claim('open connections stay on stable', isSplit, `25s after the switch: ${onStable} of ${late.length} on v1`);
  const after = await scene.samples(abortedAt, abortedAt + 75_000);
  const seconds = secondsUntilLast(after, 'v2', abortedAt);
  const detail = `last v2 request after ${seconds}s; failed: ${failuresText(after)}`;
  scene.claim('they stay on the canary until they end', seconds * 1000 > FOLLOWS_MS && seconds < 70, detail);
};

const lostRunner = async (scene: Scene): Promise<void> => {
  const inputs = { ...watchdogInputs(scene), ...WITHOUT_METRICS };
  await scene.kubectl(['apply', '-f', '-'], await setUp(scene, inputs));
  const action = scene.start('v2', inputs);
  await selects(scene, 'checkout-canary').finally(() => action.kill('SIGKILL'));
  const { run } = await scene.finish('v2', action);
  const backAt = await selects(scene, 'checkout');
  const samples = await scene.samples(run.startedAt, backAt + 2 * FOLLOWS_MS);
  const seconds = secondsUntilLast(samples, 'v2', run.endedAt);
  scene.claim('the watchdog switches back', seconds > 15 && seconds < 55, `last v2 request ${seconds}s after the kill`);
  scene.claim('no request fails', failedOf(samples).length === 0, failuresText(samples));
};

export const SELECTOR_CASES: readonly Case[] = [
  {
    name: 'selector',
    title: '`route: selector`; an abort and a promotion lose no request',
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: abortThenPromote,
  },
  {
    name: 'selector-bad',
    title: "`route: selector`; errors against stable's baseline",
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: bad,
  },
  {
    name: 'selector-open',
    title: '`route: selector`; open connections do not follow',
    app: 'express',
    loads: [{ direct: true, clients: 10, reconnectMs: 60_000 }],
    play: openConnections,
  },
  {
    name: 'selector-watchdog',
    title: '`route: selector`; the runner is killed after the switch',
    app: 'express',
    loads: NEW_CONNECTIONS,
    play: lostRunner,
  },
];
