// Checks F5 VirtualServer routes. Many checks cover the ways in which NGINX behaves differently, for stable too, once
// an `action` is rewritten as `splits`.
import type { Finding } from '../../findings/finding.ts';
import { formatObjectRef } from '../../kube/objects/objects.ts';
import type { Verification } from '../../model/traffic.ts';
import { formatNameList } from '../../util/name-suggestions.ts';
import { asArray, asRecord, asString, type UnknownRecord } from '../../util/shape.ts';
import { createRouteFinding } from '../base/findings.ts';
import { formatControllerMessage } from '../base/status.ts';
import type { RouteAdapter, RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import {
  getCanarySessionCookieName,
  listUpstreams,
  listUsedStableUpstreams,
  toCanaryUpstreamName,
} from './upstreams.ts';

/**
 * A route whose single `action` the rollout rewrites as `splits`. The controller then generates two NGINX locations:
 * the path's location only jumps to the split's location, which has all settings. A route with `matches` or `splits` is
 * already generated that way.
 *
 * Tested with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/virtualserver.go (generateDefaultSplitsConfig), version2/nginx.virtualserver.tmpl
 * (InternalRedirectLocations)
 */
interface ConvertedRule {
  readonly rule: RouteRule;
  readonly path: string;
  readonly fields: UnknownRecord;
  /** The upstream that routes to stable. */
  readonly upstream: UnknownRecord;
}

const listRulesConvertedToSplits = (
  route: WeightedRoute,
  stableRules: readonly RouteRule[],
): readonly ConvertedRule[] =>
  stableRules.flatMap((rule) =>
    listBackendsByRole(rule, 'stable').flatMap(({ fields, pair }) => {
      const path = asString(fields['path']);
      if (path === null || fields['splits'] !== undefined || asArray(fields['matches']).length > 0) return [];
      const upstream = listUpstreams(route.object).find(({ name }) => name === pair) ?? {};
      return [{ rule, path, fields, upstream }];
    }),
  );

const getActionRewritePath = (action: unknown): string | null =>
  asString(asRecord(asRecord(action)['proxy'])['rewritePath']);

/** Matches characters that are valid in a path but have a special meaning in a regular expression. */
const REGEX_METACHARACTERS = /[$()*+?[\]^|]/;

type RewriteOutcome = 'followed' | 'fails' | 'partly' | 'encoded' | 'alike';

/**
 * Predicts how a `rewritePath` behaves once its action is rewritten as `splits`.
 *
 * A plain action uses `proxy_pass`, which replaces the route's path and keeps the rest. `grpc_pass` does not rewrite at
 * all. With splits, a regex rewrites the raw request path, which is then encoded again. If the regex does not match,
 * NGINX loops until it returns 500. The regex is built from the route's path, including an `=` or `^~` modifier, and a
 * regex path gets a leading `^`.
 *
 * Tested with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/virtualserver.go (generateRewrites, generateProxyPassRewrite)
 */
const predictRewriteWithSplits = (path: string, rewritePath: string, { type }: UnknownRecord): RewriteOutcome => {
  const isRegexPath = path.startsWith('~');
  if (!isRegexPath && type === 'grpc') return 'followed';
  if (!isRegexPath) return /^(=|\^~)/.test(path) || REGEX_METACHARACTERS.test(path) ? 'fails' : 'encoded';
  if (!/^~\*?\s*(\(\?\w+\))?(\^|\.\*)/.test(path)) return 'partly';
  return rewritePath.includes('$') ? 'encoded' : 'alike';
};

const REWRITE_ALTERNATIVE_ADVICE =
  'Serve the original path in the application and remove rewritePath, or use `route: replicas`';

const REWRITE_MESSAGES: Readonly<Record<Exclude<RewriteOutcome, 'alike'>, readonly [text: string, advice: string]>> = {
  followed: [
    'has a rewritePath that the controller ignores for gRPC. With splits it would apply, to stable too',
    'Remove the rewritePath. It currently has no effect.',
  ],
  fails: [
    'has a rewritePath, and its path starts with = or ^~ or contains a regex character. With splits, the controller returns 500 for all of its requests, on stable too',
    `Replace \`= /pay\` with \`~ ^/pay$\` and \`^~ /pay\` with \`/pay\`, unless another regex path matches the same requests. ${REWRITE_ALTERNATIVE_ADVICE}.`,
  ],
  partly: [
    'has a rewritePath and a regex path that does not start with ^. With splits, the controller returns 500 when the match starts mid-path, on stable too',
    `Start the regex with ^ or .*, whichever you intend. ${REWRITE_ALTERNATIVE_ADVICE}.`,
  ],
  encoded: [
    'has a rewritePath. With splits, the controller double-encodes percent-encoded paths (`/a%20b` arrives as `/a%2520b`), on stable too. Other paths are not affected',
    REWRITE_ALTERNATIVE_ADVICE,
  ],
};

/** The `rewritePath` problems that users can override with `allow`, because they affect only some requests. */
const ALLOWABLE_REWRITE_OUTCOMES: readonly RewriteOutcome[] = ['partly', 'encoded'];

/**
 * The controller validates a `rewritePath` differently in a split than in a plain action:
 * https://docs.nginx.com/nginx-ingress-controller/configuration/virtualserver-and-virtualserverroute-resources/#actionproxy
 */
const checkRewritePathQuotes = (route: WeightedRoute, rule: RouteRule): readonly Finding[] =>
  listBackendsByRole(rule, 'stable').some(({ fields: { action } }) => /["\\]/.test(getActionRewritePath(action) ?? ''))
    ? [
        createRouteFinding(
          'f5-rewrite-path',
          route,
          `: ${rule.text} has a rewritePath with a quote or a backslash, which the controller may reject in splits`,
          'Remove them from the path.',
        ),
      ]
    : [];

const checkRewritePathWithSplits = (
  route: WeightedRoute,
  { rule, path, fields, upstream }: ConvertedRule,
): readonly Finding[] => {
  const rewritePath = getActionRewritePath(fields['action']);
  const outcome = rewritePath ? predictRewriteWithSplits(path, rewritePath, upstream) : 'alike';
  if (outcome !== 'alike') {
    const [text, advice] = REWRITE_MESSAGES[outcome];
    const options = ALLOWABLE_REWRITE_OUTCOMES.includes(outcome) ? { allow: 'rewritePath' } : {};
    return [createRouteFinding('f5-rewrite-path', route, `: ${rule.text} ${text}`, advice, options)];
  }
  if (!rewritePath || !path.startsWith('~*')) return [];
  const text = `: ${rule.text} has a rewritePath and a case-insensitive path. With splits, requests in a different case get a 500 instead of reaching the application unrewritten`;
  return [createRouteFinding('f5-rewrite-path', route, text, null, { severity: 'warning' })];
};

interface RegexPathPrefix {
  /** The literal prefix of every path that the regex matches. */
  readonly start: string;
  /** True if the regex matches every path that has this prefix. */
  readonly matchesAllWithPrefix: boolean;
}

/**
 * Extracts the literal prefix of a regex path without running the regex, because it is untrusted. Returns null if the
 * path is not a regex.
 */
const parseRegexPathPrefix = (path: string): RegexPathPrefix | null => {
  const [, caseModifier, text = ''] = /^~(\*?)\s*(.*)$/.exec(path) ?? [];
  if (caseModifier === undefined) return null;
  const [, literal, rest = ''] = /^\^((?:[\w/%~@:,=&!'-]|\\[./-])*)(.*)$/.exec(text) ?? [];
  if (literal === undefined) return { start: '', matchesAllWithPrefix: false };
  const start = (/^[*?{]/.test(rest) ? literal.replace(/\\?.$/, '') : literal).replaceAll('\\', '').toLowerCase();
  return { start, matchesAllWithPrefix: /^(\(?\.\*\)?\$?)?$/.test(rest) };
};

/**
 * Returns true for a route with a single action, which keeps its position in the NGINX configuration. Routes with
 * `matches` or `splits` are written first.
 */
const isSingleActionRoute = ({ action, matches, splits }: UnknownRecord): boolean =>
  action !== undefined && splits === undefined && asArray(matches).length === 0;

const getRouteIndex = ({ rule }: ConvertedRule): number => Number(/\[(\d+)\]/.exec(rule.text)?.[1] ?? 0);

/**
 * NGINX uses the first regex location that matches. The controller writes routes with splits before those with a single
 * action, so a converted route could take an earlier route's requests. https://github.com/nginx/kubernetes-ingress at
 * 0eb3072 (5.5): internal/configs/version2/nginx.virtualserver.tmpl (InternalRedirectLocations, Locations)
 */
const checkRegexPathOrder = (
  route: WeightedRoute,
  convertedRule: ConvertedRule,
  convertedRules: readonly ConvertedRule[],
): readonly Finding[] => {
  const pathPrefix = parseRegexPathPrefix(convertedRule.path);
  if (pathPrefix === null) return [];
  const { routes, subroutes } = asRecord(route.object['spec']);
  const convertedIndexes = new Set(convertedRules.map(getRouteIndex));
  const earlierRoutes = asArray(routes ?? subroutes)
    .slice(0, getRouteIndex(convertedRule))
    .map(asRecord);
  return earlierRoutes.flatMap((otherRoute, index): readonly Finding[] => {
    const path = asString(otherRoute['path']) ?? '';
    const otherPrefix =
      convertedIndexes.has(index) || !isSingleActionRoute(otherRoute) ? null : parseRegexPathPrefix(path);
    if (
      otherPrefix === null ||
      !(otherPrefix.start.startsWith(pathPrefix.start) || pathPrefix.start.startsWith(otherPrefix.start))
    )
      return [];
    const takesAllRequests = pathPrefix.matchesAllWithPrefix && otherPrefix.start.startsWith(pathPrefix.start);
    const where = convertedRule.rule.text.replace(/\d+/, `${index}`);
    const text = `: ${where} is a regex path listed before ${convertedRule.rule.text}. With splits, the later rule takes precedence and gets ${takesAllRequests ? 'all of its requests' : 'the requests that match both'}`;
    const advice = 'Use a prefix for the earlier path. `^~ /pay/cards` takes precedence in any position.';
    return [
      createRouteFinding('f5-regex-order', route, text, advice, { severity: takesAllRequests ? 'error' : 'warning' }),
    ];
  });
};

const BYTES_PER_UNIT: Readonly<Record<string, number>> = { '': 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };
const DEFAULT_MAX_BODY_BYTES = 2 ** 20;

/** Parses an NGINX size such as `64m` into bytes. `0` means unlimited. Returns null if the text is not a size. */
const parseNginxSize = (size: string): number | null => {
  const [, count, unit = ''] = /^(\d{1,9})([kmg]?)$/i.exec(size) ?? [];
  return count === undefined
    ? null
    : (Number(count) || Number.POSITIVE_INFINITY) * (BYTES_PER_UNIT[unit.toLowerCase()] ?? 1);
};

/**
 * NGINX checks a request's body size against the first location, which does not have the upstream's limit once the
 * route uses splits. https://github.com/nginx/kubernetes-ingress/issues/7937
 */
const checkBodySizeLimit = (route: WeightedRoute, { rule, upstream }: ConvertedRule): readonly Finding[] => {
  const size = asString(upstream['client-max-body-size']) ?? '';
  const serverSnippets = asString(asRecord(route.object['spec'])['server-snippets']) ?? '';
  if ((parseNginxSize(size) ?? 0) <= DEFAULT_MAX_BODY_BYTES || serverSnippets.includes('client_max_body_size'))
    return [];
  const text = `: ${rule.text} accepts request bodies of ${size === '0' ? 'any size' : `up to ${size}`} through its upstream's client-max-body-size. With splits, the server limit (default 1m) applies first and larger requests get a 413, on stable too`;
  const advice = `Add \`server-snippets: client_max_body_size ${size};\` to the VirtualServer spec (the controller needs \`-enable-snippets\`), or use \`route: replicas\`.`;
  return [createRouteFinding('f5-body-size', route, text, advice, { allow: 'client-max-body-size' })];
};

/** With splits, `$uri` is the internal path of the split's location, so hashing it sends all requests to one pod. */
const checkUriHashBalancing = (route: WeightedRoute, { rule, upstream }: ConvertedRule): readonly Finding[] =>
  /^\s*hash\s.*\$\{?(document_)?uri\b/.test(asString(upstream['lb-method']) ?? '')
    ? [
        createRouteFinding(
          'f5-uri-hash',
          route,
          `: ${rule.text} uses an upstream whose lb-method hashes $uri. With splits, $uri is the same for all requests, so one stable pod would get them all`,
          'Use `hash $request_uri` instead.',
          { allow: 'lb-method' },
        ),
      ]
    : [];

/** Matches NGINX directives that depend on the request path, or that are invalid in a split's location. */
const PATH_DEPENDENT_DIRECTIVES = /\$\{?(document_)?uri\b|(^|[\s;{}])(rewrite|location|try_files|alias|root)\s/;

const checkLocationSnippets = (route: WeightedRoute, { rule, fields }: ConvertedRule): readonly Finding[] =>
  PATH_DEPENDENT_DIRECTIVES.test((asString(fields['location-snippets']) ?? '').replace(/#.*/g, ''))
    ? [
        createRouteFinding(
          'f5-location-snippets',
          route,
          `: ${rule.text} has location-snippets that depend on the path. With splits they see a different path, so they misbehave, on stable too, or NGINX rejects its whole configuration`,
          'Remove `$uri`, `rewrite` and `location` from them (`$request_uri` is not affected), or use `route: replicas`.',
          { allow: 'location-snippets' },
        ),
      ]
    : [];

/**
 * NGINX redirects `/pay` to the location `/pay/` only if that location proxies to an upstream itself, which it does not
 * with splits (ngx_http_proxy_module, proxy_pass: auto_redirect).
 */
const checkTrailingSlashRedirect = (route: WeightedRoute, { rule, path }: ConvertedRule): readonly Finding[] => {
  const [, trimmedPath] = /^(?:\^~\s*)?(\/.*[^/])\/$/.exec(path) ?? [];
  const { routes, subroutes } = asRecord(route.object['spec']);
  const paths = [...asArray(routes), ...asArray(subroutes)].map((entry) => asString(asRecord(entry)['path']) ?? '');
  if (trimmedPath === undefined || paths.some((otherPath) => otherPath.replace(/^(=|\^~)\s*/, '') === trimmedPath))
    return [];
  return [
    createRouteFinding(
      'f5-trailing-slash',
      route,
      `: ${rule.text} has the path ${trimmedPath}/. With splits, NGINX no longer redirects ${trimmedPath} to it`,
      [
        'If clients rely on the redirect, add this route to the VirtualServer:',
        `- path: = ${trimmedPath}`,
        `  action: { redirect: { url: "\${scheme}://\${host}${trimmedPath}/", code: 301 } }`,
      ].join('\n'),
    ),
  ];
};

/**
 * The controller quotes a regex path for an action, but not for splits (generateDefaultSplitsConfig takes the path
 * without generatePath). NGINX ends an unquoted token at a brace, a semicolon or a space.
 */
const checkUnquotedRegexPath = (route: WeightedRoute, { rule, path }: ConvertedRule): readonly Finding[] =>
  /[{};\s"']/.test(/^~\*?\s*(.*)$/s.exec(path)?.[1] ?? '')
    ? [
        createRouteFinding(
          'f5-unquoted-regex',
          route,
          `: ${rule.text} has a path with braces, spaces, quotes or a semicolon. With splits, the controller does not quote it and NGINX rejects its whole configuration, for other hosts too`,
          'Rewrite the regex without them (`[0-9][0-9]` instead of `[0-9]{2}`), or use `route: replicas`.',
        ),
      ]
    : [];

/** Checks how rewriting an `action` as `splits` would affect stable's traffic. */
const checkSideEffectsOfSplits = (route: WeightedRoute, stableRules: readonly RouteRule[]): readonly Finding[] => {
  const convertedRules = listRulesConvertedToSplits(route, stableRules);
  return convertedRules.flatMap((convertedRule) => [
    ...checkUnquotedRegexPath(route, convertedRule),
    ...checkRewritePathWithSplits(route, convertedRule),
    ...checkBodySizeLimit(route, convertedRule),
    ...checkUriHashBalancing(route, convertedRule),
    ...checkLocationSnippets(route, convertedRule),
    ...checkTrailingSlashRedirect(route, convertedRule),
    ...checkRegexPathOrder(route, convertedRule, convertedRules),
  ]);
};

/**
 * Reads the route's state (`Valid`, `Warning` or `Invalid`) and the controller's message. The message is truncated,
 * because it can quote user input.
 */
const readControllerState = ({ object }: Pick<WeightedRoute, 'object'>) => {
  const status = asRecord(object['status']);
  return {
    state: asString(status['state']),
    reason: asString(status['reason']),
    text: formatControllerMessage(status),
  };
};

/** A VirtualServer's `status.state` has no generation, so it can reject a weight but not confirm it. */
export const verifyVirtualServerStatus: NonNullable<RouteAdapter['status']> = (route): Verification | null => {
  const { state, text } = readControllerState(route);
  return state === 'Invalid'
    ? {
        kind: 'refused',
        code: 'route-not-accepted',
        reason: `the controller rejected ${formatObjectRef(route.ref)}: ${text}`,
      }
    : null;
};

const checkVirtualServerAccepted = (route: WeightedRoute, isRolloutStarted: boolean): readonly Finding[] => {
  const { state, reason, text } = readControllerState(route);
  const lacksHost = reason === 'NoVirtualServerFound';
  if (state === 'Invalid' || lacksHost)
    return [createRouteFinding('route-not-accepted', route, ` is not served: ${text}`)];
  if (state !== 'Warning' || isRolloutStarted) return [];
  return [createRouteFinding('f5-controller-warning', route, ` has a controller warning: ${text}`)];
};

const checkStableUpstreams = (route: WeightedRoute): readonly Finding[] => {
  const names = new Set(listUpstreams(route.object).map(({ name }) => asString(name)));
  return listUsedStableUpstreams(route).flatMap((upstream): readonly Finding[] => {
    const name = asString(upstream['name']) ?? '';
    if (names.has(toCanaryUpstreamName(name)))
      return [
        createRouteFinding(
          'route-name-conflict',
          route,
          `: spec.upstreams already defines ${toCanaryUpstreamName(name)}, the name of the canary upstream`,
          'Remove or rename it. The rollout adds its own.',
        ),
      ];
    if (upstream['subselector'] !== undefined)
      return [
        createRouteFinding(
          'f5-subselector',
          route,
          `: the upstream ${name} has a subselector, which does not match the canary pods`,
          'Remove the subselector, and route to a Service that selects these pods.',
        ),
      ];
    const cookie = getCanarySessionCookieName(upstream);
    if (cookie === null) return [];
    return [
      createRouteFinding(
        'route-pod-affinity',
        route,
        `: the sessionCookie of the upstream ${name} pins users to a pod but not to a version. Each request can go to either version. Users keep their stable pod because the canary uses a separate cookie, ${cookie}`,
        'Keep session state where both versions can read it.',
      ),
    ];
  });
};

/**
 * With `-weight-changes-dynamic-reload`, NGINX Plus may apply a weight to the wrong rule if several rules are split:
 * https://github.com/nginx/kubernetes-ingress/issues/10826
 */
const checkDynamicWeightReload = (route: WeightedRoute, stableRules: readonly RouteRule[]): readonly Finding[] =>
  stableRules.length < 2
    ? []
    : [
        createRouteFinding(
          'f5-dynamic-reload',
          route,
          `: ${stableRules.length} of its rules route to the Service. With \`-weight-changes-dynamic-reload\`, NGINX Plus may apply a weight to the wrong rule`,
          'Run the controller without that flag (nginx/kubernetes-ingress issue 10826).',
        ),
      ];

const checkDuplicateStableSplits = (route: WeightedRoute, rule: RouteRule): readonly Finding[] =>
  listBackendsByRole(rule, 'stable').length < 2
    ? []
    : [
        createRouteFinding(
          'f5-duplicate-splits',
          route,
          `: ${rule.text} has several splits for the Service, and all splits must add up to 100`,
          'List the Service once per rule.',
        ),
      ];

/**
 * Reports a VirtualServer that only delegates to VirtualServerRoutes. Its `route` fields name them as `NAME` or
 * `NAMESPACE/NAME`.
 */
const checkRouteDelegation = (route: WeightedRoute): readonly Finding[] => {
  const names = asArray(asRecord(route.object['spec'])['routes']).flatMap(
    (entry) => asString(asRecord(entry)['route'])?.split('/').at(-1) ?? [],
  );
  if (names.length === 0) return [];
  return [
    createRouteFinding(
      'route-delegates',
      route,
      ' delegates to VirtualServerRoutes and does not route to the Service itself',
      `Set \`route\` to the VirtualServerRoute that does: ${formatNameList(names.map((name) => `virtualserverroute/${name}`))}.`,
    ),
  ];
};

/**
 * Checks a VirtualServer or VirtualServerRoute for settings that could make the controller reject the rollout's write.
 * A rejected write takes the whole host offline.
 */
export const checkVirtualServer: NonNullable<RouteAdapter['check']> = (route, _sides, isRolloutStarted) => {
  const stableRules = route.rules.filter(hasStableBackend);
  return [
    ...checkVirtualServerAccepted(route, isRolloutStarted),
    ...(isRolloutStarted
      ? []
      : [
          ...(stableRules.length === 0 ? checkRouteDelegation(route) : []),
          ...checkStableUpstreams(route),
          ...checkDynamicWeightReload(route, stableRules),
          ...checkSideEffectsOfSplits(route, stableRules),
          ...stableRules.flatMap((rule) => [
            ...checkRewritePathQuotes(route, rule),
            ...checkDuplicateStableSplits(route, rule),
          ]),
        ]),
  ];
};
