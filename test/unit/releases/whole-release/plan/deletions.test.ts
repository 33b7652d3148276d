import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { withLastAppliedAnnotation } from '../../../../../src/releases/whole-release/objects/apply.ts';
import { planHelmDeletions } from '../../../../../src/releases/whole-release/plan/chart.ts';
import {
  isObjectPrunable,
  listConfigForRollback,
  planPruning,
} from '../../../../../src/releases/whole-release/plan/prune.ts';
import { planRollbackDeletions } from '../../../../../src/releases/whole-release/plan/rollback.ts';
import {
  changed,
  object,
  refOf,
  service,
  setUp,
  toId,
  toRef,
  unchanged,
  unwrap,
  withMetadata,
  withRecord,
  workload,
} from './fixtures.ts';

const KEEP = { annotations: { 'helm.sh/resource-policy': 'keep' } };
const applied = (base: KubeObject) => withLastAppliedAnnotation(withMetadata(base, { labels: { part: 'shop' } }));
const old = (id: string, metadata = {}) => applied(object(id, {}, metadata));
const PRUNE = { spec: { pruneSelector: 'part=shop' } };
const DATABASE = object('StatefulSet/db', {
  spec: {
    template: {
      metadata: { labels: { app: 'db' } },
      spec: { containers: [{ envFrom: [{ secretRef: { name: 'db' } }] }] },
    },
    volumeClaimTemplates: [{}],
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
  },
});

test.each<[string, KubeObject[], string[], string[]]>([
  ['deletes only what the files dropped', [old('Secret/a'), old('Secret/b')], ['Secret/b'], ['Secret/a']],
  ['deletes a name that lives on in another kind', [old('Secret/a'), old('Service/a')], ['Service/a'], ['Secret/a']],
  ['deletes a name that lives on in another namespace', [old('Secret/a')], ['Secret/a/other'], ['Secret/a']],
  ['keeps an object of another namespace', [old('Secret/a/other')], ['Secret/b/other'], []],
  ['keeps an object without the labels', [withLastAppliedAnnotation(object('Secret/a'))], [], []],
  ['keeps an object that was never applied', [object('Secret/a', {}, { labels: { part: 'shop' } })], [], []],
  ['keeps an object with an owner', [old('Secret/a', { ownerReferences: [{ kind: 'Database' }] })], [], []],
  ['keeps an object that is marked `keep`', [old('Secret/a', KEEP)], [], []],
  ['keeps a volume claim', [old('PersistentVolumeClaim/a')], ['PersistentVolumeClaim/b'], []],
  ['keeps a kind that kubectl does not prune', [old('ServiceAccount/a')], ['ServiceAccount/b'], []],
  ['plans to delete a Job that still runs', [old('Job/a')], [], ['Job/a']],
  ['keeps the config that a rollback needs', [old('ConfigMap/last'), old('Secret/last')], [], ['Secret/last']],
  [
    'keeps the config that a kept workload reads',
    [applied(withMetadata(workload('Deployment/db', { reads: ['b'] }), KEEP)), old('ConfigMap/a'), old('ConfigMap/b')],
    [],
    ['ConfigMap/a'],
  ],
  [
    'keeps a database that would delete its claims, with its Service and its Secret',
    [applied(DATABASE), applied(service('db')), old('Secret/db'), old('Secret/unused')],
    [],
    ['Secret/unused'],
  ],
])('`prune` %s', async (_, live, released, deleted) => {
  const { planning, report } = setUp(live, {}, PRUNE);
  const result = await planPruning(planning, released.map(toRef), [{ kind: 'ConfigMap', name: 'last' }], report);
  expect(unwrap(result).deleted.map(toId)).toEqual(deleted);
});

test('nothing is pruned without the `prune` input', async () => {
  const { planning, report } = setUp([old('Secret/a')], {}, { spec: { pruneSelector: null } });
  expect(unwrap(await planPruning(planning, [], [], report)).deleted).toEqual([]);
});

test.each([
  ['missing', true],
  ['forbidden', false],
] as const)('if one kind is %s, `prune` can be planned: %s', async (kind, isPlanned) => {
  const { cluster, planning, report } = setUp([], {}, PRUNE);
  cluster.interfere((_, ref) => (ref.kind === 'Job' ? { kind, message: '' } : undefined));
  expect((await planPruning(planning, [], [], report)).ok).toBe(isPlanned);
});

test.each([
  ['applied', old('Secret/a'), true],
  ['not applied', object('Secret/a'), false],
  ['owned', old('Secret/a', { ownerReferences: [{}] }), false],
  ['a Knative Service', { ...old('Service/a'), apiVersion: 'serving.knative.dev/v1' }, false],
])('decides whether an object that is %s is prunable', (_, live, expected) => {
  expect(isObjectPrunable(live)).toBe(expected);
});

const reader = (name: string, ...reads: string[]) => workload(`Deployment/${name}`, { reads });
const DROPS_A = changed(reader('web', 'a', 'b'), reader('web', 'b', 'c'));

test.each([
  ['config that no pod reads any more', 'new', [DROPS_A, unchanged(reader('api'))], ['a']],
  ['nothing that another workload still reads', 'new', [DROPS_A, unchanged(reader('api', 'a'))], []],
  ['config whose name is read in another namespace', 'new', [DROPS_A, unchanged(reader('api/other', 'a'))], ['a']],
  ['the recorded config in a re-run', 'old', [DROPS_A], ['a', 'recorded']],
  ['the recorded config if nothing changes', 'new', [unchanged(reader('web'))], ['recorded']],
])('reserves for a rollback %s', (_, digest, items, names) => {
  const { planning } = setUp([withRecord(reader('web'), { keptConfig: [{ kind: 'Secret', name: 'recorded' }] })]);
  expect(listConfigForRollback(planning, { digest } as never, items).map(({ name }) => name)).toEqual(names);
});

const [A, B, CLAIM] = [object('ConfigMap/a'), object('ConfigMap/b'), object('PersistentVolumeClaim/a')];
const KEPT = object('ConfigMap/kept', {}, KEEP);
const ROLLBACK = { helm: { rollbackTo: 1 } };

test.each<[string, object, KubeObject[]]>([
  ['deletes what the chart dropped', { replacedObjects: [A, B], objects: [CLAIM, B] }, [A]],
  ['deletes what moved to another namespace', { replacedObjects: [A], objects: [object('ConfigMap/a/other')] }, [A]],
  ['deletes what moved to another API group', { replacedObjects: [A], objects: [{ ...A, apiVersion: 'x/v1' }] }, [A]],
  ['keeps what only omits its namespace', { replacedObjects: [A], objects: [object('ConfigMap/a/')] }, []],
  ['keeps what became a hook', { replacedObjects: [A], migrations: [{ object: A }] }, []],
  ['skips what is marked `keep` or is gone', { replacedObjects: [KEPT, object('Secret/gone')] }, []],
  ['deletes a leftover of two failed upgrades once, but no data', { failedUpgradeObjects: [A, CLAIM, A] }, [A]],
  ['keeps a leftover that the chart still has', { failedUpgradeObjects: [A, B], objects: [B] }, [A]],
  ['rolls back in reverse order, and keeps data', { ...ROLLBACK, replacedObjects: [A, CLAIM, B] }, [B, A]],
  ['keeps config in use in a rollback', { ...ROLLBACK, replacedObjects: [A, B], objects: [reader('web', 'b')] }, [A]],
  ['deletes the hooks of an undone revision', { ...ROLLBACK, undoneRevisionHooks: [A] }, [A]],
])('a Helm release %s', async (_, fields, deleted) => {
  const { planning, report } = setUp([A, B, CLAIM, KEPT], {}, { routers: [] });
  const result = await planHelmDeletions(planning, { objects: [], migrations: [], ...fields } as never, refOf, report);
  expect(unwrap(result).deleted).toEqual(deleted.map(refOf));
});

test.each(['read', 'list'])('a rollback plans no deletion if a %s fails', async (failing) => {
  const { cluster, planning, report } = setUp([A], {}, { routers: [] });
  cluster.interfere((verb) => (verb === failing ? { kind: 'unreachable', message: '' } : undefined));
  expect((await planRollbackDeletions(planning, [refOf(A)], [], report)).ok).toBe(false);
});
