import { listSyntaxNodes, parseTreeWithPlaceholders } from '../../base/promql/tree.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { hasPerVersionPlaceholder } from '../../config/metrics/syntax.ts';

/** These placeholders stand for the pod template hashes, which Argo Rollouts only knows during a rollout. */
export const CANARY_HASH_PLACEHOLDER = 'HASH_OF_CANARY';
export const STABLE_HASH_PLACEHOLDER = 'HASH_OF_STABLE';

/** The names and labels by which a Flagger or Argo Rollouts query may select the canary. */
export interface CanaryIdentifiers {
  readonly deployment: string;
  /** The names of stable's and the canary's Services. */
  readonly services: readonly string[];
  /** The label values that select the workload's pods. The app's name may differ from the workload's name. */
  readonly appLabelValues: readonly string[];
  readonly canaryOnlyLabels: Readonly<Record<string, string>>;
  /** True if one Service selects both versions, so that only pod labels distinguish them. */
  readonly sharesOneService: boolean;
  /** The Service that selects only stable's pods. Unset for Flagger, where it is `NAME-primary`. */
  readonly stableService?: string;
  /** True if the Service's selector is switched, so that the versions never serve users at the same time. */
  readonly switchesSelector?: boolean;
  /** The Service that selects only the canary's pods. */
  readonly canaryService?: string;
  /** True if stable's pods have the same workload and app labels as the canary's, as they do under an Argo Rollout. */
  readonly sharesLabelsWithStable?: boolean;
}

export interface SourceLabelMatcher {
  readonly label: string;
  readonly operator: string;
  /** The matcher's value as written between its quotes, without unescaping. */
  readonly value: string;
  readonly quoteCharacter: string;
}

export type QuerySyntaxNode = ReturnType<typeof parseTreeWithPlaceholders>['top'];

export const getSyntaxNodeText = (node: QuerySyntaxNode | null | undefined, query: string): string =>
  query.slice(node?.from ?? 0, node?.to ?? 0);

export const listLabelMatcherNodes = (node: QuerySyntaxNode): readonly QuerySyntaxNode[] =>
  listSyntaxNodes(node).filter(({ name }) => name === 'UnquotedLabelMatcher');

export const parseLabelMatcherNode = (node: QuerySyntaxNode, query: string): SourceLabelMatcher => {
  const literal = getSyntaxNodeText(node.getChild('StringLiteral'), query);
  const operator = getSyntaxNodeText(node.getChild('MatchOp'), query);
  return {
    label: getSyntaxNodeText(node.firstChild, query),
    operator,
    value: literal.slice(1, -1),
    quoteCharacter: literal.charAt(0),
  };
};

export const formatSourceLabelMatcher = ({ label, operator, value, quoteCharacter }: SourceLabelMatcher): string =>
  `${label}${operator}${quoteCharacter}${value}${quoteCharacter}`;

const POD_LABEL_PATTERN = /(?:^|_)pod(?:_name)?$/;
const WORKLOAD_LABEL_PATTERN = /(?:workload|deployment)(?:_name)?$/;
const APP_LABEL_PATTERN =
  /^(?:(?:k8s_|destination_)?app|application|app_kubernetes_io_(?:name|instance)|job|rollout|destination_canonical_service)$/;
const SERVICE_LABEL_PATTERN = /service|svc|backend|upstream|cluster_name|authority|^kubernetes_name$/;
/** In the metrics of these proxies, the `pod` label identifies the proxy's pod instead of the app's. */
const PROXY_METRIC_PATTERN = /^(?:nginx_ingress|traefik|envoy|haproxy|kong|apisix|skipper|probe)_/;
/**
 * Matches the regex that queries put after a Deployment's name to select its pods, such as `-[0-9a-z]+(-[0-9a-z]+)`.
 */
const POD_SUFFIX_PATTERN = String.raw`-\[[^\]]+\]\+(?:\(-\[[^\]]+\]\+\)|-\[[^\]]+\]\+)`;

/**
 * Replaces a workload's or Service's name in a PromQL label value. Returns null if the name does not occur.
 *
 * The last whole-word occurrence is replaced, because a namespace of the same name may precede it. In a hostname the
 * Service comes first, so the first occurrence is replaced there.
 */
const replaceNameInLabelValue = (value: string, name: string, replacement: string, suffix = ''): string | null => {
  if (!/^[a-z0-9.-]+$/.test(name)) return null;
  const matches = [
    ...value.matchAll(new RegExp(`(?<![a-z0-9{])${name}${suffix}(?![a-z0-9}]|-(?!http|grpc)[a-z])`, 'g')),
  ];
  const match = value.startsWith(`${name}.`) ? matches[0] : matches.at(-1);
  if (match === undefined) return null;
  return `${value.slice(0, match.index)}${replacement}${value.slice(match.index + match[0].length)}`;
};

/**
 * True if a PromQL label value starts with the name. For the name `checkout`, `old-checkout` does not count, because it
 * is a different workload. Only an anchor, a wildcard or the namespace that a proxy adds may precede the name.
 */
const labelValueStartsWithName = (value: string, name: string): boolean =>
  /^(?:\^|\.\*|\{\{namespace\}\}-)?@/.test(replaceNameInLabelValue(value, name, '@') ?? '');

const buildPodLabelMatcher = (metric: string): string | null => {
  if (PROXY_METRIC_PATTERN.test(metric)) return null;
  return metric.startsWith('istio_') ? 'destination_workload="{{deployment}}"' : 'pod=~"{{pods}}"';
};

/**
 * True if a wildcard follows a placeholder in a label value, as in `{{service}}.*`. For stable, that becomes
 * `checkout.*`, which also matches `checkout-canary`.
 */
const hasWildcardAfterPlaceholder = (value: string): boolean => /\}\}-?\.[*+]/.test(value);

const rewriteServiceMatcher = (
  matcher: SourceLabelMatcher,
  metric: string,
  names: CanaryIdentifiers,
): string | null => {
  const [value] = names.services
    .filter((name) => PROXY_METRIC_PATTERN.test(metric) || labelValueStartsWithName(matcher.value, name))
    .toSorted((a, b) => b.length - a.length)
    .flatMap((name) => replaceNameInLabelValue(matcher.value, name, '{{service}}') ?? []);
  // ingress-nginx counts the canary's requests under stable's Service, so a matcher on the Service's name cannot
  // distinguish the two versions.
  if (value === undefined || metric.startsWith('nginx_ingress')) return null;
  const isRouterLabel =
    PROXY_METRIC_PATTERN.test(metric) || /^(?:destination|dst|backend|authority)/.test(matcher.label);
  if (names.sharesOneService || !isRouterLabel) return buildPodLabelMatcher(metric);
  if (!hasWildcardAfterPlaceholder(value)) return formatSourceLabelMatcher({ ...matcher, value });
  const canaryExclusion = { ...matcher, operator: '!~', value: '.*{{service}}-canary.*' };
  return `${formatSourceLabelMatcher({ ...matcher, value })}, ${formatSourceLabelMatcher(canaryExclusion)}`;
};

/**
 * Rewrites a label matcher with placeholders, so that it works for either version. Returns null if the matcher does not
 * select a version.
 */
const rewriteMatcher = (matcher: SourceLabelMatcher, metric: string, names: CanaryIdentifiers): string | null => {
  const { label, operator, value } = matcher;
  if (operator.startsWith('!')) return null;
  const hasHash = value.includes(CANARY_HASH_PLACEHOLDER);
  const namesWorkload = [names.deployment, ...names.services].includes(
    value.replace(/^(?:\^|\.\*)|(?:\$|-?\.[*+])$/g, ''),
  );
  if (POD_LABEL_PATTERN.test(label))
    return hasHash || namesWorkload || labelValueStartsWithName(value, names.deployment)
      ? `${label}=~"{{pods}}"`
      : null;
  if (hasHash || names.canaryOnlyLabels[label] === value) return buildPodLabelMatcher(metric);
  // An alert about a service has no pod label, so a matcher for the canary's pods would never select it.
  if (metric.startsWith('ALERTS')) return null;
  const podValue = replaceNameInLabelValue(value, names.deployment, '({{pods}})', POD_SUFFIX_PATTERN);
  if (podValue !== null) return formatSourceLabelMatcher({ ...matcher, value: podValue });
  if (WORKLOAD_LABEL_PATTERN.test(label)) return namesWorkload ? `${label}="{{deployment}}"` : null;
  if (APP_LABEL_PATTERN.test(label))
    return namesWorkload || names.appLabelValues.includes(value) ? buildPodLabelMatcher(metric) : null;
  return SERVICE_LABEL_PATTERN.test(label) ? rewriteServiceMatcher(matcher, metric, names) : null;
};

/** True if the label matcher excluded stable's series when Flagger or Argo Rollouts ran the query. */
const selectsOnlyCanary = ({ label, operator, value }: SourceLabelMatcher, names: CanaryIdentifiers): boolean => {
  if (operator.startsWith('!')) return /primary|stable/.test(value);
  if (value.includes(CANARY_HASH_PLACEHOLDER) || names.canaryOnlyLabels[label] === value) return true;
  if (replaceNameInLabelValue(value, names.canaryService ?? '', '') !== null) return true;
  if (names.sharesLabelsWithStable === true || replaceNameInLabelValue(value, names.deployment, '') === null)
    return false;
  // Flagger calls stable `NAME-primary`, so a pod, workload or app label with the value `NAME` selects only the canary.
  // A value that ends in a wildcard selects both versions. The Service called `NAME` does not belong to the canary.
  const isExactWorkloadLabel =
    [POD_LABEL_PATTERN, WORKLOAD_LABEL_PATTERN, APP_LABEL_PATTERN].some((pattern) => pattern.test(label)) &&
    !/\.[*+]\$?$/.test(value);
  return isExactWorkloadLabel || replaceNameInLabelValue(value, names.deployment, '', POD_SUFFIX_PATTERN) !== null;
};

/** Puts a query on one line and removes its comments. String literals are unchanged. */
const compactQueryWhitespace = (query: string): string =>
  query
    .replace(
      /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/g,
      (match: string, stringLiteral: string | undefined, index: number) => {
        const isAtBracket = /[({]/.test(query.charAt(index - 1)) || /[)}]/.test(query.charAt(index + match.length));
        return stringLiteral ?? (isAtBracket ? '' : ' ');
      },
    )
    .trim();

export interface VersionNeutralQuery {
  readonly query: string;
  /** The labels whose matchers were replaced with matchers on a different label. */
  readonly replacedLabels: readonly string[];
  /** True if the original query measured stable or both versions together, instead of only the canary. */
  readonly includedStable: boolean;
  /** True if the query selects no version, so that it is kept as it is. */
  readonly isShared: boolean;
}

export const UNKNOWN_CANARY_LABEL_REASON = 'its query selects the canary by a label that cannot be converted';

/** True if a text has a name or label that only the controller's canary had. The app's own name may contain the word. */
export const mentionsCanary = (text: string, { deployment, canaryService }: CanaryIdentifiers): boolean =>
  /(?<![a-z])canary(?![a-z])/i.test(deployment.includes('canary') ? text.replaceAll(deployment, '') : text) ||
  (!!canaryService && text.includes(canaryService));

export const READS_STABLE_REASON =
  'its query also reads stable. Rewrite it for one version, and compare with `max-increase` or `max-decrease`';

interface RewrittenMatcher extends SourceLabelMatcher {
  readonly node: QuerySyntaxNode;
  readonly replacement: string | null;
}

/**
 * Detects a query that compares the canary with stable. Such a query cannot be rewritten with placeholders: both sides
 * would select the same version, so the metric would never fail.
 */
const selectsStableSeries = (
  matchers: readonly RewrittenMatcher[],
  { deployment, services }: CanaryIdentifiers,
): boolean => {
  const positiveMatchers = matchers.filter(({ operator }) => !operator.startsWith('!'));
  const primaryNames = [deployment, ...services].map((name) => `${name}-primary`);
  return positiveMatchers.some(
    ({ label, value, replacement }) =>
      primaryNames.some((primaryName) => value.includes(primaryName)) ||
      (replacement !== null && positiveMatchers.some((other) => other.label === label && other.value !== value)),
  );
};

/**
 * Rewrites a Flagger or Argo Rollouts query so that it works for either version, by replacing the canary's names with
 * placeholders.
 */
export const rewriteQueryWithVersionPlaceholders = (
  sourceQuery: string,
  names: CanaryIdentifiers,
): Result<VersionNeutralQuery, string> => {
  const text = compactQueryWhitespace(sourceQuery);
  const matchers = listLabelMatcherNodes(parseTreeWithPlaceholders(text).top).map((node): RewrittenMatcher => {
    const matcher = parseLabelMatcherNode(node, text);
    return {
      ...matcher,
      node,
      replacement: rewriteMatcher(matcher, getSyntaxNodeText(node.parent?.parent?.getChild('Identifier'), text), names),
    };
  });
  if (text.includes(STABLE_HASH_PLACEHOLDER) || selectsStableSeries(matchers, names))
    return problem(READS_STABLE_REASON);
  // Matchers are replaced starting from the last, so that the positions of the earlier ones stay valid.
  let query = text;
  for (const { node, replacement } of matchers.toReversed()) {
    if (replacement !== null) query = `${query.slice(0, node.from)}${replacement}${query.slice(node.to)}`;
  }
  const replacedLabels = new Set(
    matchers
      .filter(({ label, replacement }) => replacement?.startsWith(`${label}=`) === false)
      .map(({ label }) => label),
  );
  const includedStable = !matchers.some((matcher) => selectsOnlyCanary(matcher, names));
  const isShared = !hasPerVersionPlaceholder(query);
  const namesCanary = matchers.some(
    (matcher) => !/namespace|alertname/.test(matcher.label) && mentionsCanary(formatSourceLabelMatcher(matcher), names),
  );
  if (isShared ? includedStable && !namesCanary : !query.includes(CANARY_HASH_PLACEHOLDER))
    return ok({ query, replacedLabels: [...replacedLabels], includedStable, isShared });
  if (query.includes('nginx_ingress'))
    return problem(
      'ingress-nginx labels canary and stable differently, so one query cannot cover both. Use `preset: nginx`, with `ceiling` for an error rate, or `bound` for latency',
    );
  return problem(
    `${UNKNOWN_CANARY_LABEL_REASON}. If the app exports these series, select by \`pod=~"{{pods}}"\` instead`,
  );
};

/**
 * If two queries measure the same value for the canary and for stable, returns one query for either version. Otherwise
 * returns null.
 */
export const mergeCanaryAndStableQueries = (
  canary: string,
  stable: string,
  names: CanaryIdentifiers,
): VersionNeutralQuery | null => {
  const canaryQuery = rewriteQueryWithVersionPlaceholders(canary, names);
  if (!canaryQuery.ok || canaryQuery.value.includedStable) return null;
  const stableAsCanary = [
    stable.replaceAll(STABLE_HASH_PLACEHOLDER, CANARY_HASH_PLACEHOLDER),
    stable.replaceAll('-primary', ''),
    stable.replaceAll('-primary', '-canary'),
  ];
  if (names.stableService) {
    stableAsCanary.push(stable.replaceAll(`"${names.stableService}"`, `"${names.canaryService}"`));
  }
  const isSameQuery = stableAsCanary.some(
    (candidate) => candidate !== stable && compactQueryWhitespace(candidate) === compactQueryWhitespace(canary),
  );
  return isSameQuery ? canaryQuery.value : null;
};
