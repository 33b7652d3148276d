import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { emissaryRouter } from '../../../../src/adapters/routers/emissary.ts';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import { asRecord } from '../../../../src/base/util/shape.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  createClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  readSnapshotIntoCache,
  tryApplyRequest,
  withDeletedObjects,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import { buildMapping, buildMappingRef } from './mappings.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  NGINX_PREFIX,
} from './nginx-ingresses.ts';
import { buildRouterTarget } from './routes.ts';

// Tests the logic shared by the routers that create a second route object for the canary.

const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');

const leafArbitrary = fc.oneof(
  fc.constantFrom('checkout', 'checkout:80', 'checkout-canary', '/', 'nginx', 'true', ''),
  fc.integer(),
  fc.boolean(),
  fc.constant(null),
);
/** Generates arbitrary JSON whose keys are field names that the adapters read. */
const malformedSpecArbitrary = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    leafArbitrary,
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(
      fc.constantFrom(
        'rules',
        'http',
        'paths',
        'backend',
        'service',
        'name',
        'port',
        'host',
        'prefix',
        'weight',
        '__proto__',
      ),
      tie('value'),
      { maxKeys: 4 },
    ),
  ),
})).value;

describe.each([
  ['nginx', nginxRouter, buildNginxIngressRef()],
  ['emissary', emissaryRouter, buildMappingRef()],
] as const)('malformed route objects: %s', (_name, router: TrafficRouter, ref: ObjectRef) => {
  const target = buildRouterTarget([ref]);
  const buildObject = (objectRef: ObjectRef, spec: unknown): KubeObject => ({
    apiVersion: objectRef.apiVersion,
    kind: objectRef.kind,
    metadata: {
      name: objectRef.name,
      namespace: objectRef.namespace,
      labels: { 'app.kubernetes.io/managed-by': 'canary-rollout' },
      annotations: { [guard.rollbackToken.key]: guard.rollbackToken.value, [`${NGINX_PREFIX}canary-weight`]: '-1' },
    },
    spec,
  });

  test('no router method throws on a random spec or saved state', async () => {
    await fc.assert(
      fc.property(
        malformedSpecArbitrary,
        fc.option(malformedSpecArbitrary),
        fc.jsonValue(),
        (stableSpec, canarySpec, original) => {
          const createdRefs = router.listCreatedObjects?.(target) ?? [];
          const cache = readSnapshotIntoCache(
            createClusterSnapshot([
              { ref, object: buildObject(ref, stableSpec) },
              ...(canarySpec === null
                ? []
                : createdRefs.map((createdRef) => ({ ref: createdRef, object: buildObject(createdRef, canarySpec) }))),
            ]),
            router.listReads(target),
          );
          const saved = JSON.parse(JSON.stringify(original));
          router.check(cache, target, saved);
          router.selectRoutes([buildObject(ref, stableSpec)], { namespace: 'shop', name: 'checkout' });
          router.recordOriginal(cache, target);
          router.readTraffic(cache, target, saved);
          for (const weight of [0, 5000]) router.planTraffic(cache, target, toTrafficSplit(weight), guard, saved);
          router.planRollback(cache, target, guard, saved);
          router.planDeferredRollback(cache, target, guard);
          router.restore(cache, target, saved, guard);
          router.verify(cache, target, toTrafficSplit(0), saved);
        },
      ),
      { seed: 20_261_122, numRuns: 300 },
    );
  });
});

describe('several canary Ingresses in one rollout', () => {
  const routes = [buildNginxIngressRef('checkout'), buildNginxIngressRef('shop')];
  const written = [buildNginxIngressRef('checkout-canary'), buildNginxIngressRef('shop-checkout-canary')];
  const target = buildRouterTarget(routes, { router: 'nginx' });
  const driver = createRouterDriver({ router: nginxRouter, target, written, kept: routes } as never, guard);
  const [first = buildNginxIngressRef(), second = buildNginxIngressRef()] = written;
  const startAtWeight = (
    weight: number,
  ): { world: ClusterSnapshot; original: ReturnType<typeof nginxRouter.recordOriginal> } => {
    const { world: snapshot, original } = driver.start(
      buildNginxSnapshot(
        buildNginxIngress(buildNginxIngressRef('checkout'), [buildNginxRule('a.example', buildNginxPath('checkout'))]),
        buildNginxIngress(buildNginxIngressRef('shop'), [buildNginxRule('b.example', buildNginxPath('checkout'))]),
      ),
    );
    return { world: driver.set(snapshot, weight, original), original };
  };

  test('reports canary Ingresses with different weights, and patches only the wrong one', () => {
    const { world: snapshot, original } = startAtWeight(500);
    const object = getSnapshotObject(snapshot, second);
    const annotations = { ...object.metadata.annotations, [`${NGINX_PREFIX}canary-weight`]: '10' };
    const diverged = withUpdatedObject(snapshot, second, { ...object, metadata: { ...object.metadata, annotations } });

    expect(driver.share(diverged, original)).toBe(
      'Ingress shop/checkout-canary gives the canary 5%, Ingress shop/shop-checkout-canary 10%',
    );
    expect(driver.planned(diverged, 500, original).map(({ ref }) => ref.name)).toEqual([second.name]);
    expect(driver.share(driver.set(diverged, 500, original), original)).toBe(500);
  });

  test('recreates a deleted canary Ingress at weight 0 first, and can roll back without it', () => {
    const { world: snapshot, original } = startAtWeight(500);
    const withOneDeleted = withDeletedObjects(snapshot, [first]);
    const [creation, weight, ...rest] = driver.planned(withOneDeleted, 500, original);

    expect(rest).toEqual([]);
    expect(creation).toMatchObject({ verb: 'create', ref: { name: first.name } });
    expect(weight && listPatchOperations(weight).filter(({ op }) => op === 'test')).toEqual([
      { op: 'test', path: expect.stringContaining('holder-'), value: 'token-1' },
      { op: 'test', path: expect.stringContaining('canary-weight'), value: '0' },
      { op: 'test', path: '/spec/ingressClassName', value: 'nginx' },
      { op: 'test', path: expect.stringContaining('ingress.class'), value: null },
    ]);
    expect(driver.share(driver.back(withOneDeleted, original), original)).toBe(0);
    expect(driver.share(driver.set(withOneDeleted, 500, original), original)).toBe(500);
  });

  test('does not delete a canary Ingress again that is already terminating', () => {
    const { world: snapshot, original } = startAtWeight(0);
    const object = getSnapshotObject(snapshot, first);
    const metadata = { ...object.metadata, deletionTimestamp: '2026-11-22T00:00:00Z' };
    const terminating = withUpdatedObject(snapshot, first, { ...object, metadata });

    const requests = nginxRouter.restore(driver.read(terminating), target, original, guard);

    expect(requests.map(({ verb, ref }) => `${verb} ${ref.name}`)).toEqual([`delete ${second.name}`]);
  });
});

describe('a canary route that was reassigned to another controller', () => {
  const cases = [
    [
      'nginx',
      nginxRouter,
      buildNginxIngressRef(),
      buildNginxIngress(buildNginxIngressRef(), [buildNginxRule('a.example', buildNginxPath('checkout'))]),
      'ingressClassName',
    ],
    ['emissary', emissaryRouter, buildMappingRef(), buildMapping(buildMappingRef(), {}), 'ambassador_id'],
  ] as const;

  test.each(cases)(
    '%s: rejects new weights for a canary route of another controller, but rolls it back',
    (_name, router, ref, object, field) => {
      const target = buildRouterTarget([ref]);
      const written = router.listCreatedObjects?.(target) ?? [];
      const driver = createRouterDriver({ router, target, written, kept: [ref] } as never, guard);
      const { world: snapshot, original } = driver.start(createClusterSnapshot([{ ref, object }]));
      const [canaryRef = ref] = written;
      const shifted = driver.set(snapshot, 500, original);
      const withOtherController = withUpdatedObject(shifted, canaryRef, {
        ...getSnapshotObject(shifted, canaryRef),
        spec: { ...asRecord(getSnapshotObject(shifted, canaryRef)['spec']), [field]: 'other' },
      });
      const cache = driver.read(withOtherController);

      expect(driver.share(withOtherController, original)).toContain(`spec.${field} is "other", but `);
      expect(router.verify(cache, target, toTrafficSplit(500), original)).toMatchObject({
        kind: 'refused',
        code: 'route-changed',
        reason: expect.stringContaining('A different controller may serve it'),
      });
      expect(router.planTraffic(cache, target, toTrafficSplit(2000), guard, original)).toMatchObject({
        ok: false,
      });
      for (const request of driver.planned(shifted, 2000, original))
        expect(tryApplyRequest(withOtherController, request)).toBeNull();
      expect(router.planRollback(cache, target, guard, original)).toHaveLength(1);
      expect(router.restore(cache, target, original, guard)).toHaveLength(1);
    },
  );
});
