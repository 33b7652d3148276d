import type { Finding } from '../../findings/finding.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route, Rule } from '../base/weighted/dialect.ts';
import { ofRole } from '../base/weighted/rules.ts';
import type { Opened } from './opened.ts';

const rewritePathOf = (action: unknown): string | null => textOf(fieldsOf(fieldsOf(action)['proxy'])['rewritePath']);

/** Characters that a path may have, and that mean something else in a regular expression. */
const NOT_LITERAL = /[$()*+?[\]^|]/;

type Outcome = 'followed' | 'fails' | 'partly' | 'encoded' | 'alike';

/**
 * What becomes of a path whose action rewrites it, when the action is written as splits. The action itself is left to
 * `proxy_pass`, which takes the place of the path and keeps the rest. In splits the path as it was sent is rewritten by a
 * regular expression, and encoded once more; where that does not match, NGINX goes round until it answers 500. It is made of
 * the route's path: with the modifier of an exact or `^~` one, and with `^` before a regular expression. `grpc_pass` rewrites
 * nothing. Tried with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/virtualserver.go (generateRewrites, generateProxyPassRewrite)
 */
const outcomeOf = (path: string, to: string, { type }: Fields): Outcome => {
  const isRegular = path.startsWith('~');
  if (!isRegular && type === 'grpc') return 'followed';
  if (!isRegular) return /^(=|\^~)/.test(path) || NOT_LITERAL.test(path) ? 'fails' : 'encoded';
  if (!/^~\*?\s*(\(\?\w+\))?(\^|\.\*)/.test(path)) return 'partly';
  return to.includes('$') ? 'encoded' : 'alike';
};

const INSTEAD = 'Let the application take the path as it is, without rewritePath, or use `route: replicas`';

const TEXTS: Readonly<Record<Exclude<Outcome, 'alike'>, readonly [text: string, advice: string]>> = {
  followed: [
    'has a rewritePath, which the controller leaves out for gRPC: written as splits, it would follow it, for stable too',
    'Remove the rewritePath: it has no effect now.',
  ],
  fails: [
    'has a rewritePath, and a path that begins with = or ^~ or has a character of regular expressions: written as splits, the controller answers each of its requests with 500, those of stable too',
    `Write \`~ ^/pay$\` for \`= /pay\`, and \`/pay\` for \`^~ /pay\`, where no other regular expression takes their requests. ${INSTEAD}.`,
  ],
  partly: [
    'has a rewritePath, and a regular expression without ^ at its beginning: written as splits, the controller answers requests that it matches further on in the path with 500, those of stable too',
    `Begin the expression with ^ or with .*, as it is meant. ${INSTEAD}.`,
  ],
  encoded: [
    'has a rewritePath: written as splits, the controller encodes what is encoded in a path once more (`/a%20b` arrives as `/a%2520b`), for stable too; other paths stay as they are',
    INSTEAD,
  ],
};

/** Those that only some requests notice. */
const CAN_BE_ALLOWED: readonly Outcome[] = ['partly', 'encoded'];

/** As an action, a path is checked by other rules than in a split: https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#actionproxy */
export const quoting = (route: Route, rule: Rule): readonly Finding[] =>
  ofRole(rule, 'stable').some(({ fields: { action } }) => /["\\]/.test(rewritePathOf(action) ?? ''))
    ? [
        routeFinding(
          'f5-rewrite-path',
          route,
          `: ${rule.text} has a rewritePath with a quote or a backslash, which the controller may refuse in splits`,
          'Write the path without them.',
        ),
      ]
    : [];

export const rewriting = (route: Route, { rule, path, fields, upstream }: Opened): readonly Finding[] => {
  const to = rewritePathOf(fields['action']);
  const outcome = to ? outcomeOf(path, to, upstream) : 'alike';
  if (outcome !== 'alike') {
    const [text, advice] = TEXTS[outcome];
    const more = CAN_BE_ALLOWED.includes(outcome) ? { allow: 'rewritePath' } : {};
    return [routeFinding('f5-rewrite-path', route, `: ${rule.text} ${text}`, advice, more)];
  }
  if (!to || !path.startsWith('~*')) return [];
  const text = `: ${rule.text} has a rewritePath, and a path in letters of any case: written as splits, the controller answers those in another case than it is written with 500, where the application got them without rewriting`;
  return [routeFinding('f5-rewrite-path', route, text, null, { severity: 'warning' })];
};
