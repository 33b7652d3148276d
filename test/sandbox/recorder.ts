// Fills the audit's record from the sandbox.
import { existsSync, readFileSync } from 'node:fs';
import type {
  ObjectVersion,
  RecordedRequest,
  RecordedRun,
  RecordedWrite,
  RouteVersion,
  WorldRecord,
} from '../audit/record.ts';
import type { SandboxCluster } from './cluster/index.ts';
import { isEqualAsJson, isObject, type KubeObject } from './cluster/objects.ts';
import type { AuditEntry } from './cluster/requests.ts';
import { findResourceByPlural } from './cluster/resources.ts';
import type { StoreEvent } from './cluster/store.ts';
import type { MockGitHub } from './github/index.ts';
import type { MockPrometheus } from './prometheus/index.ts';
import { type ActionBundleOptions, type RunResult, runActionBundle } from './runner/index.ts';
import type { SandboxTraffic } from './traffic.ts';

export interface SandboxRecorder {
  /** Requests that the sandbox's own traffic did not send. Whoever simulates further clients adds theirs. */
  readonly requests: RecordedRequest[];
  /** The longest interval at which the pods are scraped. Whoever replaces Prometheus's scrapes sets it. */
  scrapeIntervalMs: number;
  /** Whoever starts a further receiver of the product's texts adds a function that lists them. */
  readonly receivers: (() => WorldRecord['published'])[];
  /** Whoever gives the product a further credential adds it. */
  readonly credentials: string[];
  runAndRecord(options: ActionBundleOptions): Promise<RunResult>;
  read(): WorldRecord;
}

const isProductCall = ({ userAgent }: AuditEntry): boolean => userAgent.startsWith('canary-rollout/');

/** The API server changes its store in the same turn in which it logs the request, and before it responds. */
const isWrittenByProduct = ({ calls }: SandboxCluster, { resource, object }: StoreEvent): boolean => {
  const call = calls.at(-1);
  if (call === undefined || call.code !== 0 || !isProductCall(call) || call.method === 'GET') return false;
  return call.resource.split('/')[0] === resource.plural && [object.metadata.name, ''].includes(call.name);
};

const isOnlyStatusChanged = ({ type, before, object }: StoreEvent): boolean =>
  type === 'MODIFIED' && !isEqualAsJson(before?.status, object.status);

const toRecordedWrite = ({ kind, metadata: { namespace = '', name } }: KubeObject): RecordedWrite => ({
  at: Date.now(),
  kind,
  namespace,
  name,
});

const listRefusedWrites = (cluster: SandboxCluster): readonly RecordedWrite[] =>
  cluster
    .writes()
    .filter((call) => isProductCall(call) && (call.code === 0 || call.code >= 400) && call.code !== 404)
    .map(({ at, path, resource, namespace, name, body }) => ({
      at,
      kind: findResourceByPlural(/^\/apis\/([^/]+)/.exec(path)?.[1] ?? '', resource)?.kind ?? '',
      namespace,
      name: name || (isObject(body) && isObject(body['metadata']) ? String(body['metadata']['name']) : ''),
    }));

const readReportFile = (path = ''): string => (path !== '' && existsSync(path) ? readFileSync(path, 'utf8') : '');

const toRecordedRun = (
  { inputs }: ActionBundleOptions,
  run: RunResult,
  startedAt: number,
  log: RecordedRun['log'],
): RecordedRun => {
  const steps = run.post === null ? [run] : [run, run.post];
  const { outputs, summary } = steps.find((step) => step.outputs['status'] !== undefined) ?? run;
  const texts = steps.flatMap((step) => [
    step.stdout.replaceAll(/^::add-mask::.*$/gm, ''),
    step.summary,
    ...Object.values(step.outputs),
    readReportFile(step.outputs['report-path']),
  ]);
  return { inputs, startedAt, endedAt: Date.now(), log, outputs, summary, unmaskedText: texts.join('\n') };
};

export const startSandboxRecorder = (
  cluster: SandboxCluster,
  traffic: SandboxTraffic,
  prometheus: MockPrometheus,
  github: MockGitHub,
): SandboxRecorder => {
  const { store } = cluster.context;
  const objects: ObjectVersion[] = [...store.objects.values()].map((object) => ({ at: 0, object, isDeleted: false }));
  const foreignWrites: RecordedWrite[] = [];
  const routes: RouteVersion[] = [];
  const runs: RecordedRun[] = [];
  store.listeners.add((event) => {
    if (event.resource.kind === 'EndpointSlice') return;
    objects.push({ at: Date.now(), object: event.object, isDeleted: event.type === 'DELETED' });
    if (!cluster.isHelmWriting && !isWrittenByProduct(cluster, event) && !isOnlyStatusChanged(event))
      foreignWrites.push(toRecordedWrite(event.object));
  });
  cluster.dataPlane.listeners.add((route, rules) =>
    routes.push({ at: Date.now(), route, rules: rules.map(({ backends }) => backends) }),
  );

  const recorder: SandboxRecorder = {
    requests: [],
    credentials: [cluster.adminToken, github.token],
    scrapeIntervalMs: prometheus.scrapeIntervalMs,
    receivers: [
      () =>
        github.requests.map(({ method, path, body }) => ({ where: `${method} ${path}`, text: JSON.stringify(body) })),
    ],
    runAndRecord: async (options) => {
      const startedAt = Date.now();
      const log: RecordedRun['log'][number][] = [];
      const onLine = (text: string): void => {
        log.push({ at: Date.now(), text });
        options.onLine?.(text);
      };
      const run = await runActionBundle({ ...options, onLine });
      runs.push(toRecordedRun(options, run, startedAt, log));
      return run;
    },
    read: () => ({
      runs,
      objects,
      foreignWrites,
      refusedWrites: listRefusedWrites(cluster),
      routes,
      requests: [...traffic.records, ...traffic.mirrored, ...recorder.requests],
      published: recorder.receivers.flatMap((listTexts) => listTexts()),
      credentials: recorder.credentials,
      scrapeIntervalMs: recorder.scrapeIntervalMs,
      lagMs: cluster.pace.routeApplyDelayMs,
    }),
  };
  return recorder;
};
