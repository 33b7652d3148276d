import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  expectClusterUntouched,
  HEAD_SHA,
  openShop,
  type ReleaseRun,
  type Shop,
  type StepInputs,
} from '../acceptance/harness/shop.ts';
import { buildPullRequestEvent } from '../sandbox/github/events.ts';

let shop: Shop;

const ARGO_ROLLOUT = {
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Rollout',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { workloadRef: { kind: 'Deployment', name: 'checkout' }, strategy: { canary: { steps: [{ setWeight: 25 }] } } },
};

const runMigrate = (inputs: StepInputs): Promise<ReleaseRun> =>
  shop.release(
    { command: 'migrate', deployment: '', namespace: '', comment: 'auto', 'commit-status': 'auto', ...inputs },
    {
      workspace: resolve(import.meta.dirname, '../unit/migrate'),
      event: buildPullRequestEvent({ number: 7, headSha: HEAD_SHA }),
    },
  );

const buildListOnlyKubeconfig = (resources: readonly string[]): string =>
  shop.cluster.kubeconfig(
    shop.cluster.token(resources.join(), [
      { apiGroups: ['argoproj.io'], resources, verbs: ['list'], namespaces: ['shop'] },
    ]),
  );

beforeAll(async () => {
  shop = await openShop({ github: { pulls: [{ number: 7, headSha: HEAD_SHA }] } });
  shop.cluster.apply([ARGO_ROLLOUT]);
});
afterAll(() => shop.stop());

test('`migrate` converts the whole workspace without any request to the cluster or GitHub', async () => {
  const run = await runMigrate({});

  expect([run.code, run.outputs['status'], run.outputs['reason-code']]).toEqual([0, 'accepted', 'translated']);
  expect(run.outputs['reason']).toMatch(/^10 releases converted/);
  expect(run.report).toBe(run.summary);
  expect(run.stdout).toContain('shapes/chart.yaml:2: This is a template');
  expect([shop.cluster.calls, shop.github.requests]).toEqual([[], []]);
});

test('`migrate` with a glob and `deployment` converts one release into `.github/canary.yml`', async () => {
  const { summary } = await runMigrate({ from: 'shapes/w*.yaml', deployment: 'stock' });

  expect(summary).toContain('`.github/canary.yml`\n\n```yaml\ndeployment: stock');
});

test('`migrate` reports all invalid `from` paths at once', async () => {
  const run = await runMigrate({ from: 'nowhere, ../acceptance\ncluster' });

  expect([run.code, run.outputs['reason']]).toEqual([1, '3 configuration errors']);
  expect(run.summary).toMatch(/checked out.*inside the workspace.*cannot be combined/s);
});

test('`migrate` is rejected if it finds nothing to convert', async () => {
  const run = await runMigrate({ from: 'shapes/chart.yaml' });

  expect([run.code, run.outputs['status']]).toEqual([1, 'rejected']);
  expect(run.summary).toContain('helm template');
});

test('`migrate` from the cluster writes nothing, and reads no Secrets or ConfigMaps', async () => {
  const { summary } = await runMigrate({ from: 'cluster', namespace: '*' });

  expect(summary).toContain('image: registry.example/checkout:');
  expect(shop.cluster.calls.filter(({ resource }) => ['secrets', 'configmaps'].includes(resource))).toEqual([]);
  expectClusterUntouched(shop);
});

test('`migrate` prints the files but no cutover script if it may list only Rollouts', async () => {
  const { summary } = await runMigrate({
    from: 'cluster',
    namespace: 'shop',
    kubeconfig: buildListOnlyKubeconfig(['rollouts']),
  });

  expect(summary).toMatch(/deployment: checkout.*No cutover script.*`services`/s);
});

test('`migrate` names the missing RBAC permission if it may not list Rollouts', async () => {
  const { outputs } = await runMigrate({
    from: 'cluster',
    namespace: 'shop',
    kubeconfig: buildListOnlyKubeconfig(['experiments']),
  });

  expect(outputs).toMatchObject({ 'reason-code': 'forbidden', reason: expect.stringContaining('rollouts') });
});
