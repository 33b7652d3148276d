import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { selectorRouter } from '../../../../src/adapters/routers/selector.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { ENDPOINT_SLICE, type KubeObject, SERVICE } from '../../../../src/base/kube/objects.ts';
import { createObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import { asStringMap, type Labels } from '../../../../src/base/kube/selecting.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import { buildInvalidRouteCase, createRouterDriver, type RouterFixture } from '../../../conformance/router-fixture.ts';
import type { SecondBackendEffect, SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import {
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import { buildRouterTarget } from './routes.ts';

const serviceRef = createObjectRef(SERVICE, 'shop', 'checkout');
const sliceRef = createObjectRef(ENDPOINT_SLICE, 'shop', 'checkout-abc');

const getSelector = (object: KubeObject): Labels => asStringMap(asRecord(object['spec'])['selector']);
const withSelector = (object: KubeObject, labels: Labels): KubeObject => ({
  ...object,
  spec: { ...asRecord(object['spec']), selector: labels },
});

/** Matches a valid label value, as defined in k8s.io/apimachinery, pkg/util/validation (IsValidLabelValue). */
const VALID_LABEL_VALUE = /^(?:[A-Za-z0-9](?:[-\w.]{0,61}[A-Za-z0-9])?)?$/;

const buildFixture = (title: string, stable: Labels, canary: Labels): RouterFixture => {
  const switchedKeys = Object.keys({ ...stable, ...canary }).filter((key) => stable[key] !== canary[key]);
  const selects = (snapshot: ClusterSnapshot, pod: Labels): number =>
    Number(
      switchedKeys.every((key) =>
        [undefined, pod[key]].includes(getSelector(getSnapshotObject(snapshot, serviceRef))[key]),
      ),
    );
  const settle = (snapshot: ClusterSnapshot): ClusterSnapshot => {
    const pods = [
      ...(selects(snapshot, stable) === 1 ? ['checkout-5c8d4-aaaaa'] : []),
      ...(selects(snapshot, canary) === 1 ? ['checkout-canary-7d9f6-aaaaa'] : []),
    ];
    const metadata = { name: sliceRef.name, namespace: 'shop', labels: { 'kubernetes.io/service-name': 'checkout' } };
    const endpoints = pods.map((name) => ({ conditions: { ready: true }, targetRef: { kind: 'Pod', name } }));
    return new Map(snapshot).set(toCacheKey(sliceRef), {
      apiVersion: sliceRef.apiVersion,
      kind: sliceRef.kind,
      metadata,
      endpoints,
    });
  };
  const buildSnapshot = (spec: object = {}, extraMetadata: object = {}): ClusterSnapshot => {
    const metadata = { name: 'checkout', namespace: 'shop', uid: 'uid-1', resourceVersion: '5', ...extraMetadata };
    const object = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: stable, ports: [{ port: 80 }], ...spec },
    };
    return settle(createClusterSnapshot([{ ref: serviceRef, object }]));
  };
  const owner = { apiVersion: 'example.com/v1', kind: 'App', name: 'shop', uid: 'u', controller: true };
  return {
    title: `selector, ${title}`,
    router: selectorRouter,
    target: buildRouterTarget([serviceRef], { router: 'selector', selectors: { stable, canary } }),
    written: [serviceRef],
    world: buildSnapshot(),
    worlds: fc
      .record({
        type: fc.constantFrom('ClusterIP', 'LoadBalancer'),
        sessionAffinity: fc.constantFrom('None', 'ClientIP'),
      })
      .map((spec) => buildSnapshot(spec)),
    weights: [10_000],
    faults: (object) => Object.values(getSelector(object)).filter((value) => !VALID_LABEL_VALUE.test(value)),
    settle,
    refuse: null,
    splits: (snapshot) => [{ stable: selects(snapshot, stable), canary: selects(snapshot, canary) }],
    foreign: (object) => {
      const { generation: _generation, resourceVersion: _version, ...metadata } = object.metadata;
      const others = Object.entries(getSelector(object)).filter(([key]) => !switchedKeys.includes(key));
      return { ...withSelector(object, Object.fromEntries(others)), metadata };
    },
    inserts: [(object) => withSelector(object, { zone: 'a', ...getSelector(object) })],
    revert: (object) => withSelector(object, stable),
    broken: [
      buildInvalidRouteCase(
        'a Service that does not exist',
        createClusterSnapshot([]),
        'route-missing',
        /Service shop\/checkout/,
      ),
      buildInvalidRouteCase(
        'a Service without a selector',
        buildSnapshot({ selector: undefined }),
        'route-unreadable',
        /spec\.selector/,
      ),
      buildInvalidRouteCase(
        "an operator's Service",
        buildSnapshot({}, { ownerReferences: [owner] }),
        'route-owned-by-controller',
        /App shop/,
      ),
    ],
    restores: true,
    testsGeneration: false,
  };
};

const STABLE_SELECTOR = { 'app.kubernetes.io/name': 'checkout-2', tier: 'web' };
const CANARY_SELECTOR = { ...STABLE_SELECTOR, 'app.kubernetes.io/name': 'checkout-2-canary' };
const fixture = buildFixture('one key changed', STABLE_SELECTOR, CANARY_SELECTOR);

/** A route to the Service has the same single backend before, during and after the rollout. */
const serviceLevelSetting: SecondBackendEffect = {
  how: 'not touched',
  source:
    'https://kubernetes.io/docs/reference/networking/virtual-ips/: a Service leads to pods, and knows no versions',
};
const oneBackend: SecondBackendEffects = {
  authentication: serviceLevelSetting,
  rewrites: serviceLevelSetting,
  stickiness: serviceLevelSetting,
  'health checks': serviceLevelSetting,
  'TLS to the pods': serviceLevelSetting,
  'timeouts and buffers': serviceLevelSetting,
  retries: serviceLevelSetting,
  'rate limits': serviceLevelSetting,
  'choice of a pod': serviceLevelSetting,
};

defineRouterConformanceTests({ ...fixture, oneBackend });
defineRouterConformanceTests(
  buildFixture(
    'keys added and removed',
    { ...STABLE_SELECTOR, 'helm.sh/chart': 'shop' },
    { ...CANARY_SELECTOR, track: 'canary' },
  ),
);

describe('a selector switch', () => {
  const { target } = fixture;
  const guard = createFencingGuard('shop', 'checkout', 'token-1', target.rolloutId);
  const driver = createRouterDriver(fixture, guard);
  const { world, original } = driver.start(fixture.world);
  const editService = (snapshot: ClusterSnapshot, change: (object: KubeObject) => KubeObject): ClusterSnapshot =>
    withUpdatedObject(snapshot, serviceRef, change(getSnapshotObject(snapshot, serviceRef)));
  const narrowed = editService(world, (object) => withSelector(object, { ...STABLE_SELECTOR, zone: 'a' }));

  test('a selector switch rejects any weight between 0 and 100%', () => {
    expect(selectorRouter.planTraffic(driver.read(world), target, toTrafficSplit(5_000), guard, original).ok).toBe(
      false,
    );
  });

  test('does not switch a Service whose selector was edited externally', () => {
    expect(selectorRouter.planTraffic(driver.read(narrowed), target, toTrafficSplit(10_000), guard, original).ok).toBe(
      false,
    );
    expect(driver.planned(world, 10_000, original).map((request) => tryApplyRequest(narrowed, request))).toEqual([
      null,
    ]);
  });

  test('does not roll back a selector that was pointed at other pods externally', () => {
    const repointed = editService(world, (object) =>
      withSelector(object, { ...STABLE_SELECTOR, 'app.kubernetes.io/name': 'maintenance' }),
    );

    expect(selectorRouter.readTraffic(driver.read(repointed), target).ok).toBe(false);
    expect(selectorRouter.planRollback(driver.read(repointed), target, guard, original)).toEqual([]);
  });

  test('rejects a Service that selects the pods of both versions', () => {
    const overlappingTarget = { ...target, selectors: { stable: STABLE_SELECTOR, canary: STABLE_SELECTOR } };

    expect(selectorRouter.check(driver.read(world), overlappingTarget).map(({ rule }) => rule)).toEqual([
      'selector-overlap',
    ]);
  });

  test.each([
    [{ externalTrafficPolicy: 'Local' }, {}],
    [{ internalTrafficPolicy: 'Local' }, {}],
    [{ clusterIP: 'None' }, {}],
    [{}, { 'service.beta.kubernetes.io/aws-load-balancer-nlb-target-type': 'ip' }],
    [{}, { 'cloud.google.com/neg-status': '{"network_endpoint_groups":{"80":"k8s1-shop"}}' }],
  ])('warns that clients follow the switch late with the Service spec %j and annotations %j', (spec, annotations) => {
    const delayedService = editService(world, (object) => ({
      ...object,
      metadata: { ...object.metadata, annotations },
      spec: { ...asRecord(object['spec']), ...spec },
    }));

    expect(selectorRouter.check(driver.read(delayedService), target)).toMatchObject([
      { rule: 'selector-switch-delayed', severity: 'warning' },
    ]);
  });
});
