import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildServiceProxyPath } from '../../../../src/kube/client/paths.ts';
import type { Permission } from '../../../../src/kube/objects/objects.ts';
import {
  BASE_PERMISSIONS,
  buildServiceProxyPermission,
  formatRoleYaml,
  mergePermissions,
  toConditionalPermission,
} from '../../../../src/kube/objects/rbac.ts';

const routes: readonly Permission[] = [
  { group: 'gateway.networking.k8s.io', resource: 'httproutes', verbs: ['patch', 'get'], why: 'write the weights' },
  { group: 'gateway.networking.k8s.io', resource: 'httproutes', verbs: ['list'], why: 'find the route' },
];

describe('rights', () => {
  test('of one resource become one entry with the verbs in order and both reasons', () => {
    expect(mergePermissions(routes)).toEqual([
      {
        group: 'gateway.networking.k8s.io',
        resource: 'httproutes',
        verbs: ['get', 'list', 'patch'],
        why: 'write the weights; find the route',
      },
    ]);
  });

  test('of the same resource in two namespaces stay apart', () => {
    const elsewhere = { ...routes[0], namespace: 'monitoring' } as Permission;

    expect(mergePermissions([...routes, elsewhere])).toHaveLength(2);
  });

  test('that a rollout can do without are in the Role, and not among those it must have', () => {
    const [configMaps] = mergePermissions(BASE_PERMISSIONS);
    const role = parse(formatRoleYaml(BASE_PERMISSIONS, 'shop'));

    expect(configMaps).toMatchObject({ verbs: ['get', 'create', 'patch', 'delete'], optional: ['watch'] });
    expect(role.rules).toContainEqual({ apiGroups: [''], resources: ['configmaps'], verbs: ['watch'] });
  });

  test('are listed as required, conditional, then optional, each verb once and the last two with a reason', () => {
    const quotas: Permission = { group: '', resource: 'quotas', verbs: [], optional: ['get', 'list'], why: 'look' };
    const possible = toConditionalPermission({ ...quotas, optional: ['list'] }, 'if there is one');
    const rules = formatRoleYaml(
      [quotas, possible, ...routes, ...routes.map((one) => toConditionalPermission(one, 'no'))],
      'shop',
    )
      .split('\n')
      .flatMap((line) => /resources: (.*)/.exec(line)?.[1] ?? []);

    expect(rules).toEqual([
      '["httproutes"], verbs: [get, list, patch] }',
      '["quotas"], verbs: [list] } # needed if there is one',
      '["quotas"], verbs: [get] } # optional: look',
    ]);
  });

  test('that one part needs are not optional any more', () => {
    const [first] = BASE_PERMISSIONS;
    const needed: Permission = { group: '', resource: 'configmaps', verbs: ['watch'], why: 'follow them' };

    const merged = first === undefined ? [] : mergePermissions([first, needed]);

    expect(merged[0]?.verbs).toContain('watch');
    expect(merged[0]).not.toHaveProperty('optional');
  });

  test('become a Role that parses and holds only the namespace asked for', () => {
    const proxy: Permission = {
      group: '',
      resource: 'services/proxy',
      verbs: ['get'],
      why: 'read metrics',
      namespace: 'monitoring',
    };

    const role = parse(formatRoleYaml([...BASE_PERMISSIONS, ...routes, proxy], 'shop'));

    expect(role).toMatchObject({ kind: 'Role', metadata: { name: 'canary-rollout', namespace: 'shop' } });
    expect(role.rules).toContainEqual({
      apiGroups: ['gateway.networking.k8s.io'],
      resources: ['httproutes'],
      verbs: ['get', 'list', 'patch'],
    });
    expect(JSON.stringify(role)).not.toContain('services/proxy');
  });
});

test('each Service behind the proxy has its own rule, named with scheme and port as in the request path', () => {
  const services = [
    { namespace: 'shop', name: 'prometheus', port: '9090' },
    { namespace: 'shop', name: 'thanos', port: 'web', scheme: 'https' as const },
  ];
  const { rules } = parse(
    formatRoleYaml(
      services.map((one) => buildServiceProxyPermission(one, 'query')),
      'shop',
    ),
  );

  expect(rules).toMatchObject(
    services.map((one) => ({ resourceNames: [buildServiceProxyPath(one, '/').split('/')[6]] })),
  );
});
