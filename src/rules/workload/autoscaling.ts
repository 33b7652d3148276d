import { type Finding, finding } from '../../findings/finding.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { items } from '../../workloads/deployment/read/shape.ts';
import { MAX_REPLICAS } from '../../workloads/deployment/scaling.ts';

/** Pinning more than the minimum stops stable from scaling up under load. */
const frozenFindings = ({ target }: Situation): readonly Finding[] => {
  const { autoscaler, deployment, namespace } = target;
  if (autoscaler === null) return [];
  const { ref, fields } = autoscaler;
  const isPaused = ref.kind === 'ScaledObject';
  if (!isPaused && !fields.some(({ path }) => path === MAX_REPLICAS)) return [];
  const how = isPaused ? 'is paused' : "has minReplicas and maxReplicas pinned to stable's current pod count";
  const why = isPaused ? '' : ', because the pod count sets the weight';
  const message = `${refText(ref)} ${how} during the rollout${why}. Deployment ${namespace}/${deployment} does not autoscale until the rollout ends.`;
  const advice = isPaused
    ? 'Release when load is steady, or scale for peak load first.'
    : 'Split traffic with a route to let stable scale up during the rollout.';
  return [finding('autoscaler-frozen', refText(ref), message, advice)];
};

/** A signal that is not the canary's own makes it as large as stable is. */
const FOREIGN_SIGNALS = ['Object', 'External'];

const sharedSignals = ({ target }: Situation): readonly Finding[] =>
  target.companions
    .filter(({ ref }) => ref.kind === 'HorizontalPodAutoscaler')
    .flatMap(({ ref, body }) => {
      const types = items(fieldsOf(fieldsOf(body)['spec'])['metrics']).map(({ type }) => textOf(type) ?? '');
      const foreign = [...new Set(types.filter((type) => FOREIGN_SIGNALS.includes(type)))].sort();
      if (foreign.length === 0) return [];
      const message = `${refText(ref)}, the canary's copy, also scales on ${foreign.join(' and ')} metrics. They measure the load on both versions, so the canary may scale to stable's size.`;
      return [finding('hpa-shared-metrics', refText(ref), message, 'See docs/guides/autoscaling.md.')];
    });

/** What scales stable while the rollout counts on its pods. It is found and held by `src/workloads`. */
export const autoscaling: ClusterRule = {
  name: 'autoscaling',
  reads: () => [],
  permissions: [],
  find: (situation) => [...frozenFindings(situation), ...sharedSignals(situation)],
};
