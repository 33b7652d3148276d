// Tests that the canary gets what the new version needs, and that a bad release takes it back.
import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildHookJobManifest,
  buildManifest,
  buildRoutedService,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { ERRORS_METRIC } from '../../sandbox/shop.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { expectRejected } from '../harness/shop.ts';
import type { Team } from '../harness/team.ts';
import { expectTeamCleanedUp, inTeam, TEAM_TOOLS } from '../harness/team.ts';

const inputs = { deployment: 'web' };
const ANALYSED = { metrics: ERRORS_METRIC, interval: '20s' };

const selectApp = (app: string) => ({ podSelector: { matchLabels: { app } } });
const buildPolicy = (name: string, spec: object) =>
  buildManifest('networking.k8s.io/v1', 'NetworkPolicy', name, { spec });
const buildEgressPolicy = (...apps: string[]) =>
  buildPolicy('web', {
    ...selectApp('web'),
    policyTypes: ['Egress'],
    egress: apps.map((app) => ({ to: [selectApp(app)] })),
  });
const readPolicyText = ({ cluster }: Team, name: string) =>
  JSON.stringify(cluster.get('networking.k8s.io/v1', 'NetworkPolicy', 'shop', name)?.spec ?? null);
const readMode = ({ cluster }: Team) =>
  (cluster.get('v1', 'ConfigMap', 'shop', 'settings')?.['data'] as { MODE: string } | undefined)?.MODE;

describe.each(TEAM_TOOLS)('with %s', (tool) => {
  test('new config that stable refers to as `optional` is tested in a copy', () => {
    const installed = buildRoutedService('web', '1', {
      container: { envFrom: [{ configMapRef: { name: 'settings', optional: true } }] },
    });
    const build = (MODE: string) => [buildConfigMapManifest('settings', { MODE }), ...installed];
    return inTeam({ tool, inputs, installed }, async (team) => {
      expectStatus(await team.deploy(build('broken'), ANALYSED), 'rolled-back', 'metric-failed', 1);
      expect(readMode(team)).toBeUndefined();

      expectStatus(await team.deploy(build('good')), 'promoted', 'completed', 0);
      expect(team.readModes('web')).toEqual(['good']);
      expectTeamCleanedUp(team);
    });
  });
});

test('a new backend that needs a new key of existing config is rejected', () =>
  inTeam(
    {
      tool: 'apply',
      inputs,
      installed: [buildConfigMapManifest('settings', { A: '1' }), ...buildRoutedService('web', '1')],
    },
    async (team) => {
      const env = [{ name: 'B', valueFrom: { configMapKeyRef: { name: 'settings', key: 'B' } } }];
      const release = await team.deploy([
        buildConfigMapManifest('settings', { A: '1', B: '2' }),
        buildDeploymentManifest('cache', '1', { container: { env } }),
        buildServiceManifest('cache'),
        ...buildRoutedService('web', '2'),
      ]);

      expectFinding(release, 'prerequisite-after-canary', 'error', 'the key B');
      expectRejected(team, release, 'invalid-config');
    },
  ));

test('a new policy comes first only if it blocks no running pod', () =>
  inTeam({ tool: 'helm', inputs, installed: buildRoutedService('web', '1') }, async (team) => {
    const policies = [
      buildPolicy('cache', { ...selectApp('cache'), ingress: [{ from: [selectApp('web')] }] }),
      buildPolicy('deny-all', { podSelector: {} }),
    ];
    const release = await team.deploy([...policies, ...buildRoutedService('web', '2')], { until: '50' });

    expectFinding(release, 'policy-after-canary', 'warning', 'deny-all');
    expect(readPolicyText(team, 'deny-all')).toBe('null');
    expect(
      JSON.stringify(team.cluster.list('networking.k8s.io/v1', 'NetworkPolicy', 'shop').map(({ spec }) => spec)),
    ).toContain('"web-canary"');
  }));

test('a rollback restores a rule that the release replaced', () =>
  inTeam(
    { tool: 'apply', inputs, installed: [buildEgressPolicy('db'), ...buildRoutedService('web', '1')] },
    async (team) => {
      const before = readPolicyText(team, 'web');
      const objects = [buildEgressPolicy('cache'), ...buildRoutedService('web', '2')];
      await team.deploy(objects);

      expectStatus(await team.deploy(objects, { command: 'rollback' }), 'promoted', 'completed', 0);
      expect([readPolicyText(team, 'web'), ...team.readTags('web')]).toEqual([before, '1']);
      expectTeamCleanedUp(team);
    },
  ));

test.each([
  ['apply', 'abort', 'db', 'cache'],
  ['helm', 'promote', 'cache', 'db'],
] as const)(
  "with %s, the canary gets a policy's new rule, stable keeps the old one, and `%s` leaves one",
  (tool, command, kept, dropped) =>
    inTeam({ tool, inputs, installed: [buildEgressPolicy('db'), ...buildRoutedService('web', '1')] }, async (team) => {
      const objects = [buildEgressPolicy('cache'), ...buildRoutedService('web', '2')];
      expectStatus(await team.deploy(objects, { until: '50' }), 'paused', 'paused', 0);
      expect(readPolicyText(team, 'web-canary')).toContain('"cache"');
      expect(readPolicyText(team, 'web')).toContain('"db"');

      await runCommandJob(team, command, command === 'abort' ? {} : team.toInputs(objects));
      expect(readPolicyText(team, 'web')).toContain(kept);
      expect(readPolicyText(team, 'web')).not.toContain(dropped);
    }),
);

describe('config that is a Helm hook', () => {
  const container = { envFrom: [{ configMapRef: { name: 'settings' } }] };
  const build = (MODE: string): KubeObject[] => [
    buildConfigMapManifest('settings', { MODE }, { annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } }),
    buildHookJobManifest('update-schema', '1', container),
    ...buildRoutedService('web', '1', { container }).slice(0, 2),
  ];

  test('is tested in a copy that the migration reads too, and is rolled back on request', () =>
    inTeam({ tool: 'helm', inputs, installed: build('one'), others: [buildRouteManifest('web')] }, async (team) => {
      expectStatus(await team.deploy(build('broken'), ANALYSED), 'rolled-back', 'metric-failed', 1);
      expect(readMode(team)).toBe('one');
      expect(JSON.stringify(team.cluster.get('batch/v1', 'Job', 'shop', 'update-schema')?.spec)).toContain(
        'settings-canary-',
      );

      expectStatus(await team.deploy(build('two')), 'promoted', 'completed', 0);
      expect([readMode(team), ...team.readModes('web')]).toEqual(['two', 'two']);

      expectStatus(await team.deploy(build('two'), { command: 'rollback' }), 'promoted', 'completed', 0);
      expect([readMode(team), ...team.readModes('web')]).toEqual(['one', 'one']);
    }));
});
