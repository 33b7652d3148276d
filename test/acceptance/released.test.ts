import { describe, expect, test } from 'vitest';
import { readSnapshot, restoreSnapshot } from '../released/snapshot.ts';
import { HOLDING } from './log-lines.ts';
import type { Release, Shop } from './shop.ts';
import { expectClean, GOOD, inShop, STABLE, specOf } from './shop.ts';
import { begin, entriesOf, expectStatus, give, imageOfStable, stateOf, weightsOf } from './steering.ts';

/** The lease of a dead run is watched for its whole 30 s. */
const DEAD_MS = 180_000;

/** What the released version left in a cluster, opened by today's. */
const openState = (release: string, name: string, body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  inShop({ objects: [] }, async (shop) => {
    await restoreSnapshot(shop, readSnapshot(release, name));
    const { rules, endpoints } = shop.cluster.dataPlane;
    const isServed = (service: string): boolean => (endpoints.get(`shop/${service}`)?.length ?? 0) > 0;
    await shop.until('both versions serve', () => ['checkout', 'checkout-canary'].every(isServed));
    // The sandbox has no data plane for an Ingress.
    if (!name.startsWith('ingress')) {
      await shop.until('the gateway', () => rules.size > 0);
      shop.traffic.start({ rps: 100, target: 'httproute/checkout' });
      await shop.measured();
    }
    await body(shop);
  });

const expectEnd = async (shop: Shop, image: string): Promise<void> => {
  expect(imageOfStable(shop)).toBe(image);
  expect(shop.traffic.report().lostBy).toEqual({});
  await expectClean(shop);
};

const sweep = (shop: Shop): Promise<Release> => give(shop, 'sweep', { deployment: '' });

test.each(['8f64e29', 'bbafa646'])('a rollout with a preset that %s paused is resumed to its end', (release) =>
  openState(release, 'preset-paused-at-20', async (shop) => {
    const resumed = await give(shop, 'resume');

    expectStatus(resumed, 'promoted', 'completed', 0);
    expect(resumed.result.steps.at(-1)?.metrics).toMatchObject([
      { name: 'http: failures', verdict: 'pass' },
      { name: 'http: latency', verdict: 'pass' },
    ]);
    await expectEnd(shop, GOOD);
  })(),
);

describe.concurrent.each(['f5f15e8', '8f64e29', 'bbafa646'])('a rollout that %s left open', (release) => {
  const afterRelease = (name: string, body: (shop: Shop) => Promise<void>) => openState(release, name, body);

  test(
    'and whose runner died is gone on with by the next run',
    afterRelease('dead-at-20', async (shop) => {
      const id = stateOf(shop)?.plan.target.rolloutId;
      const next = begin(shop, { weights: '20, 60' });
      await next.said(HOLDING);
      await give(shop, 'promote');
      const ended = await next.ended;

      expectStatus(ended, 'promoted', 'completed', 0);
      expect(ended.result.rollout?.id).toBe(id);
      expect(ended.result.steps).toMatchObject([{ weight: 20, metrics: [{ name: 'errors' }] }]);
      await expectEnd(shop, GOOD);
    }),
    DEAD_MS,
  );

  test(
    'and whose runner died is rolled back by a sweep',
    afterRelease('dead-at-20', async (shop) => {
      const swept = await sweep(shop);

      expectStatus(swept, 'accepted', 'swept', 0);
      expect(entriesOf(swept)).toMatchObject([{ phase: 'rolled-back', weight: 0, failed: false }]);
      await expectEnd(shop, STABLE);
    }),
    DEAD_MS,
  );

  test(
    'and whose runner died past the point of no return is finished by a sweep',
    afterRelease('dead-while-promoting', async (shop) => {
      const swept = await sweep(shop);

      expectStatus(swept, 'accepted', 'swept', 0);
      expect(entriesOf(swept)).toMatchObject([{ phase: 'promoted', weight: 100, failed: false }]);
      await expectEnd(shop, GOOD);
    }),
    DEAD_MS,
  );

  test(
    'as paused is resumed to its end',
    afterRelease('paused-at-20', async (shop) => {
      const resumed = await give(shop, 'resume');

      expectStatus(resumed, 'promoted', 'completed', 0);
      expect(resumed.result.steps.map(({ weight, verdict }) => [weight, verdict])).toEqual([
        [20, 'passed'],
        [60, 'passed'],
      ]);
      await expectEnd(shop, GOOD);
    }),
  );

  test(
    'as paused is aborted',
    afterRelease('paused-at-20', async (shop) => {
      expectStatus(await give(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
      await expectEnd(shop, STABLE);
    }),
  );

  test(
    'for the deploy step of until: promotion is left to it by a sweep, and aborted',
    afterRelease('until-promotion', async (shop) => {
      expect(entriesOf(await sweep(shop))).toMatchObject([{ phase: 'paused', weight: 100, failed: false }]);
      expect(weightsOf(shop)).toEqual([0, 100]);
      expectStatus(await give(shop, 'abort'), 'aborted', 'aborted-by-user', 1);
      await expectEnd(shop, STABLE);
    }),
  );

  test(
    'as halted is finished once the image is the judged one again',
    afterRelease('halted-image-moved', async (shop) => {
      expectStatus(await give(shop, 'promote'), 'promoted', 'completed', 0);
      await expectEnd(shop, GOOD);
    }),
  );

  test.each(['abort', 'resume'])(
    'on an Ingress of nginx, with its weight in tenths of a percent, ends by %s',
    async (command) =>
      afterRelease('ingress-paused-at-0.5', async (shop) => {
        const own = (): unknown =>
          specOf(shop.cluster.get('networking.k8s.io/v1', 'Ingress', 'shop', 'checkout') as never);
        const before = own();
        const ended = await give(shop, command);

        expect(ended.outputs['status'], ended.stdout).toBe(command === 'abort' ? 'aborted' : 'promoted');
        expect(shop.cluster.list('networking.k8s.io/v1', 'Ingress', 'shop')).toHaveLength(1);
        expect(own()).toEqual(before);
        await expectEnd(shop, command === 'abort' ? STABLE : GOOD);
      })(),
  );
});
