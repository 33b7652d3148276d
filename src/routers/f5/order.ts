import type { Finding } from '../../findings/finding.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route } from '../base/weighted/dialect.ts';
import type { Opened } from './opened.ts';

interface Expression {
  /** What each path begins with that it matches. */
  readonly start: string;
  /** Whether all paths match that begin so. */
  readonly all: boolean;
}

/** As much of a regular expression as can be told without running it: it was written by others. null: the path is none. */
const expressionOf = (path: string): Expression | null => {
  const [, any, text = ''] = /^~(\*?)\s*(.*)$/.exec(path) ?? [];
  if (any === undefined) return null;
  const [, literal, rest = ''] = /^\^((?:[\w/%~@:,=&!'-]|\\[./-])*)(.*)$/.exec(text) ?? [];
  if (literal === undefined) return { start: '', all: false };
  const start = (/^[*?{]/.test(rest) ? literal.replace(/\\?.$/, '') : literal).replaceAll('\\', '').toLowerCase();
  return { start, all: /^(\(?\.\*\)?\$?)?$/.test(rest) };
};

/** Whether the controller writes the route where it stands: one with `matches` or splits comes before all others. */
const isPlain = ({ action, matches, splits }: Fields): boolean =>
  action !== undefined && splits === undefined && listOf(matches).length === 0;

const placeOf = ({ rule }: Opened): number => Number(/\[(\d+)\]/.exec(rule.text)?.[1] ?? 0);

/**
 * Of regular expressions, NGINX takes the first that matches. Routes with splits are written before all that have one action,
 * so that ours would overtake others. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/version2/nginx.virtualserver.tmpl (InternalRedirectLocations, Locations)
 */
export const taken = (route: Route, one: Opened, opened: readonly Opened[]): readonly Finding[] => {
  const own = expressionOf(one.path);
  if (own === null) return [];
  const { routes, subroutes } = fieldsOf(route.object['spec']);
  const moved = new Set(opened.map(placeOf));
  const earlier = listOf(routes ?? subroutes)
    .slice(0, placeOf(one))
    .map(fieldsOf);
  return earlier.flatMap((other, index): readonly Finding[] => {
    const path = textOf(other['path']) ?? '';
    const theirs = moved.has(index) || !isPlain(other) ? null : expressionOf(path);
    if (theirs === null || !(theirs.start.startsWith(own.start) || own.start.startsWith(theirs.start))) return [];
    const isSure = own.all && theirs.start.startsWith(own.start);
    const where = one.rule.text.replace(/\d+/, `${index}`);
    const text = `: ${where} is a regular expression before ${one.rule.text}: written as splits, that comes first, and ${isSure ? 'takes its requests' : 'takes what both match'}`;
    const advice =
      'Write the earlier path without a regular expression: `^~ /pay/cards` comes first wherever it stands.';
    return [routeFinding('f5-regex-order', route, text, advice, { severity: isSure ? 'error' : 'warning' })];
  });
};
