import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { asKind } from './built-in.ts';
import type { KubeObject } from './objects.ts';

/** Reads a value as a map of strings, and drops entries of any other type. */
export const texts = (value: unknown): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(fieldsOf(value)).filter((entry): entry is [string, string] => textOf(entry[1]) !== null),
  );

export interface LabelSelector {
  readonly matchLabels: Readonly<Record<string, string>>;
  readonly matchExpressions: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values: readonly string[];
  }[];
}

export const selectorOf = (value: unknown): LabelSelector => ({
  matchLabels: texts(fieldsOf(value)['matchLabels']),
  matchExpressions: listOf(fieldsOf(value)['matchExpressions'])
    .map(fieldsOf)
    .map((expression) => ({
      key: textOf(expression['key']) ?? '',
      operator: textOf(expression['operator']) ?? '',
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
      // An unknown operator from a later API version counts as a match, which can only make the rollout more cautious.
      return true;
  }
};

/**
 * True if the labels satisfy every `matchLabels` entry and every expression, as in Kubernetes. An empty selector
 * matches everything.
 */
export const matches = (selector: LabelSelector, labels: Labels): boolean =>
  Object.entries(selector.matchLabels).every(([key, value]) => labels[key] === value) &&
  selector.matchExpressions.every((expression) => matchesLabelExpression(expression, labels));

/** Returns null for a Service that selects no pods, because it has no selector or is of type ExternalName. */
export const serviceSelector = (service: KubeObject): LabelSelector | null => {
  const { spec } = asKind('Service', service);
  const matchLabels = texts(spec?.selector);
  if (spec?.type === 'ExternalName' || Object.keys(matchLabels).length === 0) return null;
  return { matchLabels, matchExpressions: [] };
};

export const selects = (service: KubeObject, labels: Labels): boolean => {
  const selector = serviceSelector(service);
  return selector !== null && matches(selector, labels);
};
