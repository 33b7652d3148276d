import { describe, expect, test } from 'vitest';
import { type AppVersion, buildApplicationObjects, buildForeignReader, PLAIN_VERSION } from '../application.ts';
import { expectAfterRejection, expectAfterRollback, listClusterDifferences, listLostData } from '../oracle.ts';
import { type ClusterSnapshot, flattenObject } from '../snapshot.ts';

const LAYOUT = { services: ['web'], hasRoutesInFiles: true, hasHooks: false };

const buildSnapshot = (changes: Partial<AppVersion>, ...others: readonly object[]): ClusterSnapshot => {
  const objects = [...buildApplicationObjects(LAYOUT, { ...PLAIN_VERSION, ...changes }, 'shop'), ...others];
  const live = JSON.parse(JSON.stringify(objects)) as { kind: string; metadata: { name: string } }[];
  return new Map(
    live.map((object) => {
      const name = `${object.kind}/${object.metadata.name}`;
      return [name, flattenObject({ ...object, metadata: { ...object.metadata, uid: name } })];
    }),
  );
};

const rollBack = (before: ClusterSnapshot, after: ClusterSnapshot, present = after) =>
  expectAfterRollback({ before, after, scope: 'everything' }, present);

describe("the histories' oracle", () => {
  test('restores the fields that the release changed, and keeps later edits of other fields', () => {
    const { objects } = rollBack(
      buildSnapshot({ search: 'search' }),
      buildSnapshot({ tag: 'v1', env: { MODE: 'new' }, hasWideAccess: true }),
      buildSnapshot({ tag: 'v1', env: { MODE: 'edited', DEBUG: 'on' }, hasWideAccess: true }),
    );
    expect(listClusterDifferences(buildSnapshot({ search: 'search', env: { DEBUG: 'on' } }), objects)).toEqual([]);
  });

  test('reports a field, a missing object and a leftover', () => {
    const expected = buildSnapshot({ flags: { BETA: 'on' } });
    const actual = new Map([...buildSnapshot({ workerQueue: 'q1' }, buildForeignReader('settings'))]);
    actual.set('Deployment/web', expected.get('Deployment/web') ?? new Map());
    expect(listClusterDifferences(actual, expected)).toEqual([
      'Deployment/reports should be gone',
      'ConfigMap/flags is missing',
      'ConfigMap/worker data.QUEUE is "q1", and should be "q0"',
    ]);
  });

  test('keeps the size of a claim and of a StatefulSet', () => {
    const after = buildSnapshot({ mediaGi: 5, databaseReplicas: 2 });
    const { objects } = rollBack(buildSnapshot({ mediaGi: 1, databaseReplicas: 1 }), after);
    expect(listClusterDifferences(after, objects)).toEqual([]);
  });

  test('keeps new data and what its pods need, after a rollback and after a rejection', () => {
    const before = buildSnapshot({});
    const after = buildSnapshot({ mediaGi: 1, databaseReplicas: 1, search: 'search', hasWideAccess: true });
    const kept = ['PersistentVolumeClaim/media', 'ConfigMap/gallery', 'Deployment/gallery', 'Secret/db', 'Service/db'];
    expect(rollBack(before, after).kept).toEqual([...kept, 'StatefulSet/db']);
    expect(expectAfterRejection(before, [after, before]).kept).toEqual([...kept, 'StatefulSet/db']);
  });

  test('keeps a new ConfigMap only if somebody else wrote to it or reads it', () => {
    const flags = { BETA: 'on' };
    const listKept = (present: ClusterSnapshot) => rollBack(buildSnapshot({}), buildSnapshot({ flags }), present).kept;
    expect(listKept(buildSnapshot({ flags }))).toEqual([]);
    expect(listKept(buildSnapshot({ flags: { ...flags, OWN: 'x' } }))).toEqual(['ConfigMap/flags']);
    expect(listKept(buildSnapshot({ flags }, buildForeignReader('flags')))).toEqual(['ConfigMap/flags']);
  });

  test('reports a deleted claim, and a deleted Secret of a StatefulSet that stays', () => {
    const before = buildSnapshot({ mediaGi: 1, databaseReplicas: 1 });
    const after = new Map([...buildSnapshot({ databaseReplicas: 1 })].filter(([name]) => name !== 'Secret/db'));
    expect(listLostData(before, after).map((text) => text.split(' ')[0])).toEqual([
      'PersistentVolumeClaim/media',
      'Secret/db',
    ]);
  });
});
