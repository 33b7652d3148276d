import type { Finding } from '../../findings/finding.ts';
import { fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import type { Route, Rule } from '../base/weighted/dialect.ts';
import { type Opened, openedRules } from './opened.ts';
import { taken } from './order.ts';
import { rewriting } from './rewriting.ts';

const UNITS: Readonly<Record<string, number>> = { '': 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };
const DEFAULT_BODY = 2 ** 20;

/** `64m`, in bytes; `0` is no limit. null: it is no size. */
const bytesOf = (size: string): number | null => {
  const [, count, unit = ''] = /^(\d{1,9})([kmg]?)$/i.exec(size) ?? [];
  return count === undefined ? null : (Number(count) || Number.POSITIVE_INFINITY) * (UNITS[unit.toLowerCase()] ?? 1);
};

/** NGINX compares the length with the limit of the first location. https://github.com/nginx/kubernetes-ingress/issues/7937 */
const bodyLimit = (route: Route, { rule, upstream }: Opened): readonly Finding[] => {
  const size = textOf(upstream['client-max-body-size']) ?? '';
  const ofServer = textOf(fieldsOf(route.object['spec'])['server-snippets']) ?? '';
  if ((bytesOf(size) ?? 0) <= DEFAULT_BODY || ofServer.includes('client_max_body_size')) return [];
  const text = `: ${rule.text} takes requests of ${size === '0' ? 'any size' : `up to ${size}`} by the client-max-body-size of its upstream: written as splits, the limit of the server holds before it, which is 1m by default, and the controller answers larger requests with 413, those of stable too`;
  const advice = `Write the limit for the server too, in the spec of the VirtualServer: \`server-snippets: client_max_body_size ${size};\` (the controller needs \`-enable-snippets\`). Or use \`route: replicas\`.`;
  return [routeFinding('f5-body-size', route, text, advice, { allow: 'client-max-body-size' })];
};

/** `$uri` is the path of the split's location then. */
const hashing = (route: Route, { rule, upstream }: Opened): readonly Finding[] =>
  /^\s*hash\s.*\$\{?(document_)?uri\b/.test(textOf(upstream['lb-method']) ?? '')
    ? [
        routeFinding(
          'f5-uri-hash',
          route,
          `: ${rule.text} leads to an upstream whose lb-method chooses a pod by $uri: written as splits, that is the same for all requests, and one pod of stable would get them all`,
          'Write `hash $request_uri` in place of it.',
          { allow: 'lb-method' },
        ),
      ]
    : [];

/** What is about the path, or cannot stand in the split's location. */
const ABOUT_PATHS = /\$\{?(document_)?uri\b|(^|[\s;{}])(rewrite|location|try_files|alias|root)\s/;

const snippets = (route: Route, { rule, fields }: Opened): readonly Finding[] =>
  ABOUT_PATHS.test((textOf(fields['location-snippets']) ?? '').replace(/#.*/g, ''))
    ? [
        routeFinding(
          'f5-location-snippets',
          route,
          `: ${rule.text} has location-snippets about the path: written as splits, the controller puts them where the path is another one, so that they do something else, for stable too, or NGINX refuses all of its configuration`,
          'Write them without `$uri`, `rewrite` and `location`: `$request_uri` stays what it is. Or use `route: replicas`.',
          { allow: 'location-snippets' },
        ),
      ]
    : [];

/** NGINX redirects `/pay` to a location `/pay/` only where that leads to an upstream itself (ngx_http_proxy_module, proxy_pass: auto_redirect). */
const slash = (route: Route, { rule, path }: Opened): readonly Finding[] => {
  const [, bare] = /^(?:\^~\s*)?(\/.*[^/])\/$/.exec(path) ?? [];
  const { routes, subroutes } = fieldsOf(route.object['spec']);
  const paths = [...listOf(routes), ...listOf(subroutes)].map((one) => textOf(fieldsOf(one)['path']) ?? '');
  if (bare === undefined || paths.some((other) => other.replace(/^(=|\^~)\s*/, '') === bare)) return [];
  return [
    routeFinding(
      'f5-trailing-slash',
      route,
      `: ${rule.text} has the path ${bare}/, to which NGINX redirects ${bare}: while it is written as splits, it does not`,
      [
        'If users call it so, give it a route of the VirtualServer, which changes nothing for them:',
        `- path: = ${bare}`,
        `  action: { redirect: { url: "\${scheme}://\${host}${bare}/", code: 301 } }`,
      ].join('\n'),
    ),
  ];
};

/**
 * An expression is written in quotes for an action, and as it stands for splits (generateDefaultSplitsConfig takes the path
 * without generatePath): NGINX ends a word at a brace, a semicolon or a space.
 */
const unquoted = (route: Route, { rule, path }: Opened): readonly Finding[] =>
  /[{};\s"']/.test(/^~\*?\s*(.*)$/s.exec(path)?.[1] ?? '')
    ? [
        routeFinding(
          'f5-unquoted-regex',
          route,
          `: ${rule.text} has a path with braces, spaces, quotes or a semicolon: written as splits, the controller leaves the quotes around it out, and NGINX refuses all of its configuration, for other hosts too`,
          'Write the expression without them: `[0-9][0-9]` in place of `[0-9]{2}`. Or use `route: replicas`.',
        ),
      ]
    : [];

/** What splits would change for users on stable. */
export const openedFindings = (route: Route, ours: readonly Rule[]): readonly Finding[] => {
  const opened = openedRules(route, ours);
  return opened.flatMap((one) => [
    ...unquoted(route, one),
    ...rewriting(route, one),
    ...bodyLimit(route, one),
    ...hashing(route, one),
    ...snippets(route, one),
    ...slash(route, one),
    ...taken(route, one, opened),
  ]);
};
