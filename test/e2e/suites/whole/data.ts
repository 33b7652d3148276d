// No rollback, recovery, hook or pruning deletes what may hold data.
import fs from 'node:fs';
import { join } from 'node:path';
import { type App, type Case, helmFolder, PROMOTED, waitUntil } from './app.ts';

const DATABASE = 'pvc/uploads statefulset/db secret/db service/db';

/** The UIDs and the password. A claim that is being deleted lingers, with a timestamp. */
const readDatabase = async (app: App): Promise<readonly string[]> => [
  await app.field(DATABASE, '.items[*].metadata.uid'),
  await app.field(DATABASE, '.items[*].metadata.deletionTimestamp'),
  await app.field('secret/db', '.data.password'),
];

const expectDatabase = async (app: App, after: string, before: readonly string[]): Promise<void> => {
  app.same(`the database and its password are as before after ${after}`, await readDatabase(app), before);
  const policies = await app.field(DATABASE, '.items[*].metadata.annotations.helm\\.sh/resource-policy');
  app.same(`no \`keep\` of the action's is left after ${after}`, policies, '');
};

const readImage = (app: App, deployment = 'web'): Promise<string> => app.field(`deployment/${deployment}`, '..image');

const rolledBackThenAdopted = async (app: App): Promise<void> => {
  await app.install();
  const bad = await app.upgrade('--set tag=v2-never,database=true,jobHook=pre-upgrade', { 'ready-timeout': '15s' });
  app.expectOutcome('a bad release with a new database', bad, 'rolled-back, canary-not-ready');
  const database = await readDatabase(app);
  app.same('its four objects stay', database[0]?.split(' ').length, 4);
  const [command = ''] = /kubectl delete --namespace .*/.exec(bad.summary) ?? [];
  const removed = await app.kubectl([...command.split(' ').slice(1), '--dry-run=server', '-o', 'name']);
  app.same('the command in the report would remove them', removed.trim().split('\n').length, 4);

  app.expectOutcome('the next release', await app.upgrade('--set tag=v3,database=true,jobHook=pre-upgrade'), PROMOTED);
  await expectDatabase(app, 'the next release', database);
  app.same('a key that the fix removed is gone', await app.field('secret/db', '.data.BROKEN'), '');
  const stored = await app.helm('get', 'manifest', 'shop');
  app.same("Helm's revision has that password too", stored.output.includes(database[2] ?? ''), true);
  app.same('Helm still has the hook', (await app.helm('get', 'hooks', 'shop')).output.includes('migrate'), true);

  const back = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', back, PROMOTED);
  app.same('stable has the first version again', await readImage(app), 'registry.example/web:v1');
  await expectDatabase(app, '`command: rollback`', database);
  app.same(
    'a plain upgrade adopts it',
    (await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v4,database=true')).ok,
    true,
  );
};

/** The machine is lost: the action and Helm die together, while Helm waits for the new pods. */
const killDuringHelm = async (app: App, args: string): Promise<readonly string[]> => {
  const wrapper = `#!/bin/sh\necho $$ >${app.folder}/pid\nexec ${helmFolder(app.major)}/helm "$@"\n`;
  fs.writeFileSync(join(app.folder, 'helm'), wrapper, { mode: 0o755 });
  const action = app.start({ helm: `upgrade shop ${app.chart} ${args}` }, { environment: { PATH: app.folder } });
  await waitUntil('Helm has updated stable', async () => (await readImage(app)).endsWith(':v2'));
  action.kill('SIGKILL');
  process.kill(Number(fs.readFileSync(join(app.folder, 'pid'), 'utf8')), 'SIGKILL');
  await action.done;
  app.same('the kill leaves the release pending', await app.revisions(), ['deployed', 'pending-upgrade']);
  return readDatabase(app);
};

const SLOW_RELEASE = '--set tag=v2,database=true,startDelay=6s --wait';

const killedThenRun = async (app: App): Promise<void> => {
  await app.install();
  const database = await killDuringHelm(app, SLOW_RELEASE);
  app.expectOutcome('the re-run', await app.upgrade(SLOW_RELEASE), PROMOTED);
  await expectDatabase(app, 'the re-run', database);
  app.same('the interrupted revision has failed', await app.revisions(), ['superseded', 'failed', 'deployed']);
};

const killedThenSwept = async (app: App): Promise<void> => {
  await app.install();
  const database = await killDuringHelm(app, SLOW_RELEASE);
  await app.start({ command: 'sweep', deployment: '', weights: '', interval: '', drain: '' }).done;
  await expectDatabase(app, 'a sweep', database);
  app.same('a sweep without Helm unblocks the release', await app.revisions(), ['deployed', 'failed']);
  app.same(
    'a plain upgrade works',
    (await app.helm('upgrade', 'shop', app.chart, '--set', 'tag=v2,database=true')).ok,
    true,
  );
};

const undoneByHelm = async (app: App): Promise<void> => {
  await app.install();
  const flag = app.major === 3 ? '--atomic' : '--rollback-on-failure';
  const action = app.start({
    helm: `upgrade shop ${app.chart} --set tag=v2,database=true,worker=never ${flag} --timeout 15s`,
  });
  await waitUntil('the canary exists', async () => (await readImage(app, 'web-canary')) !== '');
  const database = await readDatabase(app);
  app.expectOutcome(`a release that ${flag} undoes`, await action.done, 'rolled-back, promote-failed');
  await expectDatabase(app, flag, database);
  app.same('the worker that the upgrade created is gone', await readImage(app, 'worker'), '');
};

const hooks = async (app: App): Promise<void> => {
  const group = `${app.namespace}.example`;
  const values = `crdHook=${group},claimHook=true,jobHook=pre-upgrade+post-upgrade`;
  await app.install(values);
  await app.kubectl(
    ['create', '-f', '-'],
    JSON.stringify({ apiVersion: `${group}/v1`, kind: 'Tenant', metadata: { name: 'acme' } }),
  );
  const readData = (): Promise<string> => app.field(`tenants.${group}/acme pvc/backups`, '.items[*].metadata.uid');
  const before = await readData();
  app.expectOutcome('a release with hooks', await app.upgrade(`--set tag=v2,${values}`), PROMOTED);
  app.same('the custom resource and the claim are the same objects', await readData(), before);
  app.same('the CRD is updated in place', await app.field(`crd/tenants.${group}`, '.metadata.labels.version'), 'v2');
  const created = 'events --field-selector involvedObject.name=migrate,reason=SuccessfulCreate';
  app.same(
    'a hook for two events runs twice',
    (await app.field(created, '.items[*].metadata.name')).split(' ').length,
    2,
  );
  app.expectOutcome('a release without a canary', await app.upgrade(`--set tag=v2,flags=1,${values}`), PROMOTED);
  const back = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('a rollback with the claim as its hook', back, PROMOTED);
  app.same('they are still the same objects', await readData(), before);
};

/** Helm runs the rollback hooks of the revision that it returns to, which the new chart may no longer have. */
const rollbackHooks = async (app: App): Promise<void> => {
  await app.install('secretHook=true');
  const readSecret = (): Promise<string> => app.field('secret/token', '.metadata.uid');
  const before = await readSecret();
  const flag = app.major === 3 ? '--atomic' : '--rollback-on-failure';
  const undone = await app.upgrade(`--set tag=v2,worker=never ${flag} --timeout 15s`);
  app.expectOutcome(`a release that ${flag} undoes`, undone, 'rolled-back, promote-failed');
  app.same(`the hook is the same Secret after ${flag}`, await readSecret(), before);

  const good = await app.upgrade(`--set tag=v3,jobHook=post-upgrade ${flag}`);
  app.expectOutcome('a good release', good, PROMOTED);
  app.same('its post-upgrade hook ran', await app.field('job/migrate', '.status.succeeded'), '1');
  const back = await app.start({ command: 'rollback', helm: 'upgrade shop', 'skip-analysis': 'true' }).done;
  app.expectOutcome('`command: rollback`', back, PROMOTED);
  app.same('the hook is the same Secret after `command: rollback`', await readSecret(), before);
};

const pruning = async (app: App): Promise<void> => {
  const rendered = async (tag: string): Promise<string> =>
    (await app.helm('template', app.chart, '--set', `tag=${tag}`)).output;
  await app.kubectl(['apply', '-f', '-'], await rendered('v1'));
  await app.route('web');
  const labelled = (name: string, part: string): object => ({ name, labels: { part } });
  const configMap = (name: string, part: string): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: labelled(name, part),
  });
  const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const database = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: labelled('db', 'web'),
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
  await apply(configMap('old', 'web'), configMap('moved', 'web'), database);

  const action = app.start(
    { apply: 'app.yaml', prune: 'part=web', interval: '5s' },
    { files: { 'app.yaml': await rendered('v2') } },
  );
  await waitUntil('the canary exists', async () => (await readImage(app, 'web-canary')) !== '');
  await apply(configMap('moved', 'cart'));
  app.expectOutcome('a release with `prune`', await action.done, PROMOTED);
  const left = await app.field('configmap/old configmap/moved statefulset/db pvc/data-db-0', '.items[*].metadata.name');
  app.same('only the ConfigMap that still has the label is gone', left, 'moved db data-db-0');
};

const turns = async (app: App): Promise<void> => {
  await app.install('deployments={web,cart}');
  await app.route('cart');
  const args = '--set deployments={web,cart},tag=v2 --set flags=1';
  const runs = await Promise.all(['web', 'cart'].map((deployment) => app.upgrade(args, { deployment })));
  app.same('two runs at once take turns', runs.map(({ outputs }) => outputs['status']).toSorted(), [
    'promoted',
    'unchanged',
  ]);
  app.same('they make one revision', await app.revisions(), ['superseded', 'deployed']);
};

export const DATA_CASES: readonly Case[] = [
  { name: 'killed', short: [3], play: killedThenRun },
  { name: 'database', short: [3, 4], play: rolledBackThenAdopted },
  { name: 'swept', short: [], play: killedThenSwept },
  { name: 'atomic', short: [4], play: undoneByHelm },
  { name: 'hooks', short: [4], play: hooks },
  { name: 'rollback-hooks', short: [], play: rollbackHooks },
  { name: 'turns', short: [3], play: turns },
  { name: 'prune', short: [3], only: 3, play: pruning },
];
