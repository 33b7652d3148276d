import { describe, expect, test } from 'vitest';
import type { CallResult } from '../../../src/ports/cluster.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import {
  discoverPathKinds,
  listBypassCheckPermissions,
  withDiscoveryCache,
} from '../../../src/preflight/path-kinds.ts';
import { type FakeCluster, fakeCluster } from '../../fakes/cluster.ts';
import { ROUTE, router, signal } from '../rollout/reconciler/adapters.ts';

const OLD = { apiVersion: 'example.com/v1', kind: 'Plain', plural: 'plains', versions: ['v2', 'v1'] };
const both: TrafficRouter = { ...router, unsplit: [OLD] };

/** Serves these versions, by plural, and counts what it is asked. */
const serving = (versions: Readonly<Record<string, readonly string[]>>) => {
  const asked: string[][] = [];
  const discover: FakeCluster['discover'] = async (types) => {
    asked.push(types.map(({ plural }) => plural));
    return { kind: 'ok', value: types.map(({ plural }) => versions[plural] ?? []) };
  };
  return { cluster: { ...fakeCluster(), discover }, asked };
};

const kindsIn = async (versions: Readonly<Record<string, readonly string[]>>): Promise<readonly string[]> => {
  const paths = await discoverPathKinds(serving(versions).cluster, [both], signal());
  return paths.map(({ type, word }) => `${type.apiVersion} ${type.kind} ${word}`);
};

describe('kinds of routes', () => {
  test('are those that the cluster serves, also what a router never splits', async () => {
    expect(await kindsIn({ splits: ['example.com/v1'], plains: ['example.com/v1', 'example.com/v2'] })).toEqual([
      'example.com/v1 Split split',
      'example.com/v2 Plain null',
    ]);
    expect(await kindsIn({ plains: ['example.com/v1'] })).toEqual(['example.com/v1 Plain null']);
    expect(await kindsIn({})).toEqual([]);
  });

  test('are read in a version that no router knows, where there is no other', async () => {
    expect(await kindsIn({ splits: ['example.com/v9'] })).toEqual(['example.com/v9 Split split']);
  });

  test('are all of them where nobody says what is served: their lists will tell', async () => {
    const forbidden: CallResult<never> = { kind: 'forbidden', message: 'no' };
    const paths = await discoverPathKinds({ ...fakeCluster(), discover: async () => forbidden }, [both], signal());

    expect(paths.map(({ type }) => type.kind)).toEqual(['Split', 'Plain']);
  });

  test('ask their router', async () => {
    const asking: TrafficRouter = {
      ...both,
      routesToService: (_object, { name }) => name === 'checkout',
      candidates: () => [],
    };
    const [path] = await discoverPathKinds(serving({ splits: ['example.com/v1'] }).cluster, [asking], signal());
    const object = { ...ROUTE, metadata: { name: 'admin' } };

    expect(path?.routesToService(object, { namespace: 'shop', name: 'checkout' })).toBe(true);
    expect(path?.routesToService(object, { namespace: 'shop', name: 'catalog' })).toBe(false);
    expect(path?.splits(object, { namespace: 'shop', name: 'checkout' })).toBe(false);
  });

  test('are optional in the Role, each served one', async () => {
    const paths = await discoverPathKinds(serving({ plains: ['example.com/v1'] }).cluster, [both], signal());

    expect(listBypassCheckPermissions(paths)).toMatchObject([
      { group: 'example.com', resource: 'plains', verbs: [], optional: ['list'] },
    ]);
  });
});

describe('what a cluster serves', () => {
  test('is asked once a kind', async () => {
    const { cluster, asked } = serving({ splits: ['example.com/v1'] });
    const once = withDiscoveryCache(cluster);

    const first = await once.discover([ROUTE], signal());
    const second = await once.discover([OLD, ROUTE], signal());

    expect(first).toEqual({ kind: 'ok', value: [['example.com/v1']] });
    expect(second).toEqual({ kind: 'ok', value: [[], ['example.com/v1']] });
    expect(asked).toEqual([['splits'], ['plains']]);
  });

  test('is asked again after a refusal', async () => {
    const { cluster } = serving({ splits: ['example.com/v1'] });
    let isRefused = true;
    const once = withDiscoveryCache({
      ...cluster,
      discover: async (types, until) =>
        isRefused ? { kind: 'forbidden', message: 'no' } : cluster.discover(types, until),
    });

    expect(await once.discover([ROUTE], signal())).toMatchObject({ kind: 'forbidden' });
    isRefused = false;
    expect(await once.discover([ROUTE], signal())).toMatchObject({ kind: 'ok' });
  });
});
