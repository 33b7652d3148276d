// Releases a chart of two services with Helmfile, and with plain Helm.

import fs from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { getImageTag, type Strings, type Team } from './team.ts';
import {
  completeSteps,
  GITOPS_GUIDE,
  listActionWrites,
  type RunOptions,
  readGuideBlock,
  Workflow,
} from './workflow.ts';

const SERVICES = ['web', 'api'];

const FIRST_VALUES = {
  tag: '1.0',
  env: [{ name: 'LEGACY', value: 'yes' }],
  settings: { REGION: 'eu', CACHE: 'small' },
};
const SECOND_VALUES = {
  ...FIRST_VALUES,
  tag: '2.0',
  payments: { key: 'first-payments-key', labels: { rotation: 'first', trial: 'running' } },
};

/** Pushes the values, plays the workflow, and waits for the rolling updates. */
type Release = (title: string, outcome: string, values: object, options?: RunOptions) => Promise<void>;

const installChart = async (team: Team, steps: string): Promise<Release> => {
  fs.cpSync(join(import.meta.dirname, 'chart'), join(team.clone, 'chart'), { recursive: true });
  const workflow = new Workflow(team, completeSteps(team, steps));
  const release: Release = (title, expectedOutcome, values, options) =>
    team.measure(title, expectedOutcome, async () => {
      await team.push({ 'values.yaml': stringify(values, { version: '1.1' }) });
      const { outcome } = await workflow.run(options);
      await team.kubectl('rollout', 'status', 'deployment', '--timeout=60s');
      return outcome;
    });
  // The guide's limits ask for this in the first release.
  const addedInputs = steps.includes('require-analysis: true') ? { 'skip-analysis': 'true' } : {};
  await release('first release', 'passed (nothing-to-test)', FIRST_VALUES, { addedInputs });
  team.expect('the action writes nothing in the first release', listActionWrites(team, 0), []);
  await team.startUsers(SERVICES.map((name) => `/${name}`));
  return release;
};

const installWithHelmfile = async (team: Team): Promise<Release> => {
  const releases = [{ name: 'shop', namespace: team.namespace, chart: './chart', values: ['values.yaml'] }];
  await team.push({ 'helmfile.yaml': stringify({ releases }) });
  // `helmfile apply` runs `sync` if the helm-diff plugin finds a change. The stack's package sources lack that plugin.
  const steps = readGuideBlock(team, GITOPS_GUIDE, 'helmfile apply').replace('helmfile apply', 'helmfile sync');
  return installChart(team, steps);
};

const expectDeployed = async (team: Team, tag: string, revision: number): Promise<void> => {
  const tags = (await Promise.all(SERVICES.map((name) => team.readDeployment(name)))).map(getImageTag);
  const history = JSON.parse(await team.shell(`helm history shop -n ${team.namespace} -o json`));
  team.expect("stable's tags and Helm's revision", [...tags, history.length], [tag, tag, revision]);
};

const readPaymentsObjects = async (team: Team): Promise<readonly KubeObject[]> =>
  JSON.parse(await team.kubectl('get', 'secret,configmap,service', 'payments', '-o=json')).items;

const addObjectsAndChangeSecret = async (team: Team, release: Release): Promise<void> => {
  await release('adds a ConfigMap, a Secret and a Service', 'passed', SECOND_VALUES);
  await expectDeployed(team, '2.0', 2);
  const writes = listActionWrites(team, 0);
  const hooks = ['create jobs/migrate', 'create pods/chart-test'].map((write) => writes.includes(write));
  team.expect('the action runs the migration, and not the chart test', hooks, [true, false]);

  const before = await readPaymentsObjects(team);
  const payments = { key: 'second-payments-key', labels: { rotation: 'second' } };
  await release('changes that Secret and its labels', 'passed', { ...SECOND_VALUES, tag: '3.0', payments });
  await expectDeployed(team, '3.0', 3);
  const after = await readPaymentsObjects(team);
  const [oldUids, newUids] = [before, after].map((objects) => objects.map(({ metadata }) => metadata.uid));
  team.expect('the added objects were not deleted', newUids, oldUids);
  const [secret] = after;
  team.expect(
    'the Secret has the new value, and only the new labels',
    [atob(getStringAtPath(secret, 'data', 'PAYMENTS_KEY')), secret?.metadata.labels],
    [payments.key, { ...payments.labels, 'app.kubernetes.io/managed-by': 'Helm' }],
  );
};

export const playHelmfileAdditions = async (team: Team): Promise<void> =>
  addObjectsAndChangeSecret(team, await installWithHelmfile(team));

export const playHelmfileRemovals = async (team: Team): Promise<void> => {
  const release = await installWithHelmfile(team);
  await release('bad', 'rolled-back (metric-failed)', { ...SECOND_VALUES, tag: '2.0-bad' });
  await expectDeployed(team, '1.0', 1);

  const expectCanaryWith = (variables: Strings): RunOptions => ({
    duringCanary: async () => team.expect("the canary's variables", await team.readVariables('web-canary'), variables),
  });
  const withoutVariable = { ...FIRST_VALUES, env: [] };
  await release('only removes a variable', 'passed', withoutVariable, expectCanaryWith(FIRST_VALUES.settings));
  const withoutKey = { ...withoutVariable, settings: { REGION: 'eu' } };
  await release('only removes a ConfigMap key', 'passed', withoutKey, expectCanaryWith(withoutKey.settings));
  team.expect("stable's variables", await team.readVariables('web'), withoutKey.settings);
  const repeatedAt = Date.now();
  await release('the same files again', 'unchanged', withoutKey);
  team.expect('the action writes nothing for the same files', listActionWrites(team, repeatedAt), []);
};

export const playHelmInput = async (team: Team): Promise<void> => {
  const helm = `upgrade --install shop ./chart --namespace ${team.namespace} -f values.yaml`;
  const inputs = { namespace: team.namespace, deployment: SERVICES.join(', '), helm, until: 'verdict' };
  const steps = [{ uses: 'OWNER/canary-rollout@v1', with: inputs }, { run: `helm ${helm}` }];
  await addObjectsAndChangeSecret(team, await installChart(team, stringify(steps)));
};
