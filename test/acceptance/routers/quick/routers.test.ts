import { describe, expect, test } from 'vitest';
import type { ObservedSplit, RouterCase } from '../../../e2e/suites/routers/case.ts';
import { ALL_ROUTER_CASES } from '../../../e2e/suites/routers/cases/index.ts';
import type { KubeObject } from '../../../sandbox/cluster/objects.ts';
import { expectStatus } from '../../harness/rollout-control.ts';
import type { Shop } from '../../harness/shop.ts';
import { expectCleanedUp, inShop } from '../../harness/shop.ts';

/** The routers whose resource kinds the sandbox serves. */
const SANDBOX_ROUTERS = ['httproute-traefik', 'grpcroute', 'nginx', 'skipper', 'servicesplitter'];
/** The Gateway that the e2e suite's routes refer to. */
const GATEWAY = {
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { name: 'canary-gateway', namespace: 'default' },
  spec: { gatewayClassName: 'sandbox', listeners: [{ name: 'http', protocol: 'HTTP', port: 80 }] },
};
const WEIGHTS = [5, 50];
/** A router that reports no status gets a fixed settling time after each weight, so these releases are slow. */
const TEST_TIMEOUT_MS = 180_000;
const IMAGES = ['registry.example/checkout:1.0', 'registry.example/checkout:2.0'] as const;

const computeCanaryShare = ({ stable, canary }: ObservedSplit): number =>
  Number((canary / (stable + canary)).toFixed(3));
const describeOtherBackendsShare = ({ place, stable, canary, others }: ObservedSplit): string =>
  `${place} ${(others / (stable + canary + others)).toFixed(3)}`;

/** Returns the object with the status that its controller would write. */
const withControllerStatus = (
  { mockStatus, watched }: RouterCase,
  object: ReturnType<RouterCase['objects']>[number],
) => (mockStatus !== undefined && watched.includes(object.kind) ? { ...object, status: mockStatus(object) } : object);

const listObjectsOfKinds = (shop: Shop, kinds: readonly { readonly apiVersion: string; readonly kind: string }[]) =>
  kinds.flatMap(({ apiVersion, kind }) => shop.cluster.list(apiVersion, kind, 'shop'));

/** Records each distinct state of the traffic splits, sampled at every API request. */
const recordSplitHistory = (
  shop: Shop,
  routerCase: RouterCase,
  kinds: Parameters<typeof listObjectsOfKinds>[1],
): (readonly ObservedSplit[])[] => {
  const versions: (readonly ObservedSplit[])[] = [];
  shop.cluster.faults.push({
    matches: () => {
      const splits = routerCase.splits(listObjectsOfKinds(shop, kinds) as Parameters<typeof routerCase.splits>[0]);
      if (JSON.stringify(versions.at(-1)) !== JSON.stringify(splits)) versions.push(splits);
      return false;
    },
    answer: { kind: 'reset' },
  });
  return versions;
};

const snapshotUserFields = ({ metadata: { labels = {}, annotations = {} }, spec }: KubeObject): unknown =>
  structuredClone({ labels, annotations, spec });

describe.concurrent('a release with each router', () => {
  test.each(ALL_ROUTER_CASES.filter(({ name }) => SANDBOX_ROUTERS.includes(name)))(
    "$route ($name) shifts all rules together, keeps other backends' shares and restores the route",
    (routerCase) => {
      const objects = routerCase.objects('shop').map((object) => withControllerStatus(routerCase, object));
      const routes = objects.filter(({ kind }) => routerCase.watched.includes(kind));
      return inShop({ objects: [GATEWAY, ...objects] }, async (shop) => {
        await shop.ready('shop', 'checkout');
        const before = listObjectsOfKinds(shop, routes).map(snapshotUserFields);
        const versions = recordSplitHistory(shop, routerCase, routes);
        const weights = WEIGHTS.join(', ');
        const release = await shop.release({
          route: routerCase.route,
          image: IMAGES[1],
          weights,
          ...routerCase.inputs,
        });

        expectStatus(release, 'promoted', 'completed', 0);
        const shares = versions.map((splits) => [...new Set(splits.map(computeCanaryShare))]);
        expect(shares.filter((distinctShares) => distinctShares.length !== 1)).toEqual([]);
        expect(shares.flat().filter((share, index, allShares) => share !== allShares[index - 1])).toEqual([
          0, 0.05, 0.5, 1, 0.8, 0,
        ]);
        expect(new Set(versions.map((splits) => splits.map(describeOtherBackendsShare).join()))).toHaveLength(1);
        expect(listObjectsOfKinds(shop, routes).map(snapshotUserFields)).toEqual(before);
        await expectCleanedUp(shop);
      })();
    },
    TEST_TIMEOUT_MS,
  );
});
