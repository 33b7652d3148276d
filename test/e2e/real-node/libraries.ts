// Cases for the presets of real metrics libraries, for `slo`, and for a JVM that warms up.
import { setTimeout as sleep } from 'node:timers/promises';
import type { ActionInputs } from '../harness/action.ts';
import type { RequestSample } from './apps/client/client.ts';
import { expectReleaseOutcome, expectReportMatches, expectRolledBackByStep, getReportedHarm } from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const PROMOTED = 'promoted, completed';
const METRIC_FAILED = 'rolled-back, metric-failed';
const SHORT_STEPS: ActionInputs = { weights: '20, 50', interval: '30s' };
/** Traefik cannot tell the versions apart on this route, so `auto` goes on to the app's metrics. */
const REPLICAS_ROUTE: ActionInputs = { route: 'replicas', weights: '50', interval: '30s' };
/** Two pods then have four minutes of history, which is enough to measure their probes and scrapes. */
const IDLE_HISTORY_MS = 150_000;

const expectFailedMetric = ({ claim }: CaseNamespace, { label, run }: ObservedRelease, metric: string): void =>
  claim(`${label} fails \`${metric}\``, run.outputs['failed-metric'] === metric, run.outputs['reason'] ?? '');

const runOtelCase = async (scene: CaseNamespace, inputs: ActionInputs): Promise<void> => {
  const bad = await scene.release('fail-every-3', inputs);
  expectRolledBackByStep(scene, bad, 1);
  expectFailedMetric(scene, bad, 'otel: failures');
  const good = await scene.release('v2', inputs);
  expectReleaseOutcome(scene, good, PROMOTED);
  expectReportMatches(scene, good, 'compares latency', /.*Latency p99.*/);
};

const runSloCase = async (scene: CaseNamespace): Promise<void> => {
  const inputs = { ...SHORT_STEPS, metrics: '- { preset: otel, slo: 99% }' };
  const burning = await scene.release('fail-every-3', inputs);
  expectReleaseOutcome(scene, burning, METRIC_FAILED);
  expectReportMatches(scene, burning, 'names the SLO', /.*\b99% SLO.*/);
  const inside = await scene.release('fail-every-200-v2', inputs);
  expectReleaseOutcome(scene, inside, PROMOTED);
  const failures = inside.samples.filter(({ version, result }) => version === inside.label && result === '500').length;
  scene.claim(`${inside.label} spends some of the error budget`, failures > 0, `${failures} failed requests`);
};

const runDjangoCase = async (scene: CaseNamespace): Promise<void> => {
  const metrics = '- preset: django';
  const bad = await scene.release('fail-pay', { weights: '50, 80', metrics });
  expectReleaseOutcome(scene, bad, METRIC_FAILED);
  expectFailedMetric(scene, bad, 'django: failures');
  const reason = bad.run.outputs['reason'] ?? '';
  scene.claim('the reason names the failing view', reason.includes('order-pay'), reason);
  expectReportMatches(scene, bad, 'names the failing view', /.*order-pay.*/);
  const good = await scene.release('v2', { ...SHORT_STEPS, metrics });
  expectReleaseOutcome(scene, good, PROMOTED);
};

const runWithoutUsersCase = async (scene: CaseNamespace, preset: string): Promise<void> => {
  await sleep(IDLE_HISTORY_MS);
  const inputs = { ...REPLICAS_ROUTE, metrics: `- preset: ${preset}`, 'no-data-timeout': '60s' };
  const release = await scene.release('v2', inputs);
  expectRolledBackByStep(scene, release, 1, 'metric-no-data');
  // Scrapes that count as users could end the same way, if they stay below `min-requests` until the timeout.
  const requests = getReportedHarm(release, 'canaryRequests');
  scene.claim('no scrape or probe counts as a user request', requests === 0, `${requests} requests`);
};

const JVM_SETUP = { app: 'invoices', cpuLimit: '1', replicas: 1, runsAlone: true } as const;
/** With the scene's own 45 s, stable has served 4,500 requests before the release. */
const JVM_WARM_UP_MS = 180_000;
/** The first step sends the canary about this many requests. */
const FIRST_REQUESTS = 60;

const computeMedianLatency = (samples: readonly RequestSample[]): number =>
  samples.flatMap(({ durationMs }) => durationMs ?? []).sort((a, b) => a - b)[samples.length >> 1] ?? Number.NaN;

/**
 * Releases a tag with the default steps once stable is warm. Returns the median latencies that the clients saw, of
 * stable in the minute before and of the canary's first requests.
 */
const releaseOnWarmJvm = async (
  scene: CaseNamespace,
  tag: string,
): Promise<{ readonly release: ObservedRelease; readonly warmMs: number; readonly freshMs: number }> => {
  await sleep(JVM_WARM_UP_MS);
  const release = await scene.release(tag);
  const { startedAt } = release.run;
  const canarySamples = release.samples.filter(({ version }) => version === tag).sort((a, b) => a.at - b.at);
  return {
    release,
    warmMs: computeMedianLatency(await scene.samples(startedAt - 60_000, startedAt)),
    freshMs: computeMedianLatency(canarySamples.slice(0, FIRST_REQUESTS)),
  };
};

const runFirstJvmReleaseCase = async (scene: CaseNamespace): Promise<void> => {
  const { release, warmMs, freshMs } = await releaseOnWarmJvm(scene, 'v2');
  scene.claim(
    'a fresh pod is at least 30% and 25 ms slower than a warm one',
    freshMs >= 1.3 * warmMs && freshMs >= warmMs + 25,
    `median: fresh ${freshMs} ms, warm ${warmMs} ms`,
  );
  expectReleaseOutcome(scene, release, PROMOTED);
};

const runSlowJvmCase = async (scene: CaseNamespace): Promise<void> => {
  const { release, warmMs, freshMs } = await releaseOnWarmJvm(scene, 'slow');
  const medians = `median: canary ${freshMs} ms, stable ${warmMs} ms`;
  scene.claim('the new version is at least 200 ms slower', freshMs >= warmMs + 200, medians);
  expectReleaseOutcome(scene, release, METRIC_FAILED);
  expectFailedMetric(scene, release, 'traefik: latency');
};

export const LIBRARY_CASES: readonly RealNodeCase[] = [
  {
    name: 'spring-first-release',
    title: 'a good release of a JVM that is slow until it has served requests; no warm-up setting',
    ...JVM_SETUP,
    play: runFirstJvmReleaseCase,
  },
  {
    name: 'spring-slow',
    title: 'the same JVM, but every request takes 200 ms more',
    ...JVM_SETUP,
    play: runSlowJvmCase,
  },
  {
    name: 'otel',
    title: '`preset: otel` on the OpenTelemetry SDK; a bad release and a good one',
    app: 'otel',
    play: (scene) => runOtelCase(scene, { ...SHORT_STEPS, metrics: '- preset: otel' }),
  },
  {
    name: 'otel-auto',
    title: '`preset: auto` chooses `otel`; a bad release and a good one',
    app: 'otel',
    loads: [{ direct: true, keepAlive: false }],
    play: (scene) => runOtelCase(scene, REPLICAS_ROUTE),
  },
  {
    name: 'otel-idle',
    title: "no users; the SDK counts its exporter's scrapes without a route",
    app: 'otel',
    loads: [],
    play: (scene) => runWithoutUsersCase(scene, 'otel'),
  },
  {
    name: 'slo',
    title: '`slo: 99%`; one release burns the error budget, and the next fails 0.5% like stable',
    app: 'otel',
    stableTag: 'fail-every-200',
    play: runSloCase,
  },
  {
    name: 'django',
    title: 'a view with 2% of the traffic fails; then a good release',
    app: 'django',
    play: runDjangoCase,
  },
  {
    name: 'django-idle',
    title: 'no users; Django counts probes and scrapes under the names of their views',
    app: 'django',
    loads: [],
    play: (scene) => runWithoutUsersCase(scene, 'django'),
  },
];
