// A green release leaves a path from the route to the pods.
import { describe, expect, test } from 'vitest';
import { sampleCombinations } from '../../case-sampling.ts';
import {
  BROKEN_PATHS,
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { expectFinding } from '../harness/findings.ts';
import { expectEndedAs } from '../harness/rollout-control.ts';
import { expectTeamCleanedUp, expectUsersServed, inTeam, TEAM_TOOLS } from '../harness/team.ts';

const installed = buildRoutedService('web', '1');
const inputs = { deployment: 'web' };
const [OLD, NEW] = [buildDeploymentManifest('web', '1'), buildDeploymentManifest('web', '2')];

describe.each(TEAM_TOOLS)('with `%s`', (tool) => {
  const options = { tool, installed, inputs };

  test('a route is restored if its new backend is deleted during the canary', () =>
    inTeam(
      { ...options, others: [buildServiceManifest('front', { selector: { app: 'web' } })], hasOutage: true },
      async (team) => {
        const running = team.deploy([NEW, buildServiceManifest('web'), buildRouteManifest('web', 'front')], {
          service: 'web',
        });
        await team.until('the canary', () => team.cluster.get('apps/v1', 'Deployment', 'shop', 'web-canary') !== null);
        team.cluster.delete('v1', 'Service', 'shop', 'front');
        const release = await running;

        expectEndedAs(release, 'halted');
        expect(release.outputs['reason']).toContain('restored HTTPRoute web');
        await expectUsersServed(team);
        expect(team.readTags('web')).toEqual(['2']);
        expectTeamCleanedUp(team);
      },
    ));
});

test('a release may bring the volume claim that it mounts', () =>
  inTeam({ tool: 'helm', installed, inputs }, async (team) => {
    const spec = { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } };
    const volumes = '"volumes":[{"name":"uploads","persistentVolumeClaim":{"claimName":"uploads"}}]';
    const app = JSON.parse(JSON.stringify(buildRoutedService('web', '2')).replace('"containers"', `${volumes},$&`));

    expectEndedAs(
      await team.deploy([...app, buildManifest('v1', 'PersistentVolumeClaim', 'uploads', { spec })]),
      'promoted',
    );
  }));

test('scaling to 0 is released, and reported as that', () =>
  inTeam({ tool: 'apply', installed, inputs, hasOutage: true }, async (team) => {
    const release = await team.deploy(buildRoutedService('web', '2', { spec: { replicas: 0 } }));

    expectEndedAs(release, 'promoted');
    expect(release.summary.split('\n')[0]).toContain('web is scaled to 0');
    expect(release.everything).not.toContain('serves all traffic');
  }));

test('a target port that the pods do not declare is rejected, unless it is allowed or configured', () =>
  inTeam({ tool: 'apply', installed, inputs }, async (team) => {
    const service = buildServiceManifest('web', { ports: [{ name: 'http', port: 80, targetPort: 8081 }] });
    const objects = [OLD, service, buildRouteManifest('web')];

    expectFinding(await team.deploy(objects), 'traffic-path-broken', 'error');
    expectEndedAs(await team.deploy(objects, { command: 'plan', allow: 'Service/web' }), 'planned');
    const config = buildConfigMapManifest('settings', { LISTEN: ':8081' });
    expectEndedAs(await team.deploy([...objects, config], { command: 'plan' }), 'planned');
  }));

test.each(sampleCombinations(Object.entries(BROKEN_PATHS), TEAM_TOOLS, ([name, path], tool) => ({ name, path, tool })))(
  'with `$tool`, a wrong $name is rejected, with or without a canary',
  ({ path, tool }) =>
    inTeam({ tool, installed, inputs }, async (team) => {
      for (const [deployment, more] of [
        [NEW, {}],
        [OLD, {}],
        [NEW, { until: 'verdict' }],
        [NEW, { 'skip-analysis': 'true' }],
      ] as const) {
        const release = await team.deploy([deployment, ...path], more);

        expectEndedAs(release, 'rejected');
        expectFinding(release, 'traffic-path-broken', 'error');
      }
    }),
);

test('removing the route is released, and reported as that', () =>
  inTeam({ tool: 'helm', installed, inputs, hasOutage: true }, async (team) => {
    const release = await team.deploy([OLD, buildServiceManifest('web')]);

    expectEndedAs(release, 'promoted');
    expect(release.summary.split('\n')[0]).toContain('web has no route any more');
  }));

test('a chart without its route can scale to 0', () =>
  inTeam(
    { tool: 'helm', installed: installed.slice(0, 2), others: installed.slice(2), inputs, hasOutage: true },
    async (team) => {
      expectEndedAs(
        await team.deploy(buildRoutedService('web', '2', { spec: { replicas: 0 } }).slice(0, 2)),
        'promoted',
      );

      expect(team.object('Deployment', 'web').spec).toMatchObject({ replicas: 0 });
      expectTeamCleanedUp(team);
    },
  ));

test('a first release whose Service selects none of its pods is rejected', () =>
  inTeam({ tool: 'apply', installed: buildRoutedService('blog', '1'), inputs }, async (team) => {
    expectFinding(await team.deploy([NEW, ...BROKEN_PATHS.selector]), 'stable-unreachable', 'error');
  }));

test('an `image` release fails if another client breaks the target port during its clean-up', () =>
  inTeam({ tool: 'apply', installed, inputs, hasOutage: true }, async (team) => {
    const running = team.release({ image: 'registry.example/web:2', 'skip-analysis': 'true' });
    await team.until('the promotion', () => team.readTags('web')[0] === '2');
    await team.until('the clean-up', () => !JSON.stringify(team.object('HTTPRoute', 'web').spec).includes('canary'));
    team.cluster.apply([buildServiceManifest('web', { ports: [{ name: 'http', port: 80, targetPort: 'htp' }] })]);

    expect((await running).result).toMatchObject({ status: 'halted', reasonCode: 'release-incomplete' });
    expectTeamCleanedUp(team);
  }));
