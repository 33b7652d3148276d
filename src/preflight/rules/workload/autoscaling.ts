import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { MAX_REPLICAS_PATH } from '../../../base/model/target.ts';
import { asRecord, asRecordArray, asString } from '../../../base/util/shape.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';

/**
 * Warns if the rollout pauses stable's autoscaler or pins its `maxReplicas`, because stable then cannot scale up under
 * load.
 */
const checkAutoscalerFrozen = ({ target }: CheckContext, report: ReportFinding): void => {
  const { autoscaler, deployment, namespace } = target;
  if (autoscaler === null) return;
  const { ref, pinnedFields } = autoscaler;
  const isPaused = ref.kind === 'ScaledObject';
  if (!isPaused && !pinnedFields.some(({ path }) => path === MAX_REPLICAS_PATH)) return;
  const state = isPaused ? 'is paused' : "has minReplicas and maxReplicas pinned to stable's current pod count";
  const reason = isPaused ? '' : ', because the pod count sets the weight';
  const message = `${formatObjectRef(ref)} ${state} during the rollout${reason}. Deployment ${namespace}/${deployment} does not autoscale until the rollout ends.`;
  const advice = isPaused
    ? 'Release when load is steady, or scale for peak load first.'
    : 'Split traffic with a route to let stable scale up during the rollout.';
  report('autoscaler-frozen', { where: formatObjectRef(ref), message, advice });
};

/**
 * These HPA metric types measure the combined load on stable and the canary. The canary's copy of the HPA would
 * therefore scale for the whole load, possibly to stable's size.
 */
const SHARED_METRIC_TYPES = ['Object', 'External'];

const checkSharedHpaMetrics = ({ target }: CheckContext, report: ReportFinding): void => {
  for (const { ref, manifest } of target.copiedResources) {
    if (ref.kind !== 'HorizontalPodAutoscaler') continue;
    const types = asRecordArray(asRecord(asRecord(manifest)['spec'])['metrics']).map(
      ({ type }) => asString(type) ?? '',
    );
    const sharedTypes = [...new Set(types.filter((type) => SHARED_METRIC_TYPES.includes(type)))].sort();
    if (sharedTypes.length === 0) continue;
    const message = `${formatObjectRef(ref)}, the canary's copy, also scales on ${sharedTypes.join(' and ')} metrics. They measure the load on both versions, so the canary may scale to stable's size.`;
    report('hpa-shared-metrics', { where: formatObjectRef(ref), message, advice: 'See docs/guides/autoscaling.md.' });
  }
};

/** Warns about how a rollout affects autoscaling. The autoscaler itself is found and pinned in `src/core/workloads`. */
export const autoscalingCheck = defineRule({
  name: 'autoscaling',
  check: (context, report) => {
    checkAutoscalerFrozen(context, report);
    checkSharedHpaMetrics(context, report);
  },
});
