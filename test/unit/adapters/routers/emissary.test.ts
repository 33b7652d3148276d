import { describe, expect, test } from 'vitest';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import type { Json } from '../../../../src/base/util/units.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, getSnapshotObject, withUpdatedObject } from '../../../conformance/world.ts';
import { buildMapping, buildMappingRef, buildMappingsSnapshot } from './mappings.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([buildMappingRef()], { router: 'emissary' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const canaryMappingRef = buildMappingRef('checkout-canary');
const driver = createRouterDriver(
  { router: emissaryRouter, target, written: [canaryMappingRef], kept: target.routes } as never,
  guard,
);
const createCanaryMapping = (spec: object, metadata: object = {}) => {
  const { world, original } = driver.start(buildMappingsSnapshot(buildMapping(buildMappingRef(), spec, metadata)));
  return getSnapshotObject(driver.set(world, 0, original), canaryMappingRef);
};
const listFindings = (snapshot: ClusterSnapshot, severity: 'error' | 'warning') =>
  emissaryRouter
    .check(driver.read(snapshot), target)
    .filter((finding) => finding.severity === severity)
    .map(formatRouteFindingLine);

const checkDuringRollout = (snapshot: ClusterSnapshot, original: Json) =>
  emissaryRouter.check(driver.read(snapshot), target, original);

describe("the canary's Mapping", () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout:80', 'checkout-canary:80'],
    ['checkout.shop:8080', 'checkout-canary.shop:8080'],
    ['http://checkout', 'http://checkout-canary'],
    ['https://checkout.shop.svc.cluster.local:443', 'https://checkout-canary.shop.svc.cluster.local:443'],
  ])("rewrites the Mapping's service %s to %s for the canary", (service, canary) => {
    expect(asRecord(createCanaryMapping({ service })['spec'])['service']).toBe(canary);
  });

  test("copies the spec of stable's Mapping, and gives the canary its own stats_name", () => {
    const spec = { headers: { 'x-team': 'a' }, timeout_ms: 4000, stats_name: 'shop' };

    expect(createCanaryMapping(spec)['spec']).toEqual({
      hostname: 'shop.example',
      prefix: '/',
      service: 'checkout-canary:80',
      headers: { 'x-team': 'a' },
      timeout_ms: 4000,
      stats_name: 'shop_canary',
      add_linkerd_headers: false,
      weight: 0,
    });
  });

  test("disables add_linkerd_headers, whose header would send stable's requests to the canary", () => {
    // A Mapping that does not set add_linkerd_headers inherits the value from Emissary's Module.
    for (const spec of [{ add_linkerd_headers: true }, {}])
      expect(asRecord(createCanaryMapping(spec)['spec'])['add_linkerd_headers']).toBe(false);
  });

  test("copies the Mapping's labels that Hosts select by, but not those of GitOps tools", () => {
    const { labels } = createCanaryMapping(
      {},
      { labels: { hosts: 'public', 'argocd.argoproj.io/instance': 'shop' } },
    ).metadata;

    expect(labels).toEqual({ hosts: 'public', 'app.kubernetes.io/managed-by': 'canary-rollout' });
  });
});

describe('Emissary pre-flight findings', () => {
  const stableMapping = buildMapping(buildMappingRef(), {});

  test.each([
    [{ auto_host_rewrite: true }, /emissary-host-rewrite/],
    [{ add_linkerd_headers: true }, /mesh-destination-header/],
    [{ load_balancer: { policy: 'ring_hash', cookie: { name: 'a' } } }, /route-pod-affinity .*load_balancer ring_hash/],
    [{ load_balancer: { policy: 'maglev', header: 'x-user' } }, /route-pod-affinity .*load_balancer maglev/],
  ])('warns about a Mapping setting that behaves differently with a canary: %j', (spec, message) => {
    const snapshot = buildMappingsSnapshot(buildMapping(buildMappingRef(), spec));

    expect(listFindings(snapshot, 'error')).toEqual([]);
    expect(listFindings(snapshot, 'warning')).toEqual([expect.stringMatching(message)]);
  });

  test('does not warn about Mapping settings that apply equally to both versions', () => {
    const spec = { host_rewrite: 'a.example', load_balancer: { policy: 'least_request' }, tls: 'pods', grpc: true };

    expect(listFindings(buildMappingsSnapshot(buildMapping(buildMappingRef(), spec)), 'warning')).toEqual([]);
  });

  test.each([
    ['a Service in another namespace', { service: 'checkout.other' }],
    ['a longer name', { service: 'checkout-v2:80' }],
    ['a redirect', { host_redirect: true }],
    ['an IP address', { service: '10.0.0.1:80' }],
    ['an IPv6 address', { service: 'http://[::1]:80' }],
    ['a path in the service', { service: 'http://checkout/a' }],
  ])('does not treat a Mapping with %s as a route to the Service', (_name, spec) => {
    const snapshot = buildMappingsSnapshot(buildMapping(buildMappingRef(), spec));

    expect(listFindings(snapshot, 'error').join()).toMatch(/route-no-stable-backend .*Service checkout/);
    expect(emissaryRouter.selectRoutes([...snapshot.values()], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });

  test.each([
    ['another prefix', { prefix: '/beta/' }],
    ['another host', { hostname: 'beta.example' }],
    ['other headers', { headers: { 'x-beta': '1' } }],
    ['a mirror', { shadow: true }],
  ])('accepts a second Mapping that is in another group: %s', (_name, spec) => {
    const other = buildMapping(buildMappingRef('beta'), { service: 'beta', ...spec });

    expect(listFindings(buildMappingsSnapshot(stableMapping, other), 'error')).toEqual([]);
  });

  test.each([
    ['its host in the older `host` field', { hostname: undefined, host: 'shop.example' }],
    ['defaults written out', { precedence: 0, method: 'GET', headers: {}, query_parameters: {}, prefix_exact: false }],
    ['`regex_headers` instead of `headers`', { headers: undefined, regex_headers: {} }],
  ])('rejects a second Mapping in the same group, with %s', (_name, spec) => {
    const other = buildMapping(buildMappingRef('beta'), { service: 'beta', ...spec });

    expect(listFindings(buildMappingsSnapshot(stableMapping, other), 'error')).toEqual([
      expect.stringMatching(/emissary-mapping-group .*Mapping beta/),
    ]);
  });

  test('puts a Mapping without a hostname in the same group as one with `hostname: *`', () => {
    const other = buildMapping(buildMappingRef('beta'), { service: 'beta', hostname: '*' });

    expect(
      listFindings(buildMappingsSnapshot(buildMapping(buildMappingRef(), { hostname: undefined }), other), 'error'),
    ).toEqual([expect.stringMatching(/emissary-mapping-group .*Mapping beta/)]);
  });

  test("warns if a competing Mapping or a weight on stable's Mapping appears during the rollout", () => {
    const { world, original } = driver.start(buildMappingsSnapshot(stableMapping));
    const shifted = driver.set(world, 500, original);
    const competingMapping = buildMapping(buildMappingRef('beta'), { service: 'beta', weight: 30 });
    const withStableWeight = withUpdatedObject(shifted, buildMappingRef(), {
      ...stableMapping,
      metadata: getSnapshotObject(shifted, buildMappingRef()).metadata,
      spec: { ...asRecord(stableMapping['spec']), weight: 10 },
    });

    expect(
      checkDuringRollout(new Map([...shifted, ...buildMappingsSnapshot(competingMapping)]), original),
    ).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/Mapping beta/),
      },
    ]);
    expect(checkDuringRollout(withStableWeight, original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/weight/),
      },
    ]);
    expect(checkDuringRollout(shifted, original)).toEqual([]);
  });

  test('groups Mappings without a hostname by their labels, which select the Host', () => {
    const buildHostlessMapping = (name: string, host: string, service: string) =>
      buildMapping(buildMappingRef(name), { hostname: undefined, service }, { labels: { host } });
    const stable = buildHostlessMapping('checkout', 'a', 'checkout');

    expect(listFindings(buildMappingsSnapshot(stable, buildHostlessMapping('beta', 'b', 'beta')), 'error')).toEqual([]);
    expect(listFindings(buildMappingsSnapshot(stable, buildHostlessMapping('beta', 'a', 'beta')), 'error')).toEqual([
      expect.stringMatching(/emissary-mapping-group .*\*\/.*Mapping beta/),
    ]);
  });

  test('warns about a Mapping with a resolver, which may use Consul', () => {
    expect(
      listFindings(buildMappingsSnapshot(buildMapping(buildMappingRef(), { resolver: 'consul-dc1' })), 'warning'),
    ).toEqual([expect.stringMatching(/emissary-resolver/)]);
  });

  test('truncates a long status reason of an inactive Mapping', () => {
    const reason = 'x'.repeat(5000);
    const [message = ''] = listFindings(
      buildMappingsSnapshot({ ...stableMapping, status: { state: 'Inactive', reason } }),
      'error',
    );

    expect(message.length).toBeLessThan(300);
  });
});
