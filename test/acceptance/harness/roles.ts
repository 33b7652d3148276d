// Builds and reads the Roles and RoleBindings of a test application.
import { buildManifest } from '../../sandbox/manifests.ts';
import type { Team } from './team.ts';

export const RBAC = 'rbac.authorization.k8s.io/v1';

export const buildRules = (...resources: string[]) =>
  resources.map((name) => ({ apiGroups: [''], resources: [name], verbs: ['get'] }));
export const buildRole = (name: string, resources: string[], metadata = {}) =>
  buildManifest(RBAC, 'Role', name, { rules: buildRules(...resources) }, metadata);
export const buildBinding = (name: string, metadata = {}) =>
  buildManifest(
    RBAC,
    'RoleBinding',
    name,
    {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name: 'default', namespace: 'shop' }],
    },
    metadata,
  );
export const readRules = (team: Team, name: string) => team.cluster.get(RBAC, 'Role', 'shop', name)?.['rules'];
