import { expect, test } from 'vitest';
import { withEnvValuesHashed } from '../../../../../src/base/kube/env-digests.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import { listNewHooks, restoreRevisionHooks } from '../../../../../src/releases/whole-release/rollback/helm-hooks.ts';
import { correctRevisionObjects } from '../../../../../src/releases/whole-release/rollback/helm-revision.ts';
import { restoreReplacedObject } from '../../../../../src/releases/whole-release/rollback/replaced.ts';
import { listCreatedRefs } from '../../../../../src/releases/whole-release/rollback/undone-release.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';
import { build, toRef } from '../objects/fixtures.ts';

const config = (key: string, id = 'ConfigMap') => build(id, { data: { key } });
const [V1, V2, V3, EDITED] = [config('1'), config('2'), config('3'), config('edited')];
const write = (before: KubeObject | null, after: KubeObject | null) => ({ ref: toRef(before ?? V1), before, after });
const NAMESAKES = [config('x', 'Secret'), config('x', 'ConfigMap web other')];
const NAMESAKE_WRITES = NAMESAKES.map((object) => write(object, { ...object, data: V2['data'] }));
const service = (spec: object) => build('Service', { spec });
const template = (value: string) => ({ spec: { containers: [{ name: 'app', env: [{ name: 'MODE', value }] }] } });
const pods = (content: object) => build('Deployment', { spec: { template: content } });
const [OLD, NEW, HASHED] = [pods(template('1')), pods(template('2')), pods(withEnvValuesHashed(template('2'), 'id'))];

test.each([
  ['undoes two writes, the last one first', [write(V1, V2), write(V2, V3)], V3, V1],
  ['recreates the first version of a pruned object', [write(V1, V2), write(V2, null)], null, V1],
  ['does not recreate what a person deleted', [write(V1, V2)], null, null],
  ['does not recreate what the release created', [write(null, null), write(V2, null)], null, null],
  ['does not run a Job again', [write(build('Job'), null)], null, null],
  ['does not create an empty claim', [write(build('PersistentVolumeClaim'), null)], null, null],
  ['leaves what a person recreated', [write(V1, null)], V3, V3],
  ['does not mistake a hashed `env` value for a later edit', [write(OLD, HASHED)], NEW, OLD],
  ['gives up a cluster IP', [write(service({ clusterIP: '10.0.0.1' }), null)], null, service({})],
  ['keeps a Service headless', [write(service({ clusterIP: 'None' }), null)], null, service({ clusterIP: 'None' })],
])('a rollback %s', (_, entries, live, expected) => {
  expect(restoreReplacedObject(entries, live)).toEqual(expected);
});

test.each([
  ['its first entry has no earlier version', 'update', [write(null, null), write(V1, V2)], true],
  ['only a later entry has none', 'create', [write(V1, null), write(null, null)], false],
  ['only the plan created it', 'create', [], true],
  ['the plan updated it', 'update', [], false],
])('decides whether the release created an object if %s', (_, action, entries, isCreated) => {
  const record = { changes: [{ ref: toRef(V1), action }] };
  const refs = listCreatedRefs({ record, rollbackEntries: [...NAMESAKE_WRITES, ...entries] } as never);
  expect(refs).toEqual(isCreated ? [toRef(V1)] : []);
});

const createContext = (...objects: KubeObject[]) => {
  const value = objects.map((object) => ({ ...toRef(object), isNamespaced: true }));
  const cluster = { ...createFakeCluster({ objects }), listKinds: async () => ({ kind: 'ok', value }) };
  return { wholeRelease: { cluster }, namespace: 'shop', releaseName: 'shop', revision: 1 };
};
const STORAGE = build('Secret sh.helm.release.v1.shop.v1');
const claim = (storage: string) => build('PersistentVolumeClaim', { spec: { resources: { requests: { storage } } } });
const database = (instances: number) => build('Database', { spec: { instances } }, { uid: 'db' });
const DATABASE_CLAIM = build('PersistentVolumeClaim db', {}, { ownerReferences: [{ kind: 'Database', uid: 'db' }] });

test.each([
  ['applies the revision if there is no record', V1, V2, V2, [], V1],
  ['restores an earlier hand edit', V1, V2, V2, [write(EDITED, V2), ...NAMESAKE_WRITES], EDITED],
  ['keeps a later hand edit', V1, V2, EDITED, [write(V1, V2)], EDITED],
  ['keeps an object that the release left alone', V1, V1, EDITED, NAMESAKE_WRITES, EDITED],
  ['does not mistake a generated value for an edit', V1, V3, V3, [write(V1, V2)], V1],
  ['restores the hand edit of a pruned object', V1, STORAGE, config('x', 'ConfigMap b'), [write(EDITED, null)], EDITED],
  ['keeps the spec of a resource that owns a claim', database(1), database(3), database(3), [], database(3)],
  ['does not shrink a claim', claim('1Gi'), claim('2Gi'), claim('3Gi'), [], claim('3Gi')],
])('a Helm rollback %s', async (_, target, installed, live, rollbackEntries, expected) => {
  const revisions = { targetObjects: [target], installedObjects: [...NAMESAKES, installed], rollbackEntries };
  expect(
    await correctRevisionObjects({ ...createContext(STORAGE, DATABASE_CLAIM, live), ...revisions } as never),
  ).toEqual({
    ok: true,
    value: [expected],
  });
});

test.each([
  ['refuses to shrink a claim', claim('1Gi'), claim('2Gi'), { problem: [{ rule: 'helm-failed' }] }],
  ['applies other objects uncorrected', V1, V2, { value: [V1] }],
])("without Helm's storage, a rollback %s", async (_, target, live, expected) => {
  const revisions = { targetObjects: [target], installedObjects: [live], rollbackEntries: [write(EDITED, V2)] };
  expect(await correctRevisionObjects({ ...createContext(live), ...revisions } as never)).toMatchObject(expected);
});

test.each([
  ['restores an upgrade hook', { persistentHooks: [V1] }, [], [V1], []],
  ['prefers the record to the manifest', { persistentHooks: [V1] }, [write(EDITED, V2)], [EDITED], []],
  ['restores a hook of the install', { allPersistentHooks: [V1] }, [], [V1], []],
  ['ignores an install hook that was only rendered', { allPersistentHooks: [V1], number: 2 }, [], [V2], []],
  ['restores a hook that only the record has', {}, [write(V1, V2)], [V1], []],
  ['deletes a hook that is recorded as new', { allPersistentHooks: [V1] }, [write(null, null)], [], [V2]],
  ['deletes a hook that had only namesakes', {}, [], [], [V2]],
  ['leaves a former object to Helm', { objects: [V1] }, [], [], []],
])('a Helm rollback %s', async (_, target, entries, restored, deleted) => {
  const rollback = {
    ...createContext(V2),
    targetRevision: { number: 1, persistentHooks: [], allPersistentHooks: NAMESAKES, objects: NAMESAKES, ...target },
    currentRevision: { persistentHooks: [V2], objects: NAMESAKES },
    rollbackEntries: [...NAMESAKE_WRITES, ...entries],
  } as never;
  const value = restored.map((object) => ({ object, isChanged: object !== V2 }));
  expect(await restoreRevisionHooks(rollback)).toEqual({ ok: true, value });
  expect(listNewHooks(rollback)).toEqual(deleted);
});
