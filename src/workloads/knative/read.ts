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

/** On revisions, and on all that Knative makes for them (pkg/reconciler/revision/resources/meta.go). */
export const SERVICE_LABEL = 'serving.knative.dev/service';
const REVISION_LABEL = 'serving.knative.dev/revision';

const versionOf = ({ succeeds, canaryDeployment }: Target, arm: Arm): string =>
  arm === 'canary' ? canaryDeployment : (succeeds?.stable ?? '');

export const revisionRef = (target: Target, arm: Arm): ObjectRef =>
  objectRef(REVISION, target.namespace, versionOf(target, arm));

export const podsOf = (_cache: ObjectCache, target: Target, arm: Arm): ListRef =>
  listRef(POD, target.namespace, `${REVISION_LABEL}=${versionOf(target, arm)}`);

const ARMS: readonly Arm[] = ['stable', 'canary'];

export const reads = (target: Target, pods: boolean): readonly ReadRef[] => [
  knativeRef(target),
  ...ARMS.map((arm) => revisionRef(target, arm)),
  ...(pods ? ARMS.map((arm) => podsOf({ objects: new Map(), lists: new Map() }, target, arm)) : []),
];

export const podsIn = (cache: ObjectCache, target: Target, arm: Arm): readonly KubeObject[] =>
  [...listIn(cache, podsOf(cache, target, arm))].sort((a, b) =>
    (a.metadata.creationTimestamp ?? '') > (b.metadata.creationTimestamp ?? '') ? -1 : 1,
  );

/** The API server begins pod names with 58 characters of their ReplicaSet's name, which begins with that of the Deployment. */
const NAME_BASE_LIMIT = 58;

/** RE2 for the pods of a revision: its Deployment is `NAME-deployment` (pkg/reconciler/revision/resources/names/names.go). */
export const podsExpression = (_cache: ObjectCache, target: Target): Readonly<Record<Arm, string>> => {
  const expression = (arm: Arm): string => `${`${versionOf(target, arm)}-deployment-`.slice(0, NAME_BASE_LIMIT)}.*`;
  return { stable: expression('stable'), canary: expression('canary') };
};

/** Whether the revision is scaled to zero (pkg/apis/serving/v1/revision_lifecycle.go: inactive and ready). */
export const isAsleep = (cache: ObjectCache, target: Target, arm: Arm): boolean => {
  const revision = objectIn(cache, revisionRef(target, arm));
  if (revision === null || !isTrue(conditionNow(revision, 'Ready'))) return false;
  return conditionNow(revision, 'Active')?.['status'] === 'False';
};

/** `ExitCode1: Container failed with: …` */
export const complaintOf = (object: KubeObject, type: string): string | null => {
  const condition = conditionNow(object, type);
  if (condition === null || isTrue(condition)) return null;
  return reasonAndMessage(condition) || null;
};

/** The revision that has the traffic before the rollout; '' where none is ready. */
export const servingRevision = (service: KubeObject): string => {
  const entries = trafficOf(service) ?? [];
  const first = entries.find(({ percent }) => percent > 0);
  return first === undefined || first.revision === '' ? latestReady(service) : first.revision;
};

/** Whether stable has its traffic by name, and the status says so: then nothing that is deployed next can get any. */
export const isPinned = (service: KubeObject, target: Target): boolean => {
  const entries = trafficOf(service) ?? [];
  const stable = entries[placesIn(entries, target, entries.find(({ percent }) => percent > 0)?.tag ?? '').stable];
  return (
    stable !== undefined && stable.revision !== '' && entries.every((one) => one.revision !== '' || one.percent === 0)
  );
};

/** By the status: what has traffic now has it by its name. */
export const isPinnedByStatus = (service: KubeObject): boolean => {
  const traffic = items(fieldsOf(service['status'])['traffic']);
  const serving = traffic.filter(({ percent }) => percent !== 0 && percent !== undefined);
  return serving.length > 0 && serving.every(({ latestRevision }) => latestRevision !== true);
};
