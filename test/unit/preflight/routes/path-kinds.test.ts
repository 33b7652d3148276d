import { describe, expect, test } from 'vitest';
import type { CallResult } from '../../../../src/base/ports/cluster.ts';
import type { TrafficRouter } from '../../../../src/base/ports/traffic-router.ts';
import {
  discoverServedRouteKinds,
  listPermissionsToDetectBypassingRoutes,
  withDiscoveryCache,
} from '../../../../src/preflight/routes/path-kinds.ts';
import { createFakeCluster, type FakeCluster } from '../../../fakes/cluster.ts';
import { createUnabortedSignal, mockSplitRouter, SPLIT_ROUTE_REF } from '../../core/rollout/reconciler/adapters.ts';

const UNSPLITTABLE_KIND = { apiVersion: 'example.com/v1', kind: 'Plain', plural: 'plains', versions: ['v2', 'v1'] };
const routerWithUnsplittableKind: TrafficRouter = { ...mockSplitRouter, unsplittableKinds: [UNSPLITTABLE_KIND] };

/** Creates a cluster that serves these API versions, keyed by plural, and records its discovery calls. */
const createDiscoveryCluster = (versions: Readonly<Record<string, readonly string[]>>) => {
  const discoveryCalls: string[][] = [];
  const discover: FakeCluster['discover'] = async (types) => {
    discoveryCalls.push(types.map(({ plural }) => plural));
    return { kind: 'ok', value: types.map(({ plural }) => versions[plural] ?? []) };
  };
  return { cluster: { ...createFakeCluster(), discover }, asked: discoveryCalls };
};

const listDiscoveredKinds = async (
  versions: Readonly<Record<string, readonly string[]>>,
): Promise<readonly string[]> => {
  const paths = await discoverServedRouteKinds(
    createDiscoveryCluster(versions).cluster,
    [routerWithUnsplittableKind],
    createUnabortedSignal(),
  );
  return paths.map(({ type, routePrefix }) => `${type.apiVersion} ${type.kind} ${routePrefix}`);
};

describe('discoverServedRouteKinds', () => {
  test('returns the route kinds that the cluster serves, including unsplittable ones', async () => {
    expect(
      await listDiscoveredKinds({ splits: ['example.com/v1'], plains: ['example.com/v1', 'example.com/v2'] }),
    ).toEqual(['example.com/v1 Split split', 'example.com/v2 Plain null']);
    expect(await listDiscoveredKinds({ plains: ['example.com/v1'] })).toEqual(['example.com/v1 Plain null']);
    expect(await listDiscoveredKinds({})).toEqual([]);
  });

  test('falls back to an unknown API version if the cluster serves no supported one', async () => {
    expect(await listDiscoveredKinds({ splits: ['example.com/v9'] })).toEqual(['example.com/v9 Split split']);
  });

  test('returns all route kinds if discovery is forbidden', async () => {
    const forbidden: CallResult<never> = { kind: 'forbidden', message: 'no' };
    const paths = await discoverServedRouteKinds(
      { ...createFakeCluster(), discover: async () => forbidden },
      [routerWithUnsplittableKind],
      createUnabortedSignal(),
    );

    expect(paths.map(({ type }) => type.kind)).toEqual(['Split', 'Plain']);
  });

  test("delegates `routesToService` and `splits` to the kind's router", async () => {
    const customRouter: TrafficRouter = {
      ...routerWithUnsplittableKind,
      routesToService: (_object, { name }) => name === 'checkout',
      selectRoutes: () => [],
    };
    const [path] = await discoverServedRouteKinds(
      createDiscoveryCluster({ splits: ['example.com/v1'] }).cluster,
      [customRouter],
      createUnabortedSignal(),
    );
    const object = { ...SPLIT_ROUTE_REF, metadata: { name: 'admin' } };

    expect(path?.routesToService(object, { namespace: 'shop', name: 'checkout' })).toBe(true);
    expect(path?.routesToService(object, { namespace: 'shop', name: 'catalog' })).toBe(false);
    expect(path?.canSplit(object, { namespace: 'shop', name: 'checkout' })).toBe(false);
  });

  test('adds an optional list permission for each served route kind', async () => {
    const paths = await discoverServedRouteKinds(
      createDiscoveryCluster({ plains: ['example.com/v1'] }).cluster,
      [routerWithUnsplittableKind],
      createUnabortedSignal(),
    );

    expect(listPermissionsToDetectBypassingRoutes(paths)).toMatchObject([
      { group: 'example.com', resource: 'plains', verbs: [], optional: ['list'] },
    ]);
  });
});

describe('withDiscoveryCache', () => {
  test('runs discovery only once for each kind', async () => {
    const { cluster, asked } = createDiscoveryCluster({ splits: ['example.com/v1'] });
    const cached = withDiscoveryCache(cluster);

    const first = await cached.discover([SPLIT_ROUTE_REF], createUnabortedSignal());
    const second = await cached.discover([UNSPLITTABLE_KIND, SPLIT_ROUTE_REF], createUnabortedSignal());

    expect(first).toEqual({ kind: 'ok', value: [['example.com/v1']] });
    expect(second).toEqual({ kind: 'ok', value: [[], ['example.com/v1']] });
    expect(asked).toEqual([['splits'], ['plains']]);
  });

  test('does not cache a forbidden discovery response', async () => {
    const { cluster } = createDiscoveryCluster({ splits: ['example.com/v1'] });
    let isRefused = true;
    const cached = withDiscoveryCache({
      ...cluster,
      discover: async (types, until) =>
        isRefused ? { kind: 'forbidden', message: 'no' } : cluster.discover(types, until),
    });

    expect(await cached.discover([SPLIT_ROUTE_REF], createUnabortedSignal())).toMatchObject({ kind: 'forbidden' });
    isRefused = false;
    expect(await cached.discover([SPLIT_ROUTE_REF], createUnabortedSignal())).toMatchObject({ kind: 'ok' });
  });
});
