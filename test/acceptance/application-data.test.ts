// Whole releases that must not lose data. The e2e suite `whole` has the worst of them with the real Helm.
import { describe, expect, test } from 'vitest';
import { NEW_DATA } from '../sandbox/application.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { ERRORS_METRIC } from '../sandbox/shop.ts';
import { expectFinding } from './findings.ts';
import { BAD, GOOD } from './shop.ts';
import { expectStatus, give, stateOf } from './steering.ts';
import { expectNothingLeft, inWholeShop, type Whole } from './whole.ts';

const readData = ({ cluster }: Whole) =>
  NEW_DATA.map(({ kind, metadata }) => cluster.get('v1', kind, 'shop', metadata.name)?.metadata);

const readUids = (shop: Whole) => readData(shop).map((metadata) => metadata?.uid ?? 'deleted');

const listAnnotations = (shop: Whole) => readData(shop).flatMap((metadata) => Object.keys(metadata?.annotations ?? {}));

/** Returns the UIDs with which the objects were first created. */
const addData = (shop: Whole): readonly string[] => {
  const created: string[] = [];
  shop.app.edit = (objects) => [...NEW_DATA, ...objects];
  shop.cluster.context.store.listeners.add(({ object: { kind, metadata } }) => {
    const index = NEW_DATA.findIndex((data) => data.kind === kind && data.metadata.name === metadata.name);
    if (index >= 0) created[index] ??= metadata.uid ?? '';
  });
  return created;
};

const dieDuringHelm = async (shop: Whole): Promise<void> => {
  const die = new AbortController();
  shop.cluster.context.store.listeners.add(({ object }) => {
    if (object.kind === 'Deployment' && shop.app.helm?.history.at(-1)?.status === 'pending-upgrade') die.abort();
  });
  expect((await shop.deploy(GOOD, {}, { die: die.signal })).signal).toBe('SIGKILL');
};

const statuses = ({ app }: Whole) => app.helm?.history.map(({ status }) => status);

describe.concurrent.each(['apply', 'helm'] as const)('the new claim and Secret of a release by %s', (form) => {
  test('stay after a rollback, are adopted by the next release, and stay after `command: rollback`', () =>
    inWholeShop(form, async (shop) => {
      const created = addData(shop);
      const bad = await shop.deploy(BAD, { metrics: ERRORS_METRIC, interval: '30s' });
      expectStatus(bad, 'rolled-back', 'metric-failed', 1);
      expect(bad.summary).toContain('kubectl delete --namespace shop persistentvolumeclaim/uploads secret/db');

      expectStatus(await shop.deploy(GOOD), 'promoted', 'completed', 0);
      expect(listAnnotations(shop)).not.toContain('canary-rollout.github.io/created-by');

      const back = await shop.deploy(GOOD, { command: 'rollback' });
      expectStatus(back, 'promoted', 'completed', 0);
      expectFinding(back, 'rollback-incomplete', 'warning', 'PersistentVolumeClaim uploads');
      expect(readUids(shop)).toEqual(created);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
      expectNothingLeft(shop, ['db', 'mail']);
    }));

  test('are updated before the canary if an earlier attempt left them', () =>
    inWholeShop(form, async (shop) => {
      addData(shop);
      await shop.deploy(`${GOOD}-broken-migration`);
      const fixed = { ...NEW_DATA[1], data: { token: btoa('another-password') } } as KubeObject;
      shop.app.edit = (objects) => [fixed, ...objects];

      expectStatus(await shop.deploy(GOOD, { weights: '20, 50', until: '20' }), 'paused', 'paused', 0);
      expect(shop.cluster.get('v1', 'Secret', 'shop', 'db')?.['data']).toEqual(fixed['data']);
    }));
});

describe.concurrent('the new claim and Secret of a Helm release', () => {
  test('stay when `--atomic` undoes the upgrade', () =>
    inWholeShop('helm', async (shop) => {
      const created = addData(shop);
      Object.assign(shop.app.helm ?? {}, { failure: 'timed out' });

      expectStatus(await shop.deploy(GOOD), 'rolled-back', 'promote-failed', 1);
      expect(readUids(shop)).toEqual(created);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('stay when `abort` undoes a halted promotion', () =>
    inWholeShop('helm', async (shop) => {
      const created = addData(shop);
      shop.cluster.context.store.listeners.add(() => {
        if (stateOf(shop)?.stage.name === 'update-stable') shop.cluster.movedImages.set(GOOD, 'pushed again');
      });
      expect((await shop.deploy(GOOD)).outputs['status']).toBe('halted');

      await shop.deploy(GOOD, { command: 'abort' });
      expect(shop.app.helm?.history.at(-1)).toMatchObject({ status: 'deployed', description: 'Rollback to 1' });
      expect(readUids(shop)).toEqual(created);
    }));

  test('stay when the runner dies during Helm, and the job is run again', () =>
    inWholeShop('helm', async (shop) => {
      const created = addData(shop);
      await dieDuringHelm(shop);

      expectStatus(await shop.deploy(GOOD), 'promoted', 'completed', 0);
      expect(statuses(shop)).toEqual(['superseded', 'failed', 'deployed']);
      expect(readUids(shop)).toEqual(created);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('stay when a sweep without Helm unblocks the release', () =>
    inWholeShop('helm', async (shop) => {
      const created = addData(shop);
      await dieDuringHelm(shop);
      await give(shop, 'sweep', { deployment: '' });

      expect(shop.cluster.get('v1', 'Secret', 'shop', 'sh.helm.release.v1.shop.v2')?.metadata.labels).toMatchObject({
        status: 'failed',
      });
      expect(readUids(shop)).toEqual(created);
      expect(listAnnotations(shop)).not.toContain('helm.sh/resource-policy');
    }));

  test('a sweep that may not read Secrets says how to unblock the release', () =>
    inWholeShop('helm', async (shop) => {
      await dieDuringHelm(shop);
      shop.cluster.faults.push({
        matches: ({ name }) => name.startsWith('sh.helm'),
        answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'forbidden' },
      });
      const swept = await give(shop, 'sweep', { deployment: '' });

      expect(swept.code).toBe(1);
      expect(swept.summary).toContain('kubectl delete secret sh.helm.release.v1.shop.v2');
    }));
});

describe.concurrent('a migration', () => {
  const buildJob = (annotations = {}) => ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'migrate', namespace: 'shop', annotations },
    spec: {
      template: {
        spec: { restartPolicy: 'Never', containers: [{ name: 'migrate', image: 'registry.example/cart:1' }] },
      },
    },
  });

  test('does not take the success of another Job of its name for its own', () =>
    inWholeShop('followers', async (shop) => {
      const deployed = shop.deploy(`${GOOD}-broken-migration`);
      await shop.until('the Job', () => shop.app.migrations.length === 1);
      shop.cluster.delete('batch/v1', 'Job', 'shop', 'migrate');
      shop.cluster.apply([buildJob()]);

      expectStatus(await deployed, 'rolled-back', 'migration-failed', 1);
    }));

  test('is not replaced if its hook policy would not let Helm replace it', () =>
    inWholeShop('helm', async (shop) => {
      const hook = buildJob({ 'helm.sh/hook': 'pre-upgrade', 'helm.sh/hook-delete-policy': 'hook-failed' });
      shop.app.edit = (objects) => [...objects.filter(({ kind }) => kind !== 'Job'), hook as KubeObject];
      await shop.deploy(GOOD);

      expectStatus(await shop.deploy(`${GOOD}-next`), 'rolled-back', 'migration-failed', 1);
      expect(shop.app.migrations).toHaveLength(1);
    }));
});

test('`prune` keeps the owner of a volume claim, and a kind that kubectl would not prune', () =>
  inWholeShop('apply', async (shop) => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': '{"metadata":{}}' };
    const metadata = { name: 'old', namespace: 'shop', labels: { part: 'shop' }, annotations };
    const account = { apiVersion: 'v1', kind: 'ServiceAccount' };
    shop.cluster.apply([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata },
      { ...account, metadata },
    ]);
    const owner = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      name: 'old',
      uid: shop.object('ConfigMap', 'old').metadata.uid,
    };
    shop.cluster.apply([
      { ...NEW_DATA[0], metadata: { name: 'uploads', namespace: 'shop', ownerReferences: [owner] } },
    ]);
    shop.app.edit = (objects) => [...objects, { ...account, metadata: { name: 'web' } }];
    const release = await shop.deploy(GOOD, { prune: 'part=shop' });

    expectStatus(release, 'promoted', 'completed', 0);
    expectFinding(release, 'prune-keeps-object', 'warning', 'ConfigMap old');
    expectFinding(release, 'prune-keeps-object', 'warning', 'ServiceAccount old');
    expect(shop.cluster.writes().filter(({ verb, name }) => verb === 'delete' && name === 'old')).toEqual([]);
  }));

test('every delete of a whole release names a UID and is logged', () =>
  inWholeShop('apply', async (shop) => {
    await shop.deploy(GOOD);
    const before = shop.cluster.writes().length;
    const release = await shop.deploy(`${GOOD}-next`);
    const deletes = shop.cluster
      .writes()
      .slice(before)
      .filter(({ verb }) => verb === 'delete');

    expect(deletes.map(({ resource }) => resource)).toEqual(
      expect.arrayContaining(['jobs', 'secrets', 'deployments', 'leases']),
    );
    for (const { body, name, resource } of deletes) {
      expect(body).toMatchObject({ preconditions: { uid: expect.stringMatching(/./) } });
      expect(release.stdout, `${resource} ${name}`).toMatch(new RegExp(`Delet(ed|ing) .*${name}`));
    }
  }));
