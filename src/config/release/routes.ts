import { CROSS_NAMESPACE_GROUPS } from '../../base/kube/cross-namespace.ts';
import type { ProviderKind } from '../../base/model/provider-kind.ts';
import type { RouteChoice } from '../../base/model/spec.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import { findObjectNameProblem } from '../text/names.ts';
import type { ReportError } from '../text/reporter.ts';
import { splitOnCommasAndLines, type TextPart, type Tree } from '../text/tree.ts';
import { findClosestName, formatBacktickList, quoteUserValue } from '../text/words.ts';

/** The route kinds, presets and metrics providers that the adapters support, as needed to validate the inputs. */
export interface AdapterCatalog {
  readonly routeKinds: readonly RouteKind[];
  /** Unsupported values that users write in `route`, each with advice that names the alternative. */
  readonly unsupportedRoutes: readonly UnsupportedRouteAdvice[];
  /** The values of `preset`, other than `auto`. */
  readonly presetNames: readonly string[];
  /** The metrics providers that the `store` input accepts. If this is unset, it accepts none. */
  readonly providers?: readonly ProviderKind[];
}

export interface RouteKind {
  /** The Kubernetes kind, such as `HTTPRoute`. */
  readonly kind: string;
  /** The kind's API group, such as `gateway.networking.k8s.io`. */
  readonly group: string;
  /**
   * The lowercase names that `route` accepts for this kind, such as `httproute` and `httproutes`. Messages show the
   * first. No two kinds share an alias.
   */
  readonly aliases: readonly string[];
  /** The name of the router adapter. All routes of one rollout must use the same adapter. */
  readonly routerName: string;
}

export interface UnsupportedRouteAdvice {
  readonly aliases: readonly string[];
  /** The advice as a sentence fragment without a full stop, to be embedded in the error message. */
  readonly advice: string;
}

interface ParsedRoute {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  readonly routerName: string;
}

/** Finds the route kinds that have this lowercase word as an alias, or else as their Kubernetes kind. */
const findRouteKindsByName = (word: string, { routeKinds }: AdapterCatalog): readonly RouteKind[] => {
  const aliasMatches = routeKinds.filter(({ aliases }) => aliases.includes(word));
  return aliasMatches.length > 0 ? aliasMatches : routeKinds.filter(({ kind }) => kind.toLowerCase() === word);
};

/** These `route` values act on the Service or the pods directly, so they take no object name. */
const NAMELESS_ROUTERS = ['replicas', 'selector'] as const;

const parseReplicasOrSelectorRoute = (word: string | undefined): (typeof NAMELESS_ROUTERS)[number] | undefined =>
  NAMELESS_ROUTERS.find((router) => router === word);

const getPrimaryKindAlias = ({ aliases, kind }: RouteKind): string => aliases[0] ?? kind.toLowerCase();

const resemblesRouteKind = (word: string, { routeKinds, unsupportedRoutes }: AdapterCatalog): boolean =>
  unsupportedRoutes.some(({ aliases }) => aliases.includes(word)) ||
  findClosestName(word, [...routeKinds.flatMap(({ aliases }) => aliases), ...NAMELESS_ROUTERS]) !== null ||
  findRouteKindsByName(word, { routeKinds, unsupportedRoutes, presetNames: [] }).length > 0;

const describeUnknownRouteKind = (word: string, { routeKinds }: AdapterCatalog): string => {
  const words = [...routeKinds.map(getPrimaryKindAlias), ...NAMELESS_ROUTERS];
  const closestKind = findClosestName(word, [...routeKinds.flatMap(({ aliases }) => aliases), ...NAMELESS_ROUTERS]);
  const hint = closestKind === null ? '. Valid values:' : `. Did you mean \`${closestKind}\`? Valid values:`;
  return `Unknown route kind ${quoteUserValue(word)}${hint} ${formatBacktickList(words)}`;
};

/**
 * Builds the error for a kind that several routers use, such as Ingress. Only the user knows which controller is meant.
 */
const describeAmbiguousRouteKind = (word: string, kinds: readonly RouteKind[]): string => {
  const words = kinds.map(getPrimaryKindAlias);
  return `${quoteUserValue(word)} is ambiguous. Use the name of its controller, one of ${words.map(quoteUserValue).join(', ')}`;
};

/** Resolves the kind part of a `route` entry, or returns an error message. */
const resolveRouteKind = (
  word: string,
  name: string | undefined,
  catalog: AdapterCatalog,
): Result<RouteKind, string> => {
  const unsupportedRoute = catalog.unsupportedRoutes.find(({ aliases }) => aliases.includes(word));
  const kinds = findRouteKindsByName(word, catalog);
  const [kind, ...otherKinds] = kinds;
  // A `route` word that is a common mistake is rejected with advice, unless it is a supported alias. For example,
  // `service` is rejected as the core Service, not read as a Knative Service.
  const isExplicitKind = kind?.aliases.includes(word) === true;
  if (unsupportedRoute !== undefined && !isExplicitKind)
    return problem(`${quoteUserValue(word)} is not a supported route: ${unsupportedRoute.advice}`);
  if (kind === undefined) return problem(describeUnknownRouteKind(word, catalog));
  if (otherKinds.length === 0) return ok(kind);
  if (name === undefined) return problem(describeAmbiguousRouteKind(word, kinds));
  // If several routers use the same kind, such as Ingress, the router is determined later from the object's class in
  // the cluster.
  const genericKind = kind.kind.toLowerCase();
  return ok({ ...kind, aliases: [genericKind], routerName: genericKind });
};

/** Builds the error for a `route` that names only a kind or a router, and shows the expected `KIND/NAME` form. */
const describeMissingRouteName = (word: string, { routeKinds }: AdapterCatalog): string => {
  const routerKinds = routeKinds.filter(({ routerName }) => routerName === word);
  const forms = (routerKinds.length > 0 ? routerKinds : routeKinds.filter(({ aliases }) => aliases.includes(word))).map(
    (kind) => `${getPrimaryKindAlias(kind)}/NAME`,
  );
  const explanation =
    routerKinds.length > 0 ? 'names a router, but not the object that splits traffic' : "is missing the object's name";
  return `${quoteUserValue(word)} ${explanation}. Use ${formatBacktickList(forms)}, or remove \`route\` to discover it from the Service`;
};

/** Reads a route in another namespace, written as `KIND/NAMESPACE/NAME`. */
const readCrossNamespaceRoute = (
  part: TextPart,
  kind: Result<RouteKind, string>,
  path: readonly string[],
  report: ReportError,
): ParsedRoute | null => {
  const [namespace = '', name = '', ...extraSegments] = path;
  const reject = (message: string): null => {
    report(part.place, message);
    return null;
  };
  if (extraSegments.length > 0)
    return reject(`Invalid route ${quoteUserValue(part.text)}. Use \`KIND/NAME\` or \`KIND/NAMESPACE/NAME\``);
  if (!kind.ok) return reject(kind.problem);
  if (!CROSS_NAMESPACE_GROUPS.includes(kind.value.group))
    return reject(
      `Invalid route ${quoteUserValue(part.text)}. Use \`KIND/NAME\`. Only Gateway API routes and Istio VirtualServices can be in another namespace than the Deployment`,
    );
  const nameError = findObjectNameProblem(namespace, 'label') ?? findObjectNameProblem(name, 'subdomain');
  if (nameError !== null) return reject(nameError);
  return { kind: getPrimaryKindAlias(kind.value), name, namespace, routerName: kind.value.routerName };
};

/** Builds the error for a `route` entry without a `/`, which may be a kind, a router or the name of a route. */
const describeRouteInputWithoutSlash = (text: string, word: string, catalog: AdapterCatalog): string => {
  const kind = resolveRouteKind(word, undefined, catalog);
  if (kind.ok || catalog.routeKinds.some(({ routerName }) => routerName === word))
    return describeMissingRouteName(word, catalog);
  // A word that does not resemble any route kind is assumed to be the route's name.
  const isName = findObjectNameProblem(text, 'subdomain') === null && !resemblesRouteKind(word, catalog);
  const explanation = isName ? `${quoteUserValue(text)} is missing the kind before the name` : kind.problem;
  const example = quoteUserValue(`httproute/${isName ? text : 'checkout'}`);
  return `${explanation}. Use \`KIND/NAME\`, such as ${example}, or \`replicas\`${isName ? '. Without `route`, it is discovered' : ''}`;
};

const readRouteEntry = (part: TextPart, catalog: AdapterCatalog, report: ReportError): ParsedRoute | null => {
  const [kindText = '', name, ...extraSegments] = part.text.split('/').map((piece) => piece.trim());
  const word = kindText.toLowerCase();
  if (parseReplicasOrSelectorRoute(word) !== undefined) {
    report(part.place, `${quoteUserValue(word)} takes no name and cannot be combined with other routes`);
    return null;
  }
  if (name === undefined) {
    report(part.place, describeRouteInputWithoutSlash(part.text, word, catalog));
    return null;
  }
  const kind = resolveRouteKind(word, name, catalog);
  if (extraSegments.length > 0) return readCrossNamespaceRoute(part, kind, [name, ...extraSegments], report);
  const nameError = findObjectNameProblem(name, 'subdomain');
  if (!kind.ok) report(part.place, kind.problem);
  if (nameError !== null) report(part.place, nameError);
  return !kind.ok || nameError !== null
    ? null
    : { kind: getPrimaryKindAlias(kind.value), name, routerName: kind.value.routerName };
};

/**
 * Parses the `route` input, which is `replicas`, `selector`, or a list of `KIND/NAME` that all use the same router.
 * Reports every error, and returns null if there is any.
 */
export const readRouteInputEntries = (tree: Tree, catalog: AdapterCatalog, report: ReportError): RouteChoice | null => {
  const parts = splitOnCommasAndLines(tree);
  const kind = parts.length === 1 ? parseReplicasOrSelectorRoute(parts[0]?.text.toLowerCase()) : undefined;
  if (kind !== undefined) return { kind };
  if (parts.length === 0) {
    report(tree.place, 'The route is empty. Use `KIND/NAME` or `replicas`');
    return null;
  }
  const routes: ParsedRoute[] = [];
  for (const part of parts) {
    const route = readRouteEntry(part, catalog, report);
    if (route === null) continue;
    const firstRoute = routes[0];
    const isDuplicate = routes.some(
      (other) => other.kind === route.kind && other.name === route.name && other.namespace === route.namespace,
    );
    const usesOtherRouter = firstRoute !== undefined && firstRoute.routerName !== route.routerName;
    if (isDuplicate) report(part.place, `Route ${quoteUserValue(part.text)} is listed twice`);
    else if (usesOtherRouter)
      report(
        part.place,
        `${quoteUserValue(part.text)} uses \`${route.routerName}\`, but an earlier route uses \`${firstRoute.routerName}\`. All routes in a rollout must use the same router`,
      );
    else routes.push(route);
  }
  if (routes.length !== parts.length) return null;
  return { kind: 'objects', routes: routes.map(({ routerName: _router, ...route }) => route) };
};
