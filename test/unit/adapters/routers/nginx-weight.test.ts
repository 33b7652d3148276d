import { describe, expect, test } from 'vitest';
import { nginxRouter } from '../../../../src/adapters/routers/nginx/nginx.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import { type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { createRouterDriver } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  getSnapshotObject,
  listPatchOperations,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  buildNginxIngress,
  buildNginxIngressRef,
  buildNginxPath,
  buildNginxRule,
  buildNginxSnapshot,
  NGINX_PREFIX,
} from './nginx-ingresses.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([buildNginxIngressRef()], { router: 'nginx' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const canaryIngressRef = buildNginxIngressRef('checkout-canary');
const driver = createRouterDriver(
  { router: nginxRouter, target, written: [canaryIngressRef], kept: target.routes } as never,
  guard,
);

const buildStableIngress = (options: Parameters<typeof buildNginxIngress>[2] = {}): KubeObject =>
  buildNginxIngress(buildNginxIngressRef(), [buildNginxRule('shop.example', buildNginxPath('checkout'))], options);
const startAtWeight = (weight: number) => {
  const { world, original } = driver.start(buildNginxSnapshot(buildStableIngress()));
  return { world: driver.set(world, weight, original), original };
};
/** Returns the canary-weight and canary-weight-total annotations of the canary's Ingress. */
const readWeightAnnotations = (snapshot: ClusterSnapshot): readonly (string | undefined)[] => {
  const { annotations = {} } = getSnapshotObject(snapshot, canaryIngressRef).metadata;
  return [annotations[`${NGINX_PREFIX}canary-weight`], annotations[`${NGINX_PREFIX}canary-weight-total`]];
};
const withWeightAnnotations = (snapshot: ClusterSnapshot, weight: string, total: string): ClusterSnapshot => {
  const object = getSnapshotObject(snapshot, canaryIngressRef);
  const annotations = {
    ...object.metadata.annotations,
    [`${NGINX_PREFIX}canary-weight`]: weight,
    [`${NGINX_PREFIX}canary-weight-total`]: total,
  };
  return withUpdatedObject(snapshot, canaryIngressRef, { ...object, metadata: { ...object.metadata, annotations } });
};

describe("the weight annotations of the canary's Ingress", () => {
  test.each([
    [100, '1', undefined],
    [500, '5', undefined],
    [10_000, '100', undefined],
    [50, '5', '1000'],
    [1250, '125', '1000'],
  ])(
    'sets canary-weight-total only if the weight is not a whole percentage: %i basis points',
    (share, weight, total) => {
      const { world, original } = startAtWeight(share);

      expect(readWeightAnnotations(world)).toEqual([weight, total]);
      expect(driver.share(world, original)).toBe(share);
    },
  );

  test('switches from tenths to whole percentages in one patch', () => {
    const { world, original } = startAtWeight(50);
    const requests = driver.planned(world, 100, original);

    expect(requests.map((request) => listPatchOperations(request).filter(({ op }) => op !== 'test'))).toEqual([
      [
        { op: 'remove', path: expect.stringContaining('canary-weight-total') },
        { op: 'add', path: expect.stringMatching(/canary-weight$/), value: '1' },
      ],
    ]);
  });
});

describe('a rollout started by an older version of the action, which always set canary-weight-total', () => {
  const { world, original } = startAtWeight(500);
  const legacyRollout = withWeightAnnotations(world, '50', '1000');

  test('reads a weight of 50 out of 1000 as 5%, without findings', () => {
    expect(driver.share(legacyRollout, original)).toBe(500);
    expect(
      nginxRouter.verify(driver.read(legacyRollout), target, { canary: 500, headerRouting: null, mirror: 0 }),
    ).toMatchObject({
      kind: 'reached',
    });
    expect(nginxRouter.check(driver.read(legacyRollout), target, original)).toEqual([]);
  });

  test('removes canary-weight-total when it next sets a whole percentage', () => {
    expect(readWeightAnnotations(driver.set(legacyRollout, 500, original))).toEqual(['5', undefined]);
    expect(readWeightAnnotations(driver.set(legacyRollout, 2000, original))).toEqual(['20', undefined]);
  });

  test("rolls back a weight that has a total, also by the watchdog, and deletes the canary's Ingress", () => {
    expect(readWeightAnnotations(driver.back(legacyRollout, original))).toEqual(['0', '1000']);
    expect(driver.share(driver.back(legacyRollout, original), original)).toBe(0);
    const [deferredRollback] = nginxRouter.planDeferredRollback(driver.read(legacyRollout), target, guard);
    expect(
      deferredRollback && readWeightAnnotations(tryApplyRequest(legacyRollout, deferredRollback) ?? legacyRollout),
    ).toEqual(['0', '1000']);
    const restored = driver.restore(driver.back(legacyRollout, original), original);
    expect(driver.read(restored).objects.get('networking.k8s.io/v1/Ingress/shop/checkout-canary')).toBeNull();
  });
});

describe('support for weights in tenths of a percent', () => {
  const buildIngressClass = (controller: string, version?: string): KubeObject => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'nginx', ...(version === undefined ? {} : { labels: { 'app.kubernetes.io/version': version } }) },
    spec: { controller },
  });
  const buildIngressServedBy = (...managers: readonly string[]): KubeObject => {
    const object = buildStableIngress();
    const fieldsV1 = { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } };
    const managedFields = [
      { manager: 'kubectl', fieldsV1: { 'f:spec': {} } },
      ...managers.map((manager) => ({ manager, fieldsV1 })),
    ];
    return { ...object, metadata: { ...object.metadata, managedFields } };
  };
  const findGranularity = (object: KubeObject, ingressClass: KubeObject | null = null) => {
    const cache = driver.read(buildNginxSnapshot(object));
    const [ref] = nginxRouter.listGranularityReads?.(cache, target) ?? [];
    const objects = new Map([
      ...cache.objects,
      ...(ref === undefined ? [] : [[toCacheKey(ref), ingressClass] as const]),
    ]);
    return nginxRouter.findGranularityLimit?.(new ObjectCache({ ...cache, objects }), target)?.granularity ?? null;
  };

  test.each([
    ['1.7.0', null],
    ['v1.14.5-hardened1', null],
    ['2.0.0', null],
    ['1.6.4', 100],
    ['0.51.0', 100],
    ['latest', 100],
  ])('allows tenths of a percent only on ingress-nginx 1.7 or later: %s', (version, granularity) => {
    expect(findGranularity(buildStableIngress(), buildIngressClass('k8s.io/ingress-nginx', version))).toBe(granularity);
  });

  test('limits weights to whole percentages if no ingress-nginx version can be determined', () => {
    expect(findGranularity(buildStableIngress(), buildIngressClass('nginx.org/ingress-controller', '5.5.0'))).toBe(100);
    expect(findGranularity(buildStableIngress(), buildIngressClass('k8s.io/ingress-nginx'))).toBe(100);
    expect(findGranularity(buildStableIngress())).toBe(100);
    expect(findGranularity(buildStableIngress({ spec: { ingressClassName: undefined } }))).toBe(100);
  });

  test("allows tenths of a percent if Traefik alone writes the Ingress's status address", () => {
    expect(findGranularity(buildIngressServedBy('traefik'))).toBeNull();
    expect(
      findGranularity(buildIngressServedBy('traefik'), buildIngressClass('k8s.io/ingress-nginx', '1.6.4')),
    ).toBeNull();
    expect(findGranularity(buildIngressServedBy('nginx-ingress-controller', 'traefik'))).toBe(100);
    expect(findGranularity(buildIngressServedBy())).toBe(100);
  });
});
