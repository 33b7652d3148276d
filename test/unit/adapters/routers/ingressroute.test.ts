import { describe, expect, test } from 'vitest';
import { traefikRouter } from '../../../../src/adapters/routers/traefik/traefik.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  readSnapshotIntoCache,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef } from './weighted-backends.ts';

const ref: ObjectRef = {
  apiVersion: 'traefik.io/v1alpha1',
  kind: 'IngressRoute',
  plural: 'ingressroutes',
  namespace: 'shop',
  name: 'checkout',
};
const target = buildRouterTarget([ref], { router: 'traefik' });
const driver = createRouterDriver(
  { router: traefikRouter, target, written: [ref] },
  createFencingGuard('shop', 'checkout', 'token-1', 'r-1'),
);

const buildSpec = (...lists: readonly (readonly unknown[])[]) => ({
  routes: lists.map((services, index) => ({ kind: 'Rule', match: `PathPrefix(\`/${index}\`)`, services })),
});
const buildSnapshot = (...lists: readonly (readonly unknown[])[]): ClusterSnapshot =>
  createClusterSnapshot([{ ref, object: buildObjectForRef(ref, buildSpec(...lists)) }]);
const getRouteServices = (snapshot: ClusterSnapshot): readonly unknown[] =>
  asArray(asRecord(getSnapshotObject(snapshot, ref)['spec'])['routes']).map((route) => asRecord(route)['services']);
const stableEntry = { name: 'checkout', port: 80 };

test("copies all of stable's IngressRoute settings for the canary, and removes the copy at the end", () => {
  const entryWithSettings = {
    ...stableEntry,
    kind: 'Service',
    scheme: 'h2c',
    passHostHeader: false,
    responseForwarding: { flushInterval: '1ms' },
    serversTransport: 'mutual',
    strategy: 'p2c',
    nativeLB: true,
    middlewares: [{ name: 'strip' }],
  };
  const { world, original } = driver.start(buildSnapshot([entryWithSettings], [{ name: 'search', port: 80 }]));
  const shifted = driver.set(world, 1000, original);

  expect(getRouteServices(shifted)).toEqual([
    [
      { ...entryWithSettings, weight: 90 },
      { ...entryWithSettings, name: 'checkout-canary', weight: 10 },
    ],
    [{ name: 'search', port: 80 }],
  ]);
  expect(getRouteServices(driver.restore(shifted, original))).toEqual([
    [entryWithSettings],
    [{ name: 'search', port: 80 }],
  ]);
});

test('splits a route whose only Service has weight 0, and restores that weight', () => {
  const { world, original } = driver.start(buildSnapshot([{ ...stableEntry, weight: 0 }]));
  const shifted = driver.set(world, 5000, original);

  expect(traefikRouter.check(driver.read(world), target).filter(({ severity }) => severity === 'error')).toEqual([]);
  expect(getRouteServices(shifted)).toEqual([
    [
      { ...stableEntry, weight: 50 },
      { ...stableEntry, name: 'checkout-canary', weight: 50 },
    ],
  ]);
  expect(getRouteServices(driver.restore(shifted, original))).toEqual([[{ ...stableEntry, weight: 0 }]]);
  expect(traefikRouter.routesToService(getSnapshotObject(world, ref), { namespace: 'shop', name: 'checkout' })).toBe(
    true,
  );
});

test('does not restore weight 0 next to a newly added Service, which would leave no traffic', () => {
  const { world, original } = driver.start(buildSnapshot([{ ...stableEntry, weight: 0 }]));
  const shifted = getSnapshotObject(driver.set(world, 5000, original), ref);
  const [services] = getRouteServices(createClusterSnapshot([{ ref, object: shifted }]));
  const added = buildSpec([{ name: 'search', port: 80, weight: 0 }, ...asArray(services)]);
  const edited = createClusterSnapshot([{ ref, object: { ...shifted, spec: added } }]);

  expect(getRouteServices(driver.restore(edited, original))).toEqual([
    [{ name: 'search', port: 80, weight: 0 }, stableEntry],
  ]);
});

test('does not auto-detect an IngressRoute that routes to a TraefikService', () => {
  const viaTraefikService = buildObjectForRef(ref, buildSpec([{ name: 'checkout', kind: 'TraefikService' }]));
  const direct = buildObjectForRef({ ...ref, name: 'direct' }, buildSpec([stableEntry]));
  const candidates = traefikRouter.selectRoutes([viaTraefikService, direct], { namespace: 'shop', name: 'checkout' });

  expect(candidates.map(({ name }) => name)).toEqual(['direct']);
});

describe("IngressRoute settings that a second Service would change for stable's users", () => {
  const listErrors = (...lists: readonly (readonly unknown[])[]) =>
    traefikRouter
      .check(driver.read(buildSnapshot(...lists)), target)
      .filter(({ severity }) => severity === 'error')
      .map((finding) => ({ code: finding.code, message: formatRouteFindingLine(finding), allow: finding.allow }));
  const buildExpectedErrors = (message: RegExp) => [
    { code: 'route-unsupported', message: expect.stringMatching(message), allow: 'IngressRoute/checkout' },
  ];

  test.each([
    ['a cookie', { sticky: { cookie: { name: 'pod' } } }, /traefik-pod-affinity .*sticky\.cookie/],
    ['client address', { strategy: 'hrw' }, /traefik-pod-affinity .*hrw/],
  ])('rejects an IngressRoute that keeps users on one pod by %s', (_name, settings, message) => {
    expect(listErrors([{ ...stableEntry, ...settings }])).toEqual(buildExpectedErrors(message));
  });

  test("rejects nodePortLB, because the canary's Service has no node ports", () => {
    expect(listErrors([{ ...stableEntry, nodePortLB: true }])).toEqual(buildExpectedErrors(/traefik-node-port/));
  });

  test('rejects two routes to the Service with different settings, which Traefik would merge', () => {
    const message =
      /traefik-conflicting-settings .*spec\.routes\[0\]\.services.*spec\.routes\[1\]\.services.*Service checkout.*scheme/;

    expect(listErrors([stableEntry], [{ ...stableEntry, scheme: 'h2c' }])).toEqual(buildExpectedErrors(message));
  });

  test.each([
    [
      'their settings are the same, with a default spelled out on one',
      [stableEntry],
      [{ ...stableEntry, passHostHeader: true }],
    ],
    ['they refer to the port differently', [stableEntry], [{ ...stableEntry, port: 'http', scheme: 'h2c' }]],
    [
      'they already share a load balancer, because both have several Services',
      [stableEntry, { name: 'search', port: 80 }],
      [
        { ...stableEntry, scheme: 'h2c' },
        { name: 'search', port: 80 },
      ],
    ],
  ])('accepts two routes to the Service if %s', (_name, firstRoute, secondRoute) => {
    expect(listErrors(firstRoute, secondRoute)).toEqual([]);
  });

  test('rejects pod affinity on a TraefikService, and warns about version affinity', () => {
    const service: ObjectRef = { ...ref, kind: 'TraefikService', plural: 'traefikservices' };
    const checkTraefikService = (weighted: object) =>
      traefikRouter
        .check(
          readSnapshotIntoCache(
            createClusterSnapshot([{ ref: service, object: buildObjectForRef(service, { weighted }) }]),
            [service],
          ),
          buildRouterTarget([service], { router: 'traefik' }),
        )
        .map(formatRouteFindingLine);
    const services = [{ ...stableEntry, nativeLB: true, strategy: 'hrw' }];

    expect(checkTraefikService({ services })).toEqual([expect.stringMatching(/error traefik-pod-affinity/)]);
    expect(checkTraefikService({ services, sticky: { cookie: {} } })).toEqual([
      expect.stringMatching(/warning route-version-affinity/),
    ]);
  });
});
