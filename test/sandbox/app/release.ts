// Releases the realistic application on the sandbox's cluster, with the quick start's inputs and RBAC permissions.

import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { AuditFault, SkippedChecks } from '../../audit/index.ts';
import type { RbacRule } from '../cluster/access.ts';
import { isSandboxPodReady } from '../cluster/kubelet.ts';
import { appendLogLine, restartContainerLog } from '../cluster/logs.ts';
import { type KubeObject, type PodTemplate, viewSpec } from '../cluster/objects.ts';
import { runAndStopSandbox, type Sandbox, type SandboxOptions, startSandbox } from '../index.ts';
import { createRandomStream } from '../random.ts';
import type { ActionBundleOptions, RunResult } from '../runner/index.ts';
import { buildShopObjects } from '../shop.ts';
import { type App, createApp, type Platform, type PodStatus, TICK_MS } from './app.ts';
import type { Scenario } from './scenario.ts';

const ROOT = join(import.meta.dirname, '../../..');
export const NEW_IMAGE = 'registry.example/checkout:1.4.2';
const LAST_RELEASE_ANNOTATION = 'canary-rollout.github.io/last-release';
/** Stable has served for longer than the history that the action reads. */
const HISTORY_MS = 16 * 60_000;
/** A scrape interval that disables the sandbox's own scraping, because the app stores its own scrapes. */
const NEVER_MS = 2_000_000_000;

const QUICK_START_RBAC_RULES: readonly RbacRule[] = parseAllDocuments(
  readFileSync(join(ROOT, 'docs/account.yaml'), 'utf8'),
)
  .map((document) => document.toJS())
  .filter(({ kind }) => kind === 'Role')
  .flatMap(({ rules, metadata }) => rules.map((rule: RbacRule) => ({ ...rule, namespaces: [metadata.namespace] })));

export interface AppReleaseResult {
  readonly run: RunResult;
  readonly seconds: number;
  /**
   * The number of user requests during the run that reached the new version. `harmed` counts those that the release
   * made worse.
   */
  readonly onNew: number;
  readonly harmed: number;
}

type RunControls = Pick<ActionBundleOptions, 'onLine' | 'die' | 'cancel' | 'env' | 'workspace'>;

export interface AppSandbox {
  readonly sandbox: Sandbox;
  release(inputs?: Readonly<Record<string, string>>, options?: RunControls): Promise<AppReleaseResult>;
}

/** Odd seeds are scraped every 15 s, even ones every 30 s. */
export const getScrapeIntervalMs = (seed: number): number => (seed % 2 === 1 ? 15_000 : 30_000);

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export const buildShopWithProbes = ({
  replicas = 3,
  probePath = '/healthz',
  probeSeconds = 10,
  probeCommand,
}: Scenario): readonly KubeObject[] => {
  const objects = buildShopObjects({ replicas }) as KubeObject[];
  const handler =
    probeCommand === undefined ? { httpGet: { path: probePath, port: 'http' } } : { exec: { command: probeCommand } };
  const probe = { ...handler, periodSeconds: probeSeconds };
  for (const deployment of objects.filter(({ kind }) => kind === 'Deployment'))
    for (const container of viewSpec<{ template: PodTemplate }>(deployment).template.spec.containers)
      Object.assign(container, { readinessProbe: probe, livenessProbe: probe });
  return objects;
};

/** The objects that run in the cluster, and the route through which users reach them. */
export interface DeployedApp {
  readonly objects: readonly object[];
  readonly newImage: string;
  /** The route's key in the data plane, such as `httproute/shop/checkout`. Null if users call the Service directly. */
  readonly route: string | null;
  /** Further Deployments with their own route and users. They are healthy unless they have a `change`. */
  readonly others?: readonly { readonly name: string; readonly route: string; readonly change?: Scenario['change'] }[];
}

const BACKENDS_WITHOUT_ROUTE = [{ service: 'shop/checkout', weight: 1, setCookie: undefined }];

const createPlatform = (
  sandbox: Sandbox,
  { newImage, route }: DeployedApp,
  scrapeMs: number,
  isAppPod: (pod: string) => boolean,
): Platform => {
  const { cluster } = sandbox;
  const cache = { revision: -1, pods: new Map<string, PodStatus>() };
  const getPodsByUid = (): ReadonlyMap<string, PodStatus> => {
    const { revision } = cluster.context.store.counter;
    if (revision === cache.revision) return cache.pods;
    const statuses = cluster.list('v1', 'Pod', 'shop').map((pod): [string, PodStatus] => {
      const { containers, nodeName = '' } = viewSpec<PodTemplate['spec'] & { nodeName?: string }>(pod);
      const isNew = containers[0]?.image.startsWith(newImage) === true;
      return [
        pod.metadata.uid ?? '',
        { name: pod.metadata.name, isNew, isReady: isSandboxPodReady(pod), node: nodeName },
      ];
    });
    return Object.assign(cache, { revision, pods: new Map(statuses) }).pods;
  };
  return {
    pods: () => [...getPodsByUid().values()].filter(({ name }) => isAppPod(name)),
    backends: () =>
      (route === null ? BACKENDS_WITHOUT_ROUTE : (cluster.dataPlane.rules.get(route)?.[0]?.backends ?? [])).map(
        ({ service, weight, setCookie }) => ({
          cookie: setCookie,
          service: service.replace('shop/', ''),
          weight,
          pods: (cluster.dataPlane.endpoints.get(service) ?? []).flatMap((uid) => getPodsByUid().get(uid)?.name ?? []),
        }),
      ),
    restart: (pod) => {
      restartContainerLog(cluster.podLogs, pod);
      sandbox.restart('shop', pod, 'OOMKilled');
    },
    writeLog: (pod, at, line) => appendLogLine(cluster.podLogs, pod, at, line),
    onRequest: (request) => sandbox.recorder.requests.push(request),
    samples: sandbox.prometheus.samples,
    secondReplica: sandbox.prometheus.replicas[1],
    scrapeMs,
  };
};

export const runQuickStartRelease = async (
  sandbox: Sandbox,
  app: App,
  { extraRbacRules = [] }: Scenario,
  inputs: Readonly<Record<string, string>>,
  controls: RunControls = {},
): Promise<AppReleaseResult> => {
  const [before, startedAt] = [app.totals(), Date.now()];
  const run = await sandbox.run({
    bundle: join(ROOT, 'dist/index.js'),
    actionFile: join(ROOT, 'action.yml'),
    skipPost: true,
    ...controls,
    timeoutMs: 3 * 3_600_000,
    inputs: {
      ...{ deployment: 'checkout', namespace: 'shop', route: 'httproute/checkout' },
      ...{ weights: '5, 10, 20, 50, 80', interval: '60s', comment: 'false', 'commit-status': 'false' },
      ...{ prometheus: 'service://monitoring/prometheus:9090', metrics: '- preset: auto' },
      kubeconfig: sandbox.cluster.kubeconfig(
        sandbox.cluster.token('canary-rollout', [...QUICK_START_RBAC_RULES, ...extraRbacRules]),
      ),
      ...inputs,
    },
  });
  rmSync(run.temp, { recursive: true, force: true });
  const { onNew, harmed } = app.totals();
  const seconds = Math.round((Date.now() - startedAt) / 1000);
  return { run, seconds, onNew: onNew - before.onNew, harmed: harmed - before.harmed };
};

/** Runs `body` while the scenario's users send requests to the deployed application. Needs virtual time. */
export const runWithUserTraffic = async <Value>(
  scenario: Scenario,
  deployed: DeployedApp,
  options: Pick<SandboxOptions, 'github' | 'namespaces'> & { readonly seed: number },
  body: (sandbox: Sandbox, app: App) => Promise<Value>,
): Promise<Value> => {
  const { seed } = options;
  const pace = { startDelayMs: (scenario.startSeconds ?? 10) * 1000, stopDelayMs: 5_000, nodes: scenario.nodes ?? 1 };
  const scrapeMs = scenario.scrapeSeconds === undefined ? getScrapeIntervalMs(seed) : scenario.scrapeSeconds * 1000;
  const replicas = { mode: 'at-random', skewMs: Math.ceil(createRandomStream(seed + 1)() * scrapeMs) } as const;
  const hasReplicas = scenario.hasTwoPrometheusReplicas || scenario.prometheus?.store === 'thanos';
  const prometheus = { scrapeIntervalMs: NEVER_MS, ...scenario.prometheus, ...(hasReplicas && { replicas }) };
  const sandbox = await startSandbox({ ...options, pace, prometheus });
  sandbox.recorder.scrapeIntervalMs = scrapeMs;
  if (scenario.harmLimit !== undefined) sandbox.skipAuditCheck('harm', scenario.harmLimit);
  sandbox.cluster.apply(deployed.objects);
  await sleep(HISTORY_MS + pace.startDelayMs + 5_000);
  const { others = [] } = deployed;
  const findOwnerDeployment = (pod: string): string | undefined =>
    others.find(({ name }) => pod.startsWith(`${name}-`))?.name;
  const createPlatformForRoute = (route: string | null, owner?: string): Platform =>
    createPlatform(sandbox, { ...deployed, route }, scrapeMs, (pod) => findOwnerDeployment(pod) === owner);
  const app = createApp(scenario, createPlatformForRoute(deployed.route), seed);
  const healthy: Scenario = { name: 'healthy', expect: 'promoted', rps: 10 };
  const apps = [
    app,
    ...others.map(({ name, route, change = () => null }) =>
      createApp({ ...healthy, change }, createPlatformForRoute(route, name), seed + 1),
    ),
  ];
  const tickAllApps = (at: number): void => {
    for (const runningApp of apps) runningApp.tick(at);
  };
  for (let at = Date.now() - (scenario.historyMs ?? HISTORY_MS); at <= Date.now(); at += TICK_MS) tickAllApps(at);
  const timer = setInterval(() => tickAllApps(Date.now()), TICK_MS);
  await sleep(Math.floor(createRandomStream(seed)() * 30_000));
  return runAndStopSandbox(sandbox, () => body(sandbox, app).finally(() => clearInterval(timer)));
};

/** Runs `body` while the scenario's app serves its users behind an HTTPRoute. Needs virtual time. */
export const runWithRealisticApp = <Value>(
  scenario: Scenario,
  seed: number,
  body: (app: AppSandbox) => Promise<Value>,
  stableAnnotations: Readonly<Record<string, string>> = {},
): Promise<Value> => {
  const objects = buildShopWithProbes(scenario);
  for (const { kind, metadata } of objects)
    if (kind === 'Deployment')
      Object.assign(metadata, { annotations: { ...metadata.annotations, ...stableAnnotations } });
  const deployed = { objects, newImage: NEW_IMAGE, route: 'httproute/shop/checkout' };
  const image = scenario.logsErrors ? `${NEW_IMAGE}-noisy` : NEW_IMAGE;
  return runWithUserTraffic(scenario, deployed, { seed }, (sandbox, app) =>
    body({
      sandbox,
      release: (inputs, controls) =>
        runQuickStartRelease(sandbox, app, scenario, { image, ...scenario.inputs, ...inputs }, controls),
    }),
  );
};

/**
 * Runs one whole release of the scenario. For a second release, the first runs in a cluster of its own. Only its
 * `last-release` annotation is carried over.
 */
export const runAppScenario = async (
  scenario: Scenario,
  seed: number,
  skipped: SkippedChecks = {},
  onAuditFaults?: (faults: readonly AuditFault[]) => void,
): Promise<AppReleaseResult> => {
  const { earlierRelease, change: _change, ...service } = scenario;
  const release = (app: AppSandbox): Promise<AppReleaseResult> => {
    app.sandbox.skipAuditChecks(skipped);
    if (onAuditFaults !== undefined) app.sandbox.onAuditFaults(onAuditFaults);
    return app.release();
  };
  if (earlierRelease === undefined) return runWithRealisticApp(scenario, seed, release);
  const annotations = await runWithRealisticApp({ ...service, ...earlierRelease }, seed + 1000, async (app) => {
    await release(app);
    return app.sandbox.cluster.get('apps/v1', 'Deployment', 'shop', 'checkout')?.metadata.annotations ?? {};
  });
  const { profile } = JSON.parse(annotations[LAST_RELEASE_ANNOTATION] ?? '{}');
  return runWithRealisticApp(scenario, seed, release, {
    [LAST_RELEASE_ANNOTATION]: JSON.stringify({ profile }),
  });
};
