import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { POD } from '../../../../src/base/kube/objects.ts';
import type { ListRef } from '../../../../src/base/kube/refs.ts';
import { createListRef } from '../../../../src/base/kube/refs.ts';
import type { BoundQuery } from '../../../../src/base/model/sample.ts';
import type { CallProblem } from '../../../../src/base/ports/cluster.ts';
import type { Http, HttpResult } from '../../../../src/base/ports/http.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';

export interface ScrapedPodOptions {
  readonly app?: string;
  readonly namespace?: string;
  readonly ip?: string;
  readonly uid?: string;
  readonly phase?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly spec?: object;
}

const CONTAINERS = [
  { name: 'proxy', ports: [{ name: 'http', containerPort: 8080 }] },
  { name: 'app', ports: [{ name: 'metrics', containerPort: 9102 }] },
];

export const buildScrapedPod = (name: string, options: ScrapedPodOptions = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name,
    namespace: options.namespace ?? 'shop',
    uid: options.uid ?? `uid-${name}`,
    labels: { app: options.app ?? 'stable' },
    annotations: options.annotations ?? {},
  },
  spec: options.spec ?? { containers: CONTAINERS },
  status: { phase: options.phase ?? 'Running', podIP: options.ip ?? '10.1.2.3' },
});

/** The response of a pod's metrics endpoint: its text, an HTTP status with a body, or a failed call. */
export type MetricsEndpointResponse = string | { readonly status: number; readonly body: string } | CallProblem;

export interface PodScrapeFixture {
  readonly cluster: FakeCluster;
  readonly http: Http;
  readonly clock: { now: () => number };
  /** The responses through the API server's pod proxy, keyed by pod name. */
  readonly pages: Map<string, MetricsEndpointResponse>;
  /**
   * The responses to direct requests, keyed by address, such as `10.1.2.3:9102`. Any other address refuses the
   * connection.
   */
  readonly near: Map<string, HttpResult>;
  /** The requests so far, in order, as `proxy NAME`, `direct URL` or `list`. */
  readonly asked: string[];
  /** Sets the clock, in epoch milliseconds. */
  at(ms: number): void;
}

export const SCRAPE_START_TIME = Date.parse('2026-03-01T10:00:00Z');

export const createPodScrapeFixture = (objects: readonly KubeObject[]): PodScrapeFixture => {
  const proxyResponses = new Map<string, MetricsEndpointResponse>();
  const directResponses = new Map<string, HttpResult>();
  const requestLog: string[] = [];
  let now = SCRAPE_START_TIME;
  const cluster = createFakeCluster({
    objects,
    podProxy: ({ name, port, scheme }, path) => {
      requestLog.push(`proxy ${scheme}:${name}:${port}${path}`);
      const response = proxyResponses.get(name) ?? { kind: 'unreachable', message: 'connection refused' };
      return typeof response === 'string' ? { status: 200, body: response } : response;
    },
  });
  cluster.interfere((verb) => {
    if (verb === 'list') requestLog.push('list');
    return undefined;
  });
  return {
    cluster,
    pages: proxyResponses,
    near: directResponses,
    asked: requestLog,
    clock: { now: () => now },
    http: {
      send: async () => ({ kind: 'unreachable', message: 'pods are only read' }),
      get: async (url) => {
        requestLog.push(`direct ${url}`);
        return directResponses.get(new URL(url).host) ?? { kind: 'unreachable', message: 'connect ECONNREFUSED' };
      },
    },
    at: (ms) => {
      now = ms;
    },
  };
};

export const buildAppPodListRef = (app: string): ListRef => createListRef(POD, 'shop', `app=${app}`);

export const buildPodCounterQuery = (
  overrides: Partial<BoundQuery> = {},
): BoundQuery & { readonly kind: 'counted' } => ({
  metric: 'errors',
  version: 'stable',
  replicaLabels: ['replica'],
  podList: buildAppPodListRef('stable'),
  requests: 'http_requests_total{pod=~"s-.*"}',
  failures: 'http_requests_total{pod=~"s-.*", code=~"5.."}',
  ...overrides,
  kind: 'counted',
});

export const buildPodLatencyQuery = (
  overrides: Partial<BoundQuery> = {},
): BoundQuery & { readonly kind: 'latency' } => ({
  metric: 'slow',
  version: 'stable',
  replicaLabels: [],
  podList: buildAppPodListRef('stable'),
  histogram: 'http_request_duration_seconds_bucket',
  ...overrides,
  kind: 'latency',
});

export const POD_MEASURED_QUERY: BoundQuery = {
  metric: 'p99',
  version: 'stable',
  kind: 'measured',
  query: 'sum(x)',
  replicaLabels: [],
  podList: buildAppPodListRef('stable'),
};

export const formatRequestsTotal = (ok: number, failed?: number): string =>
  [
    `http_requests_total{code="200"} ${ok}`,
    ...(failed === undefined ? [] : [`http_requests_total{code="500"} ${failed}`]),
    '',
  ].join('\n');

export const { signal: scrapeSignal } = new AbortController();
