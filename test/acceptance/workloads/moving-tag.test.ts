import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { buildShopObjects, ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import {
  expectStatus,
  injectCanaryErrors,
  readShopStableImage,
  runCommandJob,
  startShopRelease,
} from '../harness/rollout-control.ts';
import type { ReleaseRun, Shop, ShopOptions } from '../harness/shop.ts';
import {
  expectCleanedUp,
  expectClusterUntouched,
  filterApiCalls,
  GOOD_IMAGE,
  inShop,
  STABLE_IMAGE,
} from '../harness/shop.ts';

const LATEST_IMAGE = 'registry.example/checkout:latest';
const LATEST_INPUTS = { image: LATEST_IMAGE } as const;

interface Deployment {
  readonly spec: { readonly template: { readonly spec: object } };
}

const buildLatestTagShop = (podSpec: object = {}, spec: object = {}): ShopOptions => {
  const [deployment, ...rest] = JSON.parse(
    JSON.stringify(buildShopObjects()).replaceAll(STABLE_IMAGE, LATEST_IMAGE),
  ) as [Deployment];
  const { template } = deployment.spec;
  const changedSpec = {
    ...deployment.spec,
    ...spec,
    template: { ...template, spec: { ...template.spec, ...podSpec } },
  };
  return { objects: [{ ...deployment, spec: changedSpec }, ...rest] };
};

const listStableDigests = (shop: Shop): string[] => [
  ...new Set(
    shop.cluster
      .list('v1', 'Pod', 'shop')
      .filter(({ metadata }) => metadata.labels?.['app'] === 'checkout' && metadata.deletionTimestamp === undefined)
      .map(({ status }) => /"imageID":"[^"]+@([^"]+)"/.exec(JSON.stringify(status))?.[1] ?? ''),
  ),
];

const pushLatestTag = (shop: Shop, build: string): void => void shop.cluster.movedImages.set(LATEST_IMAGE, build);

/**
 * Wraps a test body in a shop with traffic, whose stable runs the first build of `:latest`. The body gets that build's
 * digest.
 */
const inShopOnLatestTag = (
  options: ShopOptions,
  body: (shop: Shop, oldDigest: string) => Promise<void>,
): (() => Promise<void>) =>
  inShop(options, async (shop) => {
    await shop.ready('shop', 'checkout');
    await shop.until('the gateway', () => shop.cluster.dataPlane.endpoints.get('shop/checkout')?.length === 3);
    shop.traffic.start({ rps: 50, target: 'httproute/checkout' });
    await shop.measured();
    await body(shop, listStableDigests(shop)[0] ?? '');
  });

const expectRejectedWithoutRestart = async (shop: Shop, release: ReleaseRun, rule: string): Promise<void> => {
  expect([release.outputs['status'], release.code], release.stdout).toEqual(['rejected', 1]);
  expectFinding(release, rule, 'error');
  expect(filterApiCalls(shop.cluster.writes(), 'patch', 'deployments')).toEqual([]);
  await expectCleanedUp(shop);
};

describe.concurrent('a mutable tag that stable already uses', () => {
  test(
    'releases each push of a mutable tag by its digest, and `rollback` returns to the previous digest',
    inShopOnLatestTag(buildLatestTagShop({ imagePullSecrets: [{ name: 'registry' }] }), async (shop, oldDigest) => {
      pushLatestTag(shop, 'second');
      const release = await shop.release(LATEST_INPUTS);
      const [second] = listStableDigests(shop);

      expectStatus(release, 'promoted', 'completed', 0);
      expect(second).not.toBe(oldDigest);
      expect(readShopStableImage(shop)).toBe(`${LATEST_IMAGE}@${second}`);
      expect(filterApiCalls(shop.cluster.writes(), 'create', 'pods').map(({ body }) => body)).toMatchObject(
        [LATEST_IMAGE, `${LATEST_IMAGE}@${oldDigest}`].map((image) => ({
          spec: {
            imagePullSecrets: [{ name: 'registry' }],
            containers: [{ image, imagePullPolicy: 'Always', command: ['true'] }],
          },
        })),
      );
      expectStatus(await shop.release(LATEST_INPUTS), 'unchanged', 'already-running', 0);
      pushLatestTag(shop, 'third');
      expectStatus(await shop.release(LATEST_INPUTS), 'promoted', 'completed', 0);
      expect(listStableDigests(shop)).not.toContain(second);
      expectStatus(await shop.release({ command: 'rollback', image: '' }), 'promoted', 'completed', 0);
      expect(listStableDigests(shop)).toEqual([second]);
      expect(shop.traffic.report().lostBy).toEqual({});
      await expectCleanedUp(shop);
    }),
  );

  test(
    'pins stable to the old digest, so that pods started after a rollback keep the old build',
    inShopOnLatestTag(buildLatestTagShop(), async (shop, oldDigest) => {
      pushLatestTag(shop, 'bad');
      const running = startShopRelease(shop, { ...LATEST_INPUTS, metrics: ERRORS_METRIC, interval: '20s' });
      await running.waitForLogLine(/Step 1\/1/);
      injectCanaryErrors(shop);

      expectStatus(await running.ended, 'rolled-back', 'metric-failed', 1);
      for (const { metadata } of shop.cluster.list('v1', 'Pod', 'shop'))
        shop.cluster.delete('v1', 'Pod', 'shop', metadata.name);
      await shop.until('new pods', () => listStableDigests(shop).some((digest) => digest !== ''));
      await shop.ready('shop', 'checkout');
      expect([readShopStableImage(shop), listStableDigests(shop)]).toEqual([
        `${LATEST_IMAGE}@${oldDigest}`,
        [oldDigest],
      ]);
    }),
  );

  test(
    'ends as `unchanged`, without a warning or a restart, if the tag has not moved',
    inShopOnLatestTag(buildLatestTagShop(), async (shop) => {
      const release = await shop.release(LATEST_INPUTS);

      expectStatus(release, 'unchanged', 'already-running', 0);
      expect(listFindingRuleIds(release)).not.toContain('image-mutable-tag');
      expect(readShopStableImage(shop)).toBe(LATEST_IMAGE);
      await expectCleanedUp(shop);
    }),
  );

  test(
    'pins the new digest in an init container that uses the same tag',
    inShopOnLatestTag(
      buildLatestTagShop({ initContainers: [{ name: 'migrate', image: LATEST_IMAGE }] }),
      async (shop) => {
        pushLatestTag(shop, 'second');

        expectStatus(await shop.release(LATEST_INPUTS), 'promoted', 'completed', 0);
        expect(shop.object('Deployment', 'checkout').spec).toMatchObject({
          template: { spec: { initContainers: [{ image: `${LATEST_IMAGE}@${listStableDigests(shop)[0]}` }] } },
        });
      },
    ),
  );

  test(
    'releases a moved tag even if the manifest has not changed',
    inShopOnLatestTag(buildLatestTagShop(), async (shop, oldDigest) => {
      pushLatestTag(shop, 'second');
      const workspace = mkdtempSync(join(tmpdir(), 'moving-tag-'));
      onTestFinished(() => rmSync(workspace, { recursive: true }));
      writeFileSync(join(workspace, 'app.json'), JSON.stringify(buildLatestTagShop().objects?.[0]));
      const runRelease = (): Promise<ReleaseRun> => shop.release({ manifest: 'app.json', image: '' }, { workspace });

      expectStatus(await runRelease(), 'promoted', 'completed', 0);
      expect(listStableDigests(shop)).not.toContain(oldDigest);
      expectStatus(await runRelease(), 'unchanged', 'already-running', 0);
    }),
  );

  test(
    'the next run releases a moved tag after the runner dies while pinning stable or during a step',
    inShopOnLatestTag(buildLatestTagShop(), async (shop, oldDigest) => {
      pushLatestTag(shop, 'second');
      const first = startShopRelease(shop, LATEST_INPUTS);
      await first.waitForLogLine(/Pinning stable/);
      await shop.until('the pinned digest', () => readShopStableImage(shop) !== LATEST_IMAGE);
      await first.die();
      const second = startShopRelease(shop, { ...LATEST_INPUTS, interval: '10s' });
      await second.waitForLogLine(/Step 1\/1/);
      await second.die();
      expect(listStableDigests(shop)).toEqual([oldDigest]);
      const canaryCount = filterApiCalls(shop.cluster.writes(), 'create', 'deployments').length;

      expectStatus(await shop.release({ ...LATEST_INPUTS, interval: '10s' }), 'promoted', 'completed', 0);
      expect(filterApiCalls(shop.cluster.writes(), 'create', 'deployments')).toHaveLength(canaryCount);
      await expectCleanedUp(shop);
    }),
  );

  test(
    '`plan` warns about a mutable tag, and writes nothing',
    inShopOnLatestTag(buildLatestTagShop(), async (shop) => {
      const plan = await shop.release({ ...LATEST_INPUTS, command: 'plan' });

      expectStatus(plan, 'planned', 'planned', 0);
      expectFinding(plan, 'image-mutable-tag', 'warning');
      expectClusterUntouched(shop);
    }),
  );

  test(
    'does not restart stable to pin its digest if pre-flight rejects the release',
    inShopOnLatestTag(buildLatestTagShop(), async (shop) => {
      pushLatestTag(shop, 'second');
      await expectRejectedWithoutRestart(
        shop,
        await shop.release({ ...LATEST_INPUTS, route: 'httproute/other' }),
        'route-missing',
      );
    }),
  );

  test(
    'rejects a mutable tag that no node can pull',
    inShopOnLatestTag(buildLatestTagShop(), async (shop) => {
      shop.cluster.goneImages.add(LATEST_IMAGE);
      await expectRejectedWithoutRestart(shop, await shop.release(LATEST_INPUTS), 'image-tag-unresolved');
    }),
  );

  test(
    "rejects a moved tag if the registry has deleted stable's digest",
    inShopOnLatestTag(buildLatestTagShop(), async (shop, oldDigest) => {
      pushLatestTag(shop, 'second');
      shop.cluster.goneImages.add(`${LATEST_IMAGE}@${oldDigest}`);
      await expectRejectedWithoutRestart(shop, await shop.release(LATEST_INPUTS), 'image-stable-not-pinned');
    }),
  );

  test.each([
    ['would stop all its pods', { strategy: { type: 'Recreate' } }, { allow: 'Recreate' }],
    ['is left to the deploy step', {}, { until: 'promotion' }],
  ])('rejects a moved tag if pinning stable %s', (_, spec, inputs) =>
    inShopOnLatestTag(buildLatestTagShop({}, spec), async (shop) => {
      pushLatestTag(shop, 'second');
      await expectRejectedWithoutRestart(
        shop,
        await shop.release({ ...LATEST_INPUTS, ...inputs }),
        'image-stable-not-pinned',
      );
    })(),
  );

  test(
    "warns about stable's mutable tag when a unique tag is released, and does not restart stable",
    inShopOnLatestTag(buildLatestTagShop(), async (shop) => {
      const release = await shop.release({ image: GOOD_IMAGE, until: '50' });

      expectFinding(release, 'image-stable-mutable-tag', 'warning');
      expect(readShopStableImage(shop)).toBe(LATEST_IMAGE);
      expect(filterApiCalls(shop.cluster.writes(), 'create', 'pods')).toEqual([]);
      await runCommandJob(shop, 'abort');
    }),
  );
});
