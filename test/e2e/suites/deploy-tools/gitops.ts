// Plays the workflows of docs/guides/gitops.md and until-promotion.md, the same way under Argo CD and under Flux.

import { stringify } from 'yaml';
import { readAuditEvents, selectWriteEvents } from '../../harness/audit.ts';
import { annotateStateWithCommand } from '../../harness/command.ts';
import { getArrayAtPath, getNumberAtPath, getStringAtPath } from '../../harness/json.ts';
import { apiPaths } from '../../harness/kube.ts';
import { buildAppHttpRoute, buildHttpService } from '../../harness/objects.ts';
import { watchWeights } from '../../harness/weight-watch.ts';
import { MANIFESTS_FOLDER, type StartSync, type Sync } from './sync.ts';
import { buildConfigFile, getImageTag, type Strings, type Team } from './team.ts';
import { completeSteps, GITOPS_GUIDE, type RunOptions, readGuideBlock, readGuideJobs, Workflow } from './workflow.ts';

const APP = 'checkout';
const ROLLED_BACK = 'rolled-back (metric-failed)';

interface AppVersion {
  readonly tag: string;
  readonly env: Strings;
  readonly configMaps: Readonly<Record<string, Strings>>;
}

const FIRST_VERSION: AppVersion = {
  tag: '1.0',
  env: { REGION: 'eu', LEGACY: 'kept' },
  configMaps: { settings: { CACHE: 'small' } },
};

const listVariables = ({ env, configMaps }: AppVersion): Strings =>
  Object.assign({}, ...Object.values(configMaps), env);

const toManifestFile = (name: string, objects: readonly object[]): Strings => ({
  [`${MANIFESTS_FOLDER}/${name}`]: objects
    .map((object) => stringify(object, { aliasDuplicateObjects: false }))
    .join('---\n'),
});

const buildAppFile = ({ namespace }: Team, { tag, env, configMaps }: AppVersion): Strings => {
  const container = {
    name: APP,
    image: `ghcr.io/acme/${APP}:${tag}`,
    ports: [{ name: 'http', containerPort: 8080 }],
    readinessProbe: { httpGet: { path: '/ready', port: 'http' } },
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    envFrom: Object.keys(configMaps).map((name) => ({ configMapRef: { name } })),
  };
  const labels = { app: APP };
  const template = { metadata: { labels }, spec: { containers: [container] } };
  const spec = { replicas: 2, selector: { matchLabels: labels }, template };
  return toManifestFile('app.yaml', [
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: APP }, spec },
    buildHttpService(namespace, APP),
    ...Object.entries(configMaps).map(([name, data]) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data,
    })),
  ]);
};

const buildRouteFile = ({ namespace }: Team, owner: string): Strings => {
  const route = buildAppHttpRoute(namespace, APP, [{ backendRefs: [{ name: APP, port: 80 }] }]);
  return toManifestFile('route.yaml', [{ ...route, metadata: { name: APP, annotations: { owner } } }]);
};

export const waitUntilDeployed = async (team: Team, sync: Sync): Promise<void> => {
  await sync.waitUntilSynced();
  await team.kubectl('rollout', 'status', `deployment/${APP}`, '--timeout=60s');
};

export const expectStableTag = async (team: Team, tag: string): Promise<void> =>
  team.expect("stable's tag", getImageTag(await team.readDeployment(APP)), tag);

export const expectSelfHeal = async (team: Team): Promise<void> => {
  const readReplicas = async (): Promise<number> => getNumberAtPath(await team.readDeployment(APP), 'spec', 'replicas');
  const replicas = await readReplicas();
  await team.kubectl('scale', `deployment/${APP}`, `--replicas=${replicas + 1}`);
  await team.context.kube.until('self-heal', async () => (await readReplicas()) !== replicas + 1);
  team.expect('self-heal undoes a `kubectl scale`', await readReplicas(), replicas);
};

export const expectNothingPruned = (team: Team, { user }: Sync): void => {
  const deleted = selectWriteEvents(readAuditEvents(team.context.stack.auditLog, user))
    .filter(({ verb, uri }) => verb === 'delete' && uri.includes(`/namespaces/${team.namespace}/`))
    .map(({ resource, name }) => `${resource}/${name}`)
    .filter((name) => name !== 'jobs/checkout-canary-hook');
  team.expect('the tool prunes nothing', deleted, []);
};

const installApp = async (team: Team, startSync: StartSync, branch: string): Promise<Sync> => {
  await team.push({
    ...toManifestFile('kustomization.yaml', [{ namespace: team.namespace, resources: ['app.yaml', 'route.yaml'] }]),
    ...buildAppFile(team, FIRST_VERSION),
    ...buildRouteFile(team, 'sales'),
  });
  await team.shell(`git push origin main:${branch}`);
  const sync = await startSync(team, branch);
  await waitUntilDeployed(team, sync);
  await expectSelfHeal(team);
  await team.startUsers();
  return sync;
};

/** Moves main, so that the workflow's checkout is stale and the tool applies the route while it has the canary. */
const pushRouteChange = async (team: Team): Promise<void> => {
  const { kube } = team.context;
  await team.push(buildRouteFile(team, 'payments'));
  await kube.until('the sync of the route', async () => {
    const route = await kube.get(`${apiPaths.httpRoutes(team.namespace)}/${APP}`);
    return getStringAtPath(route, 'metadata', 'annotations', 'owner') === 'payments';
  });
  team.expect('the canary keeps its traffic through a sync of the route', await team.hasCanaryTraffic(APP), true);
};

/** Only the workflow's own steps wait for the sync, so each release starts as early as it would on GitHub. */
const releaseCommit = (team: Team, workflow: Workflow, title: string, expected: string, options: RunOptions = {}) =>
  team.measure(title, expected, async () => {
    await team.push();
    const [head, stable] = [await team.readHead(), await team.readDeployment(APP)];
    const { sha, outcome } = await workflow.run(options);
    await expectStableTag(team, options.isBad ? getImageTag(stable) : sha);
    if (options.isBad) team.expect('the bad version is not committed', await team.readHead(), head);
    return outcome;
  });

/** The release has one step and no trickle, because Argo CD writes back the weights that it read as a sync began. */
const releaseWhileMainMoves = async (team: Team, workflow: Workflow, expected: string): Promise<void> => {
  await team.push(buildConfigFile([20], '30s'));
  await releaseCommit(team, workflow, 'good, while main moves', expected, {
    addedInputs: { trickle: 'false' },
    duringCanary: () => pushRouteChange(team),
  });
  await team.push(buildConfigFile());
};

export const playVerdictGuide = async (team: Team, startSync: StartSync): Promise<void> => {
  const sync = await installApp(team, startSync, 'main');
  const workflow = new Workflow(team, readGuideJobs(team, GITOPS_GUIDE));
  await releaseWhileMainMoves(team, workflow, 'passed');
  await releaseCommit(team, workflow, 'good, right after it', 'passed');
  await releaseCommit(team, workflow, 'bad', ROLLED_BACK, { isBad: true });
  await sync.waitUntilSynced();
  expectNothingPruned(team, sync);
};

export const playPromotionGuide = async (team: Team, startSync: StartSync): Promise<void> => {
  const sync = await installApp(team, startSync, 'main');
  const workflow = new Workflow(team, readGuideJobs(team, 'docs/guides/until-promotion.md'));
  await releaseWhileMainMoves(team, workflow, 'paused, promoted');
  await releaseCommit(team, workflow, 'bad', ROLLED_BACK, { isBad: true });

  const { kube } = team.context;
  const weights = await watchWeights(kube, buildAppHttpRoute(team.namespace, APP, []), `${APP}-canary`);
  team.onClose(weights.stop);
  const imageWriters = new Set<string>();
  team.onClose(
    await kube.watch(apiPaths.deployments(team.namespace), APP, (stable) => {
      for (const entry of getArrayAtPath(stable, 'metadata', 'managedFields'))
        if (JSON.stringify(entry).includes('"f:image"')) imageWriters.add(getStringAtPath(entry, 'manager'));
    }),
  );
  await releaseCommit(team, workflow, '`promote` during the steps', 'paused, promoted', {
    duringCanary: () => annotateStateWithCommand(kube, team.namespace, 'promote'),
  });
  const firstWeights = weights
    .held()
    .map(({ weight }) => weight)
    .slice(0, 3);
  team.expect('`promote` skips the step of 50%', firstWeights, [0, 0.2, 1]);
  const toolManager = sync.user === 'flux' ? 'kustomize-controller' : 'argocd-controller';
  team.expect("only the tool writes stable's image", [...imageWriters], [toolManager]);
  await sync.waitUntilSynced();
  expectNothingPruned(team, sync);
};

export const playApplyGuide = async (team: Team, startSync: StartSync): Promise<void> => {
  const sync = await installApp(team, startSync, 'production');
  const workflow = new Workflow(team, completeSteps(team, readGuideBlock(team, GITOPS_GUIDE, 'kustomize build')));
  const release = (title: string, expected: string, version: AppVersion, options: RunOptions = {}): Promise<void> =>
    team.measure(title, expected, async () => {
      await team.push(buildAppFile(team, version));
      const { outcome } = await workflow.run(options);
      await waitUntilDeployed(team, sync);
      return outcome;
    });
  const expectVariables = async (deployment: string, version: AppVersion): Promise<void> =>
    team.expect(`the variables of ${deployment}`, await team.readVariables(deployment), listVariables(version));

  const configMaps = { settings: { CACHE: 'large' }, payments: { PAYMENTS_HOST: 'payments' } };
  const good = { tag: '2.0', env: { REGION: 'eu' }, configMaps };
  await release('changes, adds and removes config', 'passed', good, {
    duringCanary: async () => {
      await expectVariables(`${APP}-canary`, good);
      await expectVariables(APP, FIRST_VERSION);
    },
  });
  await release('the same files again', 'unchanged', good);
  await release('bad', ROLLED_BACK, {
    ...good,
    tag: '3.0-bad',
    configMaps: { ...configMaps, settings: { CACHE: 'none' } },
  });
  await expectStableTag(team, good.tag);
  await expectVariables(APP, good);
  expectNothingPruned(team, sync);
};
