import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { asRecord } from '../../../base/util/shape.ts';
import { defineRule } from '../define-rule.ts';

interface VpaSpec {
  readonly targetRef?: { readonly kind?: string; readonly name?: string };
  readonly updatePolicy?: { readonly updateMode?: string };
}

/** Describes how a VerticalPodAutoscaler that applies its recommendations in this `updateMode` affects the rollout. */
const describeVpaEffect = (mode: string): string => {
  const resourceMismatchText =
    'only stable gets its resource recommendations, so the two versions may differ in CPU and memory';
  return mode === 'Initial'
    ? resourceMismatchText
    : `it may restart stable's pods at any time, and ${resourceMismatchText}`;
};

export const verticalAutoscalerCheck = defineRule({
  name: 'vertical-autoscaler',
  lists: [
    {
      kind: { apiVersion: 'autoscaling.k8s.io/v1', kind: 'VerticalPodAutoscaler', plural: 'verticalpodautoscalers' },
      why: "detect a VerticalPodAutoscaler that restarts stable's pods",
    },
  ],
  check: ({ target }, report, autoscalers) => {
    for (const { metadata, spec } of autoscalers ?? []) {
      const { targetRef, updatePolicy }: VpaSpec = asRecord(spec);
      const mode = updatePolicy?.updateMode ?? 'Auto';
      if (targetRef?.kind !== 'Deployment' || targetRef.name !== target.deployment || mode === 'Off') continue;
      const where = `VerticalPodAutoscaler ${target.namespace}/${toSanitizedLine(metadata.name)}`;
      const message = `${where} targets stable (updateMode ${toSanitizedLine(mode)}): ${describeVpaEffect(mode)}.`;
      report('vpa-on-stable', { where, message, advice: 'Set updateMode: Off during the release.' });
    }
  },
});
