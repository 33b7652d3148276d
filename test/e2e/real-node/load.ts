// Cases for the `load` input. The action's own requests catch a bad canary before it gets any weight, without
// Prometheus.
import type { ActionInputs } from '../harness/action.ts';
import { getArrayAtPath, getValueAtPath } from '../harness/json.ts';
import {
  expectAllServedByVersion,
  expectNoFailedSamples,
  expectReleaseOutcome,
  expectRolledBackByStep,
  getReportedHarm,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import type { CaseNamespace, ObservedRelease } from './scene.ts';

const LOAD_INPUTS: ActionInputs = {
  load: '/api/orders',
  metrics: '',
  prometheus: '',
  weights: '20, 50',
  interval: '15s',
  drain: '5s',
};

/** Maps each faulty image tag to the `load` metric that catches it. */
const FAILING_METRIC_BY_TAG = { hang: 'load: errors', 'not-found': 'load: errors', empty: 'load: size' } as const;

const grantPodProxyAccess = async (scene: CaseNamespace, verbs: readonly string[] = ['get']): Promise<void> => {
  const rule = { apiGroups: [''], resources: ['pods/proxy'], verbs };
  const patch = JSON.stringify([{ op: 'add', path: '/rules/-', value: rule }]);
  await scene.kubectl(['patch', 'role/canary-rollout', '--type=json', '-p', patch]);
};

const expectRolledBackByLoad = (scene: CaseNamespace, release: ObservedRelease, metric: string): void => {
  expectRolledBackByStep(scene, release, 0);
  const { 'failed-metric': failedMetric, reason = '' } = release.run.outputs;
  scene.claim(`${release.label} fails the \`${metric}\` metric`, failedMetric === metric, reason);
};

const expectGeneratedRequestsSucceed = (scene: CaseNamespace, { label, run }: ObservedRelease): void => {
  const counts = getArrayAtPath(run.result, 'load').map((loadResult) => getValueAtPath(loadResult, 'errors', 'canary'));
  const didAllSucceed =
    counts.length > 0 &&
    counts.every((count) => getValueAtPath(count, 'failures') === 0 && Number(getValueAtPath(count, 'requests')) >= 20);
  scene.claim(`${label} responds successfully to every generated request`, didAllSucceed, JSON.stringify(counts));
};

const runLoadWithoutUsersCase = async (scene: CaseNamespace): Promise<void> => {
  await grantPodProxyAccess(scene, ['get', 'create']);
  for (const [tag, metric] of Object.entries(FAILING_METRIC_BY_TAG))
    expectRolledBackByLoad(scene, await scene.release(tag, LOAD_INPUTS), metric);
  // Express responds with 404 to a POST to this path.
  const load =
    '- /api/orders\n- HEAD /api/orders\n- { path: /api/orders, method: POST, body: "{}", status: 404, rate: 2 }';
  const good = await scene.release('v2', { ...LOAD_INPUTS, load, 'load-headers': 'X-Api-Key: load-key-7f3c91d2e8' });
  expectReleaseOutcome(scene, good, 'promoted, completed');
  expectGeneratedRequestsSucceed(scene, good);
};

const runLoadWithUsersCase = async (scene: CaseNamespace): Promise<void> => {
  await grantPodProxyAccess(scene);
  for (const [tag, metric] of Object.entries(FAILING_METRIC_BY_TAG)) {
    const release = await scene.release(tag, LOAD_INPUTS);
    expectRolledBackByLoad(scene, release, metric);
    expectAllServedByVersion(scene, `no user reaches ${tag}`, release.samples, 'v1');
  }
};

/** The pods count generated requests like any others, so the report must subtract them. */
const runLoadWithMetricsCase = async (scene: CaseNamespace): Promise<void> => {
  await grantPodProxyAccess(scene);
  const inputs = {
    load: '- { path: /api/orders, rate: 10 }',
    metrics: '- preset: http',
    weights: '50',
    interval: '45s',
  };
  const release = await scene.release('v2', { ...inputs, until: '50' });
  expectReleaseOutcome(scene, release, 'paused, paused');
  expectNoFailedSamples(scene, release);
  const reported = getReportedHarm(release, 'canaryRequests') ?? 0;
  const users = release.samples.filter(({ version }) => version === 'v2').length;
  const generated = getValueAtPath(release.run.result, 'load', 0, 'errors', 'canary', 'requests');
  const text = `report: ${reported}, clients: ${users}, generated: ${generated}`;
  scene.claim(
    "the report's canary request count excludes generated requests",
    reported <= users && reported > users / 2,
    text,
  );
};

export const LOAD_CASES: readonly RealNodeCase[] = [
  {
    name: 'load',
    title: '`load` without users or Prometheus',
    app: 'express',
    loads: [],
    play: runLoadWithoutUsersCase,
  },
  {
    name: 'load-users',
    title: '`load` catches three bad versions before users reach them',
    app: 'express',
    play: runLoadWithUsersCase,
  },
  {
    name: 'load-metrics',
    title: "`load` is subtracted from the pods' counters",
    app: 'express',
    loads: [{ rps: 10 }],
    play: runLoadWithMetricsCase,
  },
];
