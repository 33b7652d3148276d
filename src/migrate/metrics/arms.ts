import { selectsByVersion } from '../../config/metrics/syntax.ts';
import { nodesOf, readable } from '../../promql/tree.ts';
import { ok, problem, type Result } from '../../util/units.ts';

/** Placeholders for the pod template hashes, which the controller only knows during a rollout. */
export const CANARY_HASH = 'HASH_OF_CANARY';
export const STABLE_HASH = 'HASH_OF_STABLE';

/** The names by which a controller's query may select the canary. */
export interface Names {
  readonly deployment: string;
  /** Of stable and of the canary. */
  readonly services: readonly string[];
  /** What its pods are selected by: the app need not be called as the workload is. */
  readonly apps: readonly string[];
  /** That only the canary's pods have. */
  readonly labels: Readonly<Record<string, string>>;
  /** Both versions are behind one Service. */
  readonly byPods: boolean;
  /** A Service that selects only stable's pods, unless that is `NAME-primary`. */
  readonly stableService?: string;
  /** The Service's selector is switched, so the versions never have users at the same time. */
  readonly isSwitch?: boolean;
  /** The Service that only the canary is behind. */
  readonly canaryService?: string;
  /** Stable's pods go by the same workload and app as the canary's, as under a Rollout. */
  readonly isShared?: boolean;
}

export interface Matcher {
  readonly label: string;
  readonly operator: string;
  /** As written between its quotes. */
  readonly value: string;
  readonly quote: string;
}

export type Node = ReturnType<typeof readable>['top'];

export const sliceOf = (node: Node | null | undefined, query: string): string =>
  query.slice(node?.from ?? 0, node?.to ?? 0);

export const matcherNodes = (node: Node): readonly Node[] =>
  nodesOf(node).filter(({ name }) => name === 'UnquotedLabelMatcher');

export const matcherOf = (node: Node, query: string): Matcher => {
  const literal = sliceOf(node.getChild('StringLiteral'), query);
  const operator = sliceOf(node.getChild('MatchOp'), query);
  return { label: sliceOf(node.firstChild, query), operator, value: literal.slice(1, -1), quote: literal.charAt(0) };
};

export const matcherText = ({ label, operator, value, quote }: Matcher): string =>
  `${label}${operator}${quote}${value}${quote}`;

const OF_POD = /(?:^|_)pod(?:_name)?$/;
const OF_WORKLOAD = /(?:workload|deployment)(?:_name)?$/;
const OF_APP =
  /^(?:(?:k8s_|destination_)?app|application|app_kubernetes_io_(?:name|instance)|job|rollout|destination_canonical_service)$/;
const OF_SERVICE = /service|svc|backend|upstream|cluster_name|authority|^kubernetes_name$/;
/** On their series `pod` is the proxy's. */
const OF_PROXY = /^(?:nginx_ingress|traefik|envoy|haproxy|kong|apisix|skipper|probe)_/;
/** `-[0-9a-z]+(-[0-9a-z]+)`: what follows a Deployment's name in those of its pods. */
const POD_SUFFIX = String.raw`-\[[^\]]+\]\+(?:\(-\[[^\]]+\]\+\)|-\[[^\]]+\]\+)`;

/** The last place where a name stands as a word: before it may be a namespace of the same name. In a host it is the first. */
const withName = (value: string, name: string, instead: string, suffix = ''): string | null => {
  if (!/^[a-z0-9.-]+$/.test(name)) return null;
  const all = [...value.matchAll(new RegExp(`(?<![a-z0-9{])${name}${suffix}(?![a-z0-9}]|-(?!http|grpc)[a-z])`, 'g'))];
  const found = value.startsWith(`${name}.`) ? all[0] : all.at(-1);
  return found === undefined
    ? null
    : `${value.slice(0, found.index)}${instead}${value.slice(found.index + found[0].length)}`;
};

/** `old-checkout` is another's name, unless a proxy has put the namespace before it. */
const beginsWith = (value: string, name: string): boolean =>
  /^(?:\^|\.\*|\{\{namespace\}\}-)?@/.test(withName(value, name, '@') ?? '');

const byPods = (metric: string): string | null => {
  if (OF_PROXY.test(metric)) return null;
  return metric.startsWith('istio_') ? 'destination_workload="{{deployment}}"' : 'pod=~"{{pods}}"';
};

/** `checkout.*` would find `checkout-canary` too. */
const isOpen = (value: string): boolean => /\}\}-?\.[*+]/.test(value);

const byService = (matcher: Matcher, metric: string, names: Names): string | null => {
  const [value] = names.services
    .filter((name) => OF_PROXY.test(metric) || beginsWith(matcher.value, name))
    .toSorted((one, other) => other.length - one.length)
    .flatMap((name) => withName(matcher.value, name, '{{service}}') ?? []);
  // ingress-nginx counts the canary's requests under stable's Service.
  if (value === undefined || metric.startsWith('nginx_ingress')) return null;
  const isOfRouter = OF_PROXY.test(metric) || /^(?:destination|dst|backend|authority)/.test(matcher.label);
  if (names.byPods || !isOfRouter) return byPods(metric);
  if (!isOpen(value)) return matcherText({ ...matcher, value });
  const others = { ...matcher, operator: '!~', value: '.*{{service}}-canary.*' };
  return `${matcherText({ ...matcher, value })}, ${matcherText(others)}`;
};

/** The matcher rewritten for either version; null if it does not select a version. */
const forEachArm = (matcher: Matcher, metric: string, names: Names): string | null => {
  const { label, operator, value } = matcher;
  if (operator.startsWith('!')) return null;
  const hasHash = value.includes(CANARY_HASH);
  const isOwn = [names.deployment, ...names.services].includes(value.replace(/^(?:\^|\.\*)|(?:\$|-?\.[*+])$/g, ''));
  if (OF_POD.test(label))
    return hasHash || isOwn || beginsWith(value, names.deployment) ? `${label}=~"{{pods}}"` : null;
  if (hasHash || names.labels[label] === value) return byPods(metric);
  const pods = withName(value, names.deployment, '({{pods}})', POD_SUFFIX);
  if (pods !== null) return matcherText({ ...matcher, value: pods });
  if (OF_WORKLOAD.test(label)) return isOwn ? `${label}="{{deployment}}"` : null;
  if (OF_APP.test(label)) return isOwn || names.apps.includes(value) ? byPods(metric) : null;
  return OF_SERVICE.test(label) ? byService(matcher, metric, names) : null;
};

/** Whether the matcher left stable out under the controller. */
const isOfCanary = ({ label, operator, value }: Matcher, names: Names): boolean => {
  if (operator.startsWith('!')) return /primary|stable/.test(value);
  if (value.includes(CANARY_HASH) || names.labels[label] === value) return true;
  if (withName(value, names.canaryService ?? '', '') !== null) return true;
  if (names.isShared === true || withName(value, names.deployment, '') === null) return false;
  // Flagger's primary is `NAME-primary`, which only an open pattern matches. The Service `NAME` is not the canary's.
  const isOfPods = [OF_POD, OF_WORKLOAD, OF_APP].some((one) => one.test(label)) && !/\.[*+]\$?$/.test(value);
  return isOfPods || withName(value, names.deployment, '', POD_SUFFIX) !== null;
};

/** On one line, without comments; texts stay as they are. */
const compact = (query: string): string =>
  query
    .replace(
      /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/g,
      (found: string, text: string | undefined, index: number) => {
        const isAtBracket = /[({]/.test(query.charAt(index - 1)) || /[)}]/.test(query.charAt(index + found.length));
        return text ?? (isAtBracket ? '' : ' ');
      },
    )
    .trim();

export interface ForArms {
  readonly query: string;
  /** Labels that it no longer selects by. */
  readonly replaced: readonly string[];
  /** Under the controller it measured stable, or both versions together. */
  readonly wasWider: boolean;
}

export const CANNOT_TELL =
  'its query has no known label that distinguishes canary from stable, so it might measure both together';

export const READS_STABLE =
  'its query also reads stable. Rewrite it for one version, and compare with `max-increase` or `max-decrease`';

interface Rewritten extends Matcher {
  readonly node: Node;
  readonly instead: string | null;
}

/** With one placeholder for both of its versions, a comparison would be of a version with itself, and never fail. */
const readsStable = (all: readonly Rewritten[], { deployment, services }: Names): boolean => {
  const chosen = all.filter(({ operator }) => !operator.startsWith('!'));
  const marks = [deployment, ...services].map((name) => `${name}-primary`);
  return chosen.some(
    ({ label, value, instead }) =>
      marks.some((mark) => value.includes(mark)) ||
      (instead !== null && chosen.some((other) => other.label === label && other.value !== value)),
  );
};

/** Rewrites a query for the controller's canary so that it works for either version. */
export const forArms = (written: string, names: Names): Result<ForArms, string> => {
  const text = compact(written);
  const all = matcherNodes(readable(text).top).map((node): Rewritten => {
    const matcher = matcherOf(node, text);
    return {
      ...matcher,
      node,
      instead: forEachArm(matcher, sliceOf(node.parent?.parent?.getChild('Identifier'), text), names),
    };
  });
  if (text.includes(STABLE_HASH) || readsStable(all, names)) return problem(READS_STABLE);
  const query = all.reduceRight(
    (rest, { node, instead }) =>
      instead === null ? rest : `${rest.slice(0, node.from)}${instead}${rest.slice(node.to)}`,
    text,
  );
  const replaced = new Set(
    all.filter(({ label, instead }) => instead?.startsWith(`${label}=`) === false).map(({ label }) => label),
  );
  const wasWider = !all.some((one) => isOfCanary(one, names));
  if (selectsByVersion(query) && !query.includes(CANARY_HASH)) return ok({ query, replaced: [...replaced], wasWider });
  return problem(
    query.includes('nginx_ingress')
      ? 'ingress-nginx labels canary and stable differently, so one query cannot cover both. Use `preset: nginx`'
      : `${CANNOT_TELL}. If the app exports these series, add \`pod=~"{{pods}}"\` to each selector`,
  );
};

/** Of two queries that measure the same for the canary and for stable, the one for either version. null: they do not. */
export const ofBothArms = (canary: string, stable: string, names: Names): ForArms | null => {
  const own = forArms(canary, names);
  if (!own.ok || own.value.wasWider) return null;
  const renamed = [
    stable.replaceAll(STABLE_HASH, CANARY_HASH),
    ...['', '-canary'].map((suffix) => stable.replaceAll('-primary', suffix)),
    ...[names.stableService ?? '']
      .filter(Boolean)
      .map((name) => stable.replaceAll(`"${name}"`, `"${names.canaryService}"`)),
  ];
  return renamed.some((one) => one !== stable && compact(one) === compact(canary)) ? own.value : null;
};
