import { finding } from '../../findings/finding.ts';
import { type ListRef, listIn, listRef, type ResourceKind } from '../../kube/objects/objects.ts';
import type { ClusterRule, Situation } from '../../ports/rule.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

const VERTICAL_POD_AUTOSCALER: ResourceKind = {
  apiVersion: 'autoscaling.k8s.io/v1',
  kind: 'VerticalPodAutoscaler',
  plural: 'verticalpodautoscalers',
};

const autoscalers = ({ target }: Situation): ListRef => listRef(VERTICAL_POD_AUTOSCALER, target.namespace);

/** What it does to pods by its mode; `Auto` is the default. null: nothing, it only recommends. */
const effectOf = (mode: string): string | null => {
  if (mode === 'Off') return null;
  const uneven = 'only stable gets its resource recommendations, so the two versions may differ in CPU and memory';
  return mode === 'Initial' ? uneven : `it may restart stable's pods at any time, and ${uneven}`;
};

export const verticalAutoscaler: ClusterRule = {
  name: 'vertical-autoscaler',
  reads: (situation) => [autoscalers(situation)],
  permissions: [
    {
      group: 'autoscaling.k8s.io',
      resource: 'verticalpodautoscalers',
      verbs: [],
      optional: ['list'],
      why: "detect a VerticalPodAutoscaler that restarts stable's pods",
    },
  ],
  find: (situation, cache) =>
    listIn(cache, autoscalers(situation)).flatMap((object) => {
      const { targetRef, updatePolicy } = fieldsOf(object['spec']);
      const { kind, name } = fieldsOf(targetRef);
      if (kind !== 'Deployment' || name !== situation.target.deployment) return [];
      const mode = textOf(fieldsOf(updatePolicy)['updateMode']) ?? 'Auto';
      const effect = effectOf(mode);
      if (effect === null) return [];
      const where = `VerticalPodAutoscaler ${situation.target.namespace}/${plain(object.metadata.name)}`;
      const message = `${where} targets stable (updateMode ${plain(mode)}): ${effect}.`;
      const advice = 'Set updateMode: Off during the release.';
      return [finding('vpa-on-stable', where, message, advice)];
    }),
};
