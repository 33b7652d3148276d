import type { LabelSelector } from './shape.ts';

export {
  getServiceSelector,
  matchesLabelSelector,
  serviceSelectsLabels,
} from '../../../../base/kube/objects/selecting.ts';

/** Lists the label keys that a selector uses, sorted and without duplicates. */
export const listSelectorKeys = (selector: LabelSelector): readonly string[] => [
  ...new Set(
    [...Object.keys(selector.matchLabels), ...selector.matchExpressions.map((expression) => expression.key)].sort(),
  ),
];

/** A label selector that matches no pod. An empty selector would match every pod. */
export const MATCH_NO_PODS_SELECTOR = 'pod-template-hash,!pod-template-hash';

const formatMatchExpression = ({ key, operator, values }: LabelSelector['matchExpressions'][number]): string | null => {
  switch (operator) {
    case 'In':
      return `${key} in (${values.join(',')})`;
    case 'NotIn':
      return `${key} notin (${values.join(',')})`;
    case 'Exists':
      return key;
    case 'DoesNotExist':
      return `!${key}`;
    default:
      return null;
  }
};

/**
 * Formats a selector for the `labelSelector` query parameter. An empty selector matches nothing, as it does in a
 * Service.
 */
export const toLabelSelectorQuery = ({ matchLabels, matchExpressions }: LabelSelector): string => {
  const labels = Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`);
  const parts = [...labels.sort(), ...matchExpressions.map(formatMatchExpression).filter((part) => part !== null)];
  return parts.length === 0 ? MATCH_NO_PODS_SELECTOR : parts.join(',');
};
