// Keeps a Deployment's last releases in a ConfigMap. Each release has its own key, so concurrent merge patches never
// lose one.

import { createApiTimeout } from '../../base/calls/retry.ts';
import { ANNOTATION_PREFIX, truncateNameWithHash } from '../../base/kube/fencing-tokens.ts';
import { MANAGED_BY_LABEL, MANAGED_BY_VALUE } from '../../base/kube/managed.ts';
import { CONFIG_MAP, type KubeObject, type WriteRequest } from '../../base/kube/objects.ts';
import { createListRef, createObjectRef, formatObjectRef, type ObjectRef } from '../../base/kube/refs.ts';
import type { PastRelease } from '../../base/model/failed-version.ts';
import type { CallResult, Cluster } from '../../base/ports/cluster.ts';
import { asRecord, asString, parseJson } from '../../base/util/shape.ts';
import { type ReleaseRecord, releaseRecordSchema } from './release-record.ts';

export const MAX_HISTORY_LENGTH = 20;
const HISTORY_LABEL = `${ANNOTATION_PREFIX}history`;

export interface ListedRelease extends ReleaseRecord {
  readonly namespace: string;
}

/** The name must not start with `canary-rollout-`, which every version of `sweep` reads as a rollout's state. */
const getHistoryRef = (namespace: string, deployment: string): ObjectRef =>
  createObjectRef(CONFIG_MAP, namespace, truncateNameWithHash(`canary-history-${deployment}`, 253));

const isHistoryConfigMap = ({ metadata }: KubeObject): boolean => metadata.labels?.[HISTORY_LABEL] === 'true';

const compareNewestFirst = (a: ReleaseRecord, b: ReleaseRecord): number =>
  Date.parse(b.finishedAt) - Date.parse(a.finishedAt);

/** Anyone with write access can edit the ConfigMap. A key that holds no record is neither listed nor removed. */
const parseReleaseRecords = (configMap: KubeObject): readonly ReleaseRecord[] =>
  Object.entries(asRecord(configMap['data'])).flatMap(([key, text]) => {
    const record = releaseRecordSchema.safeParse(parseJson(asString(text) ?? ''));
    return record.success && record.data.id === key ? [record.data] : [];
  });

const buildSaveRequest = (
  ref: ObjectRef,
  existing: KubeObject | null,
  stable: KubeObject,
  record: ReleaseRecord,
): WriteRequest => {
  const data: Record<string, string | null> = { [record.id]: JSON.stringify(record) };
  const { apiVersion, kind, metadata: owner } = stable;
  const ownerReferences = [{ apiVersion, kind, name: owner.name, uid: owner.uid ?? '' }];
  // The labels mark a patch as the action's own too, so that it gets more of them if a newer policy demands that.
  const labels = { [MANAGED_BY_LABEL]: MANAGED_BY_VALUE, [HISTORY_LABEL]: 'true' };
  if (existing === null) {
    const metadata = { name: ref.name, namespace: ref.namespace, labels, ownerReferences };
    const body = { apiVersion: ref.apiVersion, kind: ref.kind, metadata, data };
    return { verb: 'create', ref, contentType: 'application/json', body };
  }
  const otherRecords = parseReleaseRecords(existing).filter(({ id }) => id !== record.id);
  for (const { id } of otherRecords.toSorted(compareNewestFirst).slice(MAX_HISTORY_LENGTH - 1)) data[id] = null;
  const body = { metadata: { labels, ownerReferences }, data };
  return { verb: 'patch', ref, contentType: 'application/merge-patch+json', body };
};

/** Adds a release, or replaces its record: a halted release ends a second time when it is finished or undone. */
export const saveReleaseRecord = async (
  cluster: Cluster,
  stable: KubeObject,
  record: ReleaseRecord,
  signal: AbortSignal,
): Promise<CallResult<unknown>> => {
  const ref = getHistoryRef(stable.metadata.namespace ?? '', stable.metadata.name);
  const read = await cluster.read(ref, signal);
  if (read.kind !== 'ok' && read.kind !== 'missing') return read;
  const existing = read.kind === 'ok' ? read.value : null;
  if (existing !== null && !isHistoryConfigMap(existing))
    return { kind: 'conflict', message: `${formatObjectRef(ref)} was not created by Canary Rollout. Rename it` };
  return cluster.send(buildSaveRequest(ref, existing, stable, record), { dryRun: false, signal });
};

/**
 * Lists the latest releases, newest first. Without `deployments`, it covers the namespace, or all namespaces for `*`,
 * and needs the permission to list ConfigMaps.
 */
export const listReleaseRecords = async (
  cluster: Cluster,
  namespace: string,
  deployments: readonly string[],
  signal: AbortSignal,
): Promise<CallResult<readonly ListedRelease[]>> => {
  const configMaps: KubeObject[] = [];
  if (deployments.length === 0) {
    const listRef = createListRef(CONFIG_MAP, namespace === '*' ? '' : namespace, `${HISTORY_LABEL}=true`);
    const list = await cluster.list(listRef, signal);
    if (list.kind !== 'ok') return list;
    configMaps.push(...list.value);
  }
  for (const read of await Promise.all(
    deployments.map((name) => cluster.read(getHistoryRef(namespace, name), signal)),
  )) {
    if (read.kind === 'ok') configMaps.push(read.value);
    else if (read.kind !== 'missing') return read;
  }
  const releases = configMaps
    .filter(isHistoryConfigMap)
    .flatMap((configMap) =>
      parseReleaseRecords(configMap).map((record) => ({ namespace: configMap.metadata.namespace ?? '', ...record })),
    );
  return { kind: 'ok', value: releases.toSorted(compareNewestFirst).slice(0, MAX_HISTORY_LENGTH) };
};

/** A history that cannot be read counts as empty, so that it never blocks a release. */
export const listPastReleases = async (
  cluster: Cluster,
  namespace: string,
  deployment: string,
): Promise<readonly PastRelease[]> => {
  const records = await listReleaseRecords(cluster, namespace, [deployment], createApiTimeout());
  return records.kind === 'ok' ? records.value : [];
};
