import { createFinding } from '../../findings/finding.ts';
import { createListRef, getCachedList, type ListRef, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterCheck, RuleContext } from '../../ports/rule.ts';
import { asRecord, asString } from '../../util/shape.ts';
import { toSanitizedLine } from '../../workloads/deployment/read/shape.ts';

const VERTICAL_POD_AUTOSCALER: ResourceKind = {
  apiVersion: 'autoscaling.k8s.io/v1',
  kind: 'VerticalPodAutoscaler',
  plural: 'verticalpodautoscalers',
};

const getVpaListRef = ({ target }: RuleContext): ListRef => createListRef(VERTICAL_POD_AUTOSCALER, target.namespace);

/**
 * Describes how a VerticalPodAutoscaler in this `updateMode` affects the rollout. Returns null for `Off`, which only
 * makes recommendations.
 */
const describeVpaEffect = (mode: string): string | null => {
  if (mode === 'Off') return null;
  const resourceMismatchText =
    'only stable gets its resource recommendations, so the two versions may differ in CPU and memory';
  return mode === 'Initial'
    ? resourceMismatchText
    : `it may restart stable's pods at any time, and ${resourceMismatchText}`;
};

export const verticalAutoscalerCheck: ClusterCheck = {
  name: 'vertical-autoscaler',
  reads: (context) => [getVpaListRef(context)],
  permissions: [
    {
      group: 'autoscaling.k8s.io',
      resource: 'verticalpodautoscalers',
      verbs: [],
      optional: ['list'],
      why: "detect a VerticalPodAutoscaler that restarts stable's pods",
    },
  ],
  find: (context, cache) =>
    getCachedList(cache, getVpaListRef(context)).flatMap((object) => {
      const { targetRef, updatePolicy } = asRecord(object['spec']);
      const { kind, name } = asRecord(targetRef);
      if (kind !== 'Deployment' || name !== context.target.deployment) return [];
      const mode = asString(asRecord(updatePolicy)['updateMode']) ?? 'Auto';
      const effect = describeVpaEffect(mode);
      if (effect === null) return [];
      const where = `VerticalPodAutoscaler ${context.target.namespace}/${toSanitizedLine(object.metadata.name)}`;
      const message = `${where} targets stable (updateMode ${toSanitizedLine(mode)}): ${effect}.`;
      const advice = 'Set updateMode: Off during the release.';
      return [createFinding('vpa-on-stable', where, message, advice)];
    }),
};
