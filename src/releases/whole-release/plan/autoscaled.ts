// Finds the workloads of a release whose `replicas` would undo an autoscaler.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import { HPA_KIND, type KubeObject, readLastAppliedConfig, SCALED_OBJECT } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { isRollingWorkloadKind } from '../../../base/kube/workloads.ts';
import { formatPodCount } from '../../../base/util/format.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { ok } from '../../../base/util/units.ts';
import { buildMergePatchRequest } from '../objects/apply.ts';
import { getReplicaCount, withAutoscaledReplicas } from '../objects/replicas.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { isSameKubeObject, type PlannedObject } from './compare.ts';
import { type DesiredRelease, listLiveObjects, type PlanningContext } from './planning.ts';

const declaresReplicas = (workload: KubeObject | null | undefined): boolean =>
  asRecord(workload?.['spec'])['replicas'] != null;

/** Lists the autoscaled workloads whose files set `replicas`, or did so in the last release. */
export const findAutoscaledWorkloads = async (
  planning: PlanningContext,
  { via, installedObjects = [], helm }: DesiredRelease,
  items: readonly PlannedObject[],
  deleted: readonly ObjectRef[],
): Promise<ResultOrFindings<readonly PlannedObject[]>> => {
  const { namespace } = planning;
  const candidates = items.filter(({ ref, live, desired }) => {
    if (via === 'followers' || live === null || !isRollingWorkloadKind(ref) || ref.namespace !== namespace)
      return false;
    if (declaresReplicas(desired)) return true;
    // A server-side apply leaves a dropped field to the autoscaler, which owns it.
    if (helm?.isServerSide) return false;
    return declaresReplicas(
      installedObjects.find((old) => isSameKubeObject(namespace, old, live)) ?? readLastAppliedConfig(live),
    );
  });
  if (candidates.length === 0) return ok([]);
  const autoscalers = await listLiveObjects(planning, HPA_KIND);
  if (!autoscalers.ok) return autoscalers;
  // KEDA's ScaledObject owns a HorizontalPodAutoscaler, which is deleted with it.
  const isDeleted = ({ kind, metadata }: KubeObject): boolean =>
    [{ kind, name: metadata.name }, ...(metadata.ownerReferences ?? [])].some((object) =>
      deleted.some((ref) => ref.namespace === namespace && ref.kind === object.kind && ref.name === object.name),
    );
  // The release's own autoscalers count even if they are new, or if KEDA is paused and so has no HPA.
  const releasedAutoscalers = items
    .filter(({ ref }) => [HPA_KIND.kind, SCALED_OBJECT.kind].includes(ref.kind) && ref.namespace === namespace)
    .map(({ afterRelease }) => afterRelease);
  const targets = [...autoscalers.value.filter((autoscaler) => !isDeleted(autoscaler)), ...releasedAutoscalers].map(
    ({ spec }) => asRecord(asRecord(spec)['scaleTargetRef']),
  );
  return ok(
    candidates.filter(({ ref }) =>
      targets.some(({ kind = 'Deployment', name }) => kind === ref.kind && name === ref.name),
    ),
  );
};

export const withAutoscaledSize = (item: PlannedObject): PlannedObject => {
  if (item.live === null) return item;
  const afterRelease = withAutoscaledReplicas(item.afterRelease, item.live);
  return { ...item, afterRelease, request: buildMergePatchRequest(item.ref, item.live, afterRelease, false) };
};

export const checkAutoscaledReplicas = (
  { helm }: DesiredRelease,
  { ref, live, afterRelease }: PlannedObject,
  report: ReportFinding,
): void => {
  if (live === null || withAutoscaledReplicas(afterRelease, live) === afterRelease) return;
  const where = `${ref.kind} ${ref.name}`;
  const sizes = `from ${getReplicaCount(live)} to ${formatPodCount(getReplicaCount(afterRelease))}`;
  if (helm?.rollbackTo === undefined) {
    const message = `${where} keeps the size that its autoscaler set. Its \`replicas\` would have shrunk it ${sizes}`;
    report('replicas-left-to-autoscaler', { where, message });
  } else {
    const message = `\`helm rollback\` shrinks ${where} ${sizes}. Its size is restored at once, but requests may fail until the new pods are ready`;
    report('rollback-resets-replicas', { where, message, advice: 'To avoid that, release the earlier commit instead' });
  }
};
