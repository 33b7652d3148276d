import { describe, expect, test } from 'vitest';
import { PRESET_NAMES, PRESETS } from '../../../../src/adapters/providers/presets/index.ts';
import { routers } from '../../../../src/adapters/routers/index.ts';
import { type KubeObject, ObjectCache, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createListRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { MetricSpec, PresetSpec } from '../../../../src/base/model/metric-spec.ts';
import { ok } from '../../../../src/base/util/units.ts';
import { detectMetricsGaps } from '../../../../src/preflight/metrics/preset-gaps.ts';
import { resolvePresets } from '../../../../src/preflight/metrics/presets.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  NGINX_PREFIX,
} from '../../adapters/routers/nginx-ingresses.ts';
import { buildRouterTarget } from '../../adapters/routers/routes.ts';

const AUTO: PresetSpec = {
  kind: 'preset',
  name: 'auto',
  preset: 'auto',
  onNoData: 'wait',
  dryRun: false,
  replicaLabels: [],
  ceiling: null,
  floor: null,
  slo: null,
  bound: null,
};

const buildObject = (kind: string, spec: object, name = 'checkout') =>
  ({ apiVersion: 'example/v1', kind, metadata: { name, namespace: 'shop' }, spec }) as KubeObject;

const getSelector = (metric: MetricSpec) => {
  if (metric.kind === 'counted') return metric.requests;
  return metric.kind === 'latency' ? metric.histogram : metric.query;
};

/** Resolves a preset for one route. Stable has data for the selectors that match `series`. */
const resolve = async (
  router: string,
  route: KubeObject,
  series: RegExp,
  spec: Partial<PresetSpec> = {},
  ports: object[] = [],
) => {
  const ref = { apiVersion: route.apiVersion, kind: route.kind, plural: 'routes', namespace: 'shop', name: 'checkout' };
  const target = buildRouterTarget([ref], { router });
  const cache = new ObjectCache({
    objects: new Map([[toCacheKey(ref), route]]),
    lists: new Map([[toCacheKey(createListRef(SERVICE, 'shop')), [buildObject('Service', { ports })]]]),
  });
  const dataPlanes = routers.find(({ name }) => name === router)?.dataPlanes ?? [];
  const presets = PRESETS.map((preset) => ({
    ...preset,
    variants: [...(preset.listRouteVariants?.([route], target) ?? []), ...preset.variants],
    metricsGaps: detectMetricsGaps(preset, dataPlanes, target, cache),
  }));
  const { metrics, findings } = await resolvePresets([{ ...AUTO, ...spec }], presets, target, async (metric) =>
    ok(series.test(getSelector(metric))),
  );
  return { metrics, rules: findings.filter(({ severity }) => severity !== 'note').map(({ rule }) => rule) };
};

const BACKENDS = [{ name: 'checkout', port: 80 }];
const MERGED_CLUSTER = /envoy_cluster_name=~"service/;

test('every router with a proxy describes it, and names only presets that exist', () => {
  expect(routers.filter(({ dataPlanes = [] }) => dataPlanes.length === 0).map(({ name }) => name)).toEqual([
    'replicas',
    'selector',
  ]);
  const presets = routers.flatMap(({ dataPlanes = [] }) => dataPlanes.flatMap(({ presetName }) => presetName ?? []));
  expect(PRESET_NAMES).toEqual(expect.arrayContaining(presets));
});

describe('custom-http-errors', () => {
  const buildIngress = (codes: string) =>
    buildNginxIngress(buildNginxIngressRef(), [buildNginxRule('shop.example', buildNginxPath('checkout'))], {
      annotations: { [`${NGINX_PREFIX}custom-http-errors`]: codes },
    });

  test('adds a metric for 404, to which `ceiling` does not apply', async () => {
    const { metrics, rules } = await resolve('nginx', buildIngress('404, 503'), /^nginx_/, { ceiling: 0.01 });

    expect(rules).toEqual(['preset-hides-errors']);
    const failures = expect.stringContaining('status=~"404"');
    expect(metrics).toMatchObject([
      { ceiling: 0.01 },
      { kind: 'latency' },
      { ceiling: null, failures, canarySelectors: { failures } },
    ]);
  });

  test('only warns with `client-errors: false`', async () => {
    const { metrics, rules } = await resolve('nginx', buildIngress('500'), /^nginx_/, {
      disabledChecks: ['client-errors'],
    });

    expect([metrics.length, rules]).toEqual([2, ['preset-hides-errors']]);
  });

  test('changes nothing if it lists no 5xx', async () => {
    expect((await resolve('nginx', buildIngress('404'), /^nginx_/)).rules).toEqual([]);
  });

  test("makes `preset: auto` choose the application's metrics", async () => {
    const { metrics, rules } = await resolve('nginx', buildIngress('500'), /^(nginx|flask)_/);

    expect([metrics[0]?.name, rules]).toEqual(['frameworks: failures', []]);
  });
});

describe('retries', () => {
  const route = [{ destination: { host: 'checkout' } }];
  test.each([
    ['istio', 'VirtualService', { http: [{ route, retries: { attempts: 2, retryOn: '5xx' } }] }, /^istio_/, true],
    ['istio', 'VirtualService', { http: [{ route, retries: { attempts: 2 } }] }, /^istio_/, false],
    ['istio', 'VirtualService', { http: [{ route, retries: { attempts: 0, retryOn: '5xx' } }] }, /^istio_/, false],
    ['contour', 'HTTPProxy', { routes: [{ services: BACKENDS, retryPolicy: {} }] }, /\}\}_\{\{/, true],
    ['contour', 'HTTPProxy', { routes: [{ services: [{ name: 'search' }], retryPolicy: {} }] }, /\}\}_\{\{/, false],
    ['gateway-api', 'HTTPRoute', { rules: [{ backendRefs: BACKENDS, retry: {} }] }, MERGED_CLUSTER, true],
    ['gateway-api', 'HTTPRoute', { rules: [{ backendRefs: BACKENDS, retry: {} }] }, /^traefik_/, false],
  ])('%s with the %s %j and series %s warns: %s', async (router, kind, spec, series, warns) => {
    expect((await resolve(router, buildObject(kind, spec), series)).rules).toEqual(
      warns ? ['preset-hides-errors'] : [],
    );
  });
});

test('warns of a gRPC Service behind an HTTPRoute only if the series lack the gRPC status', async () => {
  const route = buildObject('HTTPRoute', { rules: [{ backendRefs: BACKENDS }] });
  const listRules = async (series: RegExp, ...names: string[]) =>
    (
      await resolve(
        'gateway-api',
        route,
        series,
        {},
        names.map((name) => ({ name })),
      )
    ).rules;

  expect(await listRules(/^outbound_http/, 'grpc', 'metrics')).toEqual(['preset-hides-errors']);
  expect(await listRules(/^outbound_http/, 'grpc', 'http')).toEqual([]);
  expect(await listRules(/^response_/, 'grpc')).toEqual([]);
});

test("does not use Envoy Gateway's merged clusters with sessionPersistence, which would unmerge them", async () => {
  const route = buildObject('HTTPRoute', { rules: [{ backendRefs: BACKENDS, sessionPersistence: {} }] });

  expect((await resolve('gateway-api', route, MERGED_CLUSTER)).rules).toEqual(['preset-cannot-separate']);
  const { metrics } = await resolve('gateway-api', route, /envoy_cluster_name=~"service|^http_requests_total/);
  expect(metrics[0]?.name).toBe('http');
});

test.each([
  [
    'skipper',
    buildObject('Ingress', {}),
    'kube_shop__web__shop_example_____checkout',
    'kube_shop__web__shop_example_____checkout_canary',
  ],
  [
    'gateway-api',
    buildObject('HTTPRoute', { rules: [{}, { backendRefs: [{ name: 'checkout', filters: [{}] }] }] }),
    'httproute/shop/checkout/rule/1/backend/0',
    'httproute/shop/checkout/rule/1/backend/1',
  ],
])(
  '%s selects each version by the name that the route gives its series (%#)',
  async (router, route, stable, canary) => {
    const [metric] = (await resolve(router, route, /^skipper_|backend\/0"/)).metrics;
    const selectors = metric?.kind === 'counted' ? [metric.requests, metric.canarySelectors?.requests ?? ''] : [];

    const patterns = selectors.map((selector) => new RegExp(`^(${selector.split('"')[1]})$`));
    expect(patterns.map((pattern) => [stable, canary].filter((name) => pattern.test(name)))).toEqual([
      [stable],
      [canary],
    ]);
  },
);

test("rejects `preset: skipper` for a RouteGroup, where the canary would continue stable's series", async () => {
  const { rules } = await resolve('skipper', buildObject('RouteGroup', {}), /^skipper_/, { preset: 'skipper' });

  expect(rules).toEqual(['preset-cannot-separate']);
});
