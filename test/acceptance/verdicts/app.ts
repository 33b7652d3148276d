// The app that a row releases: three pods that count their probes, with 20 user requests a second.
import { buildShopWithProbes, type DeployedApp, NEW_IMAGE } from '../../sandbox/app/release.ts';
import { type PodActivity, type Route, type Scenario, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import { type PodTemplate, viewSpec } from '../../sandbox/cluster/objects.ts';
import type { ExposedSample } from '../../sandbox/counters.ts';
import { readExample } from '../../sandbox/examples/folder.ts';
import { createNamedRandomStreams } from '../../sandbox/random.ts';
import { type Fault, parseMetrics, type Row } from './row.ts';

export const MATRIX_SEED = Number(process.env['VERDICTS_SEED'] ?? 1);

/**
 * A relative threshold has no statistical test. These latencies are narrow enough that the p99 of a minute's requests
 * stays in one bucket, so that an equal version is plainly within `max-increase: 50%`.
 */
const ROUTES: readonly Route[] = [
  { name: '/products', share: 0.7, ms: 38, clientError: [404, 0.02] },
  { name: '/cart', share: 0.3, ms: 44 },
];
const LATENCY_SPREAD = 0.2;

/** This is a tenth of the lowest threshold in any row. */
const BASE_ERROR_RATE = 0.001;

const CHANGES: Readonly<Partial<Record<Fault, Scenario['change']>>> = {
  errors: (_, { random }) => (random() < 0.3 ? { code: 500 } : null),
  latency: ({ ms }) => ({ ms: ms + 900 }),
  hangs: (_, { random }) => (random() < 0.5 ? { code: STATUS_HANGS } : null),
};

/** The share of checkouts, jobs or payments that fail although the response is a 200. */
export const getFailedOutcomeShare = (fault: Fault | null): number => (fault === 'outcomes' ? 0.4 : 0.02);

const listOwnSeries = ({ seconds, userRequests, probes }: PodActivity, fault: Fault | null): ExposedSample[] => {
  const samples: ExposedSample[] = [];
  const add = (name: string, value: number, labels = {}): void => {
    if (value > 0) samples.push({ labels: { __name__: name, ...labels }, value });
  };
  // A pod uses 10 millicores while it is idle.
  add('container_cpu_usage_seconds_total', 0.01 * seconds + (fault === 'cpu' ? 0.03 : 0.01) * (userRequests + probes));
  add('container_memory_working_set_bytes', fault === 'memory' ? 300e6 : 100e6, { container: 'app' });
  add('queue_oldest_message_seconds', (fault === 'queue' ? 120 : 5) + 0.5 * Math.sin(seconds));
  add('kafka_consumergroup_lag', fault === 'queue' ? 50_000 : 100, { consumergroup: 'orders' });
  add('ALERTS', Number(fault === 'queue' && userRequests > 0), { alertstate: 'firing', severity: 'critical' });
  const failed = Math.floor(userRequests * getFailedOutcomeShare(fault));
  add('checkouts_total', userRequests - failed, { result: 'paid' });
  add('checkouts_total', failed, { result: 'declined' });
  add('jobs_total', userRequests - failed, { result: 'ok' });
  add('jobs_total', failed, { result: 'failed' });
  add('visits_total', userRequests);
  add('orders_total', Math.round(userRequests * (fault === 'conversion' ? 0.2 : 0.5)));
  return samples;
};

export interface Conditions {
  readonly seed: number;
  readonly scrapeSeconds: number;
  readonly errorRate: number;
}

/** The conditions depend on the metrics and not on the row's position, so a new example changes no other row. */
export const chooseConditions = ({ inputs, app }: Row): Conditions => {
  const random = createNamedRandomStreams(MATRIX_SEED)(JSON.stringify([parseMetrics(inputs.metrics), inputs['store']]));
  // A rate needs two scrapes in its range, so nobody can use `[1m]` with 60 s scrapes.
  const intervals = inputs.metrics.includes('[1m]') ? [15, 30] : [15, 30, 60];
  return {
    seed: Math.floor(random() * 100_000),
    scrapeSeconds: intervals[Math.floor(random() * intervals.length)] ?? 15,
    errorRate: app?.errorRate ?? (random() < 1 / 3 ? BASE_ERROR_RATE : 0),
  };
};

export const buildScenario = (row: Row, fault: Fault | null): Scenario => {
  const { metrics } = row.inputs;
  const { scrapeSeconds, errorRate } = chooseConditions(row);
  const presets = parseMetrics(metrics).map(({ preset }) => preset);
  const routerExporter = (['istio', 'nginx', 'traefik'] as const).find((router) => presets.includes(router));
  return {
    ...{ name: row.name, expect: fault === null ? 'promoted' : 'rolled-back' },
    ...{ rps: 20, routes: ROUTES, spread: LATENCY_SPREAD, scrapeSeconds, errorRate, ...row.app },
    routerExporter: routerExporter ?? 'none',
    hasIstioSidecar: routerExporter === 'istio',
    change: (response, request) => (request.isNew && fault ? (CHANGES[fault]?.(response, request) ?? null) : null),
    listOwnSeries: (pod) =>
      listOwnSeries(pod, pod.isNew ? fault : null).filter(({ labels }) => metrics.includes(`${labels['__name__']}`)),
  };
};

/** A router's preset needs that router's kind of route, which is taken from its example. */
const ROUTES_BY_EXPORTER: Readonly<Record<string, readonly [example: string, kind: string]>> = {
  istio: ['istio', 'VirtualService'],
  nginx: ['ingress-nginx', 'Ingress'],
};

export const buildDeployedApp = ({ inputs }: Row, scenario: Scenario): DeployedApp & { readonly route: string } => {
  const annotations: Record<string, string> = {};
  if (inputs['scrape'] === 'auto')
    Object.assign(annotations, { 'prometheus.io/scrape': 'true', 'prometheus.io/port': '8080' });
  if (parseMetrics(inputs.metrics).some(({ preset }) => preset === 'logs')) annotations['sandbox/logs-jobs'] = 'true';
  let objects = buildShopWithProbes(scenario);
  for (const deployment of objects.filter(({ kind }) => kind === 'Deployment'))
    Object.assign(viewSpec<{ template: PodTemplate }>(deployment).template.metadata ?? {}, { annotations });

  const [example, routeKind = 'HTTPRoute'] = ROUTES_BY_EXPORTER[scenario.routerExporter ?? ''] ?? [];
  if (example !== undefined)
    objects = [
      ...objects.filter(({ kind }) => kind !== 'HTTPRoute'),
      ...readExample(example).manifests.filter(({ kind }) => kind === routeKind),
    ];
  return { objects, newImage: NEW_IMAGE, route: `${routeKind.toLowerCase()}/shop/checkout` };
};
