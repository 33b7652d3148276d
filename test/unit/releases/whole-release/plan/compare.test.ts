import { expect, test } from 'vitest';
import { withPlannedObjects } from '../../../../../src/releases/whole-release/plan/cluster-view.ts';
import { dryRunPlannedObjects } from '../../../../../src/releases/whole-release/plan/compare.ts';
import { checkObjectNamespaces } from '../../../../../src/releases/whole-release/plan/namespaces.ts';
import { changed, created, object, refOf, setUp, toRef, unchanged } from './fixtures.ts';

const CRD = object('CustomResourceDefinition/databases/', {
  spec: { group: 'example.com', names: { kind: 'Database' }, versions: [{ name: 'v2' }, { name: 'v1' }] },
});
const SKIPPABLE = { canSkipDryRun: () => true };

test.each([
  ['rejects', 'missing', 'Secret/a', {}, []],
  ['accepts', 'missing', 'Secret/a', { mayBeMissing: true }, []],
  ['rejects', 'invalid', 'Secret/a', { mayBeMissing: true }, [created(CRD)]],
  ['accepts', 'invalid', 'Database/a', {}, [created(CRD)]],
  ['rejects', 'invalid', 'Database/a', {}, [unchanged(CRD)]],
  ['rejects', 'forbidden', 'Database/a', {}, [created(CRD)]],
  ['accepts', 'missing', 'ClusterRoleBinding/a/', {}, []],
  ['rejects', 'forbidden', 'RoleBinding/a', {}, []],
  ['accepts', 'conflict', 'Job/a', {}, []],
  ['rejects', 'invalid', 'Job/a', {}, []],
  ['rejects', 'conflict', 'Secret/a', SKIPPABLE, []],
  ['accepts', 'forbidden', 'Secret/a', SKIPPABLE, []],
] as const)('the dry run %s the answer "%s" for %s (row %#)', async (verdict, kind, id, options, others) => {
  const { cluster, planning } = setUp([]);
  cluster.interfere((_, ref) => (ref.kind === CRD.kind ? undefined : { kind, message: '', causes: [] }));
  const items = [...others, created(object(id))];
  const { findings } = await dryRunPlannedObjects(planning, items, {
    isLenient: false,
    mayBeMissing: false,
    ...options,
  });
  expect(findings).toHaveLength(verdict === 'rejects' ? 1 : 0);
  expect(cluster.writes.filter(({ dryRun }) => !dryRun)).toEqual([]);
});

const FOREIGN = object('Job/a/other');

test.each([
  ['rejects a foreign object', true, { objects: [object('Job/a'), object('Namespace/a/'), FOREIGN] }, 1],
  ['rejects a foreign migration', true, { migrations: [{ object: FOREIGN }] }, 1],
  ['is off without `namespace`', false, { objects: [FOREIGN] }, 0],
  ['is off in a rollback', true, { objects: [FOREIGN], undoneDigest: 'old' }, 0],
  ['exempts a chart', true, { via: 'helm', objects: [FOREIGN], migrations: [{ object: FOREIGN, origin: 'hook' }] }, 0],
  [
    'rejects a foreign Job beside a chart',
    false,
    { via: 'helm', migrations: [{ object: FOREIGN, origin: 'file' }] },
    1,
  ],
])('the namespace check %s', (_, isNamespaceGiven, fields, count) => {
  const { planning, findings, report } = setUp([], {}, { spec: { isNamespaceGiven } });
  checkObjectNamespaces(planning, { via: 'apply', objects: [], migrations: [], ...fields } as never, refOf, report);
  expect(findings.map(({ rule }) => rule)).toEqual(Array(count).fill('application-other-namespace'));
});

test.each([
  ['ConfigMap/a', 'new'],
  ['Secret/a', 'new'],
  ['ServiceAccount/a', 'new'],
  ['ServiceAccount/a/other', 'old'],
  ['Service/a', 'old'],
])('pre-flight sees %s in its %s version, as the canary will', async (id, version) => {
  const live = object(id, { version: 'old' });
  const changes = [
    { ref: toRef(id), when: 'after' },
    { ref: toRef('ServiceAccount/a'), when: 'before' },
  ];
  const items = [changed(live, object(id, { version: 'new' })), created(object('Secret/b/other'))];
  const { cluster, planning } = setUp([live]);
  const view = withPlannedObjects(cluster, { items, hooks: [], plan: { changes, migrations: [] } } as never);
  expect(await view.read(toRef(id), planning.signal)).toMatchObject({ value: { version } });
  expect(await view.list({ ...toRef(id), labelSelector: '' }, planning.signal)).toMatchObject({ value: [{ version }] });
});
