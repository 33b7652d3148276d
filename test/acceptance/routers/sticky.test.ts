import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { sampleEverySecond } from '../../case-sampling.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { versionsByClient } from '../../sandbox/traffic-report.ts';
import { expectFinding } from '../harness/findings.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { AT_WEIGHT_50, HOLDING_WEIGHT } from '../harness/log-lines.ts';
import {
  expectStatus,
  readShopStableImage,
  runCommandJob,
  sendCommandByAnnotation,
  startShopRelease,
} from '../harness/rollout-control.ts';
import {
  BAD_IMAGE,
  cloneSpec,
  expectCleanedUp,
  expectRejected,
  GOOD_IMAGE,
  inShop,
  type Shop,
  STABLE_IMAGE,
} from '../harness/shop.ts';
import { onFirstWriteInStage } from '../harness/stages.ts';
import { setUpWatchdogAccount } from '../harness/watchdog-account.ts';

const CLIENTS = 100;
const STICKY_INPUTS = { sticky: 'true', weights: '20, 50', interval: '5s' } as const;
/** Taking over from a dead run means watching its Lease for the full 30 s. */
const DEAD_RUN_TIMEOUT_MS = 180_000;

/** Counts the clients by the sequence of versions that served them, such as `old new old`. */
const countClientsByVersionPath = (
  shop: Shop,
  from = 0,
  to = Number.POSITIVE_INFINITY,
): Readonly<Record<string, number>> => {
  const records = shop.traffic.records.filter(({ at }) => at >= from && at < to);
  const paths = [...versionsByClient(records).values()].map((versions) =>
    versions.map((version) => (version === '1.4.1' ? 'old' : 'new')).join(' '),
  );
  return Object.fromEntries([...Map.groupBy(paths, (path) => path)].map(([path, clients]) => [path, clients.length]));
};

const assignRouteToIstio = (shop: Shop): void => {
  const route = shop.object('HTTPRoute', 'checkout');
  const annotations = { 'sandbox/controller': 'istio.io/gateway-controller' };
  shop.cluster.apply([
    {
      ...route,
      metadata: { ...route.metadata, annotations },
      spec: { ...(route.spec as object), hostnames: ['shop.example'] },
    },
  ]);
};

/**
 * Wraps a test body in a shop with 100 returning clients. Asserts afterwards that no request was lost and that the
 * route is restored.
 */
const inShopWithClients = (body: (shop: Shop) => Promise<void>) =>
  inShop({}, async (shop) => {
    assignRouteToIstio(shop);
    shop.traffic.start({ rps: 100, clients: CLIENTS, target: 'httproute/checkout' });
    await waitMs(2_000);
    await shop.measured();
    const route = cloneSpec(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(cloneSpec(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectCleanedUp(shop);
  });

const expectAtMostOneCanaryVisit = (shop: Shop): void =>
  expect(Object.keys(countClientsByVersionPath(shop)).toSorted()).toEqual(['old', 'old new old']);

describe.concurrent('sticky: true', () => {
  test(
    "the session affinity guide's inputs move each client to the new version exactly once",
    inShopWithClients(async (shop) => {
      const guide = readFileSync(new URL('../../../docs/guides/session-affinity.md', import.meta.url), 'utf8');
      const guideInputs: object = parse(/```yaml\n(.*?)```/s.exec(guide)?.[1] ?? '').with;
      const inputs = Object.fromEntries(Object.entries(guideInputs).map(([name, value]) => [name, String(value)]));
      const release = await shop.release({ ...inputs, image: GOOD_IMAGE, interval: '5s', metrics: ERRORS_METRIC });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(countClientsByVersionPath(shop)).toEqual({ 'old new': CLIENTS });
      // No new clients arrive, so the first step's assignment lasts until the promotion.
      const shares = release.result.steps.map(({ observedShare }) => observedShare ?? 0);
      expect(Math.max(...shares) - Math.min(...shares)).toBeLessThan(0.2 * Math.max(...shares));
      expect(release.result.warnings).toEqual([]);
    }),
  );

  test(
    'without `sticky`, most clients switch between the versions',
    inShopWithClients(async (shop) => {
      await shop.release({ ...STICKY_INPUTS, sticky: 'false' });

      expect(countClientsByVersionPath(shop)['old new'] ?? 0).toBeLessThan(CLIENTS / 2);
    }),
  );

  test(
    'a rollback returns all sticky clients to stable, and the next rollout assigns them again',
    inShopWithClients(async (shop) => {
      const badRelease = await shop.release({
        ...STICKY_INPUTS,
        image: BAD_IMAGE,
        weights: '50',
        interval: '30s',
        metrics: ERRORS_METRIC,
      });
      expectStatus(badRelease, 'rolled-back', 'metric-failed', 1);
      expectAtMostOneCanaryVisit(shop);

      const next = startShopRelease(shop, { ...STICKY_INPUTS, weights: '50', interval: '60s' });
      await next.waitForLogLine(HOLDING_WEIGHT);
      await waitMs(3_000);
      const visits = [...versionsByClient(shop.traffic.records).values()].map(({ length }) => length);
      // The four lengths are for clients that reached no canary, only the second, only the first, or both.
      expect([...new Set(visits)].toSorted()).toEqual([1, 2, 3, 4]);
      await sendCommandByAnnotation(shop, 'abort');
      expectStatus(await next.ended, 'aborted', 'aborted-by-user', 1);
    }),
  );

  test(
    "the watchdog's patch returns all sticky clients to stable",
    inShopWithClients(async (shop) => {
      const run = startShopRelease(shop, {
        ...STICKY_INPUTS,
        ...setUpWatchdogAccount(shop),
        weights: '50',
        interval: '60s',
      });
      await run.waitForLogLine(AT_WEIGHT_50);
      await waitMs(3_000);
      await run.die();
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      const { args } = JSON.parse(JSON.stringify(job)).spec.template.spec.containers[0] as { args: string[] };
      const response = await fetch(
        new URL('/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/checkout', shop.cluster.url),
        {
          method: 'PATCH',
          headers: {
            authorization: `Bearer ${shop.cluster.adminToken}`,
            'content-type': 'application/json-patch+json',
          },
          // The kubelet expands `$$` in arguments to `$`.
          body: args[4]?.replaceAll('$$', '$') ?? '',
        },
      );
      expect(response.status).toBe(200);
      const patchedAt = Date.now();
      await waitMs(3_000);

      expect(countClientsByVersionPath(shop, patchedAt + 1_000)).toEqual({ old: CLIENTS });
      expectAtMostOneCanaryVisit(shop);
      expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test.for(
    sampleEverySecond([
      ['progressing/shift', STABLE_IMAGE],
      ['progressing/bake', STABLE_IMAGE],
      ['promoting/all-traffic', STABLE_IMAGE],
      ['promoting/update-stable', GOOD_IMAGE],
      ['promoting/return-some', GOOD_IMAGE],
      ['promoting/restore-route', GOOD_IMAGE],
    ] as const),
  )(
    'clients stay sticky when the runner dies at %s and a sweep ends the rollout',
    { timeout: DEAD_RUN_TIMEOUT_MS },
    ([stage, image]) =>
      inShopWithClients(async (shop) => {
        const die = new AbortController();
        onFirstWriteInStage(shop, stage, true, () => die.abort());
        expect((await shop.release(STICKY_INPUTS, { die: die.signal })).signal).toBe('SIGKILL');
        expectStatus(await runCommandJob(shop, 'sweep'), 'accepted', 'swept', 0);

        expect(readShopStableImage(shop)).toBe(image);
        if (image === GOOD_IMAGE) expect(countClientsByVersionPath(shop)).toEqual({ 'old new': CLIENTS });
        else
          expect(['old', 'old new old']).toEqual(expect.arrayContaining(Object.keys(countClientsByVersionPath(shop))));
      })(),
  );

  test(
    'keeps the affinity cookie when the next run resumes the rollout',
    inShopWithClients(async (shop) => {
      const run = startShopRelease(shop, STICKY_INPUTS);
      await run.waitForLogLine(AT_WEIGHT_50);
      await run.die();

      expectStatus(await shop.release(STICKY_INPUTS), 'promoted', 'completed', 0);
      expect(countClientsByVersionPath(shop)).toEqual({ 'old new': CLIENTS });
    }),
    DEAD_RUN_TIMEOUT_MS,
  );

  test(
    '`sticky` works after `match` and `mirror`, and warns about `promote-at: last-step`',
    inShopWithClients(async (shop) => {
      const matchAndMirrorInputs = { match: 'header x-beta=yes', mirror: '50%', allow: 'repeated-requests' };
      const plan = await shop.release({ ...STICKY_INPUTS, command: 'plan', 'promote-at': 'last-step' });
      expectFinding(plan, 'sticky-update-in-place', 'warning', 'promote-at');

      expectStatus(await shop.release({ ...STICKY_INPUTS, ...matchAndMirrorInputs }), 'promoted', 'completed', 0);
      expect(countClientsByVersionPath(shop)).toEqual({ 'old new': CLIENTS });
    }),
  );

  test(
    'rejects `sticky` on an unsupported router, and lists the routers that support it',
    inShop({}, async (shop) => {
      const replicasRelease = await shop.release({ ...STICKY_INPUTS, route: 'replicas', weights: '25, 50' });

      expectFinding(replicasRelease, 'sticky-unsupported', 'error', 'replicas');
      for (const router of ['gateway-api', 'istio', 'traefik'])
        expect(replicasRelease.summary).toContain(`\`${router}\``);
      expectRejected(shop, await shop.release(STICKY_INPUTS), 'route-unsupported');
    }),
  );
});
