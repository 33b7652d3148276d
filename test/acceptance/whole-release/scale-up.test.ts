// Releases that bring more pods, such as six small ones in place of two large ones:
// https://github.com/fluxcd/flagger/issues/574

import { describe, expect, test } from 'vitest';
import { type KubeObject, viewSpec } from '../../sandbox/cluster/objects.ts';
import { buildManifest, buildRoutedService } from '../../sandbox/manifests.ts';
import { listLiveAppPods, waitMs } from '../harness/lifecycle.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { expectTeamCleanedUp, inTeam, TEAM_TOOLS, type Team } from '../harness/team.ts';

const INPUTS = {
  deployment: 'web',
  weights: '20, 50',
  interval: '10s',
  allow: 'metrics-not-configured, autoscaler-frozen',
} as const;
const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };

const withReplicas = (tag: string, replicas: number) => buildRoutedService('web', tag, { spec: { replicas } });
const withHpa = (tag: string, minReplicas: number, maxReplicas = minReplicas + 2, app = withReplicas(tag, 2)) => [
  ...app,
  buildManifest('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
    spec: { scaleTargetRef, minReplicas, maxReplicas },
  }),
];
const withHpaOnly = (tag: string, minReplicas: number) =>
  withHpa(tag, minReplicas, 10, buildRoutedService('web', tag, { spec: { replicas: undefined } }));

const readHpa = ({ cluster }: Team) =>
  cluster.get('autoscaling/v2', 'HorizontalPodAutoscaler', 'shop', 'web') as KubeObject;
const readSpec = (team: Team, kind: 'Deployment' | 'HTTPRoute') =>
  viewSpec<Record<string, unknown>>(team.object(kind, 'web'));

const scaleByLoad = async (team: Team, pods: number) => {
  const hpa = structuredClone(readHpa(team));
  hpa.metadata.annotations = { ...hpa.metadata.annotations, 'sandbox/desired': `${pods}` };
  team.cluster.apply([hpa]);
  await waitMs(30_000);
};

/** Records the pod counts with which a version serves all users, as `TAG: COUNT`. */
const recordSizesAtFullLoad = async <Value>(team: Team, release: Promise<Value>) => {
  const sizes = new Set<string>();
  const timer = setInterval(() => {
    const [{ backendRefs }] = readSpec(team, 'HTTPRoute')['rules'] as [{ backendRefs: { name: string; weight: 0 }[] }];
    const serving = backendRefs.filter(({ weight }) => weight !== 0);
    const pods = serving.length === 1 ? listLiveAppPods(team, serving[0]?.name ?? '') : [];
    const tags = new Set(pods.map(({ spec }) => /web:([^"]+)/.exec(JSON.stringify(spec))?.[1]));
    if (tags.size === 1) sizes.add(`${[...tags]}: ${pods.length}`);
  }, 200);
  return { release: await release.finally(() => clearInterval(timer)), sizes: [...sizes] };
};

describe.each(TEAM_TOOLS)('with %s', (tool) => {
  test.for<[string, readonly KubeObject[], readonly KubeObject[]]>([
    ['`replicas`', withReplicas('1', 2), withReplicas('2', 6)],
    ["an HPA's `minReplicas`", withHpa('1', 2), withHpa('2', 6)],
  ])('a version that gets six pods from %s never serves all users with fewer', ([, installed, next]) =>
    inTeam({ tool, inputs: INPUTS, installed }, async (team) => {
      const { release, sizes } = await recordSizesAtFullLoad(team, team.deploy(next));

      expectStatus(release, 'promoted', 'completed', 0);
      expect(sizes).toEqual(['1: 2', '2: 6']);
      expect(release.result.warnings).toEqual([]);
      expectTeamCleanedUp(team);
    }),
  );
});

test('`command: rollback` restores the `minReplicas` from before the rollout held it', () =>
  inTeam({ tool: 'apply', inputs: INPUTS, installed: withHpa('1', 2) }, async (team) => {
    await scaleByLoad(team, 3);
    const next = withHpa('2', 6);
    const release = await team.deploy(next);
    expectStatus(release, 'promoted', 'completed', 0);
    expect(release.result.warnings).toEqual([]);

    const rollback = await team.release({ command: 'rollback' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect(readHpa(team).spec).toMatchObject({ minReplicas: 2, maxReplicas: 4 });
  }));

test('an abort after a failed update of stable restores its size and its autoscaler', () =>
  inTeam({ tool: 'apply', inputs: INPUTS, installed: withHpa('1', 2) }, async (team) => {
    const next = withHpa('2', 6);
    const onLine = (line: string) => {
      if (line.includes('minReplicas to 6')) team.cluster.pace.startDelayMs = 3_600_000;
    };
    expect((await team.deploy(next, {}, { onLine })).outputs['status']).toBe('halted');
    team.cluster.pace.startDelayMs = 100;

    const abort = await team.deploy(next, { command: 'abort' });

    expect(abort.outputs['status'], abort.stdout).toBe('aborted');
    expect(readHpa(team).spec).toMatchObject({ minReplicas: 2, maxReplicas: 4 });
    expect(readSpec(team, 'Deployment')['replicas']).toBe(2);
  }));

test('`command: rollback` keeps the size to which the load has grown since', () =>
  inTeam({ tool: 'apply', inputs: INPUTS, installed: withHpaOnly('1', 2) }, async (team) => {
    const next = withHpaOnly('2', 3);
    expectStatus(await team.deploy(next), 'promoted', 'completed', 0);
    await scaleByLoad(team, 4);
    const sizes = new Set<unknown>();
    team.cluster.context.store.listeners.add(() => sizes.add(readSpec(team, 'Deployment')['replicas']));

    const rollback = await team.release({ command: 'rollback' });

    expectStatus(rollback, 'promoted', 'completed', 0);
    expect([...sizes]).toEqual([4]);
  }));

test('a bad version leaves the size of stable alone', () =>
  inTeam({ tool: 'helm', inputs: INPUTS, installed: withHpa('1', 2) }, async (team) => {
    const { release, sizes } = await recordSizesAtFullLoad(team, team.deploy(withHpa('2-crash', 6)));

    expect(release.outputs['status']).toBe('rolled-back');
    expect(sizes).toEqual(['1: 2']);
  }));
