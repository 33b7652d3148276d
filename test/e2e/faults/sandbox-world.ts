import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Sandbox, startSandbox } from '../../sandbox/index.ts';
import { isReleaseHistory, LAST_RELEASE_KEY } from '../../sandbox/last-release.ts';
import type { ActionBundleOptions, RunResult } from '../../sandbox/runner/index.ts';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { BUNDLE } from '../harness/action.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath, type KubeObject } from '../harness/json.ts';
import type { FaultEnvironment, FaultRunHandle, FaultRunOutcome, FaultRunRequest } from './world.ts';

const RPS = 100;
const API_VERSION_BY_KIND: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  ReplicaSet: 'apps/v1',
  Pod: 'v1',
  Service: 'v1',
  ConfigMap: 'v1',
  Lease: 'coordination.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
};

const buildActionInputs = (request: FaultRunRequest): ActionBundleOptions['inputs'] => ({
  deployment: 'checkout',
  namespace: 'shop',
  route: 'httproute/checkout',
  image: request.image,
  kubeconfig: request.kubeconfig,
  prometheus: request.prometheus,
  metrics: ERRORS_METRIC,
  weights: '20, 60',
  interval: '1s',
  drain: '1s',
  'no-data-timeout': '10s',
});

const toRunOutcome = (run: RunResult, startedAt: number): FaultRunOutcome => {
  const step = run.outputs['status'] === undefined && run.post !== null ? run.post : run;
  return {
    status: step.outputs['status'] ?? '',
    reasonCode: step.outputs['reason-code'] ?? '',
    reason: step.outputs['reason'] ?? '',
    finalWeight: step.outputs['final-weight'] ?? '',
    log: run.post === null ? run.stdout : `${run.stdout}\n--- post\n${run.post.stdout}`,
    startedAt,
    endedAt: Date.now(),
  };
};

const startSandboxRun = (sandbox: Sandbox, request: FaultRunRequest): FaultRunHandle => {
  const cancel = new AbortController();
  const die = new AbortController();
  const startedAt = Date.now();
  const { github } = sandbox;
  const unreachableGitHub = { ...github, url: 'http://127.0.0.1:9' };
  const run = sandbox.run({
    bundle: BUNDLE,
    actionFile: join(dirname(BUNDLE), '../action.yml'),
    inputs: buildActionInputs(request),
    github: request.gitHubIsDead ? unreachableGitHub : github,
    cancel: cancel.signal,
    die: die.signal,
    skipPost: !request.post,
    timeoutMs: 600_000,
  });
  const finish = async (): Promise<FaultRunOutcome> => {
    const result = await run;
    rmSync(result.temp, { recursive: true, force: true });
    return toRunOutcome(result, startedAt);
  };
  return { done: finish(), cancel: () => cancel.abort(), kill: () => die.abort() };
};

const listLeftovers = ({ cluster }: Sandbox): readonly string[] =>
  Object.entries(API_VERSION_BY_KIND).flatMap(([kind, apiVersion]) =>
    cluster.list(apiVersion, kind, 'shop').flatMap(({ metadata }) => {
      if (isReleaseHistory({ metadata })) return [];
      const metadataKeys = Object.keys({ ...metadata.labels, ...metadata.annotations });
      const rolloutKeys = metadataKeys.filter(
        (key) => key.startsWith('canary-rollout.github.io/') && key !== LAST_RELEASE_KEY,
      );
      const canaryObjects = metadata.name.includes('canary') ? [`${kind} ${metadata.name}`] : [];
      return [...canaryObjects, ...rolloutKeys.map((key) => `${key} on ${kind} ${metadata.name}`)];
    }),
  );

/**
 * Lists a rollout's leftovers. Only Pods and ReplicaSets get time to disappear, because the garbage collector deletes
 * them asynchronously.
 */
const listLeftoversAfterGc = async (sandbox: Sandbox): Promise<readonly string[]> => {
  const nonGcLeftovers = listLeftovers(sandbox).filter((text) => !/(^| on )(Pod|ReplicaSet) /.test(text));
  if (nonGcLeftovers.length > 0) return nonGcLeftovers;
  await sandbox.until('garbage collection', () => listLeftovers(sandbox).length === 0).catch(() => {});
  return listLeftovers(sandbox);
};

const readCanaryWeight = (sandbox: Sandbox): number => {
  const route: unknown = sandbox.cluster.get(API_VERSION_BY_KIND['HTTPRoute'] ?? '', 'HTTPRoute', 'shop', 'checkout');
  const entries = getArrayAtPath(route, 'spec', 'rules', 0, 'backendRefs');
  const getBackendWeight = (entry: unknown): number => {
    const weight = getNumberAtPath(entry, 'weight');
    return Number.isNaN(weight) ? 1 : weight;
  };
  const total = entries.reduce<number>((sum, entry) => sum + getBackendWeight(entry), 0);
  const canaryEntries = entries.filter((entry) => getStringAtPath(entry, 'name') === 'checkout-canary');
  return total === 0 ? 0 : canaryEntries.reduce<number>((sum, entry) => sum + getBackendWeight(entry), 0) / total;
};

const countUserRequests = (
  sandbox: Sandbox,
  since: number,
  failingVersion: string,
): ReturnType<FaultEnvironment['users']> => {
  const records = sandbox.traffic.records.filter(({ at }) => at >= since);
  const lost = records.filter(
    ({ code, version }) => (code < 200 || code > 299) && (version ?? 'none') !== failingVersion,
  );
  return {
    sent: records.length,
    lost: lost.length,
    text: `${lost.length} of ${records.length}: ${JSON.stringify(lost.slice(0, 3))}`,
  };
};

const toStableStatus = (deployment: KubeObject | null): Awaited<ReturnType<FaultEnvironment['stable']>> => ({
  image: getStringAtPath(deployment, 'spec', 'template', 'spec', 'containers', 0, 'image'),
  ready: ['readyReplicas', 'updatedReplicas', 'replicas'].every(
    (key) => getNumberAtPath(deployment, 'status', key) === 3,
  ),
});

const createSandboxEnvironment = (sandbox: Sandbox): FaultEnvironment => {
  const { cluster, prometheus } = sandbox;
  const state = { weight: 0, since: 0 };
  const pollWeight = (): void => {
    const weight = readCanaryWeight(sandbox);
    if (weight !== state.weight) Object.assign(state, { weight, since: Date.now() });
  };
  return {
    api: { upstream: cluster.url },
    metrics: { upstream: prometheus.url },
    kubeconfig: (url) => cluster.kubeconfig().replaceAll(cluster.url, url),
    imageOf: (tag) => `registry.example/checkout:${tag}`,
    start: (request) => startSandboxRun(sandbox, request),
    users: (since, failingVersion) => countUserRequests(sandbox, since, failingVersion),
    weight: () => {
      pollWeight();
      return state;
    },
    stable: async () => toStableStatus(cluster.get('apps/v1', 'Deployment', 'shop', 'checkout') as KubeObject | null),
    leftovers: () => listLeftoversAfterGc(sandbox),
  };
};

/** Starts an in-process test environment, which receives user traffic until `close` is called. */
export const openSandboxEnvironment = async (
  seed: number,
): Promise<{ readonly world: FaultEnvironment; close(): Promise<void> }> => {
  const sandbox = await startSandbox({
    seed,
    pace: { startDelayMs: 100, stopDelayMs: 300 },
    prometheus: { scrapeIntervalMs: 200 },
  });
  sandbox.cluster.apply(buildShopObjects());
  await sandbox.ready('shop', 'checkout');
  const { endpoints, rules } = sandbox.cluster.dataPlane;
  await sandbox.until('the gateway', () => rules.size > 0 && endpoints.get('shop/checkout')?.length === 3);
  sandbox.traffic.start({ rps: RPS, target: 'httproute/checkout' });
  await sandbox.measured();
  return { world: createSandboxEnvironment(sandbox), close: () => sandbox.stop() };
};
