import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { emissaryRouter } from '../../../src/routers/emissary.ts';
import { asRecord } from '../../../src/util/shape.ts';
import type { Json } from '../../../src/util/units.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, type World, write } from '../../conformance/world.ts';
import { mapping, mappingOf, mappingWorld } from './mappings.ts';
import { targetOf } from './routes.ts';

const target = targetOf([mapping()], { router: 'emissary' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const made = mapping('checkout-canary');
const driver = driverOf({ router: emissaryRouter, target, written: [made], kept: target.routes } as never, guard);
const madeFrom = (spec: object, metadata: object = {}) => {
  const { world, original } = driver.start(mappingWorld(mappingOf(mapping(), spec, metadata)));
  return objectAt(driver.set(world, 0, original), made);
};
const found = (world: World, severity: 'error' | 'warning') =>
  emissaryRouter
    .check(driver.read(world), target)
    .filter((finding) => finding.severity === severity)
    .map(lineOf);

const later = (world: World, original: Json) => emissaryRouter.check(driver.read(world), target, original);

describe("the canary's Mapping", () => {
  test.each([
    ['checkout', 'checkout-canary'],
    ['checkout:80', 'checkout-canary:80'],
    ['checkout.shop:8080', 'checkout-canary.shop:8080'],
    ['http://checkout', 'http://checkout-canary'],
    ['https://checkout.shop.svc.cluster.local:443', 'https://checkout-canary.shop.svc.cluster.local:443'],
  ])('leads for %s to %s', (service, canary) => {
    expect(asRecord(madeFrom({ service })['spec'])['service']).toBe(canary);
  });

  test('copies the rest of the spec, with a name of its own for its counters', () => {
    const spec = { headers: { 'x-team': 'a' }, timeout_ms: 4000, stats_name: 'shop' };

    expect(madeFrom(spec)['spec']).toEqual({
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

  test('adds no header that would send the requests of stable to the canary', () => {
    // What a Module sets for all Mappings holds where one says nothing.
    for (const spec of [{ add_linkerd_headers: true }, {}])
      expect(asRecord(madeFrom(spec)['spec'])['add_linkerd_headers']).toBe(false);
  });

  test('has the labels that Hosts select by, and none of a delivery tool', () => {
    const { labels } = madeFrom({}, { labels: { hosts: 'public', 'argocd.argoproj.io/instance': 'shop' } }).metadata;

    expect(labels).toEqual({ hosts: 'public', 'app.kubernetes.io/managed-by': 'canary-rollout' });
  });
});

describe('the check', () => {
  const base = mappingOf(mapping(), {});

  test.each([
    [{ auto_host_rewrite: true }, /emissary-host-rewrite/],
    [{ add_linkerd_headers: true }, /mesh-destination-header/],
    [{ load_balancer: { policy: 'ring_hash', cookie: { name: 'a' } } }, /route-pod-affinity .*load_balancer ring_hash/],
    [{ load_balancer: { policy: 'maglev', header: 'x-user' } }, /route-pod-affinity .*load_balancer maglev/],
  ])('warns of what the canary gets otherwise: %j', (spec, message) => {
    const world = mappingWorld(mappingOf(mapping(), spec));

    expect(found(world, 'error')).toEqual([]);
    expect(found(world, 'warning')).toEqual([expect.stringMatching(message)]);
  });

  test('says nothing of what both versions get', () => {
    const spec = { host_rewrite: 'a.example', load_balancer: { policy: 'least_request' }, tls: 'pods', grpc: true };

    expect(found(mappingWorld(mappingOf(mapping(), spec)), 'warning')).toEqual([]);
  });

  test.each([
    ['a name of another namespace', { service: 'checkout.other' }],
    ['a longer name', { service: 'checkout-v2:80' }],
    ['a redirect', { host_redirect: true }],
    ['an address', { service: '10.0.0.1:80' }],
    ['a bracketed address', { service: 'http://[::1]:80' }],
    ['a path in the service', { service: 'http://checkout/a' }],
  ])('%s leads not to the Service', (_name, spec) => {
    const world = mappingWorld(mappingOf(mapping(), spec));

    expect(found(world, 'error').join()).toMatch(/route-no-stable-backend .*Service checkout/);
    expect(emissaryRouter.candidates([...world.values()], { namespace: 'shop', name: 'checkout' })).toEqual([]);
  });

  test.each([
    ['another prefix', { prefix: '/beta/' }],
    ['another host', { hostname: 'beta.example' }],
    ['other headers', { headers: { 'x-beta': '1' } }],
    ['a mirror', { shadow: true }],
  ])('a Mapping beside it with %s is no rival', (_name, spec) => {
    const other = mappingOf(mapping('beta'), { service: 'beta', ...spec });

    expect(found(mappingWorld(base, other), 'error')).toEqual([]);
  });

  test.each([
    ['its host in the older field', { hostname: undefined, host: 'shop.example' }],
    ['defaults written out', { precedence: 0, method: 'GET', headers: {}, query_parameters: {}, prefix_exact: false }],
    ['its header as an expression', { headers: undefined, regex_headers: {} }],
  ])('a Mapping of the same group, with %s, is a rival', (_name, spec) => {
    const other = mappingOf(mapping('beta'), { service: 'beta', ...spec });

    expect(found(mappingWorld(base, other), 'error')).toEqual([
      expect.stringMatching(/emissary-mapping-group .*Mapping beta/),
    ]);
  });

  test('every host is none, where no labels choose', () => {
    const other = mappingOf(mapping('beta'), { service: 'beta', hostname: '*' });

    expect(found(mappingWorld(mappingOf(mapping(), { hostname: undefined }), other), 'error')).toEqual([
      expect.stringMatching(/emissary-mapping-group .*Mapping beta/),
    ]);
  });

  test('a rival, or a weight, that comes during the rollout is told', () => {
    const { world, original } = driver.start(mappingWorld(base));
    const moved = driver.set(world, 500, original);
    const rival = mappingOf(mapping('beta'), { service: 'beta', weight: 30 });
    const weighed = write(moved, mapping(), {
      ...base,
      metadata: objectAt(moved, mapping()).metadata,
      spec: { ...asRecord(base['spec']), weight: 10 },
    });

    expect(later(new Map([...moved, ...mappingWorld(rival)]), original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/Mapping beta/),
      },
    ]);
    expect(later(weighed, original)).toMatchObject([
      {
        severity: 'warning',
        code: 'route-changed',
        rule: 'route-changed',
        message: expect.stringMatching(/weight/),
      },
    ]);
    expect(later(moved, original)).toEqual([]);
  });

  test('without a host, Mappings of other labels belong to other Hosts', () => {
    const without = (name: string, host: string, service: string) =>
      mappingOf(mapping(name), { hostname: undefined, service }, { labels: { host } });
    const stable = without('checkout', 'a', 'checkout');

    expect(found(mappingWorld(stable, without('beta', 'b', 'beta')), 'error')).toEqual([]);
    expect(found(mappingWorld(stable, without('beta', 'a', 'beta')), 'error')).toEqual([
      expect.stringMatching(/emissary-mapping-group .*\*\/.*Mapping beta/),
    ]);
  });

  test('warns of a resolver, which may ask Consul', () => {
    expect(found(mappingWorld(mappingOf(mapping(), { resolver: 'consul-dc1' })), 'warning')).toEqual([
      expect.stringMatching(/emissary-resolver/),
    ]);
  });

  test('bounds what it quotes', () => {
    const reason = 'x'.repeat(5000);
    const [message = ''] = found(mappingWorld({ ...base, status: { state: 'Inactive', reason } }), 'error');

    expect(message.length).toBeLessThan(300);
  });
});
