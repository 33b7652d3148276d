import type { JsonObject } from './objects.ts';
import type { ApiResource } from './resources.ts';
import { API_RESOURCES, listGroupVersions } from './resources.ts';

const listApiGroups = (served: readonly ApiResource[]): string[] =>
  [...new Set(served.map(({ group }) => group))].filter((group) => group !== '');

const buildApiGroup = (served: readonly ApiResource[], group: string): JsonObject => {
  const versions = [
    ...new Set(
      served.filter((entry) => entry.group === group).flatMap(({ versions: groupVersionNames }) => groupVersionNames),
    ),
  ];
  const entries = versions.map((version) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions: entries, preferredVersion: entries[0] ?? {} };
};

const buildApiResources = (resource: ApiResource): JsonObject[] => {
  const { plural, kind, namespaced } = resource;
  const verbs = ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'];
  const mainResource = { name: plural, singularName: kind.toLowerCase(), namespaced, kind, verbs };
  const status = { name: `${plural}/status`, singularName: '', namespaced, kind, verbs: ['get', 'patch', 'update'] };
  return resource.status ? [mainResource, status] : [mainResource];
};

const buildApiResourceList = (served: readonly ApiResource[], groupVersion: string): JsonObject | null => {
  const inGroup = served.filter((entry) => listGroupVersions(entry).includes(groupVersion));
  return inGroup.length === 0
    ? null
    : { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: inGroup.flatMap(buildApiResources) };
};

/**
 * Builds the response for a discovery path (`/api`, `/apis`, `/apis/GROUP`, `/apis/GROUP/VERSION`). Returns null if
 * nothing is served there. `unserved` lists the kinds that this cluster does not have.
 */
export const buildDiscoveryResponse = (
  segments: readonly string[],
  unserved: ReadonlySet<string>,
): JsonObject | null => {
  const [root, group, version] = segments;
  const served = API_RESOURCES.filter(({ kind }) => !unserved.has(kind));
  if (root === 'api') {
    return group === undefined
      ? { kind: 'APIVersions', versions: ['v1'], serverAddressByClientCIDRs: [] }
      : buildApiResourceList(served, group);
  }
  const groups = listApiGroups(served);
  if (group === undefined) {
    return { kind: 'APIGroupList', apiVersion: 'v1', groups: groups.map((name) => buildApiGroup(served, name)) };
  }
  if (version !== undefined) return buildApiResourceList(served, `${group}/${version}`);
  return groups.includes(group) ? { kind: 'APIGroup', apiVersion: 'v1', ...buildApiGroup(served, group) } : null;
};

export const API_SERVER_VERSION: JsonObject = {
  major: '1',
  minor: '34',
  gitVersion: 'v1.34.3',
  gitCommit: '0000000000000000000000000000000000000000',
  gitTreeState: 'clean',
  buildDate: '2026-01-01T00:00:00Z',
  goVersion: 'go1.26',
  compiler: 'gc',
  platform: 'linux/amd64',
};
