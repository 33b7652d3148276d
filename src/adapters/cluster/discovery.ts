// Discovers the API versions and kinds that the cluster serves.

import { getApiGroup } from '../../base/kube/objects.ts';
import type { ResourceKind } from '../../base/kube/refs.ts';
import type { CallResult, ServedKind } from '../../base/ports/cluster.ts';
import { isRecord, type UnknownRecord } from '../../base/util/shape.ts';
import { buildGroupDiscoveryPath, buildVersionDiscoveryPath } from './paths.ts';
import type { RequestJson } from './responses.ts';
import { buildApiGetRequest } from './transport.ts';

/** This path returns an APIGroupList, which has every API group and its versions, but not their resources. */
const API_GROUP_LIST_PATH = '/apis';

const asRecordArray = (value: unknown): readonly UnknownRecord[] =>
  Array.isArray(value) ? value.filter(isRecord) : [];

type ResourceType = Pick<ResourceKind, 'apiVersion' | 'plural'>;

const parseApiGroup = (apiVersion: string): string => getApiGroup({ apiVersion });

/** For each resource, lists the versions of its API group that serve it, with the server's preferred version first. */
export const discoverServedVersions = async (
  requestJson: RequestJson,
  types: readonly ResourceType[],
  signal: AbortSignal,
): Promise<CallResult<readonly (readonly string[])[]>> => {
  const groups = [...new Set(types.map(({ apiVersion }) => parseApiGroup(apiVersion)))];
  const versionsResult = await fetchGroupVersions(requestJson, groups, signal);
  if (versionsResult.kind !== 'ok') return versionsResult;
  const kinds = await awaitAllApiCalls(
    versionsResult.value.map((version) => fetchServedKinds(requestJson, version, signal)),
  );
  if (kinds.kind !== 'ok') return kinds;
  const listVersionsServingType = ({ apiVersion, plural }: ResourceType): readonly string[] =>
    versionsResult.value.filter(
      (version, index) =>
        parseApiGroup(version) === parseApiGroup(apiVersion) &&
        kinds.value[index]?.some((servedKind) => servedKind.plural === plural) === true,
    );
  return { kind: 'ok', value: types.map(listVersionsServingType) };
};

/** Waits for all API calls, and returns either all their values or the first error. */
export const awaitAllApiCalls = async <Value>(
  calls: readonly Promise<CallResult<Value>>[],
): Promise<CallResult<readonly Value[]>> => {
  const values: Value[] = [];
  for (const result of await Promise.all(calls)) {
    if (result.kind !== 'ok') return result;
    values.push(result.value);
  }
  return { kind: 'ok', value: values };
};

/**
 * Fetches the versions of these API groups. Several groups are read from the list of all groups in one request, and a
 * single group is read by name.
 */
const fetchGroupVersions = async (
  requestJson: RequestJson,
  groups: readonly string[],
  signal: AbortSignal,
): Promise<CallResult<readonly string[]>> => {
  const namedGroups = groups.filter((group) => group !== '');
  const fetchDiscoveryDocument = async (path: string): Promise<CallResult<UnknownRecord>> => {
    const result = await requestJson(buildApiGetRequest(path), signal);
    return result.kind === 'missing' ? { kind: 'ok', value: {} } : result;
  };
  const coreDocument = groups.includes('')
    ? fetchDiscoveryDocument(buildGroupDiscoveryPath(''))
    : Promise.resolve<CallResult<UnknownRecord>>({ kind: 'ok', value: {} });
  const groupPaths = namedGroups.length > 1 ? [API_GROUP_LIST_PATH] : namedGroups.map(buildGroupDiscoveryPath);
  const documents = await awaitAllApiCalls([coreDocument, ...groupPaths.map(fetchDiscoveryDocument)]);
  if (documents.kind !== 'ok') return documents;
  const [core = {}, ...others] = documents.value;
  const groupDocuments = others.flatMap((document) => [document, ...asRecordArray(document['groups'])]);
  const versions = namedGroups.flatMap((group) =>
    groupDocuments.flatMap((document) => readGroupVersions(group, document)),
  );
  return { kind: 'ok', value: [...new Set([...readGroupVersions('', core), ...versions])] };
};

/**
 * Reads the versions from a discovery document, which is an APIVersions for the core group and an APIGroup for any
 * other group.
 */
const readGroupVersions = (group: string, document: UnknownRecord): readonly string[] => {
  if (group === '') return Array.isArray(document['versions']) ? document['versions'].map(String) : [];
  const preferred = isRecord(document['preferredVersion']) ? document['preferredVersion'] : {};
  const versions = [preferred, ...asRecordArray(document['versions'])].map((version) =>
    String(version['groupVersion'] ?? ''),
  );
  return [...new Set(versions)].filter((version) => version.startsWith(`${group}/`));
};

/** A 404 counts as no kinds, because an API version can be removed between listing the groups and querying it. */
export const fetchServedKinds = async (
  requestJson: RequestJson,
  version: string,
  signal: AbortSignal,
): Promise<CallResult<readonly ServedKind[]>> => {
  const result = await requestJson(buildApiGetRequest(buildVersionDiscoveryPath(version)), signal);
  if (result.kind === 'missing') return { kind: 'ok', value: [] };
  if (result.kind !== 'ok') return result;
  const kinds = asRecordArray(result.value['resources'])
    .filter(({ name }) => !String(name).includes('/'))
    .map(({ name, kind, namespaced }) => ({
      apiVersion: version,
      kind: String(kind),
      plural: String(name),
      isNamespaced: namespaced === true,
    }));
  return { kind: 'ok', value: kinds };
};
