import { describe, expect, test } from 'vitest';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import type { Shop, ShopOptions } from './shop.ts';
import { BAD, expectClean, GOOD, inShop, of, operationsOf, STABLE } from './shop.ts';
import { as } from './steering.ts';

const WORKER: ShopOptions = { objects: shopObjects({ route: null }).slice(0, 1) };
/** Pods that a Service can select together with the canary's: its selector asks for less than the Deployment's. */
const servedByPods = (): object[] => {
  const [deployment, service] = shopObjects({ route: null }) as [Deployment, object];
  const labels = { app: 'checkout', role: 'web' };
  const template = { ...deployment.spec.template, metadata: { labels } };
  const spec = { ...deployment.spec, selector: { matchLabels: labels }, template };
  return [{ ...deployment, spec }, service];
};

interface Deployment {
  readonly spec: { readonly template: object };
}

const SPLIT = { route: 'replicas', weights: '25, 50' };

/** Replicas that were asked of the canary, in order. */
const sizes = (shop: Shop): unknown[] => [
  ...of(shop.cluster.calls, 'create', 'deployments').map(
    ({ body }) => (body as { spec: { replicas: number } }).spec.replicas,
  ),
  ...of(shop.cluster.calls, 'patch', 'deployments')
    .filter(({ name }) => name === 'checkout-canary')
    .flatMap((call) => operationsOf(call).filter(({ op, path }) => op !== 'test' && path === '/spec/replicas'))
    .map(({ value }) => value),
];

const image = (shop: Shop): unknown => {
  const { spec } = shop.object('Deployment', 'checkout');
  return (spec as { template?: { spec?: { containers?: { image?: string }[] } } }).template?.spec?.containers?.[0]
    ?.image;
};

/** A bad release whose pods take so long to exit. */
const slowToStop = (delay: string): ShopOptions => ({
  objects: shopObjects({ route: null, templateAnnotations: { 'sandbox/stop-delay': delay } }).slice(0, 2),
});

const abortAtFirstStep = async (shop: Shop) => {
  await shop.ready('shop', 'checkout');
  await shop.release({ ...SPLIT, until: '25' });
  return shop.release(
    { command: 'abort', image: '', weights: '', interval: '', drain: '', route: '' },
    { ...as('mona'), timeoutMs: 600_000 },
  );
};

describe.concurrent('a rollback by the number of pods', () => {
  test(
    'reports the traffic as back only when the canary pods are gone',
    inShop(slowToStop('30s'), async (shop) => {
      const release = await abortAtFirstStep(shop);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'aborted' });
      expect(release.summary).toMatch(/returned at .* \(3[01](\.\d)?s after the abort\), applied by the data plane/);
      expect(shop.cluster.list('v1', 'Pod', 'shop')).toHaveLength(3);
    }),
  );

  test(
    'does not confirm the return while pods outlast the wait, and still cleans up',
    inShop(slowToStop('60m'), async (shop) => {
      const release = await abortAtFirstStep(shop);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'aborted' });
      expect(release.stdout).not.toContain('Canary drained');
      expect(release.summary).toContain('1 canary pod is still terminating after 5m');
      expect(release.summary).toContain('not confirmed yet');
      expect(release.summary).not.toContain('All traffic is on');
      expect(shop.cluster.list('apps/v1', 'Deployment', 'shop')).toHaveLength(1);
    }),
  );
});

describe.concurrent('a release by the number of pods', () => {
  test(
    'of a worker without a Service goes from pod to pod and is promoted',
    inShop(WORKER, async (shop) => {
      await shop.ready('shop', 'checkout');
      const release = await shop.release(SPLIT);

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted', 'final-weight': '100' });
      expect(sizes(shop).filter((size) => size !== 0)).toEqual([1, 3]);
      expect(image(shop)).toBe(GOOD);
      expect(of(shop.cluster.calls, 'create', 'services')).toEqual([]);
      await expectClean(shop);
    }),
  );

  test(
    'of a worker that crashes is rolled back',
    inShop(WORKER, async (shop) => {
      await shop.ready('shop', 'checkout');
      const crashing = 'registry.example/checkout:1.5.0-crash';
      const release = await shop.release({ ...SPLIT, image: crashing, 'ready-timeout': '10s' });

      expect(release.outputs, release.stdout).toMatchObject({
        status: 'rolled-back',
        'reason-code': 'canary-not-ready',
        'final-weight': '0',
      });
      expect(release.outputs['reason']).toContain('CrashLoopBackOff');
      expect(image(shop)).toBe(STABLE);
      await expectClean(shop);
    }),
  );

  test(
    'that fails requests is rolled back, and nobody is lost',
    inShop({ objects: servedByPods() }, async (shop) => {
      await shop.ready('shop', 'checkout');
      await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
      shop.traffic.start({ rps: 200, target: 'service/checkout' });
      await shop.until('metrics of stable', () => shop.traffic.records.length > 240);
      const release = await shop.release({ ...SPLIT, image: BAD, metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'failed-metric': 'errors' });
      expect(image(shop)).toBe(STABLE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  /** As `kubectl expose` makes it: one label for Deployment and Service, so that only owners keep the pods apart. */
  const EXPOSED: ShopOptions = { objects: shopObjects({ route: null }) };

  const serving = async (shop: Shop): Promise<void> => {
    await shop.ready('shop', 'checkout');
    await shop.until('endpoints', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 200, target: 'service/checkout' });
    await shop.until('metrics of stable', () => shop.traffic.records.length > 240);
  };

  test.for([
    ['its store', {}],
    ['the pods themselves', { prometheus: '', scrape: ':9102/metrics' }],
  ] as const)('behind a Service of the same labels is judged by %s, each side by its own pods', ([, source]) =>
    inShop(EXPOSED, async (shop) => {
      await serving(shop);
      const release = await shop.release({ ...SPLIT, ...source, image: BAD, metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'rolled-back', 'failed-metric': 'errors' });
      expect(image(shop)).toBe(STABLE);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    })(),
  );

  test(
    'is not warned of a return of the traffic that it does not have',
    inShop(EXPOSED, async (shop) => {
      await serving(shop);
      const metrics = '- name: requests\n  query: sum(http_requests_total{pod=~"{{pods}}"})\n  min: 1';
      const release = await shop.release({ ...SPLIT, weights: '25', metrics });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(release.everything).not.toContain('was not analysed');
    }),
  );

  test(
    'behind a Service of the same labels is resumed by a later job from what was saved',
    inShop(EXPOSED, async (shop) => {
      await serving(shop);
      const paused = await shop.release({ ...SPLIT, until: '25', metrics: ERRORS_METRIC });
      expect(paused.outputs, paused.stdout).toMatchObject({ status: 'paused' });
      const release = await shop.release({ ...SPLIT, command: 'resume', metrics: ERRORS_METRIC });

      expect(release.outputs, release.stdout).toMatchObject({ status: 'promoted' });
      expect(image(shop)).toBe(GOOD);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );
});
