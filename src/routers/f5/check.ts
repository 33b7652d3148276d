// Checks an F5 route, including what NGINX does differently, for stable too, once an `action` is rewritten as `splits`.
import type { Finding } from '../../findings/finding.ts';
import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { someOf } from '../../util/nearest.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import { routeFinding } from '../base/findings.ts';
import { complaint } from '../base/status.ts';
import type { Dialect, Route, Rule } from '../base/weighted/dialect.ts';
import { hasStable, ofRole } from '../base/weighted/rules.ts';
import { canaryCookie, canaryUpstream, upstreamsOf, usedUpstreams } from './upstreams.ts';

/**
 * A route whose one action the rollout writes as splits. The controller gives NGINX two locations for it then: that of the
 * path has nothing but a jump to that of the split, with all settings. With `matches` or splits a route is written so already.
 * Tried with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5): internal/configs/virtualserver.go
 * (generateDefaultSplitsConfig), version2/nginx.virtualserver.tmpl (InternalRedirectLocations)
 */
interface Opened {
  readonly rule: Rule;
  readonly path: string;
  readonly fields: Fields;
  /** Stable's. */
  readonly upstream: Fields;
}

const openedRules = (route: Route, ours: readonly Rule[]): readonly Opened[] =>
  ours.flatMap((rule) =>
    ofRole(rule, 'stable').flatMap(({ fields, pair }) => {
      const path = textOf(fields['path']);
      if (path === null || fields['splits'] !== undefined || listOf(fields['matches']).length > 0) return [];
      const upstream = upstreamsOf(route.object).find(({ name }) => name === pair) ?? {};
      return [{ rule, path, fields, upstream }];
    }),
  );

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

const INSTEAD = 'Serve the original path in the application and remove rewritePath, or use `route: replicas`';

const TEXTS: Readonly<Record<Exclude<Outcome, 'alike'>, readonly [text: string, advice: string]>> = {
  followed: [
    'has a rewritePath that the controller ignores for gRPC. With splits it would apply, to stable too',
    'Remove the rewritePath. It currently has no effect.',
  ],
  fails: [
    'has a rewritePath, and its path starts with = or ^~ or contains a regex character. With splits, the controller returns 500 for all of its requests, on stable too',
    `Replace \`= /pay\` with \`~ ^/pay$\` and \`^~ /pay\` with \`/pay\`, unless another regex path matches the same requests. ${INSTEAD}.`,
  ],
  partly: [
    'has a rewritePath and a regex path that does not start with ^. With splits, the controller returns 500 when the match starts mid-path, on stable too',
    `Start the regex with ^ or .*, whichever you intend. ${INSTEAD}.`,
  ],
  encoded: [
    'has a rewritePath. With splits, the controller double-encodes percent-encoded paths (`/a%20b` arrives as `/a%2520b`), on stable too. Other paths are not affected',
    INSTEAD,
  ],
};

/** Outcomes that affect only some requests. */
const CAN_BE_ALLOWED: readonly Outcome[] = ['partly', 'encoded'];

/** As an action, a path is checked by other rules than in a split: https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#actionproxy */
const quoting = (route: Route, rule: Rule): readonly Finding[] =>
  ofRole(rule, 'stable').some(({ fields: { action } }) => /["\\]/.test(rewritePathOf(action) ?? ''))
    ? [
        routeFinding(
          'f5-rewrite-path',
          route,
          `: ${rule.text} has a rewritePath with a quote or a backslash, which the controller may reject in splits`,
          'Remove them from the path.',
        ),
      ]
    : [];

const rewriting = (route: Route, { rule, path, fields, upstream }: Opened): readonly Finding[] => {
  const to = rewritePathOf(fields['action']);
  const outcome = to ? outcomeOf(path, to, upstream) : 'alike';
  if (outcome !== 'alike') {
    const [text, advice] = TEXTS[outcome];
    const more = CAN_BE_ALLOWED.includes(outcome) ? { allow: 'rewritePath' } : {};
    return [routeFinding('f5-rewrite-path', route, `: ${rule.text} ${text}`, advice, more)];
  }
  if (!to || !path.startsWith('~*')) return [];
  const text = `: ${rule.text} has a rewritePath and a case-insensitive path. With splits, requests in a different case get a 500 instead of reaching the application unrewritten`;
  return [routeFinding('f5-rewrite-path', route, text, null, { severity: 'warning' })];
};

interface Expression {
  /** The literal prefix of every path that it matches. */
  readonly start: string;
  /** Whether all paths match that begin so. */
  readonly all: boolean;
}

/** Inspects a regex path without running it, because it is untrusted. null: the path is not a regex. */
const expressionOf = (path: string): Expression | null => {
  const [, any, text = ''] = /^~(\*?)\s*(.*)$/.exec(path) ?? [];
  if (any === undefined) return null;
  const [, literal, rest = ''] = /^\^((?:[\w/%~@:,=&!'-]|\\[./-])*)(.*)$/.exec(text) ?? [];
  if (literal === undefined) return { start: '', all: false };
  const start = (/^[*?{]/.test(rest) ? literal.replace(/\\?.$/, '') : literal).replaceAll('\\', '').toLowerCase();
  return { start, all: /^(\(?\.\*\)?\$?)?$/.test(rest) };
};

/** Whether the controller keeps the route's position. Routes with `matches` or splits are written first. */
const isPlain = ({ action, matches, splits }: Fields): boolean =>
  action !== undefined && splits === undefined && listOf(matches).length === 0;

const placeOf = ({ rule }: Opened): number => Number(/\[(\d+)\]/.exec(rule.text)?.[1] ?? 0);

/**
 * Of regular expressions, NGINX takes the first that matches. Routes with splits are written before all that have one action,
 * so that ours would overtake others. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/version2/nginx.virtualserver.tmpl (InternalRedirectLocations, Locations)
 */
const taken = (route: Route, one: Opened, opened: readonly Opened[]): readonly Finding[] => {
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
    const text = `: ${where} is a regex path listed before ${one.rule.text}. With splits, the later rule takes precedence and gets ${isSure ? 'all of its requests' : 'the requests that match both'}`;
    const advice = 'Use a prefix for the earlier path. `^~ /pay/cards` takes precedence in any position.';
    return [routeFinding('f5-regex-order', route, text, advice, { severity: isSure ? 'error' : 'warning' })];
  });
};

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
  const text = `: ${rule.text} accepts request bodies of ${size === '0' ? 'any size' : `up to ${size}`} through its upstream's client-max-body-size. With splits, the server limit (default 1m) applies first and larger requests get a 413, on stable too`;
  const advice = `Add \`server-snippets: client_max_body_size ${size};\` to the VirtualServer spec (the controller needs \`-enable-snippets\`), or use \`route: replicas\`.`;
  return [routeFinding('f5-body-size', route, text, advice, { allow: 'client-max-body-size' })];
};

/** `$uri` is the path of the split's location then. */
const hashing = (route: Route, { rule, upstream }: Opened): readonly Finding[] =>
  /^\s*hash\s.*\$\{?(document_)?uri\b/.test(textOf(upstream['lb-method']) ?? '')
    ? [
        routeFinding(
          'f5-uri-hash',
          route,
          `: ${rule.text} uses an upstream whose lb-method hashes $uri. With splits, $uri is the same for all requests, so one stable pod would get them all`,
          'Use `hash $request_uri` instead.',
          { allow: 'lb-method' },
        ),
      ]
    : [];

/** Directives that depend on the path, or are invalid in a split's location. */
const ABOUT_PATHS = /\$\{?(document_)?uri\b|(^|[\s;{}])(rewrite|location|try_files|alias|root)\s/;

const snippets = (route: Route, { rule, fields }: Opened): readonly Finding[] =>
  ABOUT_PATHS.test((textOf(fields['location-snippets']) ?? '').replace(/#.*/g, ''))
    ? [
        routeFinding(
          'f5-location-snippets',
          route,
          `: ${rule.text} has location-snippets that depend on the path. With splits they see a different path, so they misbehave, on stable too, or NGINX rejects its whole configuration`,
          'Remove `$uri`, `rewrite` and `location` from them (`$request_uri` is not affected), or use `route: replicas`.',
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
      `: ${rule.text} has the path ${bare}/. With splits, NGINX no longer redirects ${bare} to it`,
      [
        'If clients rely on the redirect, add this route to the VirtualServer:',
        `- path: = ${bare}`,
        `  action: { redirect: { url: "\${scheme}://\${host}${bare}/", code: 301 } }`,
      ].join('\n'),
    ),
  ];
};

/**
 * A regex path is quoted for an action but not for splits (generateDefaultSplitsConfig takes the path without
 * generatePath). NGINX ends a token at a brace, a semicolon or a space.
 */
const unquoted = (route: Route, { rule, path }: Opened): readonly Finding[] =>
  /[{};\s"']/.test(/^~\*?\s*(.*)$/s.exec(path)?.[1] ?? '')
    ? [
        routeFinding(
          'f5-unquoted-regex',
          route,
          `: ${rule.text} has a path with braces, spaces, quotes or a semicolon. With splits, the controller does not quote it and NGINX rejects its whole configuration, for other hosts too`,
          'Rewrite the regex without them (`[0-9][0-9]` instead of `[0-9]{2}`), or use `route: replicas`.',
        ),
      ]
    : [];

/** Side effects of splits on stable's traffic. */
const openedFindings = (route: Route, ours: readonly Rule[]): readonly Finding[] => {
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

/** `Valid`, `Warning` or `Invalid`, with what the controller says of it, cut: it quotes what others wrote. */
const stateOf = ({ object }: Pick<Route, 'object'>) => {
  const status = fieldsOf(object['status']);
  return { state: textOf(status['state']), reason: textOf(status['reason']), text: complaint(status) };
};

/** The state names no generation: it can refuse, but it cannot confirm. */
export const status: NonNullable<Dialect['status']> = (route): Verification | null => {
  const { state, text } = stateOf(route);
  return state === 'Invalid'
    ? { kind: 'refused', code: 'route-not-accepted', reason: `the controller rejected ${refText(route.ref)}: ${text}` }
    : null;
};

const acceptance = (route: Route, claimed: boolean): readonly Finding[] => {
  const { state, reason, text } = stateOf(route);
  const lacksHost = reason === 'NoVirtualServerFound';
  if (state === 'Invalid' || lacksHost) return [routeFinding('route-not-accepted', route, ` is not served: ${text}`)];
  if (state !== 'Warning' || claimed) return [];
  return [routeFinding('f5-controller-warning', route, ` has a controller warning: ${text}`)];
};

const upstreamFindings = (route: Route): readonly Finding[] => {
  const names = new Set(upstreamsOf(route.object).map(({ name }) => textOf(name)));
  return usedUpstreams(route).flatMap((upstream): readonly Finding[] => {
    const name = textOf(upstream['name']) ?? '';
    if (names.has(canaryUpstream(name)))
      return [
        routeFinding(
          'route-name-conflict',
          route,
          `: spec.upstreams already defines ${canaryUpstream(name)}, the name of the canary upstream`,
          'Remove or rename it. The rollout adds its own.',
        ),
      ];
    if (upstream['subselector'] !== undefined)
      return [
        routeFinding(
          'f5-subselector',
          route,
          `: the upstream ${name} has a subselector, which does not match the canary pods`,
          'Remove the subselector, and route to a Service that selects these pods.',
        ),
      ];
    const cookie = canaryCookie(upstream);
    if (cookie === null) return [];
    return [
      routeFinding(
        'route-pod-affinity',
        route,
        `: the sessionCookie of the upstream ${name} pins users to a pod but not to a version. Each request can go to either version. Users keep their stable pod because the canary uses a separate cookie, ${cookie}`,
        'Keep session state where both versions can read it.',
      ),
    ];
  });
};

/** https://github.com/nginx/kubernetes-ingress/issues/10826 */
const dynamicReload = (route: Route, ours: readonly Rule[]): readonly Finding[] =>
  ours.length < 2
    ? []
    : [
        routeFinding(
          'f5-dynamic-reload',
          route,
          `: ${ours.length} of its rules route to the Service. With \`-weight-changes-dynamic-reload\`, NGINX Plus may apply a weight to the wrong rule`,
          'Run the controller without that flag (nginx/kubernetes-ingress issue 10826).',
        ),
      ];

const severalEntries = (route: Route, rule: Rule): readonly Finding[] =>
  ofRole(rule, 'stable').length < 2
    ? []
    : [
        routeFinding(
          'f5-duplicate-splits',
          route,
          `: ${rule.text} has several splits for the Service, and all splits must add up to 100`,
          'List the Service once per rule.',
        ),
      ];

/** A write that the controller refuses takes the whole host off: what could lead to one is refused here. */
/** `route` is `NAME` or `NAMESPACE/NAME` of a VirtualServerRoute. */
const delegation = (route: Route): readonly Finding[] => {
  const names = listOf(fieldsOf(route.object['spec'])['routes']).flatMap(
    (one) => textOf(fieldsOf(one)['route'])?.split('/').at(-1) ?? [],
  );
  if (names.length === 0) return [];
  return [
    routeFinding(
      'route-delegates',
      route,
      ' delegates to VirtualServerRoutes and does not route to the Service itself',
      `Set \`route\` to the VirtualServerRoute that does: ${someOf(names.map((name) => `virtualserverroute/${name}`))}.`,
    ),
  ];
};

export const check: NonNullable<Dialect['check']> = (route, _sides, claimed) => {
  const ours = route.rules.filter(hasStable);
  return [
    ...acceptance(route, claimed),
    ...(claimed
      ? []
      : [
          ...(ours.length === 0 ? delegation(route) : []),
          ...upstreamFindings(route),
          ...dynamicReload(route, ours),
          ...openedFindings(route, ours),
          ...ours.flatMap((rule) => [...quoting(route, rule), ...severalEntries(route, rule)]),
        ]),
  ];
};
