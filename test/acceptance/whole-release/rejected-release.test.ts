// Tests that a rejected release leaves data behind, but no access and no pods.
import { describe, expect, test } from 'vitest';
import { viewSpec, type WorkloadSpec } from '../../sandbox/cluster/objects.ts';
import {
  buildConfigMapManifest,
  buildDeploymentManifest,
  buildManifest,
  buildRoutedService,
  buildServiceManifest,
} from '../../sandbox/manifests.ts';
import { NEW_DATA_OBJECTS } from '../../sandbox/released-app.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { buildBinding, buildRole, buildRules, RBAC, readRules } from '../harness/roles.ts';
import { editObject, inTeam, listObjectNames, TEAM_TOOLS, type Team } from '../harness/team.ts';

const NETWORKING = 'networking.k8s.io/v1';
const WEB = { deployment: 'web' };
const PAUSED = { until: '50' };

const buildPolicy = (name: string, ingress: object[]) =>
  buildManifest(NETWORKING, 'NetworkPolicy', name, { spec: { podSelector: {}, policyTypes: ['Ingress'], ingress } });
const abort = (team: Team, inputs = {}) => team.release({ command: 'abort', ...inputs });

describe.each(TEAM_TOOLS)('with `%s`', (tool) => {
  test('removes new permissions, policies and services, and lists the data that stays', () => {
    const installed = [...buildRoutedService('web', '1'), buildPolicy('deny', [])];
    return inTeam({ tool, inputs: WEB, installed }, async (team) => {
      const access = [
        buildRole('read-secrets', ['secrets']),
        buildBinding('read-secrets'),
        buildPolicy('allow-all', [{}]),
      ];
      const service = [buildDeploymentManifest('finder', '2'), buildServiceManifest('finder')];
      await team.deploy(
        [...buildRoutedService('web', '2'), buildPolicy('deny', []), ...access, ...service, ...NEW_DATA_OBJECTS],
        PAUSED,
      );
      expect(listObjectNames(team, NETWORKING, 'NetworkPolicy')).toContain('allow-all');

      const { result } = await abort(team);

      expect([...listObjectNames(team, RBAC, 'Role'), ...listObjectNames(team, RBAC, 'RoleBinding')]).toEqual([]);
      expect(listObjectNames(team, NETWORKING, 'NetworkPolicy')).toEqual(['deny']);
      expect([...listObjectNames(team, 'v1', 'Service'), ...listObjectNames(team, 'apps/v1', 'Deployment')]).toEqual([
        'web',
        'web',
      ]);
      expect(listObjectNames(team, 'v1', 'PersistentVolumeClaim')).toEqual(['uploads']);
      expect(result.warnings.join()).toContain('Secret db, PersistentVolumeClaim uploads');
    });
  });
});

test.each([
  ['1-hotfix', ['configmaps'], false],
  ['2', ['secrets', 'configmaps'], true],
])('after `kubectl set image` to %s during the canary, the Role allows %j', (tag, resources, isListed) => {
  const installed = [...buildRoutedService('web', '1'), buildRole('web', ['configmaps'])];
  return inTeam({ tool: 'helm', inputs: WEB, installed }, async (team) => {
    await team.deploy([...buildRoutedService('web', '2'), buildRole('web', ['configmaps', 'secrets'])], PAUSED);
    editObject(team, team.object('Deployment', 'web'), (web) => {
      for (const container of viewSpec<WorkloadSpec>(web).template.spec.containers)
        Object.assign(container, { image: `registry.example/web:${tag}` });
    });
    await waitMs(5_000);

    const { result } = await abort(team);

    expect(readRules(team, 'web')).toEqual(buildRules(...resources));
    expect(result.warnings.join().includes('Role shop/web')).toBe(isListed);
  });
});

test('keeps a new service that another workload has begun to use, unless it runs the rejected version', () =>
  inTeam(
    { tool: 'apply', inputs: { deployment: 'web, api' }, installed: buildRoutedService('web', '1') },
    async (team) => {
      const services = ['api', 'redis'].flatMap((name) => [
        buildDeploymentManifest(name, '2'),
        buildServiceManifest(name),
      ]);
      await team.deploy([...buildRoutedService('web', '2'), ...services], PAUSED);
      const env = ['api', 'redis'].map((name) => ({ name: name.toUpperCase(), value: `${name}:80` }));
      team.cluster.apply([buildDeploymentManifest('reports', '1', { container: { env } })]);

      const { result } = await abort(team);

      expect(listObjectNames(team, 'apps/v1', 'Deployment')).toEqual(['redis', 'reports', 'web']);
      expect(result.warnings.join()).toContain('Deployment redis');
    },
  ));

test('a sweep that cannot undo an interrupted `helm upgrade` names the objects that may be changed', () => {
  const buildApp = (tag: string) => [buildConfigMapManifest('state', { tag }), ...buildRoutedService('web', tag)];
  return inTeam({ tool: 'helm', inputs: WEB, installed: buildApp('1') }, async (team) => {
    const die = new AbortController();
    const isHelmStarting = () => JSON.stringify(team.object('Deployment', 'web').metadata).includes('/helm-revision');
    team.cluster.context.store.listeners.add(() => isHelmStarting() && die.abort());
    await team.deploy(buildApp('2'), {}, { die: die.signal });

    const sweep = await team.release({ command: 'sweep', deployment: '' });

    expect(sweep.result.warnings).toContainEqual(expect.stringContaining('ConfigMap state'));
  });
});
