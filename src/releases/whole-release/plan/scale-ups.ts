// Finds the pods that a release adds to a Deployment, with `replicas` or with the minimum of its autoscaler. A version
// with smaller or busier pods needs them before it serves every user.

import {
  findControllerOwnerRef,
  HPA_KIND,
  type KubeObject,
  type ObjectCache,
  SCALED_OBJECT,
} from '../../../base/kube/objects.ts';
import { createListRef, createObjectRef } from '../../../base/kube/refs.ts';
import { autoscalerTargetsDeployment } from '../../../base/kube/workloads.ts';
import type { ScaleUp } from '../../../base/model/whole-release.ts';
import { asCount, asRecord } from '../../../base/util/shape.ts';
import { getReplicaCount } from '../objects/replicas.ts';
import type { PlannedObject } from './compare.ts';
import type { PlannedCanary, WholeReleasePlan } from './release-plan.ts';

type SizeField = keyof ScaleUp['to'];

const getBoundFields = ({ kind }: { readonly kind: string }): { readonly min: SizeField; readonly max: SizeField } =>
  kind === SCALED_OBJECT.kind
    ? { min: 'minReplicaCount', max: 'maxReplicaCount' }
    : { min: 'minReplicas', max: 'maxReplicas' };

const readSize = (object: KubeObject, field: SizeField): number | null => asCount(asRecord(object['spec'])[field]);

const findReleasedAutoscaler = ({ items }: WholeReleasePlan, stable: PlannedCanary['ref']): PlannedObject | undefined =>
  items.find(
    ({ ref, afterRelease }) =>
      [HPA_KIND.kind, SCALED_OBJECT.kind].includes(ref.kind) &&
      ref.namespace === stable.namespace &&
      autoscalerTargetsDeployment(afterRelease, stable.name),
  );

/** Returns the number of pods that the release gives stable, or null if stable has that many already. */
export const findReleasedReplicas = (releasePlan: WholeReleasePlan, canary: PlannedCanary): number | null => {
  const { ref, stable, stableAfterRelease } = canary;
  const autoscaler = findReleasedAutoscaler(releasePlan, ref);
  const isAutoscaled = releasePlan.plan.autoscaledWorkloads?.some(
    ({ kind, name }) => kind === ref.kind && name === ref.name,
  );
  let replicas = 0;
  if (autoscaler !== undefined) replicas = readSize(autoscaler.afterRelease, getBoundFields(autoscaler.ref).min) ?? 0;
  // Beside an autoscaler, `replicas` would last only until its next sync.
  else if (stableAfterRelease !== null && !isAutoscaled) replicas = getReplicaCount(stableAfterRelease);
  return replicas > getReplicaCount(stable) ? replicas : null;
};

/**
 * Lists the writes that give stable its released size. The autoscaler comes first, because it would undo the other.
 * `cache` has the objects that pre-flight read.
 */
export const listScaleUps = (
  releasePlan: WholeReleasePlan,
  canary: PlannedCanary,
  cache: ObjectCache,
): readonly ScaleUp[] => {
  const replicas = findReleasedReplicas(releasePlan, canary);
  if (replicas === null) return [];
  const scaleUps: ScaleUp[] = [];
  const autoscaler = findReleasedAutoscaler(releasePlan, canary.ref);
  const { namespace, name } = canary.ref;
  const hpa = cache
    .list(createListRef(HPA_KIND, namespace))
    .find((object) => autoscalerTargetsDeployment(object, name) && findControllerOwnerRef(object) === undefined);
  if (autoscaler === undefined && hpa !== undefined) {
    // The release deletes this HPA, but only at its end.
    const ref = createObjectRef(HPA_KIND, namespace, hpa.metadata.name);
    const from = { minReplicas: readSize(hpa, 'minReplicas'), maxReplicas: readSize(hpa, 'maxReplicas') };
    scaleUps.push({ ref, from, to: { minReplicas: replicas, maxReplicas: replicas } });
  } else if (autoscaler?.live) {
    const { ref, live, afterRelease } = autoscaler;
    const { min, max } = getBoundFields(ref);
    const from = { [min]: readSize(live, min), [max]: readSize(live, max) };
    scaleUps.push({ ref, from, to: { [min]: replicas, [max]: readSize(afterRelease, max) } });
  }
  scaleUps.push({ ref: canary.ref, from: { replicas: getReplicaCount(canary.stable) }, to: { replicas } });
  return scaleUps;
};
