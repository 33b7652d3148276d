import { describe, expect, test } from 'vitest';
import type { RouterCase, Split } from '../e2e/suites/routers/case.ts';
import { CASES } from '../e2e/suites/routers/cases/index.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import type { Shop } from './shop.ts';
import { expectClean, inShop } from './shop.ts';
import { expectStatus } from './steering.ts';

/** Those whose kinds the sandbox serves. */
const SERVED = ['httproute-traefik', 'grpcroute', 'nginx', 'skipper', 'servicesplitter'];
/** The gateway that the routes of the e2e suite name. */
const GATEWAY = {
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { name: 'canary-gateway', namespace: 'default' },
  spec: { gatewayClassName: 'sandbox', listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }] },
};
const WEIGHTS = [5, 50];
/** A router that tells nothing of itself is given its time after each weight. */
const SLOW_MS = 180_000;
const IMAGES = ['registry.example/checkout:1.0', 'registry.example/checkout:2.0'] as const;

const shareOf = ({ stable, canary }: Split): number => Number((canary / (stable + canary)).toFixed(3));
const othersOf = ({ place, stable, canary, others }: Split): string =>
  `${place} ${(others / (stable + canary + others)).toFixed(3)}`;

/** With the status that its controller has written. */
const known = ({ plays, watched }: RouterCase, object: ReturnType<RouterCase['objects']>[number]) =>
  plays !== undefined && watched.includes(object.kind) ? { ...object, status: plays(object) } : object;

const objectsOf = (shop: Shop, kinds: readonly { readonly apiVersion: string; readonly kind: string }[]) =>
  kinds.flatMap(({ apiVersion, kind }) => shop.cluster.list(apiVersion, kind, 'shop'));

/** Every version of the splits that somebody's request found, without repeats. */
const follow = (shop: Shop, one: RouterCase, kinds: Parameters<typeof objectsOf>[1]): (readonly Split[])[] => {
  const versions: (readonly Split[])[] = [];
  shop.cluster.faults.push({
    matches: () => {
      const now = one.splits(objectsOf(shop, kinds) as Parameters<typeof one.splits>[0]);
      if (JSON.stringify(versions.at(-1)) !== JSON.stringify(now)) versions.push(now);
      return false;
    },
    answer: { kind: 'reset' },
  });
  return versions;
};

const written = ({ metadata: { labels = {}, annotations = {} }, spec }: KubeObject): unknown =>
  structuredClone({ labels, annotations, spec });

describe.concurrent('a release', () => {
  test.each(CASES.filter(({ name }) => SERVED.includes(name)))(
    'by $route ($name) splits every place in one patch, takes nothing from others, and puts the route back',
    (one) => {
      const objects = one.objects('shop').map((object) => known(one, object));
      const routes = objects.filter(({ kind }) => one.watched.includes(kind));
      return inShop({ objects: [GATEWAY, ...objects] }, async (shop) => {
        await shop.ready('shop', 'checkout');
        const before = objectsOf(shop, routes).map(written);
        const versions = follow(shop, one, routes);
        const weights = WEIGHTS.join(', ');
        const release = await shop.release({ route: one.route, image: IMAGES[1], weights, ...one.inputs });

        expectStatus(release, 'promoted', 'completed', 0);
        const shares = versions.map((splits) => [...new Set(splits.map(shareOf))]);
        expect(shares.filter((own) => own.length !== 1)).toEqual([]);
        expect(shares.flat().filter((share, index, all) => share !== all[index - 1])).toEqual([
          0, 0.05, 0.5, 1, 0.8, 0,
        ]);
        expect(new Set(versions.map((splits) => splits.map(othersOf).join()))).toHaveLength(1);
        expect(objectsOf(shop, routes).map(written)).toEqual(before);
        await expectClean(shop);
      })();
    },
    SLOW_MS,
  );
});
