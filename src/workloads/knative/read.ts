import { isTrue, reasonAndMessage } from '../../kube/objects/conditions.ts';
import { conditionNow, knativeRef, latestReady, placesIn, REVISION, trafficOf } from '../../kube/objects/knative.ts';
import {
  type KubeObject,
  type ListRef,
  listIn,
  listRef,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  objectRef,
  POD,
  type ReadRef,
} from '../../kube/objects/objects.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf } from '../../util/shape.ts';
import type { Arm } from '../../util/units.ts';
import { items } from '../deployment/read/shape.ts';

/**
 * Knative puts this label on revisions and on every object that it creates for them
 * (pkg/reconciler/revision/resources/meta.go).
 */
export const SERVICE_LABEL = 'serving.knative.dev/service';
const REVISION_LABEL = 'serving.knative.dev/revision';

const getRevisionName = ({ succeeds, canaryDeployment }: Target, version: Arm): string =>
  version === 'canary' ? canaryDeployment : (succeeds?.stable ?? '');

export const revisionRef = (target: Target, version: Arm): ObjectRef =>
  objectRef(REVISION, target.namespace, getRevisionName(target, version));

export const podsOf = (_cache: ObjectCache, target: Target, version: Arm): ListRef =>
  listRef(POD, target.namespace, `${REVISION_LABEL}=${getRevisionName(target, version)}`);

const VERSION_ROLES: readonly Arm[] = ['stable', 'canary'];

export const reads = (target: Target, includePods: boolean): readonly ReadRef[] => [
  knativeRef(target),
  ...VERSION_ROLES.map((version) => revisionRef(target, version)),
  ...(includePods
    ? VERSION_ROLES.map((version) => podsOf({ objects: new Map(), lists: new Map() }, target, version))
    : []),
];

export const podsIn = (cache: ObjectCache, target: Target, version: Arm): readonly KubeObject[] =>
  [...listIn(cache, podsOf(cache, target, version))].sort((a, b) =>
    (a.metadata.creationTimestamp ?? '') > (b.metadata.creationTimestamp ?? '') ? -1 : 1,
  );

/**
 * The API server keeps at most 58 characters of a ReplicaSet's name as the pod name prefix. That name starts with the
 * Deployment's.
 */
const MAX_NAME_PREFIX_LENGTH = 58;

/**
 * Builds an RE2 pattern for each revision's pod names. A revision's Deployment is named `NAME-deployment`
 * (pkg/reconciler/revision/resources/names/names.go).
 */
export const podsExpression = (_cache: ObjectCache, target: Target): Readonly<Record<Arm, string>> => {
  const buildRegex = (version: Arm): string =>
    `${`${getRevisionName(target, version)}-deployment-`.slice(0, MAX_NAME_PREFIX_LENGTH)}.*`;
  return { stable: buildRegex('stable'), canary: buildRegex('canary') };
};

/**
 * True if the revision is ready but inactive, which means that it is scaled to zero
 * (pkg/apis/serving/v1/revision_lifecycle.go).
 */
export const isAsleep = (cache: ObjectCache, target: Target, version: Arm): boolean => {
  const revision = objectIn(cache, revisionRef(target, version));
  if (revision === null || !isTrue(conditionNow(revision, 'Ready'))) return false;
  return conditionNow(revision, 'Active')?.['status'] === 'False';
};

/**
 * Formats a condition that is not true, such as `ExitCode1: Container failed with: …`. Returns null if the condition is
 * true or missing.
 */
export const complaintOf = (object: KubeObject, type: string): string | null => {
  const condition = conditionNow(object, type);
  if (condition === null || isTrue(condition)) return null;
  return reasonAndMessage(condition) || null;
};

/** Returns the name of the revision that serves traffic before the rollout, or '' if no revision is ready. */
export const servingRevision = (service: KubeObject): string => {
  const entries = trafficOf(service) ?? [];
  const servingEntry = entries.find(({ percent }) => percent > 0);
  return servingEntry === undefined || servingEntry.revision === '' ? latestReady(service) : servingEntry.revision;
};

/**
 * True if every `spec.traffic` entry with traffic names its revision, so that a newly deployed revision cannot get any.
 */
export const isPinned = (service: KubeObject, target: Target): boolean => {
  const entries = trafficOf(service) ?? [];
  const stable = entries[placesIn(entries, target, entries.find(({ percent }) => percent > 0)?.tag ?? '').stable];
  return (
    stable !== undefined &&
    stable.revision !== '' &&
    entries.every((entry) => entry.revision !== '' || entry.percent === 0)
  );
};

/** True if `status.traffic` confirms that no traffic follows `latestRevision`. */
export const isPinnedByStatus = (service: KubeObject): boolean => {
  const traffic = items(fieldsOf(service['status'])['traffic']);
  const servingEntries = traffic.filter(({ percent }) => percent !== 0 && percent !== undefined);
  return servingEntries.length > 0 && servingEntries.every(({ latestRevision }) => latestRevision !== true);
};
