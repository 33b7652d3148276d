import { CROSS_NAMESPACE_GROUPS } from '../../kube/objects/cross-namespace.ts';
import type { ProviderKind } from '../../rollout/model/provider-kind.ts';
import type { RouteChoice } from '../../rollout/model/spec.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { nameProblem } from '../text/names.ts';
import { type Part, piecesOf, type Report, type Tree } from '../text/tree.ts';
import { listed, nearest, quote } from '../text/words.ts';

/** What the configuration needs to know about the adapters. */
export interface Catalogue {
  readonly routeKinds: readonly RouteKind[];
  /** Words that users write for a route and that are none, each with what to write instead. */
  readonly wordsInstead: readonly WordInstead[];
  /** The values of `preset`, other than `auto`. */
  readonly presets: readonly string[];
  /** What `store` takes; absent: nothing. */
  readonly stores?: readonly ProviderKind[];
}

export interface RouteKind {
  /** As Kubernetes writes it: `HTTPRoute`. */
  readonly kind: string;
  readonly plural: string;
  /** `gateway.networking.k8s.io` */
  readonly group: string;
  /** What a user may write, lower case, the first one is shown: `httproute`, `httproutes`. No two kinds share one. */
  readonly aliases: readonly string[];
  /** Name of the adapter. Routes of one rollout go through one adapter. */
  readonly router: string;
}

export interface WordInstead {
  readonly words: readonly string[];
  /** A clause without a full stop. */
  readonly advice: string;
}

interface Route {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  readonly router: string;
}

/** What kubectl takes for them too: `kubectl api-resources`. */
const SHORT: Readonly<Record<string, string>> = { ing: 'ingress', vs: 'virtualservice' };

/**
 * The kinds that a word stands for: by a router's own word, or as kubectl writes it, `virtualservice.networking.istio.io` or
 * `virtualservice.v1.networking.istio.io`.
 */
const kindsNamed = (written: string, { routeKinds }: Catalogue): readonly RouteKind[] => {
  const word = SHORT[written] ?? written.replace(/^([a-z]+)\.v\d+(?:(?:alpha|beta)\d+)?\./, '$1.');
  const own = routeKinds.filter(({ aliases }) => aliases.includes(word));
  if (own.length > 0) return own;
  return routeKinds.filter(({ kind, plural, group }) =>
    [kind.toLowerCase(), plural].some((name) => word === name || word === `${name}.${group}`),
  );
};

/** Routers that work on the Service or the pods themselves, and so take no name. */
const NAMELESS = ['replicas', 'selector'] as const;

const nameless = (word: string | undefined): (typeof NAMELESS)[number] | undefined =>
  NAMELESS.find((one) => one === word);

const firstWord = ({ aliases, kind }: RouteKind): string => aliases[0] ?? kind.toLowerCase();

const isLikeKind = (word: string, { routeKinds, wordsInstead }: Catalogue): boolean =>
  wordsInstead.some(({ words }) => words.includes(word)) ||
  nearest(word, [...routeKinds.flatMap(({ aliases }) => aliases), ...NAMELESS]) !== null ||
  kindsNamed(word, { routeKinds, wordsInstead, presets: [] }).length > 0;

const unknownKind = (word: string, { routeKinds }: Catalogue): string => {
  const words = [...routeKinds.map(firstWord), ...NAMELESS];
  const best = nearest(word, [...routeKinds.flatMap(({ aliases }) => aliases), ...NAMELESS]);
  const known = best === null ? '. Valid values:' : `. Did you mean \`${best}\`? Valid values:`;
  return `Unknown route kind ${quote(word)}${known} ${listed(words)}`;
};

/** Each of them works on objects of that kind, and only the user knows whose this one is. */
const sharedKind = (word: string, name: string | undefined, kinds: readonly RouteKind[]): string => {
  const words = kinds.map((kind) => (name === undefined ? firstWord(kind) : `${firstWord(kind)}/${name}`));
  return `${quote(word)} is ambiguous. Use the name of its controller, one of ${words.map(quote).join(', ')}`;
};

/** The kind, or what is wrong with the word. */
const kindOf = (word: string, name: string | undefined, catalogue: Catalogue): Result<RouteKind, string> => {
  const instead = catalogue.wordsInstead.find(({ words }) => words.includes(word));
  const kinds = kindsNamed(word, catalogue);
  const [kind, ...others] = kinds;
  // A Kubernetes kind takes precedence over a router's alias: `service` means the core Service, not Knative's.
  const isOwn = kind !== undefined && (kind.aliases.includes(word) || word.includes('.'));
  if (instead !== undefined && !isOwn) return problem(`${quote(word)} is not a supported route: ${instead.advice}`);
  if (kind === undefined) return problem(unknownKind(word, catalogue));
  if (others.length === 0) return ok(kind);
  // The object in the cluster says whose it is, by its class.
  const own = kind.kind.toLowerCase();
  return name === undefined ? problem(sharedKind(word, name, kinds)) : ok({ ...kind, aliases: [own], router: own });
};

/** `httproute web`, as kubectl takes it, and `httproute: web`. */
const withSlash = (text: string, catalogue: Catalogue): string => {
  const [, kind = '', name = ''] = /^([\w.]+)(?::\s*|\s+)([^\s:/]+)$/.exec(text) ?? [];
  return kindsNamed(kind.toLowerCase(), catalogue).length > 0 ? `${kind}/${name}` : text;
};

/** What to write where only the kind or the router is named. */
const withoutName = (word: string, { routeKinds }: Catalogue): string => {
  const ofRouter = routeKinds.filter(({ router }) => router === word);
  const forms = (ofRouter.length > 0 ? ofRouter : routeKinds.filter(({ aliases }) => aliases.includes(word))).map(
    (kind) => `${firstWord(kind)}/NAME`,
  );
  const what =
    ofRouter.length > 0 ? 'names a router, but not the object that splits traffic' : "is missing the object's name";
  return `${quote(word)} ${what}. Use ${listed(forms)}, or remove \`route\` to discover it from the Service`;
};

/** `KIND/NAMESPACE/NAME` */
const readElsewhere = (
  part: Part,
  kind: Result<RouteKind, string>,
  path: readonly string[],
  report: Report,
): Route | null => {
  const [namespace = '', name = '', ...more] = path;
  const wrong =
    more.length > 0
      ? `Invalid route ${quote(part.text)}. Use \`KIND/NAME\` or \`KIND/NAMESPACE/NAME\``
      : !kind.ok
        ? kind.problem
        : CROSS_NAMESPACE_GROUPS.includes(kind.value.group)
          ? (nameProblem(namespace, 'label') ?? nameProblem(name, 'subdomain'))
          : `Invalid route ${quote(part.text)}. Use \`KIND/NAME\`. Only Gateway API routes and Istio VirtualServices can be in another namespace than the Deployment`;
  if (wrong !== null) report(part.place, wrong);
  return wrong !== null || !kind.ok
    ? null
    : { kind: firstWord(kind.value), name, namespace, router: kind.value.router };
};

const readLine = (part: Part, catalogue: Catalogue, report: Report): Route | null => {
  const [kindText = '', name, ...more] = withSlash(part.text, catalogue)
    .split('/')
    .map((piece) => piece.trim());
  const word = kindText.toLowerCase();
  if (nameless(word) !== undefined) {
    report(part.place, `${quote(word)} takes no name and cannot be combined with other routes`);
    return null;
  }
  const kind = kindOf(word, name, catalogue);
  const isRouter = catalogue.routeKinds.some(({ router }) => router === word);
  if (name === undefined && (kind.ok || isRouter)) {
    report(part.place, withoutName(word, catalogue));
    return null;
  }
  if (name === undefined) {
    // A word that is like no kind is the route's name.
    const isName = !kind.ok && nameProblem(part.text, 'subdomain') === null && !isLikeKind(word, catalogue);
    const plain = isName ? `${quote(part.text)} is missing the kind before the name` : kind.ok ? '' : kind.problem;
    const example = quote(`httproute/${isName ? part.text : 'checkout'}`);
    report(part.place, `${plain}. Use \`KIND/NAME\`, such as ${example}, or \`replicas\``);
    return null;
  }
  if (more.length > 0) return readElsewhere(part, kind, [name, ...more], report);
  const wrongName = nameProblem(name, 'subdomain');
  if (!kind.ok) report(part.place, kind.problem);
  if (wrongName !== null) report(part.place, wrongName);
  return !kind.ok || wrongName !== null ? null : { kind: firstWord(kind.value), name, router: kind.value.router };
};

/** `replicas`, `selector`, or `KIND/NAME`, several in lines or between commas, all of one adapter. null after reporting every mistake. */
export const readRoute = (tree: Tree, catalogue: Catalogue, report: Report): RouteChoice | null => {
  const parts = piecesOf(tree);
  const kind = parts.length === 1 ? nameless(parts[0]?.text.toLowerCase()) : undefined;
  if (kind !== undefined) return { kind };
  if (parts.length === 0) {
    report(tree.place, 'The route is empty. Use `KIND/NAME` or `replicas`');
    return null;
  }
  const routes: Route[] = [];
  for (const part of parts) {
    const route = readLine(part, catalogue, report);
    if (route === null) continue;
    const first = routes[0];
    const twice = routes.some(
      (other) => other.kind === route.kind && other.name === route.name && other.namespace === route.namespace,
    );
    const mixed = first !== undefined && first.router !== route.router;
    if (twice) report(part.place, `Route ${quote(part.text)} is listed twice`);
    else if (mixed)
      report(
        part.place,
        `${quote(part.text)} uses \`${route.router}\`, but an earlier route uses \`${first.router}\`. All routes in a rollout must use the same router`,
      );
    else routes.push(route);
  }
  if (routes.length !== parts.length) return null;
  return { kind: 'objects', routes: routes.map(({ router: _router, ...route }) => route) };
};
