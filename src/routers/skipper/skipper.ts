import type { Finding } from '../../findings/finding.ts';
import {
  buildAddOperation,
  buildRemoveOperation,
  buildTestOperation,
  type PatchOperation,
} from '../../kube/objects/json-patch.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { buildAnnotationsForCopy, buildLabelsForCopy } from '../../kube/objects/tracking.ts';
import type { Target } from '../../model/plan.ts';
import type { Cohort } from '../../model/traffic.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import { asArray, asRecord, asString, isRecord, toCanonicalJson, type UnknownRecord } from '../../util/shape.ts';
import { ok, problem, type Result } from '../../util/units.ts';
import { buildPodAffinityFinding, buildPreviewUnsupportedFinding, createRouteFinding } from '../base/findings.ts';
import { getIngressSpec, listIngressPaths } from '../base/ingress.ts';
import { createRouteKind } from '../base/kinds.ts';
import {
  findFirstStringField,
  formatPublicAddress,
  type PreviewRouteAdapter,
  type PreviewRule,
  type PreviewRulesAdapter,
  toPreviewServiceNames,
} from '../base/preview/adapter.ts';
import { withPreviewRules } from '../base/preview/inline-rules.ts';
import { withPreviewRoutes } from '../base/preview/sibling.ts';
import type { BackendRole, RouteAdapter, RouteRule, ServiceNames, WeightedRoute } from '../base/weighted/adapter.ts';
import {
  type BackendDescription,
  type BackendListFormat,
  buildRemoveBackendOperations,
  classifyBackendService,
  cloneJsonWithChanges,
  parseBackendList,
  parseRouteRules,
} from '../base/weighted/entries.ts';
import { createWeightedRouter } from '../base/weighted/router.ts';
import { hasStableBackend, listBackendsByRole } from '../base/weighted/rules.ts';
import { BACKEND_WEIGHTS_ANNOTATION, groupIngressBackendsByPath, skipperIngressAdapter } from './ingress.ts';
import {
  buildInsertFirstOperation,
  buildPreviewPredicates,
  CONSISTENT_HASH,
  hasCohortHeaderPredicate,
  hasTrafficPredicate,
} from './predicates.ts';
import {
  checkRouteGroupPriorities,
  parseRouteGroupRouteRank,
  SKIPPER_PREDICATE_ANNOTATION,
  SKIPPER_ROUTES_ANNOTATION,
  wouldCanaryOutrankRoute,
  wouldOutrankAnnotationRoute,
} from './route-priority.ts';

const listBackendDefinitions = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(asRecord(object['spec'])['backends']).map(asRecord);

/** Returns the name of the preview backend, which routes to stable while the preview is off. */
const toPreviewBackendName = (name: string): string => `${name}-preview`;

/**
 * Lists the names of the existing preview backends for stable's Service. The set is empty if the rollout has no
 * preview.
 */
const listPreviewBackendNames = (
  object: KubeObject,
  { preview, service }: Pick<ServiceNames, 'preview' | 'service'>,
): ReadonlySet<string> => {
  const definitions = preview === undefined ? [] : listBackendDefinitions(object);
  const definedNames = new Set(definitions.map(({ name }) => name));
  const stable = definitions.filter(({ serviceName }) => service !== null && serviceName === service);
  return new Set(
    stable.map(({ name }) => toPreviewBackendName(asString(name) ?? '')).filter((name) => definedNames.has(name)),
  );
};

/** Returns true if the route uses a preview backend, whether the preview is on or off. */
const isPreviewRoute = (route: unknown, previewNames: ReadonlySet<string>): boolean =>
  asArray(asRecord(route)['backends']).some((entry) =>
    previewNames.has(asString(asRecord(entry)['backendName']) ?? ''),
  );

/**
 * Returns the name of the canary's backend definition in a RouteGroup. Routes reference backends by name, and the
 * canary's is a copy of stable's.
 */
const toCanaryBackendName = (name: string): string => `${name}-canary`;

interface BackendDefinition {
  readonly name: string;
  readonly at: string;
  readonly role: BackendRole;
  readonly fields: UnknownRecord;
}

const classifyBackendDefinitions = (object: KubeObject, serviceNames: ServiceNames): readonly BackendDefinition[] => {
  const namespace = object.metadata.namespace ?? serviceNames.namespace;
  const previewNames = listPreviewBackendNames(object, serviceNames);
  return listBackendDefinitions(object).flatMap((fields, index) => {
    const name = asString(fields['name']);
    if (name === null || previewNames.has(name)) return [];
    const isService = ['service', '', null].includes(asString(fields['type']));
    const service = asString(fields['serviceName']);
    const role = classifyBackendService(
      isService && service !== null ? { name: service, namespace } : null,
      serviceNames,
    );
    return [{ name, at: `/spec/backends/${index}`, role, fields }];
  });
};

const ROUTE_GROUP = createRouteKind('zalando.org/v1', 'RouteGroup', 'routegroups');

/**
 * Skipper treats an omitted weight as 0, and splits traffic evenly if all weights are 0.
 * https://github.com/zalando/skipper/blob/master/dataclients/kubernetes/traffic.go
 */
const BACKEND_LIST_FORMAT: BackendListFormat = {
  weight: 'weight',
  absent: (written) => (written.every((weight) => (weight ?? 0) === 0) ? 1 : 0),
};

const createRouteGroupBackendParser = (definitions: readonly BackendDefinition[]) => {
  const stableNames = definitions.filter(({ role }) => role === 'stable').map(({ name }) => name);
  return (entry: UnknownRecord): BackendDescription | null => {
    const name = asString(entry['backendName']);
    if (name === null) return null;
    const definition = definitions.find((candidate) => candidate.name === name);
    const stableName = stableNames.find((stable) => toCanaryBackendName(stable) === name) ?? null;
    // A reference to the canary backend still counts as the canary's if its definition was removed. The next patch
    // restores the definition.
    const role = definition?.role ?? (stableName === null ? 'foreign' : 'canary');
    const pair = role === 'canary' ? (stableName ?? name) : name;
    return { role, name, pair, key: name, identity: ['/backendName'] };
  };
};

/**
 * Collects each list of backends in a RouteGroup, with its field path and its match conditions. Preview routes are
 * skipped.
 */
const collectBackendLists = (
  object: KubeObject,
  previewNames: ReadonlySet<string>,
): readonly (readonly [text: string, list: unknown, matches: unknown])[] => {
  const { defaultBackends, routes } = asRecord(object['spec']);
  const routeLists = asArray(routes).flatMap((route, index) => {
    const { backends, path, pathSubtree, pathRegexp, methods, predicates } = asRecord(route);
    if (backends === undefined || (Array.isArray(backends) && backends.length === 0)) return [];
    if (isPreviewRoute(route, previewNames)) return [];
    return [
      [`spec.routes[${index}].backends`, backends, [path, pathSubtree, pathRegexp, methods, predicates]] as const,
    ];
  });
  return [
    ...(defaultBackends === undefined ? [] : [['spec.defaultBackends', defaultBackends, null] as const]),
    ...routeLists,
  ];
};

const fieldPathToJsonPointer = (text: string): string =>
  `/${text.replaceAll('[', '/').replaceAll(']', '').replaceAll('.', '/')}`;

const parseRouteGroupRules = (object: KubeObject, serviceNames: ServiceNames): Result<readonly RouteRule[], string> => {
  const { backends: defined, routes } = asRecord(object['spec']);
  if (!Array.isArray(defined) || !defined.every(isRecord)) return problem('spec.backends is not a list of backends');
  if (routes !== undefined && !Array.isArray(routes)) return problem('spec.routes is not a list');
  const describeEntry = createRouteGroupBackendParser(classifyBackendDefinitions(object, serviceNames));
  return parseRouteRules(
    collectBackendLists(object, listPreviewBackendNames(object, serviceNames)),
    ([text, list, matches], index) => {
      const backends = parseBackendList(list, fieldPathToJsonPointer(text), describeEntry, BACKEND_LIST_FORMAT);
      if (backends === null) return `${text} is not a list of backends with integer weights`;
      return { index, text, signature: toCanonicalJson(matches), backends, form: null };
    },
  );
};

const addCanaryBackendDefinitions = (
  { object, rules: routeRules }: WeightedRoute,
  serviceNames: ServiceNames,
): readonly PatchOperation[] => {
  const definitions = classifyBackendDefinitions(object, serviceNames);
  const usedNames = new Set(routeRules.flatMap((rule) => listBackendsByRole(rule, 'stable').map(({ name }) => name)));
  return definitions
    .filter(({ name, role }) => role === 'stable' && usedNames.has(name))
    .filter(({ name }) => !definitions.some((candidate) => candidate.name === toCanaryBackendName(name)))
    .map(({ name, fields }) =>
      buildAddOperation(
        '/spec/backends/-',
        cloneJsonWithChanges(fields, { name: toCanaryBackendName(name), serviceName: serviceNames.canaryService }),
      ),
    );
};

const removeCanaryBackendDefinitions = (
  { object }: WeightedRoute,
  serviceNames: ServiceNames,
): readonly PatchOperation[] => {
  const definitions = classifyBackendDefinitions(object, serviceNames).filter(({ role }) => role === 'canary');
  return [
    ...definitions.flatMap(({ at, name }) => [
      buildTestOperation(`${at}/name`, name),
      buildTestOperation(`${at}/serviceName`, serviceNames.canaryService),
    ]),
    ...[...definitions].reverse().map(({ at }) => buildRemoveOperation(at)),
  ];
};

const checkCanaryBackendNameConflict = (route: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] => {
  const definitions = classifyBackendDefinitions(route.object, serviceNames);
  const conflictingDefinition = definitions.find(
    ({ name, role }) =>
      role === 'canary' ||
      definitions.some((candidate) => candidate.role === 'stable' && toCanaryBackendName(candidate.name) === name),
  );
  if (conflictingDefinition === undefined) return [];
  return [
    createRouteFinding(
      'route-name-conflict',
      route,
      `: spec.backends already defines ${conflictingDefinition.name}, the backend name needed for Service ${serviceNames.canaryService}`,
      'Remove or rename it.',
    ),
  ];
};

const checkTrafficPredicates = (route: WeightedRoute): readonly Finding[] =>
  asArray(asRecord(route.object['spec'])['routes']).flatMap((value, index) => {
    const predicates = asArray(asRecord(value)['predicates']).map(asString);
    const routesToStable = route.rules.some(
      (rule) => hasStableBackend(rule) && rule.text === `spec.routes[${index}].backends`,
    );
    const defaultsToStable =
      asArray(asRecord(value)['backends']).length === 0 &&
      route.rules.some((rule) => hasStableBackend(rule) && rule.text === 'spec.defaultBackends');
    if (!(routesToStable || defaultsToStable) || !predicates.some((text) => hasTrafficPredicate(text ?? ''))) return [];
    return [
      createRouteFinding(
        'skipper-traffic-predicate',
        route,
        `: spec.routes[${index}] splits its requests by a Traffic() predicate, which cannot be combined with weights`,
        'Use backend weights instead.',
      ),
    ];
  });

const checkConsistentHashBackends = (route: WeightedRoute, serviceNames: ServiceNames): readonly Finding[] =>
  classifyBackendDefinitions(route.object, serviceNames)
    .filter(({ role, fields }) => role === 'stable' && fields['algorithm'] === CONSISTENT_HASH)
    .map(({ name }) => buildPodAffinityFinding(route, `the algorithm ${CONSISTENT_HASH} of backend ${name}`));

/** The adapter for Skipper's RouteGroups: https://opensource.zalando.com/skipper/kubernetes/routegroups/ */
const routeGroupAdapter: RouteAdapter = {
  kind: ROUTE_GROUP,
  limits: { relative: { largest: 1_000_000, parts: 1000 }, maxBackends: null },
  zeroWeightEntry: true,
  noneIfAbsent: true,
  rules: parseRouteGroupRules,
  insert: (_rule, stable, { canary }) => [
    buildInsertFirstOperation(
      stable,
      cloneJsonWithChanges(stable.fields, { backendName: toCanaryBackendName(stable.name), weight: canary }),
    ),
  ],
  remove: buildRemoveBackendOperations,
  rename: ({ at, pair }) => [buildAddOperation(`${at}/backendName`, pair)],
  define: addCanaryBackendDefinitions,
  undefine: removeCanaryBackendDefinitions,
  check: (route, serviceNames, isRolloutStarted) =>
    isRolloutStarted
      ? []
      : [
          ...checkCanaryBackendNameConflict(route, serviceNames),
          ...checkTrafficPredicates(route),
          ...checkRouteGroupPriorities(route),
          ...checkConsistentHashBackends(route, serviceNames),
        ],
  fields: (rule, _sides, isScaled) => [
    ...listBackendsByRole(rule, 'stable').map(({ name }) => `spec.backends[${toCanaryBackendName(name)}]`),
    ...listBackendsByRole(rule, 'stable').map(({ name }) => `${rule.text}[${toCanaryBackendName(name)}]`),
    isScaled ? `${rule.text}[].weight` : `${rule.text}[${listBackendsByRole(rule, 'stable')[0]?.name ?? ''}].weight`,
  ],
};

const getRouteGroupSpec = (object: KubeObject): UnknownRecord => asRecord(object['spec']);
const listRouteGroupRoutes = (object: KubeObject): readonly UnknownRecord[] =>
  asArray(getRouteGroupSpec(object)['routes']).map(asRecord);

/**
 * A RouteGroup without routes has an implicit catch-all route, which must be written out when preview routes are added.
 * The empty lists mark it as added by the rollout.
 */
const CATCH_ALL_ROUTE = { filters: [], methods: [], predicates: [] } as const;
const isAddedCatchAllRoute = (route: UnknownRecord): boolean =>
  toCanonicalJson(route) === toCanonicalJson(CATCH_ALL_ROUTE);

interface ResolvedRoute {
  readonly route: UnknownRecord;
  readonly index: number;
  /**
   * The name of the stable backend that gets this route's traffic, or null if there is none. `backends` is the route's
   * number of backends.
   */
  readonly backend: string | null;
  readonly backends: number;
}

/**
 * Finds the stable backend that each route of a RouteGroup sends traffic to. If no backend has a weight, Skipper splits
 * traffic evenly.
 */
const resolveStableBackendPerRoute = (object: KubeObject, stable: ReadonlySet<string>): readonly ResolvedRoute[] => {
  const routes = listRouteGroupRoutes(object);
  return (routes.length === 0 ? [asRecord(CATCH_ALL_ROUTE)] : routes).map((route, index) => {
    const routeBackends = asArray(route['backends']);
    const entries = (
      routeBackends.length === 0 ? asArray(getRouteGroupSpec(object)['defaultBackends']) : routeBackends
    ).map(asRecord);
    const isEvenSplit = entries.every(({ weight }) => Number(weight ?? 0) === 0);
    const stableEntry = entries.find(
      ({ backendName, weight }) => stable.has(asString(backendName) ?? '') && (isEvenSplit || Number(weight ?? 0) > 0),
    );
    return { route, index, backend: asString(stableEntry?.['backendName']), backends: entries.length };
  });
};

const listRoutePredicates = (route: UnknownRecord): readonly string[] =>
  asArray(route['predicates']).flatMap((predicate) => asString(predicate) ?? []);

const buildPreviewRoute = ({ route, backend, backends }: ResolvedRoute, cohort: Cohort): UnknownRecord => ({
  ...route,
  predicates: [...listRoutePredicates(route), ...buildPreviewPredicates(cohort, backends)],
  backends: [{ backendName: toPreviewBackendName(backend ?? '') }],
});

/** Finds a route to another Service that takes precedence over this route, but not over its preview copy. */
const findRouteOutrankedByPreview = (
  resolvedRoutes: readonly ResolvedRoute[],
  { route, index, backends }: ResolvedRoute,
): ResolvedRoute | undefined => {
  const stableRank = parseRouteGroupRouteRank(route, index);
  return resolvedRoutes.find((otherRoute) => {
    const otherRank = parseRouteGroupRouteRank(otherRoute.route, otherRoute.index);
    return (
      otherRoute.backend === null &&
      otherRank.path === stableRank.path &&
      wouldCanaryOutrankRoute(stableRank, otherRank, backends + 1)
    );
  });
};

/**
 * Represents all routes added for the preview as one preview rule, so that cleanup removes `spec.routes` if the
 * RouteGroup did not have it.
 */
const readPreviewRoutes = (object: KubeObject, previewNames: ReadonlySet<string>): readonly PreviewRule[] => {
  const routes = listRouteGroupRoutes(object);
  const addedRoutes = routes.flatMap((route, index) =>
    isPreviewRoute(route, previewNames) || isAddedCatchAllRoute(route) ? [{ route, at: `/spec/routes/${index}` }] : [],
  );
  if (addedRoutes.length === 0) return [];
  const identity = addedRoutes.flatMap(({ route, at }) =>
    isAddedCatchAllRoute(route)
      ? [buildTestOperation(at, CATCH_ALL_ROUTE)]
      : asArray(route['backends']).map((entry, index) =>
          buildTestOperation(`${at}/backends/${index}/backendName`, asString(asRecord(entry)['backendName'])),
        ),
  );
  const remove =
    addedRoutes.length === routes.length
      ? [buildRemoveOperation('/spec/routes')]
      : [...addedRoutes].reverse().map(({ at }) => buildRemoveOperation(at));
  return [{ service: null, identity, point: () => [], remove }];
};

/**
 * Preview routes are appended to the user's RouteGroup, since Skipper picks the route with the most predicates in any
 * position. A second RouteGroup for the host would get a catch-all 404 route, which could outrank a user's route that
 * matches only the host: https://github.com/zalando/skipper at v0.27.65 (dataclients/kubernetes/hosts.go,
 * hostCatchAllRoutes).
 */
const routeGroupPreviewAdapter: PreviewRulesAdapter = {
  open: (object, service, targetService, cohort) => {
    const serviceNames = toPreviewServiceNames(object, service, targetService);
    const [conflictingName] = listPreviewBackendNames(object, serviceNames);
    const stable = classifyBackendDefinitions(object, serviceNames).filter(({ role }) => role === 'stable');
    const resolvedRoutes = resolveStableBackendPerRoute(object, new Set(stable.map(({ name }) => name)));
    const stableRoutes = resolvedRoutes.filter(({ backend }) => backend !== null);
    if (conflictingName !== undefined) return problem(`spec.backends already defines ${conflictingName}`);
    if (stableRoutes.length === 0) return problem(`no rule routes to Service ${service}`);
    if (
      stableRoutes.some(({ route }) =>
        listRoutePredicates(route).some((text) => hasCohortHeaderPredicate(text, cohort)),
      )
    )
      return problem(`its rules already match on the header ${cohort.name}`);
    const outrankedRoute = stableRoutes
      .flatMap((stableRoute) => findRouteOutrankedByPreview(resolvedRoutes, stableRoute) ?? [])
      .at(0);
    if (outrankedRoute !== undefined)
      return problem(
        `spec.routes[${outrankedRoute.index}] has an overlapping path and would lose requests that match both rules. Add \`Weight(${outrankedRoute.backends + 1})\` to it`,
      );
    const usedNames = new Set(stableRoutes.map(({ backend }) => backend));
    const definitions = stable
      .filter(({ name }) => usedNames.has(name))
      .map(({ name, fields }) =>
        buildAddOperation(
          '/spec/backends/-',
          cloneJsonWithChanges(fields, { name: toPreviewBackendName(name), serviceName: targetService }),
        ),
      );
    const routes = stableRoutes.map((stableRoute) => cloneJsonWithChanges(buildPreviewRoute(stableRoute, cohort)));
    const routeOperations: readonly PatchOperation[] =
      listRouteGroupRoutes(object).length === 0
        ? [buildAddOperation('/spec/routes', [cloneJsonWithChanges(CATCH_ALL_ROUTE), ...routes])]
        : routes.map((route) => buildAddOperation('/spec/routes/-', route));
    return ok([...definitions, ...routeOperations]);
  },
  address: (object, service) => {
    const stable = classifyBackendDefinitions(object, toPreviewServiceNames(object, service, '')).filter(
      ({ role }) => role === 'stable',
    );
    const stableRoute = resolveStableBackendPerRoute(object, new Set(stable.map(({ name }) => name))).find(
      ({ backend }) => backend !== null,
    );
    return formatPublicAddress(
      asArray(getRouteGroupSpec(object)['hosts'])[0],
      findFirstStringField(stableRoute?.route ?? {}, 'path', 'pathSubtree'),
    );
  },
  rules: (object, service, preview) => {
    const previewNames = listPreviewBackendNames(object, toPreviewServiceNames(object, service, preview));
    const definitions = listBackendDefinitions(object).flatMap((fields, index): readonly PreviewRule[] => {
      const name = asString(fields['name']) ?? '';
      const pointer = `/spec/backends/${index}`;
      if (!previewNames.has(name)) return [];
      return [
        {
          service: asString(fields['serviceName']) ?? '',
          identity: [buildTestOperation(`${pointer}/name`, name)],
          point: (targetService) => [buildAddOperation(`${pointer}/serviceName`, targetService)],
          remove: [buildRemoveOperation(pointer)],
        },
      ];
    });
    return [...readPreviewRoutes(object, previewNames), ...definitions];
  },
  fields: (object, service) => [
    'spec.routes[]',
    ...classifyBackendDefinitions(object, toPreviewServiceNames(object, service, ''))
      .filter(({ role }) => role === 'stable')
      .map(({ name }) => `spec.backends[${toPreviewBackendName(name)}]`),
  ],
};

/**
 * Matches the annotations that request a certificate for each Ingress. The preview Ingress does not copy them, nor the
 * weights and custom routes.
 */
const CERT_MANAGER_ANNOTATIONS = /^(acme\.)?cert-manager\.io\/|^kubernetes\.io\/tls-acme$/;

/**
 * The preview is a separate Ingress, because the predicate annotation applies to all paths of an Ingress. Skipper picks
 * the route with the most predicates across all objects: https://github.com/zalando/skipper at v0.27.65
 * (dataclients/kubernetes/ingress.go, applyAnnotationPredicates; routing/matcher.go, leafWeight).
 */
const ingressPreviewAdapter: PreviewRouteAdapter = {
  handlesKind: ({ kind }) => kind === 'Ingress',
  conditionAnnotation: SKIPPER_PREDICATE_ANNOTATION,
  copy: (object, service, cohort) => {
    const { tls: _tls, defaultBackend: _default, ...spec } = getIngressSpec(object);
    const groups = groupIngressBackendsByPath(object).filter(({ entries }) =>
      entries.some((entry) => entry.service === service),
    );
    const ingressPredicates = object.metadata.annotations?.[SKIPPER_PREDICATE_ANNOTATION] ?? '';
    const maxBackends = Math.max(0, ...groups.map(({ entries }) => entries.length));
    if (groups.length === 0) return problem(`no path routes to Service ${service}`);
    if (hasCohortHeaderPredicate(ingressPredicates, cohort))
      return problem(`annotation ${SKIPPER_PREDICATE_ANNOTATION} already matches on the header ${cohort.name}`);
    if (wouldOutrankAnnotationRoute(object, maxBackends + 1))
      return problem(
        `a route in annotation ${SKIPPER_ROUTES_ANNOTATION} would lose requests that match both routes. Add \`Weight(${maxBackends + 1})\` to it`,
      );
    const annotations = Object.entries(buildAnnotationsForCopy(object)).filter(
      ([key]) =>
        ![BACKEND_WEIGHTS_ANNOTATION, SKIPPER_ROUTES_ANNOTATION].includes(key) && !CERT_MANAGER_ANNOTATIONS.test(key),
    );
    const rules = (spec.rules ?? []).flatMap((rule) => {
      const paths = (rule.http?.paths ?? []).filter(({ backend }) => backend.service?.name === service);
      return paths.length === 0 ? [] : [{ ...rule, http: { ...rule.http, paths } }];
    });
    const predicates = [
      ...(ingressPredicates === '' ? [] : [ingressPredicates]),
      ...buildPreviewPredicates(cohort, maxBackends),
    ].join(' && ');
    return ok({
      labels: buildLabelsForCopy(object),
      annotations: { ...Object.fromEntries(annotations), [SKIPPER_PREDICATE_ANNOTATION]: predicates },
      fields: { spec: cloneJsonWithChanges({ ...spec, rules }) },
    });
  },
  address: (object, service) => {
    const path = listIngressPaths(object).find((candidate) => candidate.service === service);
    return formatPublicAddress(path?.host, path?.fields.path);
  },
  names: (copy) =>
    listIngressPaths(copy).map(({ at, service = '' }) => [`${at}/backend/service/name`, service] as const),
};

const skipperWeightedRouter = createWeightedRouter({
  name: 'skipper',
  title: 'Skipper: Ingress with backend weights, and RouteGroup',
  adapters: [skipperIngressAdapter, routeGroupAdapter],
  // Skipper does not report in the status of an Ingress or a RouteGroup which weights it has applied.
  rung: 'V0',
  // Each Skipper instance polls the API server every 3s (source-poll-timeout), and then rebuilds its routes.
  settleMs: 10_000,
  writes: [
    'Ingress: the annotation `zalando.org/backend-weights`, and a canary path for each stable path',
    'RouteGroup: `spec.routes[].backends` and `spec.defaultBackends`, and a definition in `spec.backends` for the canary',
  ],
});

const ingressRouter = withPreviewRoutes(skipperWeightedRouter, [ingressPreviewAdapter]);
const routeGroupRouter = withPreviewRules(skipperWeightedRouter, routeGroupPreviewAdapter);

/** The router for a rollout that uses both an Ingress and a RouteGroup. Previews are not supported in that case. */
const mixedKindsRouter: TrafficRouter = {
  ...skipperWeightedRouter,
  check: (cache, target, original) => {
    const cohort = original === undefined ? target.preview?.cohort : undefined;
    const reason = 'the rollout uses both an Ingress and a RouteGroup';
    const previewFindings =
      cohort === undefined ? [] : target.routes.map((ref) => buildPreviewUnsupportedFinding(ref, reason, cohort));
    return [...skipperWeightedRouter.check(cache, target, original), ...previewFindings];
  },
};

const selectRouterForTarget = ({ routes }: Pick<Target, 'routes'>): TrafficRouter => {
  if (routes.every(({ kind }) => kind === 'Ingress')) return ingressRouter;
  return routes.every(({ kind }) => kind === 'RouteGroup') ? routeGroupRouter : mixedKindsRouter;
};

/** The router for Skipper, which sets weights in an Ingress annotation or in a RouteGroup. */
export const skipperRouter: TrafficRouter = {
  ...ingressRouter,
  ...(ingressRouter.preview === undefined
    ? {}
    : {
        preview: {
          ...ingressRouter.preview,
          address: (object, service) =>
            (object.kind === 'Ingress' ? ingressRouter : routeGroupRouter).preview?.address(object, service) ?? null,
        },
      }),
  creates: (target) => selectRouterForTarget(target).creates?.(target) ?? [],
  reads: (target) => selectRouterForTarget(target).reads(target),
  check: (cache, target, ...rest) => selectRouterForTarget(target).check(cache, target, ...rest),
  current: (cache, target, ...rest) => selectRouterForTarget(target).current(cache, target, ...rest),
  plan: (cache, target, ...rest) => selectRouterForTarget(target).plan(cache, target, ...rest),
  planRollback: (cache, target, ...rest) => selectRouterForTarget(target).planRollback(cache, target, ...rest),
  planDeferredRollback: (cache, target, ...rest) =>
    selectRouterForTarget(target).planDeferredRollback(cache, target, ...rest),
  restore: (cache, target, ...rest) => selectRouterForTarget(target).restore(cache, target, ...rest),
  verify: (cache, target, ...rest) => selectRouterForTarget(target).verify(cache, target, ...rest),
  fields: (cache, target) => selectRouterForTarget(target).fields(cache, target),
};
