import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ERRORS_METRIC, shopObjects } from '../sandbox/shop.ts';
import { expectFinding, rulesIn } from './findings.ts';
import type { Release, Shop, ShopOptions } from './shop.ts';
import { expectClean, expectUntouched, GOOD, inShop, of, STABLE } from './shop.ts';
import { begin, expectStatus, give, imageOfStable, spoilCanary } from './steering.ts';

const LATEST = 'registry.example/checkout:latest';
const TAG = { image: LATEST } as const;

interface Deployment {
  readonly spec: { readonly template: { readonly spec: object } };
}

const shopWith = (pod: object = {}, spec: object = {}): ShopOptions => {
  const [deployment, ...rest] = JSON.parse(JSON.stringify(shopObjects()).replaceAll(STABLE, LATEST)) as [Deployment];
  const { template } = deployment.spec;
  const changed = { ...deployment.spec, ...spec, template: { ...template, spec: { ...template.spec, ...pod } } };
  return { objects: [{ ...deployment, spec: changed }, ...rest] };
};

const digestsOfStable = (shop: Shop): string[] => [
  ...new Set(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.labels?.['app'] === 'checkout' && metadata.deletionTimestamp === undefined)
      .map(({ status }) => /"imageID":"[^"]+@([^"]+)"/.exec(JSON.stringify(status))?.[1] ?? ''),
  ),
];

const push = (shop: Shop, build: string): void => void shop.cluster.movedImages.set(LATEST, build);

/** Stable runs the first build under load. `old` is its digest. */
const onLatest = (options: ShopOptions, body: (shop: Shop, old: string) => Promise<void>): (() => Promise<void>) =>
  inShop(options, async (shop) => {
    await shop.ready('shop', 'checkout');
    await shop.until('the gateway', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop, digestsOfStable(shop)[0] ?? '');
  });

const expectNotReleased = async (shop: Shop, release: Release, rule: string): Promise<void> => {
  expect([release.outputs['status'], release.code], release.stdout).toEqual(['rejected', 1]);
  expectFinding(release, rule, 'error');
  expect(of(shop.cluster.writes(), 'patch', 'deployments')).toEqual([]);
  await expectClean(shop);
};

describe.concurrent('a tag that stable already uses', () => {
  test(
    'is released by its new digest, push after push, and `rollback` returns to the old digest',
    onLatest(shopWith({ imagePullSecrets: [{ name: 'registry' }] }), async (shop, old) => {
      push(shop, 'second');
      const release = await shop.release(TAG);
      const [second] = digestsOfStable(shop);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(second).not.toBe(old);
      expect(imageOfStable(shop)).toBe(`${LATEST}@${second}`);
      expect(of(shop.cluster.writes(), 'create', 'pods').map(({ body }) => body)).toMatchObject(
        [LATEST, `${LATEST}@${old}`].map((image) => ({
          spec: {
            imagePullSecrets: [{ name: 'registry' }],
            containers: [{ image, imagePullPolicy: 'Always', command: ['true'] }],
          },
        })),
      );
      expectStatus(await shop.release(TAG), 'unchanged', 'already-running', 0);
      push(shop, 'third');
      expectStatus(await shop.release(TAG), 'promoted', 'completed', 0);
      expect(digestsOfStable(shop)).not.toContain(second);
      expectStatus(await shop.release({ command: 'rollback', image: '' }), 'promoted', 'completed', 0);
      expect(digestsOfStable(shop)).toEqual([second]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectClean(shop);
    }),
  );

  test(
    'leaves stable on the old build after a rollback, also in pods that start later',
    onLatest(shopWith(), async (shop, old) => {
      push(shop, 'bad');
      const running = begin(shop, { ...TAG, metrics: ERRORS_METRIC, interval: '20s' });
      await running.said(/Step 1\/1/);
      spoilCanary(shop);

      expectStatus(await running.ended, 'rolled-back', 'metric-failed', 1);
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await shop.until('new pods', () => digestsOfStable(shop).some((digest) => digest !== ''));
      await shop.ready('shop', 'checkout');
      expect([imageOfStable(shop), digestsOfStable(shop)]).toEqual([`${LATEST}@${old}`, [old]]);
    }),
  );

  test(
    'is `unchanged` without a warning or a restart when it has not moved',
    onLatest(shopWith(), async (shop) => {
      const release = await shop.release(TAG);

      expectStatus(release, 'unchanged', 'already-running', 0);
      expect(rulesIn(release)).not.toContain('image-mutable-tag');
      expect(imageOfStable(shop)).toBe(LATEST);
      await expectClean(shop);
    }),
  );

  test(
    'reaches an init container that uses it too',
    onLatest(shopWith({ initContainers: [{ name: 'migrate', image: LATEST }] }), async (shop) => {
      push(shop, 'second');

      expectStatus(await shop.release(TAG), 'promoted', 'completed', 0);
      expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
        template: { spec: { initContainers: [{ image: `${LATEST}@${digestsOfStable(shop)[0]}` }] } },
      });
    }),
  );

  test(
    'is released from a manifest that has not changed',
    onLatest(shopWith(), async (shop, old) => {
      push(shop, 'second');
      const workspace = mkdtempSync(join(tmpdir(), 'moving-tag-'));
      onTestFinished(() => rmSync(workspace, { recursive: true }));
      writeFileSync(join(workspace, 'app.json'), JSON.stringify(shopWith().objects?.[0]));
      const release = (): Promise<Release> => shop.release({ manifest: 'app.json', image: '' }, { workspace });

      expectStatus(await release(), 'promoted', 'completed', 0);
      expect(digestsOfStable(shop)).not.toContain(old);
      expectStatus(await release(), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'is released by the next run when the runner dies while stable is pinned, or during a step',
    onLatest(shopWith(), async (shop, old) => {
      push(shop, 'second');
      const first = begin(shop, TAG);
      await first.said(/Pinning stable/);
      await shop.until('the pin', () => imageOfStable(shop) !== LATEST);
      await first.die();
      const second = begin(shop, { ...TAG, interval: '10s' });
      await second.said(/Step 1\/1/);
      await second.die();
      expect(digestsOfStable(shop)).toEqual([old]);
      const canaries = of(shop.cluster.writes(), 'create', 'deployments').length;

      expectStatus(await shop.release({ ...TAG, interval: '10s' }), 'promoted', 'completed', 0);
      expect(of(shop.cluster.writes(), 'create', 'deployments')).toHaveLength(canaries);
      await expectClean(shop);
    }),
  );

  test(
    'is planned without a write',
    onLatest(shopWith(), async (shop) => {
      const plan = await shop.release({ ...TAG, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      expectFinding(plan, 'image-mutable-tag', 'warning');
      expectUntouched(shop);
    }),
  );

  test(
    'does not restart stable for a release that pre-flight rejects',
    onLatest(shopWith(), async (shop) => {
      push(shop, 'second');
      await expectNotReleased(shop, await shop.release({ ...TAG, route: 'httproute/other' }), 'route-missing');
    }),
  );

  test(
    'is rejected when no node can pull it',
    onLatest(shopWith(), async (shop) => {
      shop.cluster.goneImages.add(LATEST);
      await expectNotReleased(shop, await shop.release(TAG), 'image-tag-unresolved');
    }),
  );

  test(
    "is rejected when the registry has deleted stable's digest",
    onLatest(shopWith(), async (shop, old) => {
      push(shop, 'second');
      shop.cluster.goneImages.add(`${LATEST}@${old}`);
      await expectNotReleased(shop, await shop.release(TAG), 'image-stable-not-pinned');
    }),
  );

  test.each([
    ['would stop all its pods', { strategy: { type: 'Recreate' } }, { allow: 'Recreate' }],
    ['is left to the deploy step', {}, { until: 'promotion' }],
  ])('is rejected when pinning stable %s', (_, spec, inputs) =>
    onLatest(shopWith({}, spec), async (shop) => {
      push(shop, 'second');
      await expectNotReleased(shop, await shop.release({ ...TAG, ...inputs }), 'image-stable-not-pinned');
    })(),
  );

  test(
    'is warned of when a unique tag is released, which restarts nothing',
    onLatest(shopWith(), async (shop) => {
      const release = await shop.release({ image: GOOD, until: '50' });

      expectFinding(release, 'image-stable-mutable-tag', 'warning');
      expect(imageOfStable(shop)).toBe(LATEST);
      expect(of(shop.cluster.writes(), 'create', 'pods')).toEqual([]);
      await give(shop, 'abort');
    }),
  );
});
