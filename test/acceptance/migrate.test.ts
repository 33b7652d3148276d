import { resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pullRequestEvent } from '../sandbox/github/events.ts';
import { expectUntouched, HEAD, type Inputs, openShop, type Release, type Shop } from './shop.ts';

let shop: Shop;

const ROLLOUT = {
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Rollout',
  metadata: { name: 'checkout', namespace: 'shop' },
  spec: { workloadRef: { kind: 'Deployment', name: 'checkout' }, strategy: { canary: { steps: [{ setWeight: 25 }] } } },
};

const migrate = (inputs: Inputs): Promise<Release> =>
  shop.release(
    { command: 'migrate', deployment: '', namespace: '', comment: 'auto', 'commit-status': 'auto', ...inputs },
    {
      workspace: resolve(import.meta.dirname, '../unit/migrate'),
      event: pullRequestEvent({ number: 7, headSha: HEAD }),
    },
  );

const withRight = (resources: readonly string[]): string =>
  shop.cluster.kubeconfig(
    shop.cluster.token(resources.join(), [
      { apiGroups: ['argoproj.io'], resources, verbs: ['list'], namespaces: ['shop'] },
    ]),
  );

beforeAll(async () => {
  shop = await openShop({ github: { pulls: [{ number: 7, headSha: HEAD }] } });
  shop.cluster.apply([ROLLOUT]);
});
afterAll(() => shop.stop());

test('the whole workspace is translated without a word to the cluster or to GitHub', async () => {
  const run = await migrate({});

  expect([run.code, run.outputs['status'], run.outputs['reason-code']]).toEqual([0, 'accepted', 'translated']);
  expect(run.outputs['reason']).toMatch(/^10 releases converted/);
  expect(run.report).toBe(run.summary);
  expect(run.stdout).toContain('shapes/chart.yaml:2: This is a template');
  expect([shop.cluster.calls, shop.github.requests]).toEqual([[], []]);
});

test('a pattern and `deployment` choose one release, which gets the usual config file', async () => {
  const { summary } = await migrate({ command: 'Migrate', from: 'shapes/w*.yaml', deployment: 'stock' });

  expect(summary).toContain('`.github/canary.yml`\n\n```yaml\ndeployment: stock');
});

test('every path that cannot be read is named at once', async () => {
  const run = await migrate({ from: 'nowhere, ../acceptance\ncluster' });

  expect([run.code, run.outputs['reason']]).toEqual([1, '3 configuration errors']);
  expect(run.summary).toMatch(/checked out.*inside the workspace.*cannot be combined/s);
});

test('to find nothing is no success', async () => {
  const run = await migrate({ from: 'shapes/chart.yaml' });

  expect([run.code, run.outputs['status']]).toEqual([1, 'rejected']);
  expect(run.summary).toContain('helm template');
});

test('the cluster is only listed, and none of its Secrets', async () => {
  const { summary } = await migrate({ from: 'cluster', namespace: '*' });

  expect(summary).toContain('image: registry.example/checkout:');
  expect(shop.cluster.calls.filter(({ resource }) => ['secrets', 'configmaps'].includes(resource))).toEqual([]);
  expectUntouched(shop);
});

test('an account that sees only the Rollout gets the files, and no order', async () => {
  const { summary } = await migrate({ from: 'cluster', namespace: 'shop', kubeconfig: withRight(['rollouts']) });

  expect(summary).toMatch(/deployment: checkout.*No cutover script.*`services`/s);
});

test('an account that may not see it is told the right', async () => {
  const { outputs } = await migrate({ from: 'cluster', namespace: 'shop', kubeconfig: withRight(['experiments']) });

  expect(outputs).toMatchObject({ 'reason-code': 'forbidden', reason: expect.stringContaining('rollouts') });
});
