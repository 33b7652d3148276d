import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { nginxRouter } from '../../../src/routers/nginx/nginx.ts';
import { driverOf } from '../../conformance/router-fixture.ts';
import { objectAt, operationsOf, send, type World, write } from '../../conformance/world.ts';
import { ingress, ingressOf, ingressWorld, NGINX, path, rule } from './nginx-ingresses.ts';
import { targetOf } from './routes.ts';

const target = targetOf([ingress()], { router: 'nginx' });
const guard = createFencingGuard('shop', 'checkout', 'token-1', 'r-1');
const made = ingress('checkout-canary');
const driver = driverOf({ router: nginxRouter, target, written: [made], kept: target.routes } as never, guard);

const plain = (more: Parameters<typeof ingressOf>[2] = {}): KubeObject =>
  ingressOf(ingress(), [rule('shop.example', path('checkout'))], more);
const started = (weight: number) => {
  const { world, original } = driver.start(ingressWorld(plain()));
  return { world: driver.set(world, weight, original), original };
};
/** The weight of the canary's Ingress and its total. */
const held = (world: World): readonly (string | undefined)[] => {
  const { annotations = {} } = objectAt(world, made).metadata;
  return [annotations[`${NGINX}canary-weight`], annotations[`${NGINX}canary-weight-total`]];
};
const holding = (world: World, weight: string, total: string): World => {
  const object = objectAt(world, made);
  const annotations = {
    ...object.metadata.annotations,
    [`${NGINX}canary-weight`]: weight,
    [`${NGINX}canary-weight-total`]: total,
  };
  return write(world, made, { ...object, metadata: { ...object.metadata, annotations } });
};

describe("the weight of the canary's Ingress", () => {
  test.each([
    [100, '1', undefined],
    [500, '5', undefined],
    [10_000, '100', undefined],
    [50, '5', '1000'],
    [1250, '125', '1000'],
  ])(
    'has whole percents without a total, which not every controller reads, and others in tenths: %i',
    (share, weight, total) => {
      const { world, original } = started(share);

      expect(held(world)).toEqual([weight, total]);
      expect(driver.share(world, original)).toBe(share);
    },
  );

  test('changes between tenths and whole percents in one patch', () => {
    const { world, original } = started(50);
    const requests = driver.planned(world, 100, original);

    expect(requests.map((request) => operationsOf(request).filter(({ op }) => op !== 'test'))).toEqual([
      [
        { op: 'remove', path: expect.stringContaining('canary-weight-total') },
        { op: 'add', path: expect.stringMatching(/canary-weight$/), value: '1' },
      ],
    ]);
  });
});

describe('a rollout that the action before this one left open, with a total at every weight', () => {
  const { world, original } = started(500);
  const open = holding(world, '50', '1000');

  test('is read as it was meant, and told nothing', () => {
    expect(driver.share(open, original)).toBe(500);
    expect(nginxRouter.verify(driver.read(open), target, { canary: 500, cohort: null, mirror: 0 })).toMatchObject({
      kind: 'reached',
    });
    expect(nginxRouter.check(driver.read(open), target, original)).toEqual([]);
  });

  test('goes on in whole percents', () => {
    expect(held(driver.set(open, 500, original))).toEqual(['5', undefined]);
    expect(held(driver.set(open, 2000, original))).toEqual(['20', undefined]);
  });

  test('goes back at once, by us and by the watchdog, and leaves nothing behind', () => {
    expect(held(driver.back(open, original))).toEqual(['0', '1000']);
    expect(driver.share(driver.back(open, original), original)).toBe(0);
    const [late] = nginxRouter.planDeferredRollback(driver.read(open), target, guard);
    expect(late && held(send(open, late) ?? open)).toEqual(['0', '1000']);
    const restored = driver.restore(driver.back(open, original), original);
    expect(driver.read(restored).objects.get('networking.k8s.io/v1/Ingress/shop/checkout-canary')).toBeNull();
  });
});

describe('weights in tenths of a percent', () => {
  const ingressClass = (controller: string, version?: string): KubeObject => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'IngressClass',
    metadata: { name: 'nginx', ...(version === undefined ? {} : { labels: { 'app.kubernetes.io/version': version } }) },
    spec: { controller },
  });
  const servedBy = (...managers: readonly string[]): KubeObject => {
    const object = plain();
    const fieldsV1 = { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } };
    const managedFields = [
      { manager: 'kubectl', fieldsV1: { 'f:spec': {} } },
      ...managers.map((manager) => ({ manager, fieldsV1 })),
    ];
    return { ...object, metadata: { ...object.metadata, managedFields } };
  };
  const coarser = (object: KubeObject, found: KubeObject | null = null) => {
    const seen = driver.read(ingressWorld(object));
    const [ref] = nginxRouter.granularityReads?.(seen, target) ?? [];
    const objects = new Map([...seen.objects, ...(ref === undefined ? [] : [[toCacheKey(ref), found] as const])]);
    return nginxRouter.findGranularityLimit?.({ ...seen, objects }, target)?.granularity ?? null;
  };

  test.each([
    ['1.7.0', null],
    ['v1.14.5-hardened1', null],
    ['2.0.0', null],
    ['1.6.4', 100],
    ['0.51.0', 100],
    ['latest', 100],
  ])('are for the versions that read the total: %s', (version, granularity) => {
    expect(coarser(plain(), ingressClass('k8s.io/ingress-nginx', version))).toBe(granularity);
  });

  test('need a version of ingress-nginx, and not of the controller that F5 makes', () => {
    expect(coarser(plain(), ingressClass('nginx.org/ingress-controller', '5.5.0'))).toBe(100);
    expect(coarser(plain(), ingressClass('k8s.io/ingress-nginx'))).toBe(100);
    expect(coarser(plain())).toBe(100);
    expect(coarser(plain({ spec: { ingressClassName: undefined } }))).toBe(100);
  });

  test('are for Traefik, which is known by whose address the Ingress has', () => {
    expect(coarser(servedBy('traefik'))).toBeNull();
    expect(coarser(servedBy('traefik'), ingressClass('k8s.io/ingress-nginx', '1.6.4'))).toBeNull();
    expect(coarser(servedBy('nginx-ingress-controller', 'traefik'))).toBe(100);
    expect(coarser(servedBy())).toBe(100);
  });
});
