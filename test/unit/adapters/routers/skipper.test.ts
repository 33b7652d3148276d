import { describe, expect, test } from 'vitest';
import { skipperRouter } from '../../../../src/adapters/routers/skipper/skipper.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildIngressPath,
  buildIngressRef,
  buildIngressWithRules,
  getIngressRulePaths,
  getIngressRules,
  getPathServiceName,
  readJsonAnnotation,
  withIngressAnnotations,
} from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';
import { buildObjectForRef, createSnapshotBuilder, withSpecFields } from './weighted-backends.ts';

const WEIGHTS_ANNOTATION = 'zalando.org/backend-weights';

/**
 * Counts the predicates that Skipper adds to each backend's route to split traffic. The count decides which of several
 * routes with the same path gets a request. Source: https://github.com/zalando/skipper at v0.27.65
 * (dataclients/kubernetes/traffic.go).
 */
const countTrafficPredicates = <Entry>(entries: readonly Entry[], getWeight: (entry: Entry) => number) => {
  const weights = entries.map(getWeight);
  const isEven = weights.every((weight) => weight === 0);
  const last = isEven ? entries.length - 1 : weights.findLastIndex((weight) => weight > 0);
  return entries.map((entry, index) => ({
    entry,
    predicates: index === last ? 0 : 1 + Math.max(0, entries.length - index - 2),
  }));
};

const createSkipperDriver = (ref: ObjectRef) => {
  const target = buildRouterTarget([ref], { router: 'skipper' });
  const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
  const driver = createRouterDriver({ router: skipperRouter, target, written: [ref] } as never, guard);
  const errors = (snapshot: ClusterSnapshot): readonly string[] =>
    skipperRouter
      .check(driver.read(snapshot), target)
      .filter(({ severity }) => severity === 'error')
      .map(formatRouteFindingLine);
  return { target, guard, errors, ...driver };
};

describe('a Skipper Ingress', () => {
  const driver = createSkipperDriver(buildIngressRef());
  const buildSnapshot = createSnapshotBuilder('ingresses');
  const getIngress = (snapshot: ClusterSnapshot): KubeObject => getSnapshotObject(snapshot, buildIngressRef());
  const withAddedAnnotations = (
    snapshot: ClusterSnapshot,
    extraAnnotations: Readonly<Record<string, string>>,
  ): ClusterSnapshot =>
    withUpdatedObject(snapshot, buildIngressRef(), {
      ...getIngress(snapshot),
      metadata: {
        ...getIngress(snapshot).metadata,
        annotations: { ...getIngress(snapshot).metadata.annotations, ...extraAnnotations },
      },
    });
  const listPathServices = (snapshot: ClusterSnapshot): readonly string[] =>
    getIngressRules(getIngress(snapshot)).flatMap(getIngressRulePaths).map(getPathServiceName);
  const multiPathIngress = buildIngressWithRules([
    {
      host: 'a.example',
      paths: [buildIngressPath('checkout', '/pay'), buildIngressPath('search', '/'), buildIngressPath('checkout', '/')],
    },
    { host: 'b.example', paths: [buildIngressPath('checkout', '/')] },
  ]);

  test("inserts the canary first in each of stable's paths, in the same patch as the weights", () => {
    const shared = buildIngressWithRules([
      {
        host: 'a.example',
        paths: [
          buildIngressPath('checkout', '/pay'),
          buildIngressPath('search', '/'),
          buildIngressPath('checkout', '/'),
        ],
      },
      { host: 'b.example', paths: [buildIngressPath('checkout', '/')] },
    ]);
    const { world, original } = driver.start(buildSnapshot(shared));
    const first = driver.set(world, 0, original);

    expect(driver.planned(world, 0, original)).toHaveLength(1);
    expect(listPathServices(first)).toEqual([
      ...['checkout-canary', 'checkout', 'checkout-canary', 'search', 'checkout'],
      ...['checkout-canary', 'checkout'],
    ]);
  });

  test.each([100, 5000, 9990])(
    'keeps the predicate count of the other Ingress backends at %i basis points',
    (weight) => {
      const { world, original } = driver.start(buildSnapshot(multiPathIngress));
      const createWeightReader = (snapshot: ClusterSnapshot) => (path: unknown) =>
        Number(readJsonAnnotation(getIngress(snapshot), WEIGHTS_ANNOTATION)[getPathServiceName(path)] ?? 0);
      const predicates = (snapshot: ClusterSnapshot) =>
        getIngressRules(getIngress(snapshot))
          .flatMap((rule) =>
            Object.values(Object.groupBy(getIngressRulePaths(rule), (path) => String(asRecord(path)['path']))),
          )
          .flatMap((group) => countTrafficPredicates(group ?? [], createWeightReader(snapshot)))
          .filter(({ entry }) => getPathServiceName(entry) !== 'checkout-canary');

      expect(predicates(driver.set(world, weight, original))).toEqual(predicates(world));
    },
  );

  test("removes the canary's paths at the end, and the weights annotation if the rollout added it", () => {
    const { world, original } = driver.start(
      buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }])),
    );
    const shifted = driver.set(world, 500, original);
    const restored = driver.restore(shifted, original);

    expect(readJsonAnnotation(getIngress(shifted), WEIGHTS_ANNOTATION)).toEqual({ checkout: 95, 'checkout-canary': 5 });
    expect(getIngress(restored).metadata.annotations).not.toHaveProperty([WEIGHTS_ANNOTATION]);
    expect(listPathServices(restored)).toEqual(['checkout']);
  });

  test.each(['{"search":1}', '', 'null'])(
    'does not overwrite a weights annotation %j that another writer added first',
    (text) => {
      const { world, original } = driver.start(
        buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }])),
      );
      const [request] = driver.planned(world, 500, original);
      const raced = withAddedAnnotations(world, { [WEIGHTS_ANNOTATION]: text });

      expect(request && tryApplyRequest(raced, request)).toBeNull();
      expect(request && tryApplyRequest(withAddedAnnotations(world, { other: '1' }), request)).not.toBeNull();
    },
  );

  test('reads a removed weights annotation as 50% canary, and can still roll back', () => {
    const { world, original } = driver.start(
      buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }])),
    );
    const shifted = driver.set(world, 500, original);
    const { [WEIGHTS_ANNOTATION]: _gone, ...annotations } = getIngress(shifted).metadata.annotations ?? {};
    const even = withUpdatedObject(shifted, buildIngressRef(), {
      ...getIngress(shifted),
      metadata: { ...getIngress(shifted).metadata, annotations },
    });

    expect(driver.share(even, original)).toBe(5000);
    expect(driver.share(driver.back(even, original), original)).toBe(0);
  });

  test('restores the Ingress in one patch if the weights annotation was removed externally', () => {
    const { world, original } = driver.start(
      buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }])),
    );
    const shifted = driver.set(world, 500, original);
    const { [WEIGHTS_ANNOTATION]: _gone, ...annotations } = getIngress(shifted).metadata.annotations ?? {};
    const withoutWeights = withUpdatedObject(shifted, buildIngressRef(), {
      ...getIngress(shifted),
      metadata: { ...getIngress(shifted).metadata, annotations },
    });
    const [request] = skipperRouter.restore(driver.read(withoutWeights), driver.target, original, driver.guard);
    const restored = driver.restore(withoutWeights, original);

    expect(getIngress(restored).metadata.annotations).not.toHaveProperty([WEIGHTS_ANNOTATION]);
    expect(listPathServices(restored)).toEqual(['checkout']);
    expect(skipperRouter.restore(driver.read(restored), driver.target, original, driver.guard)).toEqual([]);
    expect(request && tryApplyRequest(shifted, request)).toBeNull();
  });

  test('reports and re-adds a canary backend that was removed from one path', () => {
    const { world, original } = driver.start(buildSnapshot(multiPathIngress));
    const shifted = driver.set(world, 500, original);
    const [first, second] = getIngressRules(getIngress(shifted));
    const paths = getIngressRulePaths(first).filter((_path, index) => index !== 0);
    const lost = withUpdatedObject(
      shifted,
      buildIngressRef(),
      withSpecFields(getIngress(shifted), { rules: [{ ...asRecord(first), http: { paths } }, second] }),
    );

    expect(driver.share(lost, original)).toMatch(/has no canary backend/);
    expect(listPathServices(driver.set(lost, 500, original))).toEqual(listPathServices(shifted));
    expect(getIngress(driver.restore(lost, original))['spec']).toEqual(multiPathIngress['spec']);
  });

  test('removes all canary paths at the end, even if they were reordered', () => {
    const { world, original } = driver.start(buildSnapshot(multiPathIngress));
    const shifted = driver.set(world, 500, original);
    const rules = getIngressRules(getIngress(shifted)).map((rule) => ({
      ...asRecord(rule),
      http: { paths: [...getIngressRulePaths(rule)].reverse() },
    }));
    const reversed = withUpdatedObject(shifted, buildIngressRef(), withSpecFields(getIngress(shifted), { rules }));

    expect(listPathServices(driver.restore(reversed, original))).toEqual([
      'checkout',
      'search',
      'checkout',
      'checkout',
    ]);
  });

  test('accepts and keeps a fractional weight of a Service that shares no path with stable', () => {
    const weights = '{"elsewhere": 0.25}';
    const { world, original } = driver.start(
      buildSnapshot(withIngressAnnotations(multiPathIngress, { [WEIGHTS_ANNOTATION]: weights })),
    );
    const shifted = driver.set(world, 500, original);

    expect(readJsonAnnotation(getIngress(shifted), WEIGHTS_ANNOTATION)).toMatchObject({ elsewhere: 0.25 });
    expect(getIngress(driver.restore(shifted, original)).metadata.annotations?.[WEIGHTS_ANNOTATION]).toBe(weights);
  });

  test("a rollback points the canary's path at stable if stable's path was removed", () => {
    const { world, original } = driver.start(
      buildSnapshot(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }])),
    );
    const shifted = driver.set(world, 500, original);
    const alone = [{ http: { paths: [buildIngressPath('checkout-canary')] } }];
    const lost = withUpdatedObject(shifted, buildIngressRef(), withSpecFields(getIngress(shifted), { rules: alone }));

    expect(listPathServices(driver.back(lost, original))).toEqual(['checkout']);
  });

  test.each([
    ['a route with one extra predicate', 'Method("OPTIONS") -> status(200) -> <shunt>', {}, 1],
    ['a route with two extra predicates', 'a: Method("OPTIONS") && Header("x", "a;b -> (c)") -> <shunt>', {}, 0],
    ['a route with a Weight predicate that keeps it first', 'Method("OPTIONS") && Weight(1) -> <shunt>', {}, 0],
    [
      'a route with as many predicates as the Ingress',
      'Method("OPTIONS") -> <shunt>',
      { 'zalando.org/skipper-predicate': 'Cookie("a", /b/)' },
      0,
    ],
    ['a route without predicates', '* -> <shunt>', {}, 0],
  ])(
    'rejects a skipper-routes route only if the canary could take its requests: %s',
    (_name, text, extraAnnotations, count) => {
      const ingress = buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }]);
      const errors = driver.errors(
        buildSnapshot(withIngressAnnotations(ingress, { 'zalando.org/skipper-routes': text, ...extraAnnotations })),
      );

      expect(errors.filter((message) => /skipper-route-priority .*skipper-routes/.test(message))).toHaveLength(count);
      expect(errors).toHaveLength(count);
    },
  );

  test('auto-detects a Skipper Ingress by its class or its weights annotation', () => {
    const buildIngress = (spec: Readonly<Record<string, unknown>>) =>
      buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }], spec);
    const countCandidates = (object: KubeObject) =>
      skipperRouter.selectRoutes([object], { namespace: 'shop', name: 'checkout' }).length;

    expect(countCandidates(buildIngress({ ingressClassName: 'skipper' }))).toBe(1);
    expect(
      countCandidates(withIngressAnnotations(buildIngress({}), { 'kubernetes.io/ingress.class': 'skipper' })),
    ).toBe(1);
    expect(countCandidates(withIngressAnnotations(buildIngress({}), { [WEIGHTS_ANNOTATION]: '{}' }))).toBe(1);
    expect(countCandidates(buildIngress({ ingressClassName: 'nginx' }))).toBe(0);
  });
});

describe('a Skipper RouteGroup', () => {
  const ref: ObjectRef = {
    apiVersion: 'zalando.org/v1',
    kind: 'RouteGroup',
    plural: 'routegroups',
    namespace: 'shop',
    name: 'checkout',
  };
  const driver = createSkipperDriver(ref);
  const app = { name: 'app', type: 'service', serviceName: 'checkout', servicePort: 80, algorithm: 'random' };
  const group = buildObjectForRef(ref, { backends: [app], defaultBackends: [{ backendName: 'app' }] });
  const getSpec = (snapshot: ClusterSnapshot) => asRecord(getSnapshotObject(snapshot, ref)['spec']);
  const copy = { ...app, name: 'app-canary', serviceName: 'checkout-canary' };

  test("defines the canary's backend as a copy of stable's, and removes it at the end", () => {
    const { world, original } = driver.start(createSnapshotBuilder('routegroups')(group));
    const first = driver.set(world, 0, original);

    expect(getSpec(first)['backends']).toEqual([app, copy]);
    expect(getSpec(first)['defaultBackends']).toEqual([
      { backendName: 'app-canary', weight: 0 },
      { backendName: 'app', weight: 100 },
    ]);
    expect(getSpec(driver.restore(first, original))).toEqual(group['spec']);
  });

  test.each([100, 5000, 9990])(
    'keeps the predicate count of the other RouteGroup backends at %i basis points',
    (weight) => {
      const search = { backendName: 'search', weight: 1 };
      const shared = withSpecFields(group, { defaultBackends: [search, { backendName: 'app', weight: 3 }] });
      const { world, original } = driver.start(createSnapshotBuilder('routegroups')(shared));
      const predicates = (snapshot: ClusterSnapshot) =>
        countTrafficPredicates(asArray(getSpec(snapshot)['defaultBackends']).map(asRecord), (entry) =>
          Number(entry['weight'] ?? 0),
        )
          .filter(({ entry }) => entry['backendName'] !== 'app-canary')
          .map((counted) => ({ name: counted.entry['backendName'], predicates: counted.predicates }));

      expect(predicates(driver.set(world, weight, original))).toEqual(predicates(world));
    },
  );

  const methods = (...names: readonly string[]) => ({ methods: names });
  test.each([
    ['an extra method', {}, methods('POST'), 1],
    ['two extra predicates', {}, { ...methods('POST'), predicates: ['Header("x", "y")'] }, 0],
    ['a Weight predicate that keeps it first', {}, { ...methods('POST'), predicates: ['Weight(1)'] }, 0],
    ['other methods and an extra predicate', methods('GET'), { ...methods('POST'), predicates: ['True()'] }, 0],
    ['another path', {}, { ...methods('POST'), pathSubtree: '/pay' }, 0],
    ['a path regex', {}, { pathRegexp: '^/a' }, 1],
  ])(
    "rejects another Service's route only if the canary could take its requests: a route with %s",
    (_name, stableFields, otherFields, count) => {
      const search = [{ backendName: 'search' }];
      const routes = [
        { pathSubtree: '/', ...stableFields },
        { pathSubtree: '/', backends: search, ...otherFields },
      ];
      const errors = driver.errors(createSnapshotBuilder('routegroups')(withSpecFields(group, { routes })));

      expect(
        errors.filter((message) => /skipper-route-priority .*spec\.routes\[1\].*spec\.routes\[0\]/.test(message)),
      ).toHaveLength(count);
      expect(errors).toHaveLength(count);
    },
  );

  test("re-adds the canary's removed backend definition with the next weight", () => {
    const { world, original } = driver.start(createSnapshotBuilder('routegroups')(group));
    const shifted = driver.set(world, 500, original);
    const lost = withUpdatedObject(shifted, ref, withSpecFields(getSnapshotObject(shifted, ref), { backends: [app] }));

    expect(asArray(getSpec(driver.set(lost, 2000, original))['backends'])).toEqual([app, copy]);
    expect(getSpec(driver.restore(lost, original))).toEqual(group['spec']);
  });

  test("a rollback points the canary's backend reference at stable if stable's was removed", () => {
    const { world, original } = driver.start(createSnapshotBuilder('routegroups')(group));
    const shifted = driver.set(world, 500, original);
    const alone = [{ backendName: 'app-canary', weight: 5 }];
    const lost = withUpdatedObject(
      shifted,
      ref,
      withSpecFields(getSnapshotObject(shifted, ref), { defaultBackends: alone }),
    );

    expect(getSpec(driver.back(lost, original))['defaultBackends']).toEqual([{ backendName: 'app', weight: 5 }]);
  });
});
