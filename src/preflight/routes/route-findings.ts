// Explains why route discovery found no route, or more than one.

import {
  type Advice,
  createFinding,
  type Finding,
  toYamlSnippet,
  withMoreAdvice,
} from '../../base/findings/finding.ts';
import { toSentence } from '../../base/findings/sentence.ts';
import { canRouteAcrossNamespaces } from '../../base/kube/cross-namespace.ts';
import { createListRef, toCacheKey } from '../../base/kube/refs.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { StableService, TrafficRouter } from '../../base/ports/traffic-router.ts';
import type { RouteSupport } from '../../core/rollout/run.ts';
import { findRoutesWithSeveralRouters, type RouteCandidate, type RouteCandidates } from './route-candidates.ts';
import {
  describeUnsupportedApiVersions,
  findUnsupportedRouteKinds,
  MAX_ROUTES_IN_MESSAGE,
} from './unsupported-routes.ts';

/**
 * Adds the advice to name the route, which skips route discovery. Discovery can fail on a kind that the user does not
 * even use, such as a CRD whose conversion webhook is gone.
 */
export const withSkipDiscoveryAdvice = (discoveryFinding: Finding): Finding =>
  withMoreAdvice(discoveryFinding, 'To skip discovery of other kinds, set `route: KIND/NAME`.');

export const buildUnlistedKindsFinding = (unlisted: string): Finding =>
  createFinding('route-kinds-unlisted', {
    where: 'route',
    message: unlisted,
    advice: 'Set `route: KIND/NAME` to skip route discovery.',
  });

export const buildAmbiguousRouteFinding = (
  candidates: readonly RouteCandidate[],
  service: StableService,
  unlisted: string | null,
): Finding => {
  const names = candidates.map(formatRouteName).join(', ');
  const duplicatesText = findRoutesWithSeveralRouters(candidates)
    .map((duplicates) => ` ${duplicates.map(formatRouteName).join(' and ')} are the same ${duplicates[0]?.ref.kind}.`)
    .join('');
  const prefixAdvice = duplicatesText === '' ? '' : ' Use the prefix of the controller that serves it.';
  const unlistedNote = unlisted === null ? '' : ` ${unlisted}`;
  return createFinding('route-ambiguous', {
    where: 'route',
    message: `Several routes point to Service ${service.name}: ${names}.${duplicatesText}${prefixAdvice}${unlistedNote}`,
    ...formatRouteInputAdvice(candidates),
  });
};

const formatRouteName = ({ routePrefix, ref }: RouteCandidate): string => `${routePrefix}/${ref.name}`;

/** Suggests a `route` input to paste. There is one block per router, because a rollout uses a single router. */
const formatRouteInputAdvice = (candidates: readonly RouteCandidate[]): Advice => {
  const routers = [...new Set(candidates.map(({ router }) => router))];
  const blocks = routers.map((router) => {
    const lines = candidates
      .filter((candidate) => candidate.router === router)
      .map((candidate) => `  ${formatRouteName(candidate)}`);
    return `route: |\n${lines.join('\n')}`;
  });
  const advice = `List the routes to split${routers.length === 1 ? '' : ', all from the same router'}:`;
  return { advice, snippet: toYamlSnippet(blocks.join('\n# or\n')) };
};

const listUnsupportedControllerHints = (candidates: readonly RouteCandidate[]) =>
  candidates.flatMap(({ router, object }) => (object === null ? [] : (router.explainUnusableRoute?.(object) ?? [])));

/**
 * Explains why routes that reference the Service were skipped, such as an Ingress without a class or with a controller
 * that cannot split traffic.
 */
const describeSkippedRoutes = (referencingRoutes: readonly RouteCandidate[]): readonly string[] => {
  const keys = [...new Set(referencingRoutes.map(({ ref }) => toCacheKey(ref)))].slice(0, MAX_ROUTES_IN_MESSAGE);
  return keys.map((key) => {
    const duplicates = referencingRoutes.filter(({ ref }) => toCacheKey(ref) === key);
    const [hint] = listUnsupportedControllerHints(duplicates);
    if (hint !== undefined) return `${duplicates[0]?.ref.kind} ${duplicates[0]?.ref.name} ${hint.whose}`;
    const routeNames = duplicates.map((candidate) => `\`${formatRouteName(candidate)}\``).join(' or ');
    return `${duplicates[0]?.ref.kind} ${duplicates[0]?.ref.name} references the Service, but nothing identifies it as ${routeNames}`;
  });
};

const REPLICAS_ROUTE_ADVICE = 'Without a router that can split requests, `route: replicas` splits by pod count.';

const MAX_OTHER_NAMESPACE_ROUTES = 10;

/**
 * Finds routes in other namespaces that point to the Service, formatted for the `route` input. They are only suggested
 * to the user, because the action never writes to another namespace unless asked. Most credentials cannot list routes
 * across namespaces, and then none are found.
 */
const findRoutesInOtherNamespaces = async (
  cluster: Cluster,
  routers: readonly TrafficRouter[],
  service: StableService,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const routeNames = await Promise.all(
    routers.flatMap((router) =>
      router.kinds.filter(canRouteAcrossNamespaces).map(async (kind) => {
        const response = await cluster.list(createListRef(kind, ''), signal);
        return router
          .selectRoutes(response.kind === 'ok' ? response.value : [], service)
          .filter(({ namespace }) => namespace !== service.namespace)
          .map(({ namespace, name }) => `${kind.aliases[0]}/${namespace}/${name}`);
      }),
    ),
  );
  return routeNames.flat().slice(0, MAX_OTHER_NAMESPACE_ROUTES);
};

export const buildNoRouteFinding = async (
  cluster: Cluster,
  { routers, unsupportedRouters }: RouteSupport,
  service: StableService,
  { forbiddenKindsNote, referencingRoutes }: RouteCandidates,
  signal: AbortSignal,
): Promise<Finding> => {
  const [unsupportedRoutes, versionNotes, otherNamespaceRoutes] = await Promise.all([
    findUnsupportedRouteKinds(cluster, unsupportedRouters, service, signal),
    describeUnsupportedApiVersions(cluster, routers, signal),
    findRoutesInOtherNamespaces(cluster, routers, service, signal),
  ]);
  if (otherNamespaceRoutes.length > 0) {
    const message = `No route in namespace ${service.namespace} points to Service ${service.name}, but ${otherNamespaceRoutes.length === 1 ? 'a route in another namespace does' : 'routes in other namespaces do'}.`;
    return createFinding('route-none-found', {
      where: 'route',
      message,
      advice: 'List the routes to split:',
      snippet: toYamlSnippet('route: |', ...otherNamespaceRoutes.map((line) => `  ${line}`)),
    });
  }
  const clauses = [`No route points to Service ${service.name}.`];
  if (forbiddenKindsNote !== null) clauses.push(forbiddenKindsNote);
  clauses.push(...describeSkippedRoutes(referencingRoutes), ...versionNotes);
  const workarounds = [...new Set(listUnsupportedControllerHints(referencingRoutes).map(({ wayOut }) => wayOut))];
  if (workarounds.length === 0)
    workarounds.push(
      'Set `route: KIND/NAME`.',
      'For an HTTPRoute or VirtualService in another namespace, use `KIND/NAMESPACE/NAME`.',
    );
  workarounds.push(REPLICAS_ROUTE_ADVICE);
  for (const { detectedBy, router } of unsupportedRoutes) {
    clauses.push(`${detectedBy}, but ${router.reason}`);
    workarounds.push(`${router.name}: ${router.advice}`);
  }
  return createFinding('route-none-found', {
    where: 'route',
    message: clauses.map(toSentence).join(' '),
    advice: workarounds.map(toSentence).join(' '),
    ...(forbiddenKindsNote === null ? {} : { code: 'forbidden' }),
  });
};
