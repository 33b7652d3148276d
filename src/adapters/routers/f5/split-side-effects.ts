// Checks the ways in which NGINX behaves differently, for stable too, once a route's `action` is rewritten as `splits`.
import { type ReportFinding, toYamlSnippet } from '../../../base/findings/finding.ts';
import { aboutRoute } from '../base/findings.ts';
import type { RouteRule, WeightedRoute } from '../base/weighted/adapter.ts';
import { findActionUpstream, listUpstreams } from './upstreams.ts';
import {
  buildRoutePointer,
  formatRouteFieldPath,
  getVirtualServerSpec,
  listVirtualServerRoutes,
  type VirtualServerRouteEntry,
  type VirtualServerUpstream,
} from './virtual-server.ts';

/**
 * A VirtualServer route whose single `action` the rollout rewrites as `splits`. The controller then generates two NGINX
 * locations. The path's location redirects internally to the split's location, which has all the settings. A route with
 * `matches` or `splits` is already generated that way.
 *
 * Tested with NGINX 1.22. https://github.com/nginx/kubernetes-ingress at 0eb3072 (5.5):
 * internal/configs/virtualserver.go (generateDefaultSplitsConfig), version2/nginx.virtualserver.tmpl
 * (InternalRedirectLocations)
 */
interface ConvertedRule {
  readonly rule: RouteRule;
  /**
   * The route's index in `spec.routes` or `spec.subroutes`. It differs from `rule.index`, because each entry in a
   * route's `matches` also counts as a rule.
   */
  readonly routeIndex: number;
  readonly routeEntry: VirtualServerRouteEntry;
  readonly path: string;
  /** The upstream that routes to stable. */
  readonly upstream: VirtualServerUpstream;
}

/**
 * Returns true for a VirtualServer route with one `action` and no `matches` or `splits`. The F5 controller writes such
 * routes into the NGINX configuration in their original order, after all other routes.
 */
const isSingleActionRoute = ({ action, matches, splits }: VirtualServerRouteEntry): boolean =>
  action !== undefined && splits === undefined && (matches ?? []).length === 0;

const listRoutesToRewriteAsSplits = ({ object, rules }: WeightedRoute): readonly ConvertedRule[] => {
  const convertedRules: ConvertedRule[] = [];
  for (const [routeIndex, routeEntry] of listVirtualServerRoutes(object).entries()) {
    if (routeEntry.path === undefined || !isSingleActionRoute(routeEntry)) continue;
    // A route with a single `action` has no list of backends, so its one backend has the same JSON Pointer as the route
    // itself.
    const pointer = buildRoutePointer(object, routeIndex);
    const rule = rules.find(({ backends }) =>
      backends.some(({ role, pointer: at }) => role === 'stable' && at === pointer),
    );
    if (rule === undefined) continue;
    const upstreamName = findActionUpstream(routeEntry.action)?.name;
    const upstream = listUpstreams(object).find(({ name }) => name === upstreamName) ?? {};
    convertedRules.push({ rule, routeIndex, routeEntry, path: routeEntry.path, upstream });
  }
  return convertedRules;
};

/** Matches characters that are valid in a path but have a special meaning in a regular expression. */
const REGEX_METACHARACTERS = /[$()*+?[\]^|]/;

type RewriteOutcome = 'starts-applying' | 'always-fails' | 'sometimes-fails' | 'double-encodes' | 'unchanged';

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
const predictRewriteWithSplits = (
  path: string,
  rewritePath: string,
  { type }: VirtualServerUpstream,
): RewriteOutcome => {
  const isRegexPath = path.startsWith('~');
  if (!isRegexPath && type === 'grpc') return 'starts-applying';
  if (!isRegexPath) return /^(=|\^~)/.test(path) || REGEX_METACHARACTERS.test(path) ? 'always-fails' : 'double-encodes';
  if (!/^~\*?\s*(\(\?\w+\))?(\^|\.\*)/.test(path)) return 'sometimes-fails';
  return rewritePath.includes('$') ? 'double-encodes' : 'unchanged';
};

const REWRITE_ALTERNATIVE_ADVICE =
  'Serve the original path in the application and remove rewritePath, or use `route: replicas`';

const REWRITE_MESSAGES: Readonly<
  Record<Exclude<RewriteOutcome, 'unchanged'>, readonly [text: string, advice: string]>
> = {
  'starts-applying': [
    'has a rewritePath that the controller ignores for gRPC. With splits it would apply, to stable too',
    'Remove the rewritePath. It currently has no effect.',
  ],
  'always-fails': [
    'has a rewritePath, and its path starts with = or ^~ or contains a regex character. With splits, the controller returns 500 for all of its requests, on stable too',
    `Replace \`= /pay\` with \`~ ^/pay$\` and \`^~ /pay\` with \`/pay\`, unless another regex path matches the same requests. ${REWRITE_ALTERNATIVE_ADVICE}.`,
  ],
  'sometimes-fails': [
    'has a rewritePath and a regex path that does not start with ^. With splits, the controller returns 500 when the match starts mid-path, on stable too',
    `Start the regex with ^ or .*, whichever you intend. ${REWRITE_ALTERNATIVE_ADVICE}.`,
  ],
  'double-encodes': [
    'has a rewritePath. With splits, the controller double-encodes percent-encoded paths (`/a%20b` arrives as `/a%2520b`), on stable too. Other paths are not affected',
    REWRITE_ALTERNATIVE_ADVICE,
  ],
};

/** The `rewritePath` problems that users can override with `allow`, because they affect only some requests. */
const ALLOWABLE_REWRITE_OUTCOMES: readonly RewriteOutcome[] = ['sometimes-fails', 'double-encodes'];

const checkRewritePathWithSplits = (
  route: WeightedRoute,
  { rule, path, routeEntry, upstream }: ConvertedRule,
  report: ReportFinding,
): void => {
  const rewritePath = routeEntry.action?.proxy?.rewritePath;
  if (!rewritePath) return;
  const outcome = predictRewriteWithSplits(path, rewritePath, upstream);
  if (outcome !== 'unchanged') {
    const [text, advice] = REWRITE_MESSAGES[outcome];
    const options = ALLOWABLE_REWRITE_OUTCOMES.includes(outcome) ? { allow: 'rewritePath' } : {};
    report('f5-rewrite-path', { ...aboutRoute(route, `: ${rule.fieldPath} ${text}`), advice, ...options });
    return;
  }
  if (!path.startsWith('~*')) return;
  const text = `: ${rule.fieldPath} has a rewritePath and a case-insensitive path. With splits, requests in a different case get a 500 instead of reaching the application unrewritten`;
  report('f5-rewrite-path', { ...aboutRoute(route, text), severity: 'warning' });
};

interface RegexPathPrefix {
  readonly literalPrefix: string;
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
  if (literal === undefined) return { literalPrefix: '', matchesAllWithPrefix: false };
  const literalPrefix = (/^[*?{]/.test(rest) ? literal.replace(/\\?.$/, '') : literal)
    .replaceAll('\\', '')
    .toLowerCase();
  return { literalPrefix, matchesAllWithPrefix: /^(\(?\.\*\)?\$?)?$/.test(rest) };
};

/**
 * NGINX uses the first regex location that matches. The controller writes routes with splits before those with a single
 * action, so a converted route could take an earlier route's requests. https://github.com/nginx/kubernetes-ingress at
 * 0eb3072 (5.5): internal/configs/version2/nginx.virtualserver.tmpl (InternalRedirectLocations, Locations)
 */
const checkRegexPathOrder = (
  route: WeightedRoute,
  convertedRule: ConvertedRule,
  convertedRules: readonly ConvertedRule[],
  report: ReportFinding,
): void => {
  const pathPrefix = parseRegexPathPrefix(convertedRule.path);
  if (pathPrefix === null) return;
  const convertedIndexes = new Set(convertedRules.map(({ routeIndex }) => routeIndex));
  const earlierRoutes = listVirtualServerRoutes(route.object).slice(0, convertedRule.routeIndex);
  for (const [index, earlierRoute] of earlierRoutes.entries()) {
    if (convertedIndexes.has(index) || !isSingleActionRoute(earlierRoute)) continue;
    const earlierPrefix = parseRegexPathPrefix(earlierRoute.path ?? '');
    if (earlierPrefix === null) continue;
    const isEarlierPathNarrower = earlierPrefix.literalPrefix.startsWith(pathPrefix.literalPrefix);
    if (!isEarlierPathNarrower && !pathPrefix.literalPrefix.startsWith(earlierPrefix.literalPrefix)) continue;

    const takesAllRequests = pathPrefix.matchesAllWithPrefix && isEarlierPathNarrower;
    const text = `: ${formatRouteFieldPath(route.object, index)} is a regex path listed before ${convertedRule.rule.fieldPath}. With splits, the later rule takes precedence and gets ${takesAllRequests ? 'all of its requests' : 'the requests that match both'}`;
    const advice = 'Use a prefix for the earlier path. `^~ /pay/cards` takes precedence in any position.';
    const severity = takesAllRequests ? 'error' : 'warning';
    report('f5-regex-order', { ...aboutRoute(route, text), advice, severity });
  }
};

const BYTES_PER_UNIT: Readonly<Record<string, number>> = { '': 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };
const DEFAULT_MAX_BODY_BYTES = 2 ** 20;

/** Parses an NGINX size such as `64m` into bytes. `0` means unlimited. Returns null if the text is not a size. */
const parseNginxSize = (size: string): number | null => {
  const [, count, unit = ''] = /^(\d{1,9})([kmg]?)$/i.exec(size) ?? [];
  if (count === undefined) return null;
  return (Number(count) || Number.POSITIVE_INFINITY) * (BYTES_PER_UNIT[unit.toLowerCase()] ?? 1);
};

/**
 * Reports an upstream's `client-max-body-size` that would stop working once the route uses `splits`. The limit then
 * moves to the split's internal NGINX location. NGINX checks the size earlier, in the path's own location, so large
 * requests get a 413. https://github.com/nginx/kubernetes-ingress/issues/7937
 */
const checkBodySizeLimit = (route: WeightedRoute, { rule, upstream }: ConvertedRule, report: ReportFinding): void => {
  const size = upstream['client-max-body-size'] ?? '';
  const serverSnippets = getVirtualServerSpec(route.object)['server-snippets'] ?? '';
  if ((parseNginxSize(size) ?? 0) <= DEFAULT_MAX_BODY_BYTES || serverSnippets.includes('client_max_body_size')) return;
  const text = `: ${rule.fieldPath} accepts request bodies of ${size === '0' ? 'any size' : `up to ${size}`} through its upstream's client-max-body-size. With splits, the server limit (default 1m) applies first and larger requests get a 413, on stable too`;
  const advice = `Add \`server-snippets: client_max_body_size ${size};\` to the VirtualServer spec (the controller needs \`-enable-snippets\`), or use \`route: replicas\`.`;
  report('f5-body-size', { ...aboutRoute(route, text), advice, allow: 'client-max-body-size' });
};

/** With splits, `$uri` is the internal path of the split's location, so hashing it sends all requests to one pod. */
const checkUriHashBalancing = (
  route: WeightedRoute,
  { rule, upstream }: ConvertedRule,
  report: ReportFinding,
): void => {
  if (!/^\s*hash\s.*\$\{?(document_)?uri\b/.test(upstream['lb-method'] ?? '')) return;
  const text = `: ${rule.fieldPath} uses an upstream whose lb-method hashes $uri. With splits, $uri is the same for all requests, so one stable pod would get them all`;
  report('f5-uri-hash', { ...aboutRoute(route, text), advice: 'Use `hash $request_uri` instead.', allow: 'lb-method' });
};

/** Matches NGINX directives that depend on the request path, or that are invalid in a split's location. */
const PATH_DEPENDENT_DIRECTIVES = /\$\{?(document_)?uri\b|(^|[\s;{}])(rewrite|location|try_files|alias|root)\s/;

const checkLocationSnippets = (
  route: WeightedRoute,
  { rule, routeEntry }: ConvertedRule,
  report: ReportFinding,
): void => {
  if (!PATH_DEPENDENT_DIRECTIVES.test((routeEntry['location-snippets'] ?? '').replace(/#.*/g, ''))) return;
  const text = `: ${rule.fieldPath} has location-snippets that depend on the path. With splits they see a different path, so they misbehave, on stable too, or NGINX rejects its whole configuration`;
  report('f5-location-snippets', {
    ...aboutRoute(route, text),
    advice:
      'Remove `$uri`, `rewrite` and `location` from them (`$request_uri` is not affected), or use `route: replicas`.',
    allow: 'location-snippets',
  });
};

/**
 * Reports a path such as `/pay/`, to which NGINX would no longer redirect `/pay`. NGINX redirects only if the location
 * itself proxies to an upstream, which is not the case with `splits` (ngx_http_proxy_module, proxy_pass:
 * auto_redirect).
 */
const checkTrailingSlashRedirect = (
  route: WeightedRoute,
  { rule, path }: ConvertedRule,
  report: ReportFinding,
): void => {
  const [, trimmedPath] = /^(?:\^~\s*)?(\/.*[^/])\/$/.exec(path) ?? [];
  const paths = listVirtualServerRoutes(route.object).map((entry) => entry.path ?? '');
  if (trimmedPath === undefined || paths.some((otherPath) => otherPath.replace(/^(=|\^~)\s*/, '') === trimmedPath))
    return;
  const text = `: ${rule.fieldPath} has the path ${trimmedPath}/. With splits, NGINX no longer redirects ${trimmedPath} to it`;
  report('f5-trailing-slash', {
    ...aboutRoute(route, text),
    advice: 'If clients rely on the redirect, add this route to the VirtualServer:',
    snippet: toYamlSnippet(
      `- path: = ${trimmedPath}`,
      `  action: { redirect: { url: "\${scheme}://\${host}${trimmedPath}/", code: 301 } }`,
    ),
  });
};

/**
 * Reports a regex path that would break the NGINX configuration once the route uses `splits`. The F5 controller quotes
 * a regex path for an `action`, but not for `splits` (generateDefaultSplitsConfig takes the path without generatePath).
 * NGINX ends an unquoted token at a brace, a semicolon or a space.
 */
const checkUnquotedRegexPath = (route: WeightedRoute, { rule, path }: ConvertedRule, report: ReportFinding): void => {
  if (!/[{};\s"']/.test(/^~\*?\s*(.*)$/s.exec(path)?.[1] ?? '')) return;
  const text = `: ${rule.fieldPath} has a path with braces, spaces, quotes or a semicolon. With splits, the controller does not quote it and NGINX rejects its whole configuration, for other hosts too`;
  report('f5-unquoted-regex', {
    ...aboutRoute(route, text),
    advice: 'Rewrite the regex without them (`[0-9][0-9]` instead of `[0-9]{2}`), or use `route: replicas`.',
  });
};

/** Checks how rewriting an `action` as `splits` would affect stable's traffic. */
export const checkNginxSplitsSideEffects = (route: WeightedRoute, report: ReportFinding): void => {
  const convertedRules = listRoutesToRewriteAsSplits(route);
  for (const convertedRule of convertedRules) {
    checkUnquotedRegexPath(route, convertedRule, report);
    checkRewritePathWithSplits(route, convertedRule, report);
    checkBodySizeLimit(route, convertedRule, report);
    checkUriHashBalancing(route, convertedRule, report);
    checkLocationSnippets(route, convertedRule, report);
    checkTrailingSlashRedirect(route, convertedRule, report);
    checkRegexPathOrder(route, convertedRule, convertedRules, report);
  }
};
