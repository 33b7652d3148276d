import { asArray, asRecord, asString } from '../util/shape.ts';
import { asBuiltInKind } from './built-in.ts';
import type { KubeObject } from './objects.ts';

/** Reads a value as a map of strings, and drops entries of any other type. */
export const asStringMap = (value: unknown): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(asRecord(value)).filter((entry): entry is [string, string] => asString(entry[1]) !== null),
  );

export interface LabelSelector {
  readonly matchLabels: Readonly<Record<string, string>>;
  readonly matchExpressions: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values: readonly string[];
  }[];
}

export const parseKubeLabelSelector = (value: unknown): LabelSelector => ({
  matchLabels: asStringMap(asRecord(value)['matchLabels']),
  matchExpressions: asArray(asRecord(value)['matchExpressions'])
    .map(asRecord)
    .map((expression) => ({
      key: asString(expression['key']) ?? '',
      operator: asString(expression['operator']) ?? '',
      values: Array.isArray(expression['values'])
        ? expression['values'].filter((item) => typeof item === 'string')
        : [],
    })),
});

export type Labels = Readonly<Record<string, string>>;

const matchesLabelExpression = (expression: LabelSelector['matchExpressions'][number], labels: Labels): boolean => {
  const value = labels[expression.key];
  switch (expression.operator) {
    case 'In':
      return value !== undefined && expression.values.includes(value);
    case 'NotIn':
      return value === undefined || !expression.values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      // A label selector operator from a later Kubernetes version counts as a match. Overestimating which pods are
      // selected only makes the rollout more cautious.
      return true;
  }
};

/**
 * True if the labels satisfy every `matchLabels` entry and every expression, as in Kubernetes. An empty selector
 * matches everything.
 */
export const matchesLabelSelector = (selector: LabelSelector, labels: Labels): boolean =>
  Object.entries(selector.matchLabels).every(([key, value]) => labels[key] === value) &&
  selector.matchExpressions.every((expression) => matchesLabelExpression(expression, labels));

/** Returns a Service's pod selector. Returns null if the Service has no selector or is of type ExternalName. */
export const getServiceSelector = (service: KubeObject): LabelSelector | null => {
  const { spec } = asBuiltInKind('Service', service);
  const matchLabels = asStringMap(spec?.selector);
  if (spec?.type === 'ExternalName' || Object.keys(matchLabels).length === 0) return null;
  return { matchLabels, matchExpressions: [] };
};

export const serviceSelectsLabels = (service: KubeObject, labels: Labels): boolean => {
  const selector = getServiceSelector(service);
  return selector !== null && matchesLabelSelector(selector, labels);
};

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
