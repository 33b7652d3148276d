// Sets up three services with shared config, a worker and a migration, which one step releases together.
import { gunzipSync } from 'node:zlib';
import { expect } from 'vitest';
import { viewSpec } from '../../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildHookJobManifest,
  buildRouteManifest,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import type { Team, TeamTool } from './team.ts';
import { expectTeamCleanedUp, inTeam } from './team.ts';

export const GROUP_SERVICES = ['web', 'api', 'admin'] as const;

type GroupVersions = Partial<Record<(typeof GROUP_SERVICES)[number] | 'mode' | 'migrate', string>>;

const READS_SETTINGS = { container: { envFrom: [{ configMapRef: { name: 'settings' } }] } };

/** Builds the release. Everything gets the version `tag`, unless `versions` has another. Only web's route is included. */
export const buildGroupRelease = (tag: string, versions: GroupVersions = {}) => [
  buildConfigMapManifest('settings', { MODE: versions.mode ?? tag }),
  ...GROUP_SERVICES.flatMap((name) => [
    buildDeploymentManifest(name, versions[name] ?? tag, READS_SETTINGS),
    buildServiceManifest(name),
  ]),
  buildRouteManifest('web'),
  buildDeploymentManifest('worker', tag),
  buildHookJobManifest('migrate', versions.migrate ?? tag),
];

export const inGroupShop = (tool: TeamTool, body: (team: Team) => Promise<void>) =>
  inTeam(
    {
      tool,
      installed: buildGroupRelease('1'),
      others: [buildRouteManifest('api'), buildRouteManifest('admin')],
      inputs: { deployment: 'web, api, admin' },
    },
    body,
  );

/** Asserts that all workloads and their config have one version, and that no rollout is left. */
export const expectGroupOnVersion = (team: Team, tag: string): void => {
  expect(team.readTags(...GROUP_SERVICES, 'worker')).toEqual([tag, tag, tag, tag]);
  expect(GROUP_SERVICES.flatMap(team.readModes)).toEqual([tag, tag, tag]);
  expect(team.object('ConfigMap', 'settings')['data']).toEqual({ MODE: tag });
  expectTeamCleanedUp(team);
};

export const readGroupCanaryWeights = (team: Team): readonly number[] =>
  GROUP_SERVICES.map((name) => {
    const { rules } = viewSpec<{ rules: [{ backendRefs: { weight: number }[] }] }>(team.object('HTTPRoute', name));
    return rules[0].backendRefs[1]?.weight ?? 0;
  });

export const readSavedMemberStages = ({ cluster }: Team): readonly string[] => {
  const data = cluster.get('v1', 'ConfigMap', 'shop', 'canary-rollout-web')?.['data'] as { state: string } | undefined;
  if (data === undefined) return [];
  const lines = gunzipSync(Buffer.from(JSON.parse(data.state).members, 'base64'))
    .toString()
    .split('\n');
  return lines.map((line) => JSON.parse(line).stage.name);
};
