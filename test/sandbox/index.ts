import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type AuditCheck,
  type AuditFault,
  auditRecord,
  formatAuditFaults,
  type SkippedChecks,
  type SkipReason,
} from '../audit/index.ts';
import type { BackfillOptions } from './backfill.ts';
import { backfillHistory } from './backfill.ts';
import type { ClusterPace } from './cluster/context.ts';
import { PODS } from './cluster/context.ts';
import type { SandboxCluster } from './cluster/index.ts';
import { startCluster } from './cluster/index.ts';
import { restartContainers, type TerminationReason } from './cluster/kubelet.ts';
import type { KubeObject } from './cluster/objects.ts';
import { findStoredObject, listStoredObjects } from './cluster/store.ts';
import type { ExposedSample } from './counters.ts';
import { exposePodMetrics } from './counters.ts';
import type { GitHubOptions, MockGitHub } from './github/index.ts';
import { startMockGitHub } from './github/index.ts';
import { createMetricsEndpoint } from './metrics-endpoint.ts';
import type { MockPrometheus, PrometheusOptions } from './prometheus/index.ts';
import { startMockPrometheus } from './prometheus/index.ts';
import { type SandboxRecorder, startSandboxRecorder } from './recorder.ts';
import type { ActionBundleOptions, RunResult } from './runner/index.ts';
import type { SandboxTraffic } from './traffic.ts';
import { createTraffic } from './traffic.ts';

export interface SandboxOptions {
  readonly pace?: Partial<ClusterPace>;
  readonly namespaces?: readonly string[];
  /** The namespace of the kubeconfig's context. Defaults to `shop`. */
  readonly namespace?: string;
  readonly seed?: number;
  readonly prometheus?: PrometheusOptions;
  /** Whether Prometheus scrapes a pod. If unset, it scrapes all pods. */
  readonly isScraped?: (cluster: SandboxCluster, pod: KubeObject) => boolean;
  readonly github?: GitHubOptions;
}

export interface Sandbox {
  readonly cluster: SandboxCluster;
  readonly traffic: SandboxTraffic;
  readonly prometheus: MockPrometheus;
  readonly github: MockGitHub;
  readonly recorder: SandboxRecorder;
  /** The path of a kubeconfig with the cluster admin's token. */
  readonly kubeconfigPath: string;
  /** Waits until all replicas of a Deployment are ready on its newest template. */
  ready(namespace: string, deployment: string, timeoutMs?: number): Promise<void>;
  until(description: string, condition: () => boolean, timeoutMs?: number): Promise<void>;
  /** Waits until Prometheus has scraped user traffic three times. Before that, queries about stable have no data. */
  measured(): Promise<void>;
  /** Backfills the ready pods' counters and Prometheus, as if the pods had served traffic for a while. */
  past(options: BackfillOptions): void;
  /** Restarts the process in a pod, which resets its counters to zero. */
  restart(namespace: string, pod: string, reason?: TerminationReason): void;
  /** Runs the action with this sandbox's kubeconfig and mock GitHub, unless the options override them. */
  run(options: ActionBundleOptions): Promise<RunResult>;
  /** Opts this test out of one check of the audit. The reason says why the record cannot judge the test. */
  skipAuditCheck<Check extends AuditCheck>(check: Check, reason: SkipReason<Check>): void;
  skipAuditChecks(checks: SkippedChecks): void;
  /** Makes `stop` pass the audit's faults to `listener` instead of throwing. A benchmark counts them this way. */
  onAuditFaults(listener: (faults: readonly AuditFault[]) => void): void;
  /** Stops the sandbox, and throws if the audit finds a fault. */
  stop(): Promise<void>;
  /** Stops the sandbox, and returns the audit's faults. */
  close(): Promise<readonly AuditFault[]>;
}

interface DeploymentStatus {
  readonly observedGeneration?: number;
  readonly replicas?: number;
  readonly updatedReplicas?: number;
  readonly readyReplicas?: number;
}

const waitUntil = async (description: string, condition: () => boolean, timeoutMs = 10_000): Promise<void> => {
  const deadline = Date.now() + timeoutMs;
  while (!condition()) {
    if (Date.now() > deadline) throw new Error(`timed out after ${timeoutMs} ms waiting for ${description}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
};

const isDeploymentReady = (cluster: SandboxCluster, namespace: string, name: string): boolean => {
  const deployment = cluster.get('apps/v1', 'Deployment', namespace, name);
  const { replicas: desiredReplicas = 1 } = (deployment?.spec ?? {}) as { replicas?: number };
  const status = (deployment?.status ?? {}) as DeploymentStatus;
  const counts = [status.replicas ?? 0, status.updatedReplicas ?? 0, status.readyReplicas ?? 0];
  return (
    status.observedGeneration === deployment?.metadata.generation && counts.every((count) => count === desiredReplicas)
  );
};

/** Returns the number of samples in the longest series. */
const countScrapes = ({ samples }: MockPrometheus): number =>
  Math.max(0, ...[...samples.values()].map(({ points }) => points.length));

const collectScrapeTargets = (
  cluster: SandboxCluster,
  traffic: SandboxTraffic,
  { isScraped }: SandboxOptions,
): ReadonlyMap<string, readonly ExposedSample[]> =>
  new Map(
    listStoredObjects(cluster.context.store, PODS, '')
      .filter((pod) => isScraped?.(cluster, pod) ?? true)
      .map(({ metadata }) => {
        const uid = metadata.uid ?? '';
        return [uid, exposePodMetrics(traffic.counters, uid)] as const;
      }),
  );

const throwAuditFaults = (faults: readonly AuditFault[]): void => {
  if (faults.length > 0) throw new Error(formatAuditFaults(faults));
};

/** Starts a mock cluster, Prometheus, GitHub and user traffic in this process, on random ports of 127.0.0.1. */
export const startSandbox = async (options: SandboxOptions = {}): Promise<Sandbox> => {
  const { namespace = 'shop', namespaces = ['shop'], pace = {}, seed = 1 } = options;
  const cluster = await startCluster({ pace, namespaces, namespace });
  const traffic = createTraffic(cluster, seed);
  const prometheus = await startMockPrometheus(
    () => collectScrapeTargets(cluster, traffic, options),
    options.prometheus,
  );
  cluster.proxied.set('monitoring/prometheus:9090', prometheus.url);
  cluster.proxied.set('monitoring/prometheus:web', prometheus.url);
  cluster.podPages.push(createMetricsEndpoint(traffic.counters));
  const github = await startMockGitHub(options.github);
  const recorder = startSandboxRecorder(cluster, traffic, prometheus, github);
  const folder = mkdtempSync(join(tmpdir(), 'canary-sandbox-'));
  const kubeconfigPath = join(folder, 'kubeconfig');
  writeFileSync(kubeconfigPath, cluster.kubeconfig(), { mode: 0o600 });
  const skipped: SkippedChecks = {};
  let handleFaults = throwAuditFaults;
  const close: Sandbox['close'] = async () => {
    traffic.stop();
    await Promise.all([cluster.stop(), prometheus.stop(), github.stop()]);
    rmSync(folder, { recursive: true, force: true });
    return auditRecord(recorder.read(), skipped);
  };
  return {
    cluster,
    traffic,
    prometheus,
    github,
    recorder,
    kubeconfigPath,
    until: waitUntil,
    measured: () => waitUntil('Prometheus samples of user requests', () => countScrapes(prometheus) >= 3),
    restart: (podNamespace, name, reason = 'Error') => {
      const pod = findStoredObject(cluster.context.store, PODS, podNamespace, name);
      if (pod === undefined) throw new Error(`there is no pod ${podNamespace}/${name}`);
      traffic.counters.delete(pod.metadata.uid ?? '');
      restartContainers(cluster.context, pod, reason);
    },
    past: (options) => backfillHistory(cluster, traffic, prometheus, options),
    ready: (deploymentNamespace, deployment, timeoutMs) =>
      waitUntil(
        `${deploymentNamespace}/${deployment} to be ready`,
        () => isDeploymentReady(cluster, deploymentNamespace, deployment),
        timeoutMs,
      ),
    run: (run) =>
      recorder.runAndRecord({ ...run, github: run.github ?? github, env: { KUBECONFIG: kubeconfigPath, ...run.env } }),
    skipAuditCheck: (check, reason) => {
      Object.assign(skipped, { [check]: reason });
    },
    skipAuditChecks: (checks) => {
      Object.assign(skipped, checks);
    },
    onAuditFaults: (listener) => {
      handleFaults = listener;
    },
    close,
    stop: async () => handleFaults(await close()),
  };
};

/** Runs `body`, and then stops the sandbox. A failure of `body` is reported instead of the audit's faults. */
export const runAndStopSandbox = async <Value>(sandbox: Sandbox, body: () => Promise<Value>): Promise<Value> => {
  const value = await body().catch(async (error: unknown) => {
    await sandbox.close();
    throw error;
  });
  await sandbox.stop();
  return value;
};
