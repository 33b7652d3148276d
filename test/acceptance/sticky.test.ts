import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { versionsByClient } from '../sandbox/traffic-report.ts';
import { expectFinding } from './findings.ts';
import { AT_WEIGHT_50, HOLDING } from './log-lines.ts';
import { BAD, expectClean, expectRejected, GOOD, inShop, type Shop, STABLE, specOf } from './shop.ts';
import { atFirstWriteOf } from './stages.ts';
import { annotate, begin, expectStatus, give, imageOfStable } from './steering.ts';
import { withWatchdog } from './watchdog-account.ts';

const CLIENTS = 100;
const STICKY = { sticky: 'true', weights: '20, 50', interval: '5s' } as const;
/** The lease of a dead run is watched for its whole 30 s. */
const DEAD_MS = 180_000;

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** How many clients took each path through the versions, such as `old new old`. */
const pathsIn = (shop: Shop, from = 0, to = Number.POSITIVE_INFINITY): Readonly<Record<string, number>> => {
  const records = shop.traffic.records.filter(({ at }) => at >= from && at < to);
  const paths = [...versionsByClient(records).values()].map((versions) =>
    versions.map((version) => (version === '1.4.1' ? 'old' : 'new')).join(' '),
  );
  return Object.fromEntries([...Map.groupBy(paths, (path) => path)].map(([path, all]) => [path, all.length]));
};

const onIstio = (shop: Shop): void => {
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

/** Whatever happens, no request is lost and the route ends as it began. */
const withClients = (body: (shop: Shop) => Promise<void>) =>
  inShop({}, async (shop) => {
    onIstio(shop);
    shop.traffic.start({ rps: 100, clients: CLIENTS, target: 'httproute/checkout' });
    await wait(2_000);
    await shop.measured();
    const route = specOf(shop.object('HTTPRoute', 'checkout'));
    await body(shop);
    expect(specOf(shop.object('HTTPRoute', 'checkout'))).toEqual(route);
    expect(shop.traffic.report().lostBy).toEqual({});
    await expectClean(shop);
  });

const expectOneVisit = (shop: Shop): void =>
  expect(Object.keys(pathsIn(shop)).toSorted()).toEqual(['old', 'old new old']);

describe.concurrent('sticky: true', () => {
  test(
    'moves each client to the new version once, with the inputs of the guide',
    withClients(async (shop) => {
      const guide = readFileSync(new URL('../../docs/guides/session-affinity.md', import.meta.url), 'utf8');
      const given: object = parse(/```yaml\n(.*?)```/s.exec(guide)?.[1] ?? '').with;
      const inputs = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
      const release = await shop.release({ ...inputs, image: GOOD, interval: '5s', metrics: ERRORS_METRIC });

      expectStatus(release, 'promoted', 'completed', 0);
      expect(pathsIn(shop)).toEqual({ 'old new': CLIENTS });
      // Nobody new arrives, so the first draw lasts until promotion.
      const shares = release.result.steps.map(({ observedShare }) => observedShare ?? 0);
      expect(Math.max(...shares) - Math.min(...shares)).toBeLessThan(0.2 * Math.max(...shares));
    }),
  );

  test(
    'is needed for that',
    withClients(async (shop) => {
      await shop.release({ ...STICKY, sticky: 'false' });

      expect(pathsIn(shop)['old new'] ?? 0).toBeLessThan(CLIENTS / 2);
    }),
  );

  test(
    'releases everybody on a rollback, and draws them again in the next rollout',
    withClients(async (shop) => {
      const bad = await shop.release({ ...STICKY, image: BAD, weights: '50', interval: '30s', metrics: ERRORS_METRIC });
      expectStatus(bad, 'rolled-back', 'metric-failed', 1);
      expectOneVisit(shop);

      const next = begin(shop, { ...STICKY, weights: '50', interval: '60s' });
      await next.said(HOLDING);
      await wait(3_000);
      const visits = [...versionsByClient(shop.traffic.records).values()].map(({ length }) => length);
      // Never on a canary, on the second only, on the first only, on both.
      expect([...new Set(visits)].toSorted()).toEqual([1, 2, 3, 4]);
      await annotate(shop, 'abort');
      expectStatus(await next.ended, 'aborted', 'aborted-by-user', 1);
    }),
  );

  test(
    "releases everybody with the watchdog's patch",
    withClients(async (shop) => {
      const run = begin(shop, { ...STICKY, ...withWatchdog(shop), weights: '50', interval: '60s' });
      await run.said(AT_WEIGHT_50);
      await wait(3_000);
      await run.die();
      const [job] = shop.cluster.list('batch/v1', 'Job', 'shop');
      const { args } = JSON.parse(JSON.stringify(job)).spec.template.spec.containers[0] as { args: string[] };
      const answer = await fetch(
        new URL('/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes/checkout', shop.cluster.url),
        {
          method: 'PATCH',
          headers: {
            authorization: `Bearer ${shop.cluster.adminToken}`,
            'content-type': 'application/json-patch+json',
          },
          // As the kubelet expands arguments.
          body: args[4]?.replaceAll('$$', '$') ?? '',
        },
      );
      expect(answer.status).toBe(200);
      const patchedAt = Date.now();
      await wait(3_000);

      expect(pathsIn(shop, patchedAt + 1_000)).toEqual({ old: CLIENTS });
      expectOneVisit(shop);
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);
    }),
    DEAD_MS,
  );

  test.for([
    ['progressing/shift', STABLE],
    ['progressing/bake', STABLE],
    ['promoting/all-traffic', STABLE],
    ['promoting/update-stable', GOOD],
    ['promoting/return-some', GOOD],
    ['promoting/restore-route', GOOD],
  ] as const)('holds when the runner dies at %s and a sweep ends the rollout', { timeout: DEAD_MS }, ([stage, image]) =>
    withClients(async (shop) => {
      const die = new AbortController();
      atFirstWriteOf(shop, stage, true, () => die.abort());
      expect((await shop.release(STICKY, { die: die.signal })).signal).toBe('SIGKILL');
      expectStatus(await give(shop, 'sweep'), 'accepted', 'swept', 0);

      expect(imageOfStable(shop)).toBe(image);
      if (image === GOOD) expect(pathsIn(shop)).toEqual({ 'old new': CLIENTS });
      else expect(['old', 'old new old']).toEqual(expect.arrayContaining(Object.keys(pathsIn(shop))));
    })(),
  );

  test(
    'keeps its cookie when the next run resumes the rollout',
    withClients(async (shop) => {
      const run = begin(shop, STICKY);
      await run.said(AT_WEIGHT_50);
      await run.die();

      expectStatus(await shop.release(STICKY), 'promoted', 'completed', 0);
      expect(pathsIn(shop)).toEqual({ 'old new': CLIENTS });
    }),
    DEAD_MS,
  );

  test(
    'works after `match` and `mirror`, and warns about an update in place',
    withClients(async (shop) => {
      const ahead = { match: 'header x-beta=yes', mirror: '50%', allow: 'repeated-requests' };
      const plan = await shop.release({ ...STICKY, command: 'plan', 'promote-at': 'last-step' });
      expectFinding(plan, 'sticky-update-in-place', 'warning', 'promote-at');

      expectStatus(await shop.release({ ...STICKY, ...ahead }), 'promoted', 'completed', 0);
      expect(pathsIn(shop)).toEqual({ 'old new': CLIENTS });
    }),
  );

  test(
    'is rejected on other routers, with those that support it',
    inShop({}, async (shop) => {
      const pair = await shop.release({ ...STICKY, route: 'replicas', weights: '25, 50' });

      expectFinding(pair, 'sticky-unsupported', 'error', 'replicas');
      for (const router of ['gateway-api', 'istio', 'traefik']) expect(pair.summary).toContain(`\`${router}\``);
      expectRejected(shop, await shop.release(STICKY), 'route-unsupported');
    }),
  );
});
