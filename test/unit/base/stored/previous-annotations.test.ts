import { expect, test } from 'vitest';
import { DEPLOYMENT, type KubeObject, SECRET } from '../../../../src/base/kube/objects.ts';
import { createObjectRef } from '../../../../src/base/kube/refs.ts';
import { readPreviousManifest } from '../../../../src/base/stored/upgrade/previous-annotations.ts';
import { parseReleaseRecord } from '../../../../src/releases/whole-release/objects/record.ts';
import { createFakeCluster } from '../../../fakes/cluster.ts';
import { readReleasedSnapshot } from '../../../released/snapshot.ts';

const objects = readReleasedSnapshot('db1b7385', 'group-promoted').objects as readonly KubeObject[];
const getObject = (kind: string, name: string): KubeObject =>
  objects.find((object) => object.kind === kind && object.metadata.name === name) ?? expect.fail(name);
const record = parseReleaseRecord(getObject('Deployment', 'api')) ?? expect.fail('no release record');
const KEY_SECRET = getObject('Secret', 'web-rollback-key');

/** Reads the ConfigMap's previous data for a rollback of `api`, which has a key of its own from another release. */
const readPreviousSettings = async (release: Parameters<typeof readPreviousManifest>[2]): Promise<unknown> => {
  const cluster = createFakeCluster();
  const otherKey = { ...KEY_SECRET, data: { key: Buffer.alloc(32).toString('base64') } };
  cluster.put(createObjectRef(SECRET, 'shop', 'web-rollback-key'), KEY_SECRET);
  cluster.put(createObjectRef(SECRET, 'shop', 'api-rollback-key'), otherKey);
  const stable = createObjectRef(DEPLOYMENT, 'shop', 'api');
  const previous = await readPreviousManifest(cluster, stable, release, getObject('ConfigMap', 'settings'));
  return previous.kind === 'ok' ? (previous.value?.['data'] ?? null) : expect.fail(previous.message);
};

test.each([
  ['names', { digest: record.digest, group: record.group ?? [], changes: [] }],
  ['changed', { digest: record.digest, changes: record.changes }],
])(
  'the annotations of version 1.0.0 open with the key of another Deployment that the release %s',
  async (_, release) => {
    expect(await readPreviousSettings(release)).toEqual({ MODE: '1' });
  },
);

test('the annotations of version 1.0.0 count as absent with a wrong key', async () => {
  expect(await readPreviousSettings({ digest: record.digest, changes: [] })).toBeNull();
});
