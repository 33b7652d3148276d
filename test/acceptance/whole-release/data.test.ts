// Tests that whole releases do not lose data. The e2e suite `whole` runs the riskiest cases with real Helm.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { NEW_DATA_OBJECTS } from '../../sandbox/released-app.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, readSavedState, runCommandJob } from '../harness/rollout-control.ts';
import { BAD_IMAGE, GOOD_IMAGE } from '../harness/shop.ts';
import {
  expectWholeReleaseCleanedUp,
  inWholeReleaseShop,
  type WholeReleaseShop,
} from '../harness/whole-release-shop.ts';

const readDataObjectMetadata = ({ cluster }: WholeReleaseShop) =>
  NEW_DATA_OBJECTS.map(({ kind, metadata }) => cluster.get('v1', kind, 'shop', metadata.name)?.metadata);

const readUids = (shop: WholeReleaseShop) => readDataObjectMetadata(shop).map((metadata) => metadata?.uid ?? 'deleted');

const listAnnotations = (shop: WholeReleaseShop) =>
  readDataObjectMetadata(shop).flatMap((metadata) => Object.keys(metadata?.annotations ?? {}));

/** Adds a PVC and a Secret to the release. Returns the UIDs with which they are first created. */
const addDataObjects = (shop: WholeReleaseShop): readonly string[] => {
  const createdUids: string[] = [];
  shop.app.edit = (objects) => [...NEW_DATA_OBJECTS, ...objects];
  shop.cluster.context.store.listeners.add(({ object: { kind, metadata } }) => {
    const index = NEW_DATA_OBJECTS.findIndex((data) => data.kind === kind && data.metadata.name === metadata.name);
    if (index >= 0) createdUids[index] ??= metadata.uid ?? '';
  });
  return createdUids;
};

const killRunnerDuringHelm = async (shop: WholeReleaseShop): Promise<void> => {
  const die = new AbortController();
  shop.cluster.context.store.listeners.add(({ object }) => {
    if (object.kind === 'Deployment' && shop.app.helm?.history.at(-1)?.status === 'pending-upgrade') die.abort();
  });
  expect((await shop.deploy(GOOD_IMAGE, {}, { die: die.signal })).signal).toBe('SIGKILL');
};

const listHelmStatuses = ({ app }: WholeReleaseShop) => app.helm?.history.map(({ status }) => status);

describe.concurrent.each(['apply', 'helm'] as const)('a new PVC and Secret in a release with %s', (mode) => {
  test('keeps a new PVC and Secret through a rollback, the next release and `command: rollback`', () =>
    inWholeReleaseShop(mode, async (shop) => {
      const createdUids = addDataObjects(shop);
      const bad = await shop.deploy(BAD_IMAGE, { metrics: ERRORS_METRIC, interval: '30s' });
      expectStatus(bad, 'rolled-back', 'metric-failed', 1);
      expect(bad.summary).toContain('kubectl delete --namespace shop persistentvolumeclaim/uploads secret/db');

      expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
      expect(listAnnotations(shop)).not.toContain('canary-rollout.github.io/created-by');

      const rollback = await shop.deploy(GOOD_IMAGE, { command: 'rollback' });
      expectStatus(rollback, 'promoted', 'completed', 0);
      expectFinding(rollback, 'rollback-incomplete', 'warning', 'PersistentVolumeClaim uploads');
      expect(readUids(shop)).toEqual(createdUids);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
      expectWholeReleaseCleanedUp(shop, ['db', 'mail']);
    }));
});

test('updates a Secret left by an earlier attempt before the canary starts', () =>
  inWholeReleaseShop('helm', async (shop) => {
    addDataObjects(shop);
    await shop.deploy(`${GOOD_IMAGE}-broken-migration`);
    const fixedSecret = { ...NEW_DATA_OBJECTS[1], data: { token: btoa('another-password') } } as KubeObject;
    shop.app.edit = (objects) => [fixedSecret, ...objects];

    expectStatus(await shop.deploy(GOOD_IMAGE, { weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
    expect(shop.cluster.get('v1', 'Secret', 'shop', 'db')?.['data']).toEqual(fixedSecret['data']);
  }));

describe.concurrent('a new PVC and Secret in a Helm release', () => {
  test('keeps a new PVC and Secret when `--atomic` undoes the upgrade', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const createdUids = addDataObjects(shop);
      Object.assign(shop.app.helm ?? {}, { failure: 'timed out' });

      expectStatus(await shop.deploy(GOOD_IMAGE), 'rolled-back', 'promote-failed', 1);
      expect(readUids(shop)).toEqual(createdUids);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('keeps a new PVC and Secret when `abort` undoes a halted promotion', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const createdUids = addDataObjects(shop);
      shop.cluster.context.store.listeners.add(() => {
        if (readSavedState(shop)?.stage.name === 'update-stable')
          shop.cluster.movedImages.set(GOOD_IMAGE, 'pushed again');
      });
      expect((await shop.deploy(GOOD_IMAGE)).outputs['status']).toBe('halted');

      await shop.deploy(GOOD_IMAGE, { command: 'abort' });
      expect(shop.app.helm?.history.at(-1)).toMatchObject({ status: 'deployed', description: 'Rollback to 1' });
      expect(readUids(shop)).toEqual(createdUids);
    }));

  test('keeps a new PVC and Secret when the runner dies during Helm and the job is re-run', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const createdUids = addDataObjects(shop);
      await killRunnerDuringHelm(shop);

      expectStatus(await shop.deploy(GOOD_IMAGE), 'promoted', 'completed', 0);
      expect(listHelmStatuses(shop)).toEqual(['superseded', 'failed', 'deployed']);
      expect(readUids(shop)).toEqual(createdUids);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('keeps a new PVC and Secret when a sweep without Helm unblocks the release', () =>
    inWholeReleaseShop('helm', async (shop) => {
      const createdUids = addDataObjects(shop);
      await killRunnerDuringHelm(shop);
      await runCommandJob(shop, 'sweep', { deployment: '' });

      expect(shop.cluster.get('v1', 'Secret', 'shop', 'sh.helm.release.v1.shop.v2')?.metadata.labels).toMatchObject({
        status: 'failed',
      });
      expect(readUids(shop)).toEqual(createdUids);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('a sweep without permission to read Secrets reports how to unblock the Helm release', () =>
    inWholeReleaseShop('helm', async (shop) => {
      await killRunnerDuringHelm(shop);
      shop.cluster.faults.push({
        matches: ({ name }) => name.startsWith('sh.helm'),
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'forbidden' },
      });
      const sweep = await runCommandJob(shop, 'sweep', { deployment: '' });

      expect(sweep.code).toBe(1);
      expect(sweep.summary).toContain('kubectl delete secret sh.helm.release.v1.shop.v2');
    }));
});

test('`prune` keeps the owner of a PVC, and any kind that kubectl would not prune', () =>
  inWholeReleaseShop('apply', async (shop) => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"metadata":{}}' };
    const metadata = { name: 'old', namespace: 'shop', labels: { part: 'shop' }, annotations };
    const serviceAccount = { apiVersion: 'v1', kind: 'ServiceAccount' };
    shop.cluster.apply([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata },
      { ...serviceAccount, metadata },
    ]);
    const owner = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: 'old',
      uid: shop.object('ConfigMap', 'old').metadata.uid,
    };
    shop.cluster.apply([
      { ...NEW_DATA_OBJECTS[0], metadata: { name: 'uploads', namespace: 'shop', ownerReferences: [owner] } },
    ]);
    shop.app.edit = (objects) => [...objects, { ...serviceAccount, metadata: { name: 'web' } }];
    const release = await shop.deploy(GOOD_IMAGE, { prune: 'part=shop' });

    expectStatus(release, 'promoted', 'completed', 0);
    expectFinding(release, 'prune-keeps-object', 'warning', 'ConfigMap old');
    expectFinding(release, 'prune-keeps-object', 'warning', 'ServiceAccount old');
    expect(shop.cluster.writes().filter(({ verb, name }) => verb === 'delete' && name === 'old')).toEqual([]);
  }));

test('every delete in a whole release has a UID precondition and is logged', () =>
  inWholeReleaseShop('apply', async (shop) => {
    await shop.deploy(GOOD_IMAGE);
    const writeCount = shop.cluster.writes().length;
    const release = await shop.deploy(`${GOOD_IMAGE}-next`);
    const deletes = shop.cluster
      .writes()
      .slice(writeCount)
      .filter(({ verb }) => verb === 'delete');

    expect(deletes.map(({ resource }) => resource)).toEqual(
      expect.arrayContaining(['jobs', 'secrets', 'deployments', 'leases']),
    );
    for (const { body, name, resource } of deletes) {
      expect(body).toMatchObject({ preconditions: { uid: expect.stringMatching(/./) } });
      expect(release.stdout, `${resource} ${name}`).toMatch(new RegExp(`Delet(ed|ing) .*${name}`));
    }
  }));
