import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildServiceProxyPath } from '../../../../src/adapters/cluster/paths.ts';
import type { Permission } from '../../../../src/base/kube/objects.ts';
import {
  BASE_PERMISSIONS,
  buildServiceProxyPermission,
  formatRoleYaml,
  mergePermissions,
  toConditionalPermission,
} from '../../../../src/base/kube/rbac.ts';

const routePermissions: readonly Permission[] = [
  { group: 'gateway.networking.k8s.io', resource: 'httproutes', verbs: ['patch', 'get'], why: 'write the weights' },
  { group: 'gateway.networking.k8s.io', resource: 'httproutes', verbs: ['list'], why: 'find the route' },
];

describe('RBAC permissions', () => {
  test('merges permissions on one resource into one entry, with ordered verbs and both reasons', () => {
    expect(mergePermissions(routePermissions)).toEqual([
      {
        group: 'gateway.networking.k8s.io',
        resource: 'httproutes',
        verbs: ['get', 'list', 'patch'],
        why: 'write the weights; find the route',
      },
    ]);
  });

  test('does not merge permissions on the same resource in different namespaces', () => {
    const otherNamespacePermission = { ...routePermissions[0], namespace: 'monitoring' } as Permission;

    expect(mergePermissions([...routePermissions, otherNamespacePermission])).toHaveLength(2);
  });

  test('includes optional verbs in the Role, but not among the required verbs', () => {
    const [configMaps] = mergePermissions(BASE_PERMISSIONS);
    const role = parse(formatRoleYaml(BASE_PERMISSIONS, 'shop'));

    expect(configMaps).toMatchObject({ verbs: ['get', 'create', 'patch', 'delete'], optional: ['watch'] });
    expect(role.rules).toContainEqual({ apiGroups: [''], resources: ['configmaps'], verbs: ['watch'] });
  });

  test('orders Role rules as required, conditional and optional, and gives a reason for the last two', () => {
    const quotas: Permission = { group: '', resource: 'quotas', verbs: [], optional: ['get', 'list'], why: 'look' };
    const conditionalQuotas = toConditionalPermission({ ...quotas, optional: ['list'] }, 'if there is one');
    const rules = formatRoleYaml(
      [
        quotas,
        conditionalQuotas,
        ...routePermissions,
        ...routePermissions.map((permission) => toConditionalPermission(permission, 'no')),
      ],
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

  test('makes an optional verb required if another permission requires it', () => {
    const [first] = BASE_PERMISSIONS;
    const requiredWatch: Permission = { group: '', resource: 'configmaps', verbs: ['watch'], why: 'follow them' };

    const merged = first === undefined ? [] : mergePermissions([first, requiredWatch]);

    expect(merged[0]?.verbs).toContain('watch');
    expect(merged[0]).not.toHaveProperty('optional');
  });

  test('renders a Role as valid YAML, with only the permissions of the requested namespace', () => {
    const proxy: Permission = {
      group: '',
      resource: 'services/proxy',
      verbs: ['get'],
      why: 'read metrics',
      namespace: 'monitoring',
    };

    const role = parse(formatRoleYaml([...BASE_PERMISSIONS, ...routePermissions, proxy], 'shop'));

    expect(role).toMatchObject({ kind: 'Role', metadata: { name: 'canary-rollout', namespace: 'shop' } });
    expect(role.rules).toContainEqual({
      apiGroups: ['gateway.networking.k8s.io'],
      resources: ['httproutes'],
      verbs: ['get', 'list', 'patch'],
    });
    expect(JSON.stringify(role)).not.toContain('services/proxy');
  });
});

test('gives each proxied Service its own RBAC rule, whose resourceName matches the request path', () => {
  const services = [
    { namespace: 'shop', name: 'prometheus', port: '9090' },
    { namespace: 'shop', name: 'thanos', port: 'web', scheme: 'https' as const },
  ];
  const { rules } = parse(
    formatRoleYaml(
      services.map((service) => buildServiceProxyPermission(service, 'query')),
      'shop',
    ),
  );

  expect(rules).toMatchObject(
    services.map((service) => ({ resourceNames: [buildServiceProxyPath(service, '/').split('/')[6]] })),
  );
});
