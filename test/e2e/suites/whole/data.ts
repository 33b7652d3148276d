// Checks that rollbacks, recoveries, hooks and pruning never delete an object that may hold data.

import fs from 'node:fs';
import { join } from 'node:path';
import { buildDeploymentManifest, buildServiceManifest } from '../../../sandbox/manifests.ts';
import { isLeftOutOnOldest } from '../../harness/features.ts';
import { getHelmBinaryFolder, type HelmApp, type HelmCase, PROMOTED_OUTCOME, waitForCondition } from './app.ts';

const DATABASE_OBJECTS = 'pvc/uploads statefulset/db secret/db service/db';

/**
 * Reads the database objects' UIDs, their deletion timestamps and the password. A PersistentVolumeClaim that is being
 * deleted lingers with a timestamp.
 */
const readDatabaseIdentity = async (app: HelmApp): Promise<readonly string[]> => [
  await app.field(DATABASE_OBJECTS, '.items[*].metadata.uid'),
  await app.field(DATABASE_OBJECTS, '.items[*].metadata.deletionTimestamp'),
  await app.field('secret/db', '.data.password'),
];

const expectDatabaseUnchanged = async (app: HelmApp, event: string, before: readonly string[]): Promise<void> => {
  app.expectEqual(
    `the database objects and the password are unchanged after ${event}`,
    await readDatabaseIdentity(app),
    before,
  );
  const policies = await app.field(DATABASE_OBJECTS, '.items[*].metadata.annotations.helm\\.sh/resource-policy');
  app.expectEqual(`no \`helm.sh/resource-policy\` annotation from the action remains after ${event}`, policies, '');
};

const readDeploymentImage = (app: HelmApp, deployment = 'web'): Promise<string> =>
  app.field(`deployment/${deployment}`, '..image');

const runDatabaseSurvivesRollbackCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const badRun = await app.upgrade('--set tag=v2-never,database=true,jobHook=pre-upgrade', { 'ready-timeout': '15s' });
  app.expectOutcome('a bad release with a new database', badRun, 'rolled-back, canary-not-ready');
  const database = await readDatabaseIdentity(app);
  app.expectEqual("the database's four objects are kept after the rollback", database[0]?.split(' ').length, 4);
  const [command = ''] = /kubectl delete --namespace .*/.exec(badRun.summary) ?? [];
  const removed = await app.kubectl([...command.split(' ').slice(1), '--dry-run=server', '-o', 'name']);
  app.expectEqual(
    "the report's `kubectl delete` command would delete the four objects",
    removed.trim().split('\n').length,
    4,
  );

  app.expectOutcome(
    'the next release',
    await app.upgrade('--set tag=v3,database=true,jobHook=pre-upgrade'),
    PROMOTED_OUTCOME,
  );
  await expectDatabaseUnchanged(app, 'the next release', database);
  app.expectEqual(
    'a Secret key that the next release dropped is removed',
    await app.field('secret/db', '.data.BROKEN'),
    '',
  );
  const stored = await app.helm('get', 'manifest', 'shop');
  app.expectEqual("Helm's stored manifest has the same password", stored.output.includes(database[2] ?? ''), true);
  app.expectEqual(
    '`helm get hooks` still lists the migration hook',
    (await app.helm('get', 'hooks', 'shop')).output.includes('migrate'),
    true,
  );

  const rollbackRun = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', rollbackRun, PROMOTED_OUTCOME);
  app.expectEqual('stable has the first version again', await readDeploymentImage(app), 'registry.example/web:v1');
  await expectDatabaseUnchanged(app, '`command: rollback`', database);
  app.expectEqual(
    'a plain `helm upgrade` adopts the database objects',
    (await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v4,database=true')).ok,
    true,
  );
};

/** Simulates a lost runner: the action and Helm are killed together while Helm waits for the new pods. */
const killDuringHelm = async (app: HelmApp, args: string): Promise<readonly string[]> => {
  const wrapper = `#!/bin/sh\necho $$ >${app.folder}/pid\nexec ${getHelmBinaryFolder(app.major)}/helm "$@"\n`;
  fs.writeFileSync(join(app.folder, 'helm'), wrapper, { mode: 0o755 });
  const action = app.start({ helm: `upgrade shop ${app.chart} ${args}` }, { environment: { PATH: app.folder } });
  await waitForCondition('Helm has updated stable', async () => (await readDeploymentImage(app)).endsWith(':v2'));
  action.kill('SIGKILL');
  process.kill(Number(fs.readFileSync(join(app.folder, 'pid'), 'utf8')), 'SIGKILL');
  await action.done;
  app.expectEqual('the kill leaves the Helm release in pending-upgrade', await app.revisions(), [
    'deployed',
    'pending-upgrade',
  ]);
  return readDatabaseIdentity(app);
};

const SLOW_RELEASE_ARGS = '--set tag=v2,database=true,startDelay=6s --wait';

const runKilledThenRerunCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const database = await killDuringHelm(app, SLOW_RELEASE_ARGS);
  app.expectOutcome('the re-run', await app.upgrade(SLOW_RELEASE_ARGS), PROMOTED_OUTCOME);
  await expectDatabaseUnchanged(app, 'the re-run', database);
  app.expectEqual('the interrupted revision is marked as failed', await app.revisions(), [
    'superseded',
    'failed',
    'deployed',
  ]);
};

const runKilledThenSweptCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const database = await killDuringHelm(app, SLOW_RELEASE_ARGS);
  await app.start({ command: 'sweep', deployment: '', weights: '', interval: '', drain: '' }).done;
  await expectDatabaseUnchanged(app, 'a sweep', database);
  app.expectEqual('a sweep marks the pending revision as failed, without running Helm', await app.revisions(), [
    'deployed',
    'failed',
  ]);
  app.expectEqual(
    'a plain `helm upgrade` works after the sweep',
    (await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v2,database=true')).ok,
    true,
  );
};

const runHelmAtomicRollbackCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const flag = app.major === 3 ? '--atomic' : '--rollback-on-failure';
  const action = app.start({
    helm: `upgrade shop ${app.chart} --set tag=v2,database=true,worker=never ${flag} --timeout 15s`,
  });
  await waitForCondition('the canary exists', async () => (await readDeploymentImage(app, 'web-canary')) !== '');
  const database = await readDatabaseIdentity(app);
  app.expectOutcome(`a release that ${flag} undoes`, await action.done, 'rolled-back, promote-failed');
  await expectDatabaseUnchanged(app, flag, database);
  app.expectEqual('the worker that the upgrade created is deleted', await readDeploymentImage(app, 'worker'), '');
};

const runHooksKeepDataCase = async (app: HelmApp): Promise<void> => {
  const group = `${app.namespace}.example`;
  const values = `crdHook=${group},claimHook=true,jobHook=pre-upgrade+post-upgrade`;
  await app.install(values);
  await app.kubectl(
    ['create', '-f', '-'],
    JSON.stringify({ apiVersion: `${group}/v1`, kind: 'Tenant', metadata: { name: 'acme' } }),
  );
  const readData = (): Promise<string> => app.field(`tenants.${group}/acme pvc/backups`, '.items[*].metadata.uid');
  const before = await readData();
  app.expectOutcome('a release with hooks', await app.upgrade(`--set tag=v2,${values}`), PROMOTED_OUTCOME);
  app.expectEqual('the custom resource and the PersistentVolumeClaim keep their UIDs', await readData(), before);
  app.expectEqual(
    'the CRD is updated in place',
    await app.field(`crd/tenants.${group}`, '.metadata.labels.version'),
    'v2',
  );
  const hookEvents = 'events --field-selector involvedObject.name=migrate,reason=SuccessfulCreate';
  app.expectEqual(
    'a hook for two events runs twice',
    (await app.field(hookEvents, '.items[*].metadata.name')).split(' ').length,
    2,
  );
  app.expectOutcome(
    'a release without a canary',
    await app.upgrade(`--set tag=v2,flags=1,${values}`),
    PROMOTED_OUTCOME,
  );
  const rollbackRun = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('a rollback to a revision with a PersistentVolumeClaim hook', rollbackRun, PROMOTED_OUTCOME);
  app.expectEqual(
    'the custom resource and the PersistentVolumeClaim keep their UIDs after the rollback',
    await readData(),
    before,
  );
};

/** Helm runs the rollback hooks of the revision that it returns to, which the new chart may no longer have. */
const runRollbackHooksCase = async (app: HelmApp): Promise<void> => {
  await app.install('secretHook=true');
  const readSecret = (): Promise<string> => app.field('secret/token', '.metadata.uid');
  const before = await readSecret();
  const flag = app.major === 3 ? '--atomic' : '--rollback-on-failure';
  const undoneRun = await app.upgrade(`--set tag=v2,worker=never ${flag} --timeout 15s`);
  app.expectOutcome(`a release that ${flag} undoes`, undoneRun, 'rolled-back, promote-failed');
  app.expectEqual(`the hook's Secret keeps its UID after ${flag}`, await readSecret(), before);

  const goodRun = await app.upgrade(`--set tag=v3,jobHook=post-upgrade ${flag}`);
  app.expectOutcome('a good release', goodRun, PROMOTED_OUTCOME);
  app.expectEqual("the good release's post-upgrade hook ran", await app.field('job/migrate', '.status.succeeded'), '1');
  const rollbackRun = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', rollbackRun, PROMOTED_OUTCOME);
  app.expectEqual("the hook's Secret keeps its UID after `command: rollback`", await readSecret(), before);
};

const runAdoptedObjectCase = async (app: HelmApp): Promise<void> => {
  await app.install();
  const configMap = (await app.helm('template', app.chart, '--set', 'flags=1')).output
    .split('---')
    .find((document) => document.includes('kind: ConfigMap'));
  const name = (await app.kubectl(['create', '-f', '-', '-o', 'name'], configMap)).trim();
  const before = await app.field(name, '.metadata.uid');
  app.expectOutcome('a release', await app.upgrade('--set tag=v2,flags=1 --take-ownership'), PROMOTED_OUTCOME);
  const rollbackRun = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', rollbackRun, PROMOTED_OUTCOME);
  app.expectEqual('the ConfigMap that the release adopted stays', await app.field(name, '.metadata.uid'), before);
};

const runPruneCase = async (app: HelmApp): Promise<void> => {
  if (isLeftOutOnOldest(app.context.claims, 'prune', 'persistentVolumeClaimRetentionPolicy')) return;
  const renderChart = async (tag: string): Promise<string> =>
    (await app.helm('template', app.chart, '--set', `tag=${tag}`)).output;
  await app.kubectl(['apply', '-f', '-'], await renderChart('v1'));
  await app.route('web');
  const buildMetadata = (name: string, part: string): object => ({ name, labels: { part } });
  const buildConfigMap = (name: string, part: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: buildMetadata(name, part),
  });
  const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const database = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: buildMetadata('db', 'web'),
    spec: {
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      selector: { matchLabels: { app: 'db' } },
      template: {
        metadata: { labels: { app: 'db' } },
        spec: { containers: [{ name: 'db', image: 'registry.example/postgres:17' }] },
      },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    },
  };
  const apply = (...items: readonly object[]): Promise<string> =>
    app.kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await apply(buildConfigMap('old', 'web'), buildConfigMap('moved', 'web'), database);

  const action = app.start(
    { apply: 'app.yaml', prune: 'part=web', interval: '5s' },
    { files: { 'app.yaml': await renderChart('v2') } },
  );
  await waitForCondition('the canary exists', async () => (await readDeploymentImage(app, 'web-canary')) !== '');
  await apply(buildConfigMap('moved', 'cart'));
  app.expectOutcome('a release with `prune`', await action.done, PROMOTED_OUTCOME);
  const remainingNames = await app.field(
    'configmap/old configmap/moved statefulset/db pvc/data-db-0',
    '.items[*].metadata.name',
  );
  app.expectEqual(
    'only the ConfigMap that still has the `prune` label is deleted',
    remainingNames,
    'moved db data-db-0',
  );
};

const runConcurrentUpgradesCase = async (app: HelmApp): Promise<void> => {
  await app.install('deployments={web,cart}');
  await app.route('cart');
  const args = '--set deployments={web,cart},tag=v2 --set flags=1';
  const runs = await Promise.all(['web', 'cart'].map((deployment) => app.upgrade(args, { deployment })));
  app.expectEqual(
    'of two concurrent runs on one Helm release, one promotes and the other reports that its version is already live',
    runs
      .map(({ outputs }) => `${outputs['status']} ${outputs['result']?.includes('released-without-canary')}`)
      .toSorted(),
    ['promoted false', 'rejected true'],
  );
  app.expectEqual('the two runs create only one Helm revision', await app.revisions(), ['superseded', 'deployed']);
};

const runCrdRollbackCase = async (app: HelmApp): Promise<void> => {
  const group = `${app.namespace}.example`;
  const buildFiles = (tag: string, properties: object): string => {
    const openAPIV3Schema = { type: 'object', properties };
    const crd = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `widgets.${group}` },
      spec: {
        ...{ group, scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' } },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
      },
    };
    const manifests = [buildDeploymentManifest('web', tag), buildServiceManifest('web')];
    const items = [crd, ...manifests.map((object) => ({ ...object, metadata: { name: 'web' } }))];
    return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  };
  const text = { type: 'string' };
  await app.kubectl(['apply', '-f', '-'], buildFiles('v1', { size: text }));
  await app.route('web');
  const files = { 'app.json': buildFiles('v2', { size: text, colour: text }) };
  app.expectOutcome(
    'a release with a new CRD field',
    await app.start({ apply: 'app.json' }, { files }).done,
    PROMOTED_OUTCOME,
  );
  const widget = { apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: 'own' }, colour: 'blue' };
  await app.kubectl(['create', '-f', '-'], JSON.stringify(widget));

  const rollback = await app.start({ command: 'rollback', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', rollback, PROMOTED_OUTCOME);
  app.expectEqual(
    "an object keeps its data in the CRD's new field",
    await app.field(`widgets.${group}/own`, '.colour'),
    'blue',
  );
};

export const DATA_SAFETY_CASES: readonly HelmCase[] = [
  { name: 'killed', short: [3], play: runKilledThenRerunCase },
  { name: 'database', short: [3, 4], play: runDatabaseSurvivesRollbackCase },
  { name: 'swept', short: [], play: runKilledThenSweptCase },
  { name: 'atomic', short: [4], play: runHelmAtomicRollbackCase },
  { name: 'hooks', short: [4], play: runHooksKeepDataCase },
  { name: 'rollback-hooks', short: [], play: runRollbackHooksCase },
  { name: 'adopted', short: [], play: runAdoptedObjectCase },
  { name: 'crd', short: [4], only: 4, play: runCrdRollbackCase },
  { name: 'turns', short: [3], play: runConcurrentUpgradesCase },
  { name: 'prune', short: [3], only: 3, play: runPruneCase },
];
