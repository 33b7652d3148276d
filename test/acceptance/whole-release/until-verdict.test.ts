import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { buildConfigMapManifest, buildDeploymentManifest, buildServiceManifest } from '../../sandbox/manifests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { buildGroupRelease, expectGroupOnVersion, inGroupShop } from '../harness/group-shop.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { editObject, inTeam, listObjectNames, TEAM_TOOLS } from '../harness/team.ts';

const VERDICT = { until: 'verdict' };
const HELM_RELEASE = { 'meta.helm.sh/release-name': 'shop', 'meta.helm.sh/release-namespace': 'shop' };

const buildSecret = (name: string, metadata = {}): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'shop', ...metadata },
  data: { KEY: btoa('a-key-of-the-new-version') },
});

describe.each(TEAM_TOOLS)('`until: verdict` with `%s` and three services', (tool) => {
  test('runs the migration and all canaries, and then removes everything', () =>
    inGroupShop(tool, async (team) => {
      const release = await team.deploy(
        [...buildGroupRelease('2'), buildConfigMapManifest('flags', { A: '1' })],
        VERDICT,
      );

      expectStatus(release, 'passed', 'canary-passed', 0);
      expect(release.result).toMatchObject({ services: Array(3).fill({ status: 'passed' }) });
      expect(team.jobs).toHaveLength(1);
      expect(release.result).toMatchObject({
        warnings: expect.arrayContaining([expect.stringContaining('Job migrate')]),
      });
      expect(listObjectNames(team, 'batch/v1', 'Job')).toEqual([]);
      expect(listObjectNames(team, 'v1', 'ConfigMap')).not.toContain('flags');
      expectGroupOnVersion(team, '1');
    }));

  test('passes without a write if only the worker changes', () =>
    inGroupShop(tool, async (team) => {
      const release = await team.deploy(buildGroupRelease('2', { web: '1', api: '1', admin: '1', mode: '1' }), VERDICT);

      expectStatus(release, 'passed', 'nothing-to-test', 0);
      expect(team.cluster.writes()).toEqual([]);
    }));

  test('passes a first release without a write, but rejects a name that the files do not have', () =>
    inGroupShop(tool, async (team) => {
      const objects = [buildDeploymentManifest('cart', '1'), buildServiceManifest('cart')];

      expectStatus(await team.deploy(objects, { ...VERDICT, deployment: 'cart' }), 'passed', 'nothing-to-test', 0);
      expectStatus(await team.deploy(objects, { ...VERDICT, deployment: 'crat' }), 'rejected', 'invalid-config', 1);
      expect(team.cluster.writes()).toEqual([]);
    }));
});

test('fails the step if only the new config is bad', () =>
  inGroupShop('apply', async (team) => {
    const release = await team.deploy(buildGroupRelease('1', { mode: 'broken' }), {
      ...VERDICT,
      metrics: ERRORS_METRIC,
      interval: '30s',
    });

    expectStatus(release, 'rolled-back', 'metric-failed', 1);
    expectGroupOnVersion(team, '1');
  }));

test('the installed files are unchanged, although they have a migration hook', () =>
  inGroupShop('apply', async (team) => {
    expectStatus(await team.deploy(buildGroupRelease('1'), VERDICT), 'unchanged', 'already-running', 0);
    expect(team.cluster.writes()).toEqual([]);
  }));

test('a new Secret of a rendered chart stays for Helm to adopt, unless it is a temporary hook', () =>
  inTeam({ tool: 'apply', installed: buildGroupRelease('1'), inputs: { deployment: 'web' } }, async (team) => {
    editObject(team, team.object('Deployment', 'web'), ({ metadata }) =>
      Object.assign(metadata.annotations ?? {}, HELM_RELEASE),
    );
    const secrets = [
      buildSecret('mail'),
      buildSecret('cache', { labels: { 'app.kubernetes.io/instance': 'redis' } }),
      buildSecret('test', { annotations: { 'helm.sh/hook': 'test' } }),
      buildSecret('hook', {
        annotations: { 'helm.sh/hook': 'pre-upgrade', 'helm.sh/hook-delete-policy': 'hook-succeeded' },
      }),
    ];

    expectStatus(await team.deploy([...buildGroupRelease('2'), ...secrets], VERDICT), 'passed', 'canary-passed', 0);
    expect(listObjectNames(team, 'v1', 'Secret')).toEqual(['cache', 'mail']);
    const [cache, mail] = ['cache', 'mail'].map((name) => team.cluster.get('v1', 'Secret', 'shop', name)?.metadata);
    expect(mail?.annotations).toEqual(HELM_RELEASE);
    expect(mail?.labels).toEqual({ 'app.kubernetes.io/managed-by': 'Helm' });
    expect(cache?.annotations).toEqual({ ...HELM_RELEASE, 'meta.helm.sh/release-name': 'redis' });
  }));

test.for([
  ['is corrected before the next canary', {}, 'corrected'],
  ['is not overwritten once Helm has adopted it', HELM_RELEASE, 'wrong'],
] as const)('a new Secret of a failed release %s', ([, annotations, expected]) =>
  inTeam({ tool: 'apply', installed: buildGroupRelease('1'), inputs: { deployment: 'web' } }, async (team) => {
    const withKey = (key: string) => ({ ...buildSecret('database'), data: { KEY: btoa(key) } });
    const readSecret = () => team.cluster.get('v1', 'Secret', 'shop', 'database') as KubeObject;
    const failed = await team.deploy([...buildGroupRelease('2', { web: 'missing' }), withKey('wrong')], {
      ...VERDICT,
      'ready-timeout': '5s',
    });
    expect(failed.outputs['status']).toBe('rolled-back');
    editObject(team, readSecret(), ({ metadata }) => Object.assign(metadata.annotations ?? {}, annotations));

    expectStatus(
      await team.deploy([...buildGroupRelease('3'), withKey('corrected')], VERDICT),
      'passed',
      'canary-passed',
      0,
    );
    expect(readSecret()['data']).toEqual({ KEY: btoa(expected) });
  }),
);

test('a change that the tool must make by replacing a worker does not block the canary', () =>
  inTeam({ tool: 'apply', installed: buildGroupRelease('1'), inputs: { deployment: 'web' } }, async (team) => {
    const objects = JSON.parse(JSON.stringify(buildGroupRelease('2')).replaceAll('"app":"worker"', '"app":"jobs"'));

    expectStatus(await team.deploy(objects), 'rejected', 'refused-by-cluster', 1);
    expectStatus(await team.deploy(objects, VERDICT), 'passed', 'canary-passed', 0);
  }));

const ARGO_CD_APP = { 'argocd.argoproj.io/tracking-id': 'shop:apps/Deployment:shop/web' };

test.for([
  ['run before the canary under Argo CD', ARGO_CD_APP, {}, ['configmaps', 'jobs']],
  ['do not run under Helm', HELM_RELEASE, {}, []],
  ['do not run if Argo CD skips them', ARGO_CD_APP, { 'argocd.argoproj.io/hook': 'Skip' }, []],
  ['do not run if they are also PostSync hooks', ARGO_CD_APP, { 'argocd.argoproj.io/hook': 'PostSync' }, []],
] as const)('a `pre-install` Job and its ConfigMap %s', ([, owner, argoHook, expected]) =>
  inTeam({ tool: 'apply', installed: buildGroupRelease('1'), inputs: { deployment: 'web' } }, async (team) => {
    editObject(team, team.object('Deployment', 'web'), ({ metadata }) =>
      Object.assign(metadata.annotations ?? {}, owner),
    );
    const metadata = { name: 'seed', annotations: { 'helm.sh/hook': 'pre-install', ...argoHook } };
    const containers = [{ name: 'seed', image: 'seed:1', envFrom: [{ configMapRef: { name: 'seed' } }] }];
    const hooks = [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata },
      {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata,
        spec: { template: { spec: { restartPolicy: 'Never', containers } } },
      },
    ];

    expectStatus(await team.deploy([...buildGroupRelease('2'), ...hooks], VERDICT), 'passed', 'canary-passed', 0);
    const creations = team.cluster
      .writes()
      .filter(
        ({ verb, resource, body }) =>
          verb === 'create' && (resource === 'deployments' || Object(body).metadata?.name === 'seed'),
      );
    expect(creations.map(({ resource }) => resource)).toEqual([...expected, 'deployments']);
  }),
);

test.for([
  ['warns of a changed value in a Secret that Helm owns', HELM_RELEASE, 'KEY', true],
  ['does not warn of a new key', HELM_RELEASE, 'OTHER', false],
  ['does not warn of a Secret that Helm does not own', {}, 'KEY', false],
] as const)('a release of rendered files %s', ([, annotations, key, isWarned]) => {
  const secret = buildSecret('db', { annotations });
  return inTeam(
    { tool: 'apply', installed: [...buildGroupRelease('1'), secret], inputs: { deployment: 'web' } },
    async (team) => {
      const rendered = { ...buildSecret('db'), stringData: { [key]: 'a-random-password' } };
      const release = await team.deploy([...buildGroupRelease('2'), rendered], VERDICT);

      expectStatus(release, 'passed', 'canary-passed', 0);
      expect(release.result.findings.some(({ rule }) => rule === 'helm-generated-value')).toBe(isWarned);
      expect(/`lookup`.*--dry-run=server.*Canary weight is/s.test(release.stdout)).toBe(isWarned);
      for (const value of ['a-random-password', btoa('a-random-password')])
        expect(release.summary).not.toContain(value);
    },
  );
});
