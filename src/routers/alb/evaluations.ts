import { type Fields, fieldsOf, isFields, listOf, textOf } from '../../util/shape.ts';
import type { PathEntry } from '../base/ingress.ts';

/**
 * Texts that a rule may compare a request with, and signs `*` and `?` in them. One more, and the controller changes nothing for
 * the whole load balancer. https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-limits.html
 */
export const LIMIT = 5;

/** As the controller makes them of a path (model_build_listener_rules.go, buildPathPatterns). */
const patternsOf = ({ path: text = '', pathType }: PathEntry['fields']): readonly string[] => {
  if (text === '') return [];
  if (pathType !== 'Prefix') return [text];
  const bare = text.replace(/\/$/, '');
  return bare === '' ? ['/*'] : [bare, `${bare}/*`];
};

const textsIn = (condition: Fields): readonly string[] =>
  Object.values(condition)
    .filter(isFields)
    .flatMap((config) => Object.values(config))
    .flatMap(listOf)
    .map((value) => textOf(value) ?? JSON.stringify(fieldsOf(value)));

/** The larger of the two counts for one rule. */
export const evaluationsOf = ({ host, fields }: PathEntry, conditions: readonly Fields[]): number => {
  const texts = [...(host ? [host] : []), ...patternsOf(fields), ...conditions.flatMap(textsIn)];
  return Math.max(texts.length, texts.join('').replace(/[^*?]/g, '').length);
};
