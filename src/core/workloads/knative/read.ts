import { formatReasonAndMessage, isConditionTrue } from '../../../base/kube/conditions.ts';
import {
  buildKnativeServiceRef,
  findConditionOfCurrentGeneration,
  findTrafficEntryIndexes,
  getLatestReadyRevision,
  KNATIVE_REVISION_KIND,
  readKnativeTraffic,
} from '../../../base/kube/knative.ts';
import { type KubeObject, type ObjectCache, POD } from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef, type ListRef, type ObjectRef, type ReadRef } from '../../../base/kube/refs.ts';
import type { Target } from '../../../base/model/target.ts';
import { asRecord, asRecordArray } from '../../../base/util/shape.ts';
import type { VersionRole } from '../../../base/util/units.ts';

/**
 * Knative puts this label on revisions and on every object that it creates for them
 * (pkg/reconciler/revision/resources/meta.go).
 */
export const KNATIVE_SERVICE_LABEL = 'serving.knative.dev/service';
const REVISION_LABEL = 'serving.knative.dev/revision';

const getRevisionName = ({ revisions, canaryDeployment }: Target, version: VersionRole): string =>
  version === 'canary' ? canaryDeployment : (revisions?.stable ?? '');

export const getRevisionRef = (target: Target, version: VersionRole): ObjectRef =>
  createObjectRef(KNATIVE_REVISION_KIND, target.namespace, getRevisionName(target, version));

export const buildRevisionPodListRef = (target: Target, version: VersionRole): ListRef =>
  createListRef(POD, target.namespace, `${REVISION_LABEL}=${getRevisionName(target, version)}`);

export const listKnativeReads = (target: Target, includePods: boolean): readonly ReadRef[] => {
  const reads: ReadRef[] = [
    buildKnativeServiceRef(target),
    getRevisionRef(target, 'stable'),
    getRevisionRef(target, 'canary'),
  ];
  if (includePods) reads.push(buildRevisionPodListRef(target, 'stable'), buildRevisionPodListRef(target, 'canary'));
  return reads;
};

export const listRevisionPods = (cache: ObjectCache, target: Target, version: VersionRole): readonly KubeObject[] =>
  [...cache.list(buildRevisionPodListRef(target, version))].sort((a, b) =>
    (a.metadata.creationTimestamp ?? '') > (b.metadata.creationTimestamp ?? '') ? -1 : 1,
  );

/**
 * The API server keeps at most 58 characters of a ReplicaSet's name as the prefix of its pod names. A ReplicaSet's name
 * starts with its Deployment's name, so a long Deployment name is truncated in pod names too.
 */
const MAX_NAME_PREFIX_LENGTH = 58;

/**
 * Builds an RE2 pattern for each revision's pod names. A revision's Deployment is named `NAME-deployment`
 * (pkg/reconciler/revision/resources/names/names.go).
 */
export const buildRevisionPodsRegexes = (
  _cache: ObjectCache,
  target: Target,
): Readonly<Record<VersionRole, string>> => {
  const buildRegex = (version: VersionRole): string =>
    `${`${getRevisionName(target, version)}-deployment-`.slice(0, MAX_NAME_PREFIX_LENGTH)}.*`;
  return { stable: buildRegex('stable'), canary: buildRegex('canary') };
};

/**
 * True if the revision is ready but inactive, which means that it is scaled to zero
 * (pkg/apis/serving/v1/revision_lifecycle.go).
 */
export const isRevisionScaledToZero = (cache: ObjectCache, target: Target, version: VersionRole): boolean => {
  const revision = cache.get(getRevisionRef(target, version));
  if (revision === null || !isConditionTrue(findConditionOfCurrentGeneration(revision, 'Ready'))) return false;
  return findConditionOfCurrentGeneration(revision, 'Active')?.['status'] === 'False';
};

/**
 * Formats a condition that is not true, such as `ExitCode1: Container failed`. Returns null if the condition is
 * true or missing.
 */
export const describeFailedCondition = (object: KubeObject, type: string): string | null => {
  const condition = findConditionOfCurrentGeneration(object, type);
  if (condition === null || isConditionTrue(condition)) return null;
  return formatReasonAndMessage(condition) || null;
};

/** Returns the name of the revision that serves traffic before the rollout, or '' if no revision is ready. */
export const findServingRevisionName = (service: KubeObject): string => {
  const entries = readKnativeTraffic(service) ?? [];
  const servingEntry = entries.find(({ percent }) => percent > 0);
  return servingEntry === undefined || servingEntry.revision === ''
    ? getLatestReadyRevision(service)
    : servingEntry.revision;
};

/**
 * True if every `spec.traffic` entry with traffic names its revision, so that a newly deployed revision cannot get any.
 */
export const isTrafficPinnedInSpec = (service: KubeObject, target: Target): boolean => {
  const entries = readKnativeTraffic(service) ?? [];
  const stable =
    entries[findTrafficEntryIndexes(entries, target, entries.find(({ percent }) => percent > 0)?.tag ?? '').stable];
  return (
    stable !== undefined &&
    stable.revision !== '' &&
    entries.every((entry) => entry.revision !== '' || entry.percent === 0)
  );
};

/** True if `status.traffic` confirms that no traffic follows `latestRevision`. */
export const isTrafficPinnedInStatus = (service: KubeObject): boolean => {
  const traffic = asRecordArray(asRecord(service['status'])['traffic']);
  const servingEntries = traffic.filter(({ percent }) => percent !== 0 && percent !== undefined);
  return servingEntries.length > 0 && servingEntries.every(({ latestRevision }) => latestRevision !== true);
};
