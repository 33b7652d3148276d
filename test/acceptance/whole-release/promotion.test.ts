// Tests that users stay on the analysed version, with enough pods, until stable has it.
import { describe, expect, test } from 'vitest';
import { viewSpec } from '../../sandbox/cluster/objects.ts';
import {
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { expectFinding, listFindingRuleIds } from '../harness/findings.ts';
import { listLiveAppPods } from '../harness/lifecycle.ts';
import { expectStatus, runCommandJob } from '../harness/rollout-control.ts';
import { expectRejected } from '../harness/shop.ts';
import type { Team } from '../harness/team.ts';
import { expectTeamCleanedUp, inTeam, TEAM_TOOLS } from '../harness/team.ts';

const inputs = { deployment: 'web' };

const buildOnPort = (tag: string, containerPort: number, port = 80) => [
  buildDeploymentManifest('web', tag, { container: { ports: [{ name: 'http', containerPort }] } }),
  buildServiceManifest('web', { ports: [{ name: 'http', port, targetPort: containerPort }] }),
  buildRouteManifest('web', 'web', port),
];

/** The sandbox's pods answer on any port. This collects the requests that a real pod would have refused. */
const watchRefusedRequests = ({ cluster, traffic }: Team): ReadonlySet<string> => {
  const refused = new Set<string>();
  let checked = traffic.records.length;
  cluster.context.store.listeners.add(() => {
    for (const { service, pod } of traffic.records.slice(checked)) {
      const target = /"targetPort":(\d+)/.exec(
        JSON.stringify(cluster.get('v1', 'Service', 'shop', service.split('/')[1] ?? '')?.spec),
      );
      const own = /"containerPort":(\d+)/.exec(JSON.stringify(cluster.get('v1', 'Pod', 'shop', pod ?? '')?.spec));
      if (target && own && target[1] !== own[1]) refused.add(`${service} sends to ${target[1]}`);
    }
    checked = traffic.records.length;
  });
  return refused;
};

const buildAutoscaled = (name: string, tag: string, replicas?: number) => [
  ...buildRoutedService(name, tag, { spec: { replicas }, container: { resources: { requests: { cpu: '100m' } } } }),
  buildManifest('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name }, minReplicas: 2, maxReplicas: 9 },
  }),
];

const readReplicas = (team: Team, name: string) =>
  viewSpec<{ replicas: number }>(team.object('Deployment', name)).replicas;

const scaleDeployment = async (team: Team, name: string, replicas: number) => {
  const live = team.object('Deployment', name);
  team.cluster.apply([{ ...live, spec: { ...(live.spec as object), replicas } }]);
  await team.ready('shop', name);
};

describe.each(TEAM_TOOLS)('with %s', (tool) => {
  test('a port moves, and moves back, without a request to a closed port', () =>
    inTeam({ tool, inputs, installed: buildOnPort('1', 80) }, async (team) => {
      const refused = watchRefusedRequests(team);
      const release = await team.deploy(buildOnPort('2', 8080));
      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'target-port-moves', 'warning', 'from 80 to 8080');

      expectStatus(await team.deploy(buildOnPort('2', 8080), { command: 'rollback' }), 'promoted', 'completed', 0);
      expect([...refused]).toEqual([]);
    }));

  test('a rollback under a moving tag releases the earlier build by its digest', () => {
    const build = (value: string) =>
      buildRoutedService('web', 'latest', { container: { env: [{ name: 'COMMIT', value }] } });
    return inTeam({ tool, inputs, installed: build('a') }, async (team) => {
      const [digest] = /sha256:\w+/.exec(JSON.stringify(listLiveAppPods(team, 'web')[0]?.['status'])) ?? [];
      expectFinding(await team.deploy(build('b')), 'image-mutable-tag', 'warning');

      const rollback = await team.deploy(build('b'), { command: 'rollback' });
      expectStatus(rollback, 'promoted', 'completed', 0);
      if (tool === 'helm') expectFinding(rollback, 'image-mutable-tag', 'warning', '`helm rollback`');
      expect(JSON.stringify(team.object('Deployment', 'web').spec)).toContain(`web:latest@${digest}`);
    });
  });
});

test.each([
  ['apply', 2],
  ['helm', 2],
  ['helm', undefined],
] as const)('with %s, `replicas: %s` shrinks no autoscaled Deployment, named or not', (tool, replicas) =>
  inTeam(
    { tool, inputs, installed: [...buildAutoscaled('web', '1', 2), ...buildAutoscaled('api', '1', 2)] },
    async (team) => {
      for (const name of ['web', 'api']) await scaleDeployment(team, name, 6);
      const sizes = new Set<number>();
      team.cluster.context.store.listeners.add(() =>
        sizes.add(readReplicas(team, 'web')).add(readReplicas(team, 'api')),
      );
      const release = await team.deploy([
        ...buildAutoscaled('web', '2', replicas),
        ...buildAutoscaled('api', '1', replicas),
      ]);

      expectStatus(release, 'promoted', 'completed', 0);
      expectFinding(release, 'replicas-left-to-autoscaler', 'note');
      expect([...sizes]).toEqual([6]);
    },
  ),
);

test('a renamed Service is promoted', () =>
  inTeam({ tool: 'helm', inputs, installed: buildRoutedService('web', '1') }, async (team) => {
    const renamed = [
      buildServiceManifest('web-http', { selector: { app: 'web' } }),
      buildRouteManifest('web', 'web-http'),
    ];

    expectStatus(await team.deploy([buildDeploymentManifest('web', '2'), ...renamed]), 'promoted', 'completed', 0);
    expectTeamCleanedUp(team);
  }));

test('the plan warns of a Service port that goes away', () =>
  inTeam({ tool: 'apply', inputs, installed: buildOnPort('1', 8080) }, async (team) => {
    expectFinding(
      await team.deploy(buildOnPort('2', 8080, 8080), { command: 'plan' }),
      'service-address-removed',
      'warning',
    );
  }));

test('a port cannot move if one Service must reach both versions', () =>
  inTeam({ tool: 'apply', inputs, installed: buildOnPort('1', 80) }, async (team) => {
    const release = await team.deploy(buildOnPort('2', 8080), { route: 'replicas' });

    expectFinding(release, 'target-port-shared', 'error');
    expectRejected(team, release, 'invalid-config');
  }));

test('a rollback is rejected if the earlier build of a moving tag is not on record', () => {
  const build = (value: string) =>
    buildRoutedService('web', 'latest', { container: { env: [{ name: 'COMMIT', value }] } });
  return inTeam({ tool: 'helm', inputs, installed: build('a') }, async (team) => {
    team.toInputs(build('b'));
    await team.helm?.program(['upgrade', 'shop', '--set=version=1'], () => '');
    const rollback = await team.deploy(build('b'), { command: 'rollback' });

    expectFinding(rollback, 'rollback-build-unknown', 'error');
    expect(rollback.code).toBe(1);
  });
});

test.each([true, false])(
  '`helm rollback` leaves an autoscaled Deployment its size. With a rollback record: %s',
  (hasRecord) =>
    inTeam({ tool: 'helm', inputs, installed: buildAutoscaled('web', '1', 2) }, async (team) => {
      await team.deploy(buildAutoscaled('web', '2', 2));
      await scaleDeployment(team, 'web', 6);
      for (const { metadata } of hasRecord ? [] : team.cluster.list('v1', 'ConfigMap', 'shop'))
        if (metadata.name.startsWith('web-rollback-')) team.cluster.delete('v1', 'ConfigMap', 'shop', metadata.name);
      const rollback = await team.deploy(buildAutoscaled('web', '2', 2), { command: 'rollback' });

      expect(listFindingRuleIds(rollback).includes('rollback-resets-replicas')).toBe(!hasRecord);
      expect([readReplicas(team, 'web'), ...team.readTags('web')]).toEqual([6, '1']);
    }),
);

test('with the route in the chart, no user returns to the version that a fast rollback has left', () =>
  inTeam({ tool: 'helm', inputs, installed: buildRoutedService('web', '1') }, async (team) => {
    await team.deploy(buildRoutedService('web', '2'));
    const start = team.traffic.records.length;
    const rollback = await team.deploy(buildRoutedService('web', '2'), {
      command: 'rollback',
      'skip-analysis': 'true',
    });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(
      team.traffic.records
        .slice(start)
        .map(({ version }) => version)
        .join(''),
    ).toMatch(/^2+1+$/);
  }));

test('a sweep without the chart does not move a port back under traffic', () =>
  inTeam({ tool: 'helm', inputs, installed: buildOnPort('1', 80) }, async (team) => {
    const refused = watchRefusedRequests(team);
    const die = new AbortController();
    const killed = team.deploy(buildOnPort('2', 8080), {}, { die: die.signal });
    const hasStableNewPods = () =>
      listLiveAppPods(team, 'web').every((pod) => JSON.stringify(pod.spec).includes('web:2'));
    await team.until('the update of stable', hasStableNewPods, 300_000);
    die.abort();
    await killed;

    const sweep = await runCommandJob(team, 'sweep', { deployment: '' });
    expect(sweep.code, sweep.stdout).toBe(1);
    expect(team.readTags('web')).toEqual(['2']);

    expectStatus(await team.deploy(buildOnPort('2', 8080)), 'promoted', 'completed', 0);
    expect(team.helm?.history).toHaveLength(2);
    expect([...refused]).toEqual([]);
  }));

test('`abort` does not move a port back once the canary has lost its traffic for Helm', () =>
  inTeam({ tool: 'helm', inputs, installed: buildOnPort('1', 80) }, async (team) => {
    const refused = watchRefusedRequests(team);
    const hasTrafficReturned = () =>
      team.readTags('web')[0] === '2' &&
      /web-canary[^}]*"weight":0/.test(JSON.stringify(team.object('HTTPRoute', 'web').spec));
    team.cluster.faults.push({
      matches: ({ verb, resource }) => verb === 'patch' && resource === 'httproutes' && hasTrafficReturned(),
      answer: { kind: 'status', code: 403, reason: 'Forbidden', message: 'denied by a policy' },
    });
    const objects = buildOnPort('2', 8080);
    expectStatus(await team.deploy(objects), 'halted', 'forbidden', 1);
    team.cluster.faults.length = 0;

    expectStatus(await runCommandJob(team, 'abort', team.toInputs(objects)), 'rejected', 'command-refused', 1);
    expectStatus(await runCommandJob(team, 'promote', team.toInputs(objects)), 'promoted', 'completed', 0);
    expect(team.helm?.history).toHaveLength(2);
    expect([...refused]).toEqual([]);
    expectTeamCleanedUp(team);
  }));
