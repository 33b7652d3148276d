import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { RELEASE_RECORD_ANNOTATION } from '../../../../../src/base/kube/last-release.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { MAX_ANNOTATED_CHANGES } from '../../../../../src/base/model/whole-release.ts';
import { createSecretMasker } from '../../../../../src/config/secrets/masker.ts';
import { buildRollbackFromRecord } from '../../../../../src/releases/whole-release/plan/apply-rollback.ts';
import {
  buildRollbackRecordRef,
  type RecordedStep,
  readOpenRollbackRecord,
  readRollbackRecords,
  toRollbackRecordRef,
} from '../../../../../src/releases/whole-release/rollback/record-store.ts';
import {
  buildDeleteUnusedRecordsTask,
  listSaveReplacedObjectsTasks,
} from '../../../../../src/releases/whole-release/rollback/save.ts';
import { loadUndoneRelease } from '../../../../../src/releases/whole-release/rollback/undone-release.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { build, buildDeployment, toRef } from '../objects/fixtures.ts';
import { setUp, unwrap } from '../plan/fixtures.ts';

const STABLE = buildDeployment({ containers: [{ name: 'app', image: 'web:1', env: [{ name: 'TOKEN', value: 'a' }] }] });
const OBJECTS = [STABLE, build('ConfigMap'), build('Secret', { data: { key: 'YQ==' } })];
const RECORD_REF = buildRollbackRecordRef(toRef(STABLE), 'r1');

const createStore = (via = 'apply', others: KubeObject[] = []) => {
  const cluster = createFakeCluster({ objects: [...OBJECTS, build('Deployment api'), ...others] });
  const wholeRelease = { cluster, secrets: createSecretMasker() } as never;
  const context = { wholeRelease, stable: toRef(STABLE), rolloutId: 'r1', plan: { via, group: ['web', 'api'] } };
  const save = (objects: KubeObject[], step: RecordedStep = 'promote') => {
    const writes = objects.map((object) => ({ ref: toRef(object), predictResult: 'deleted' as const }));
    return listSaveReplacedObjectsTasks(context as never, step, writes)[0]?.run(0);
  };
  const getRecord = () => toRollbackRecordRef(cluster.get(RECORD_REF) as KubeObject);
  const read = (record = getRecord()) => readRollbackRecords(wholeRelease, 'shop', [record]);
  return { cluster, wholeRelease, save, getRecord, read };
};
const toResult = (objects: KubeObject[]) => ({
  kind: 'ok',
  value: objects.map((before) => ({ ref: toRef(before), before, after: null })),
});

test('a record keeps the first attempt of each step, and belongs to every Deployment', async () => {
  const { cluster, save, read } = createStore();
  await save([STABLE], 'prepare');
  await save(OBJECTS, 'prepare');
  await save(OBJECTS.slice(1), 'finish');
  expect(await read()).toEqual(toResult(OBJECTS));
  expect(cluster.get(RECORD_REF)?.metadata.ownerReferences).toMatchObject([{ name: 'web' }, { name: 'api' }]);
});

test.each([
  ['create', 'forbidden', 'done', [build('ConfigMap')], [build('ConfigMap')]],
  ['create', 'unreachable', 'unreachable', [], []],
  ['read', 'unreachable', 'unreachable', [], []],
  ['delete', 'forbidden', 'done', OBJECTS, OBJECTS],
])(
  'if `%s` of Secrets is %s, saving is %s and exposes no Secret or `env` value',
  async (failedVerb, kind, outcome, saved, trusted) => {
    const { cluster, wholeRelease, save, read } = createStore();
    cluster.interfere((verb, ref) =>
      verb === failedVerb && ref.kind === 'Secret' ? ({ kind, message: '' } as never) : undefined,
    );
    expect(await save(OBJECTS)).toMatchObject({ kind: outcome });
    expect(await read()).toEqual(toResult(saved));
    expect(await readOpenRollbackRecord(wholeRelease, RECORD_REF, ['promote'])).toEqual(toResult(trusted));
  },
);

test('a rollback restores more objects than the annotation lists, from a record larger than one Secret', async () => {
  const objects = Array.from({ length: MAX_ANNOTATED_CHANGES + 20 }, (_, index) => {
    const incompressible = createHash('shake256', { outputLength: 2_000 }).update(`${index}`).digest('base64');
    return build(`ConfigMap c${index}`, { data: { incompressible } });
  });
  const { cluster, save, getRecord } = createStore('apply', objects);
  await save(objects);
  expect(cluster.writes.filter(({ request }) => request.ref.kind === 'Secret').length).toBeGreaterThan(1);

  const changes = objects.slice(0, MAX_ANNOTATED_CHANGES).map((object) => ({ ref: toRef(object), action: 'delete' }));
  const record = { via: 'apply', digest: 'd', changes, rollbackRecords: [getRecord()] };
  for (const object of objects) cluster.remove(toRef(object));
  const { planning, report } = setUp([], {}, { cluster, secrets: createSecretMasker() });
  expect(unwrap(await buildRollbackFromRecord(planning, record as never, report)).objects).toMatchObject(objects);
});

test('the record of `followers` holds only images', async () => {
  const { save, read } = createStore('followers');
  await save([STABLE]);
  expect(await read()).toEqual(
    toResult([buildDeployment({ containers: [{ name: 'app', image: 'web:1' }], initContainers: [] })]),
  );
});

test.each(['ConfigMap', 'Secret'])('a record whose %s was edited counts as missing', async (kind) => {
  const { cluster, save, getRecord, read } = createStore();
  await save(OBJECTS);
  const record = getRecord();
  const data = { piece: gzipSync('[]').toString('base64') };
  for (const { request } of cluster.writes)
    if (request.ref.kind === kind) cluster.put(request.ref, build(`${kind} ${request.ref.name}`, { data }));
  expect(await read(record)).toMatchObject({ kind: 'missing' });
});

test.each([
  ['stops if its record was deleted since planning', {}, { problem: { reason: { code: 'release-incomplete' } } }],
  ['goes on if it was planned without its record', { haltMessage: 'incomplete' }, { value: { rollbackEntries: [] } }],
])('a rollback %s', async (_, fields, expected) => {
  const rollbackRecords = [{ name: 'gone', digest: 'd' }];
  const record = JSON.stringify({ via: 'apply', digest: 'd', changes: [], migrations: [], rollbackRecords });
  const stable = build('Deployment', {}, { annotations: { [RELEASE_RECORD_ANNOTATION]: record } });
  const wholeRelease = { cluster: createFakeCluster({ objects: [stable] }), undoneReleases: new Map() };
  const context = { wholeRelease, stable: toRef(stable), plan: { undoneDigest: 'd', ...fields } };
  expect(await loadUndoneRelease(context as never)).toMatchObject(expected);
});

test('the clean-up deletes only records, and only those that no Deployment uses', async () => {
  const labels = { 'app.kubernetes.io/managed-by': 'canary-rollout', 'app.kubernetes.io/component': 'rollback-record' };
  const configMaps = [RECORD_REF.name, 'used', 'open', 'stale'].map((name) =>
    build(`ConfigMap ${name}`, {}, { labels }),
  );
  configMaps.push(build('ConfigMap state', {}, { labels: { ...labels, 'app.kubernetes.io/component': 'state' } }));
  const uses = {
    rollbackRecords: [{ name: 'used', digest: 'd' }],
    openRollback: { records: [{ name: 'open', digest: 'd' }] },
  };
  const record = JSON.stringify({ via: 'apply', digest: 'd', changes: [], migrations: [], isComplete: true, ...uses });
  const user = build('Deployment api', {}, { annotations: { [RELEASE_RECORD_ANNOTATION]: record } });
  const cluster = createFakeCluster({ objects: [STABLE, user, ...configMaps] });
  const plan = { staleRollbackRecords: ['used', 'open', 'state', 'stale'] };
  const context = { wholeRelease: { cluster }, stable: toRef(STABLE), rolloutId: 'r1', plan };
  await buildDeleteUnusedRecordsTask(context as never).run(0);
  expect(cluster.writes.map(({ request }) => request.ref.name)).toEqual([RECORD_REF.name, 'stale']);
});
