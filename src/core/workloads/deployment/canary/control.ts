// Puts the old version into the canary Deployment as a control, and the new version back.

import type { Deployment } from '../../../../base/kube/deployment.ts';
import { ANNOTATION_PREFIX, type FencingGuard } from '../../../../base/kube/fencing-tokens.ts';
import { JsonPatch } from '../../../../base/kube/json-patch.ts';
import { isOwnedByThisRun } from '../../../../base/kube/managed.ts';
import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { formatObjectRef } from '../../../../base/kube/refs.ts';
import { asStringMap } from '../../../../base/kube/selecting.ts';
import type { WorkloadStage } from '../../../../base/model/rollout.ts';
import type { Target } from '../../../../base/model/target.ts';
import { asArray, asRecord, toJson, type UnknownRecord } from '../../../../base/util/shape.ts';
import { ok, problem } from '../../../../base/util/units.ts';
import { buildJsonPatchWithLockTest, buildNotLockedError, type PlannedRequests } from '../../base/requests.ts';
import { buildCanaryPodTemplate } from './copy.ts';
import { findVersionDeployment, getDeploymentRef } from './version-objects.ts';

export type ReplacePodsStage = Extract<WorkloadStage, { kind: 'replace-canary-pods' }>;

/** Marks the pods of the old version in the canary Deployment. */
const CONTROL_ANNOTATION = `${ANNOTATION_PREFIX}control`;

/**
 * A single pod is deleted only once its successor is ready. It survives a control that cannot start, and the Service
 * keeps an endpoint, which some routers need even at weight 0.
 */
const REPLACEMENT_STRATEGY = { type: 'RollingUpdate', rollingUpdate: { maxSurge: '50%', maxUnavailable: '50%' } };
/** A resumed job takes the new `env` values from the canary's ReplicaSet, so that must be kept. */
const KEPT_REPLICA_SETS = 10;

export const runsControl = ({ template }: Deployment): boolean =>
  CONTROL_ANNOTATION in asStringMap(asRecord(template['metadata'])['annotations']);

/** The canary's labels stay, because its Deployment, Service, monitors and policies select them. */
const buildControlPodTemplate = (stable: Deployment, canary: Deployment): UnknownRecord => {
  const oldVersion = buildCanaryPodTemplate(stable, { template: null, images: [], labelOverrides: canary.labels });
  const metadata = asRecord(oldVersion['metadata']);
  const annotations = { ...asRecord(metadata['annotations']), [CONTROL_ANNOTATION]: 'true' };
  return { ...oldVersion, metadata: { ...metadata, labels: canary.labels, annotations } };
};

/** The node is only avoided, so that the pods still start in a cluster without another one. */
const withAvoidedNode = (template: UnknownRecord, node: string): UnknownRecord => {
  const spec = asRecord(template['spec']);
  const affinity = asRecord(spec['affinity']);
  const nodeAffinity = asRecord(affinity['nodeAffinity']);
  const preferences = [
    ...asArray(nodeAffinity['preferredDuringSchedulingIgnoredDuringExecution']),
    { weight: 100, preference: { matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: [node] }] } },
  ];
  const avoiding = { ...nodeAffinity, preferredDuringSchedulingIgnoredDuringExecution: preferences };
  return { ...template, spec: { ...spec, affinity: { ...affinity, nodeAffinity: avoiding } } };
};

export const planCanaryPodReplacement = (
  cache: ObjectCache,
  target: Target,
  { version, avoidedNode }: ReplacePodsStage,
  guard: FencingGuard,
): PlannedRequests => {
  const ref = getDeploymentRef(target, 'canary');
  const stable = findVersionDeployment(cache, target, 'stable');
  const canary = findVersionDeployment(cache, target, 'canary');
  if (stable === null) return problem(`${formatObjectRef(getDeploymentRef(target, 'stable'))} does not exist.`);
  if (canary === null) return problem(`${formatObjectRef(ref)} does not exist.`);
  if (!isOwnedByThisRun(canary.object, guard)) return buildNotLockedError(ref);
  if (runsControl(canary) === (version === 'old')) return ok([]);
  const template = version === 'old' ? buildControlPodTemplate(stable, canary) : buildCanaryPodTemplate(stable, target);
  return ok([
    buildJsonPatchWithLockTest(canary.object, ref, guard, [
      JsonPatch.add('/spec/strategy', REPLACEMENT_STRATEGY),
      JsonPatch.add('/spec/revisionHistoryLimit', KEPT_REPLICA_SETS),
      JsonPatch.add(
        '/spec/template',
        toJson(avoidedNode === undefined ? template : withAvoidedNode(template, avoidedNode)),
      ),
    ]),
  ]);
};
