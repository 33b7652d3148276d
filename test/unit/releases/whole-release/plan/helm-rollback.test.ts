import { expect, test } from 'vitest';
import { RELEASE_RECORD_ANNOTATION } from '../../../../../src/base/kube/last-release.ts';
import {
  loadHelmRollback,
  wasReleasedOutsideHelm,
} from '../../../../../src/releases/whole-release/plan/helm-rollback.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { object, setUp, toRef } from './fixtures.ts';

const config = (name: string, revision: number) => object(`ConfigMap/${name}`, { data: { revision: `${revision}` } });
const LIVE = { wasLive: true };
const FAILED = { wasLive: false };
const restore = (restoredRevision: number) => ({ wasLive: true, isRollback: true, restoredRevision });
const FAILED_ROLLBACK = { wasLive: false, isRollback: true };

// The third column has the revisions at which the chart's two ConfigMaps are in the cluster. The last one has those
// that stable's last release made.
test.each<[string, object[], [number, number], number[] | string[], number[]?]>([
  ['goes back one revision', [LIVE, LIVE, LIVE], [3, 3], [3, 2]],
  ['undoes both attempts of a release', [LIVE, LIVE, LIVE], [3, 3], [3, 1], [2, 3]],
  ['undoes two attempts and a failed one', [LIVE, LIVE, LIVE, FAILED], [4, 4], [4, 1], [2, 3, 4]],
  ['undoes an attempt that `--atomic` restored', [LIVE, LIVE, LIVE, FAILED, restore(3)], [5, 5], [5, 1], [2, 3, 4]],
  ["returns to the team's upgrade between two attempts", [LIVE, LIVE, LIVE, LIVE], [4, 4], [4, 3], [2, 4]],
  ["undoes only the team's later upgrade", [LIVE, LIVE, LIVE, LIVE], [4, 4], [4, 3], [2, 3]],
  ['undoes only a failed upgrade after a complete release', [LIVE, LIVE, FAILED], [3, 3], [3, 2], [3]],
  ["undoes a halted release with the team's failed upgrade", [LIVE, LIVE, FAILED], [3, 3], [3, 1], [2]],
  ['skips a revision that was never live', [LIVE, FAILED, LIVE], [3, 3], [3, 1]],
  ['takes back an upgrade that failed halfway', [LIVE, LIVE, FAILED], [2, 3], [3, 2]],
  ['takes back the last of two failed upgrades', [LIVE, FAILED, FAILED], [3, 3], [3, 1]],
  ['ignores a failed upgrade that wrote nothing', [LIVE, LIVE, FAILED], [2, 2], [2, 1]],
  ['repeats a failed rollback', [LIVE, LIVE, FAILED_ROLLBACK], [1, 2], [2, 1]],
  ['repeats the failed rollback of a failed upgrade', [LIVE, LIVE, FAILED, FAILED_ROLLBACK], [2, 2], [3, 2]],
  ['is rejected after the first revision', [LIVE], [1, 1], ['rollback-no-helm-revision']],
  ['is rejected after a failed install', [FAILED], [1, 1], ['rollback-no-helm-revision']],
])('a Helm rollback %s', async (_, revisions, [a, b], expected, helmAttempts) => {
  const cluster = {
    ...createFakeCluster({ objects: [config('a', a), config('b', b)] }),
    listKinds: async () => ({ kind: 'ok', value: [{ ...toRef('ConfigMap'), isNamespaced: true }] }),
  };
  const hooks = { configHooks: [], persistentHooks: [], allPersistentHooks: [] };
  const readRevision = async (_helm: unknown, number: number) => ({
    ok: true,
    value: { ...hooks, number, objects: ['a', 'b'].map((name) => config(name, number)) },
  });
  const record = { via: 'helm', digest: 'd', changes: [], migrations: [], helmAttempts };
  const stable = object('Deployment/web');
  Object.assign(stable.metadata, { annotations: { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) } });
  const { planning, report } = setUp([stable], {}, { cluster, readRevision, objectsToRestore: new Map() });
  const history = revisions.map((fields, index) => ({ number: index + 1, restoredRevision: null, ...fields }));
  const result = await loadHelmRollback(
    planning,
    { command: { releaseName: 'shop' } } as never,
    history as never,
    report,
  );
  expect(
    result.ok
      ? [result.value.rollback.currentRevision, result.value.rollback.targetRevision]
      : result.problem.map(({ rule }) => rule),
  ).toEqual(expected);
});

test.each([
  [1_000, true],
  [3_000, false],
])(
  "with an edited `followers` release at 2,000 and Helm's revision at %i, outside Helm is %s",
  async (updatedAt, expected) => {
    const record = {
      via: 'followers',
      digest: 'd',
      changes: [],
      migrations: [],
      promotedAt: 2_000,
      template: 'unedited',
    };
    const stable = object('Deployment/web');
    Object.assign(stable.metadata, { annotations: { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) } });
    const { planning } = setUp([stable], {}, { readRevision: async () => ({ ok: true, value: { objects: [] } }) });
    const helm = { readHistory: async () => ({ ok: true, value: [{ number: 1, status: 'deployed', updatedAt }] }) };

    expect(await wasReleasedOutsideHelm(planning, helm as never)).toBe(expected);
  },
);
