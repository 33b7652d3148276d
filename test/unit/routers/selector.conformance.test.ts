import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import {
  createObjectRef,
  ENDPOINT_SLICE,
  type KubeObject,
  SERVICE,
  toCacheKey,
} from '../../../src/kube/objects/objects.ts';
import { asStringMap, type Labels } from '../../../src/kube/objects/selecting.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { selectorRouter } from '../../../src/routers/selector.ts';
import { asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import { driverOf, type RouterFixture, wrong } from '../../conformance/router-fixture.ts';
import type { Fares, OneBackend } from '../../conformance/router-one-backend.ts';
import { objectAt, send, type World, worldOf, write } from '../../conformance/world.ts';
import { targetOf } from './routes.ts';

const service = createObjectRef(SERVICE, 'shop', 'checkout');
const slice = createObjectRef(ENDPOINT_SLICE, 'shop', 'checkout-abc');

const selectorOf = (object: KubeObject): Labels => asStringMap(asRecord(object['spec'])['selector']);
const withSelector = (object: KubeObject, labels: Labels): KubeObject => ({
  ...object,
  spec: { ...asRecord(object['spec']), selector: labels },
});

/** k8s.io/apimachinery, pkg/util/validation (IsValidLabelValue). */
const LABEL_VALUE = /^(?:[A-Za-z0-9](?:[-\w.]{0,61}[A-Za-z0-9])?)?$/;

const fixtureOf = (title: string, stable: Labels, canary: Labels): RouterFixture => {
  const owned = Object.keys({ ...stable, ...canary }).filter((key) => stable[key] !== canary[key]);
  const selects = (world: World, pod: Labels): number =>
    Number(owned.every((key) => [undefined, pod[key]].includes(selectorOf(objectAt(world, service))[key])));
  const settle = (world: World): World => {
    const pods = [
      ...(selects(world, stable) === 1 ? ['checkout-5c8d4-aaaaa'] : []),
      ...(selects(world, canary) === 1 ? ['checkout-canary-7d9f6-aaaaa'] : []),
    ];
    const metadata = { name: slice.name, namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } };
    const endpoints = pods.map((name) => ({ conditions: { ready: true }, targetRef: { kind: 'Pod', name } }));
    return new Map(world).set(toCacheKey(slice), {
      apiVersion: slice.apiVersion,
      kind: slice.kind,
      metadata,
      endpoints,
    });
  };
  const worldWith = (spec: object = {}, more: object = {}): World => {
    const metadata = { name: 'checkout', namespace: 'shop', uid: 'uid-1', resourceVersion: '5', ...more };
    const object = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: stable, ports: [{ port: 80 }], ...spec },
    };
    return settle(worldOf([{ ref: service, object }]));
  };
  const owner = { apiVersion: 'example.com/v1', kind: 'App', name: 'shop', uid: 'u', controller: true };
  return {
    title: `selector, ${title}`,
    router: selectorRouter,
    target: targetOf([service], { router: 'selector', selectors: { stable, canary } }),
    written: [service],
    world: worldWith(),
    worlds: fc
      .record({
        type: fc.constantFrom('ClusterIP', 'LoadBalancer'),
        sessionAffinity: fc.constantFrom('None', 'ClientIP'),
      })
      .map((spec) => worldWith(spec)),
    weights: [10_000],
    faults: (object) => Object.values(selectorOf(object)).filter((value) => !LABEL_VALUE.test(value)),
    settle,
    refuse: null,
    splits: (world) => [{ stable: selects(world, stable), canary: selects(world, canary) }],
    foreign: (object) => {
      const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
      const others = Object.entries(selectorOf(object)).filter(([key]) => !owned.includes(key));
      return { ...withSelector(object, Object.fromEntries(others)), metadata };
    },
    inserts: [(object) => withSelector(object, { zone: 'a', ...selectorOf(object) })],
    revert: (object) => withSelector(object, stable),
    broken: [
      wrong('a Service that does not exist', worldOf([]), 'route-missing', /Service shop\/checkout/),
      wrong('a Service without a selector', worldWith({ selector: undefined }), 'route-unreadable', /spec\.selector/),
      wrong(
        "an operator's Service",
        worldWith({}, { ownerReferences: [owner] }),
        'route-owned-by-controller',
        /App shop/,
      ),
    ],
    restores: true,
    testsGeneration: false,
  };
};

const STABLE = { 'app.kubernetes.io/name': 'checkout-2', tier: 'web' };
const CANARY = { ...STABLE, 'app.kubernetes.io/name': 'checkout-2-canary' };
const fixture = fixtureOf('one key changed', STABLE, CANARY);

/** Whatever points to the Service has the same single backend before, during and after the rollout. */
const ofService: Fares = {
  how: 'not touched',
  source:
    'https://kubernetes.io/docs/reference/networking/virtual-ips/: a Service leads to pods, and knows no versions',
};
const oneBackend: OneBackend = {
  authentication: ofService,
  rewrites: ofService,
  stickiness: ofService,
  'health checks': ofService,
  'TLS to the pods': ofService,
  'timeouts and buffers': ofService,
  retries: ofService,
  'rate limits': ofService,
  'choice of a pod': ofService,
};

routerConformance({ ...fixture, oneBackend });
routerConformance(
  fixtureOf('keys added and removed', { ...STABLE, 'helm.sh/chart': 'shop' }, { ...CANARY, track: 'canary' }),
);

describe('a selector switch', () => {
  const { target } = fixture;
  const guard = createFencingGuard('shop', 'checkout', 'token-1', target.rolloutId);
  const driver = driverOf(fixture, guard);
  const { world, original } = driver.start(fixture.world);
  const changed = (now: World, change: (object: KubeObject) => KubeObject): World =>
    write(now, service, change(objectAt(now, service)));
  const narrowed = changed(world, (object) => withSelector(object, { ...STABLE, zone: 'a' }));

  test('has no weight between 0 and 100', () => {
    expect(selectorRouter.plan(driver.read(world), target, toWeightOnlyTraffic(5_000), guard, original).ok).toBe(false);
  });

  test('is neither planned nor applied after somebody changed the selector', () => {
    expect(selectorRouter.plan(driver.read(narrowed), target, toWeightOnlyTraffic(10_000), guard, original).ok).toBe(
      false,
    );
    expect(driver.planned(world, 10_000, original).map((request) => send(narrowed, request))).toEqual([null]);
  });

  test('is not undone where somebody pointed the Service at other pods', () => {
    const elsewhere = changed(world, (object) =>
      withSelector(object, { ...STABLE, 'app.kubernetes.io/name': 'maintenance' }),
    );

    expect(selectorRouter.current(driver.read(elsewhere), target).ok).toBe(false);
    expect(selectorRouter.planRollback(driver.read(elsewhere), target, guard, original)).toEqual([]);
  });

  test('is rejected where the Service selects both versions', () => {
    const same = { ...target, selectors: { stable: STABLE, canary: STABLE } };

    expect(selectorRouter.check(driver.read(world), same).map(({ rule }) => rule)).toEqual(['selector-overlap']);
  });

  test.each([
    [{ externalTrafficPolicy: 'Local' }, {}],
    [{ internalTrafficPolicy: 'Local' }, {}],
    [{ clusterIP: 'None' }, {}],
    [{}, { 'service.beta.kubernetes.io/aws-load-balancer-nlb-target-type': 'ip' }],
    [{}, { 'cloud.google.com/neg-status': '{"network_endpoint_groups":{"80":"k8s1-shop"}}' }],
  ])('gets a warning where clients follow it late: %j %j', (spec, annotations) => {
    const slow = changed(world, (object) => ({
      ...object,
      metadata: { ...object.metadata, annotations },
      spec: { ...asRecord(object['spec']), ...spec },
    }));

    expect(selectorRouter.check(driver.read(slow), target)).toMatchObject([
      { rule: 'selector-switch-delayed', severity: 'warning' },
    ]);
  });
});
