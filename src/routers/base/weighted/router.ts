import { createFinding, type Finding } from '../../../findings/finding.ts';
import {
  formatObjectRef,
  getApiGroup,
  getCachedObject,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type Permission,
  type ReadRef,
  toCacheKey,
} from '../../../kube/objects/objects.ts';
import { specMentionsService } from '../../../kube/objects/service-host.ts';
import type { Target } from '../../../model/plan.ts';
import { type RouterCapabilities, type Traffic, toWeightOnlyTraffic } from '../../../model/traffic.ts';
import type { StableService, TrafficRouter } from '../../../ports/traffic-router.ts';
import { formatWeight } from '../../../util/format.ts';
import { formatNameList } from '../../../util/name-suggestions.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import {
  buildNoStableBackendFinding,
  checkRouteMetadata,
  createRouteFinding,
  isClaimedByOtherRollout,
  isClaimedByRollout,
} from '../findings.ts';
import { listRouteKindPermissions, matchesGroupAndKind, toRouteRef, type UnsplittableKindAdapter } from '../kinds.ts';
import { selectWeakestVerification } from '../status.ts';
import {
  type FindRouteAdapter,
  getWeightLimits,
  type RouteAdapter,
  type RouteRule,
  type ServiceNames,
  type WeightedRoute,
} from './adapter.ts';
import {
  buildForwardRoutePatch,
  buildRollbackRoutePatch,
  planRuleRollback,
  planRuleWeightChange,
  type RuleChange,
  setWeightUnconditionally,
  withCanaryBackendsAdded,
} from './patch.ts';
import {
  fitsWeightLimits,
  matchRecordsToRules,
  parseSavedRuleRecords,
  readCurrentCanaryShare,
  recordOriginalRuleWeights,
  serializeOriginalWeights,
  supportsOnlyWholePercents,
} from './record.ts';
import { planRuleRestore } from './restore.ts';
import {
  getWeightResolution,
  hasStableBackend,
  isWeightRepresentable,
  listBackendsByRole,
  mentionsCanaryService,
  readWeightedRoute,
} from './rules.ts';

const checkRuleCanBeSplit = (
  route: WeightedRoute,
  rule: RouteRule,
  target: Target,
  adapter: RouteAdapter,
): readonly Finding[] => {
  const limits = getWeightLimits(adapter, route.object);
  const stable = listBackendsByRole(rule, 'stable');
  const otherBackends = listBackendsByRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  if (stable.every(({ weight }) => weight === 0))
    return [
      createRouteFinding(
        'route-already-split',
        route,
        `: ${rule.text} sends no traffic to Service ${target.service}, which has weight 0${otherBackends.length === 0 ? '' : ` or no weight. Its requests go to ${formatNameList(otherBackends.map(({ name }) => name))}`}`,
        'Shift traffic back to the stable Service first, or set `deployment` to the Deployment that gets the traffic.',
      ),
    ];
  if (limits.maxBackends !== null && rule.backends.length + stable.length > limits.maxBackends)
    return [
      createRouteFinding(
        'route-too-many-backends',
        route,
        `: ${rule.text} has ${rule.backends.length} backends and the limit is ${limits.maxBackends}, so the canary cannot be added`,
      ),
    ];
  if (otherBackends.length > 0 && isClaimedByOtherRollout(route, target))
    return [
      createRouteFinding(
        'route-used-by-other-rollout',
        route,
        `: ${rule.text} has other backends, and another rollout is updating this route`,
        'Retry when the other rollout has finished. Both would rescale the weights of this rule.',
      ),
    ];
  const record = recordOriginalRuleWeights(rule, limits);
  if (!fitsWeightLimits(record, limits) && limits.sum !== undefined)
    return [
      createRouteFinding(
        'route-weights-inexact',
        route,
        `: ${rule.text} shares traffic with ${otherBackends.map(({ name }) => name).join(', ')}. Its weights must add up to ${limits.sum.total}, so the canary weight cannot be set exactly`,
        'Make stable the only backend of the rule, or give the canary its own rule.',
      ),
    ];
  if (!fitsWeightLimits(record, limits))
    return [
      createRouteFinding(
        'route-weights-inexact',
        route,
        `: ${rule.text} cannot be split exactly. Multiplied by ${record.factor}, its weights exceed the maximum of ${limits.relative?.largest}`,
        'Use smaller weights in the same proportion.',
      ),
    ];
  if (record.factor === null || record.factor === 1) return [];
  const scalingNote = `${rule.text} also routes to ${otherBackends.map(({ name }) => name).join(', ') || 'a second port'}. Its weights are multiplied by ${record.factor} during the rollout and restored afterwards`;
  const granularityNote = `${rule.text} supports only whole percentages because the maximum weight is ${limits.relative?.largest}`;
  return [
    createRouteFinding('route-weights-scaled', route, `: ${scalingNote}`),
    ...(limits.relative?.coarser !== undefined && supportsOnlyWholePercents(record)
      ? [createRouteFinding('route-whole-percents', route, `: ${granularityNote}`, 'Use whole numbers in `weights`.')]
      : []),
  ];
};

const sumWeights = (backends: RouteRule['backends']): number => backends.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Reports a canary backend that is already in the route, even at weight 0. Cleanup identifies the canary backend by its
 * Service alone and would remove it. The chart that defines it could also reset it to 0 in the middle of a step.
 */
const buildCanaryBackendExistsFinding = (
  route: WeightedRoute,
  rule: RouteRule,
  { service, canaryService }: Target,
): Finding => {
  const weight = sumWeights(listBackendsByRole(rule, 'canary'));
  const clause = `already routes to Service ${canaryService}`;
  if (weight === 0)
    return createRouteFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} still lists Service ${canaryService} at weight 0. The rollout would take over that backend and remove it at the end`,
      `Remove the backend ${canaryService} from the route and from its chart or manifest. It gets no traffic, and the rollout adds its own.`,
    );
  if (listBackendsByRole(rule, 'stable').length === 0)
    return createRouteFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} ${clause} instead of Service ${service}`,
      `Remove the backend ${canaryService}, or the rule, once its traffic can go to ${service}. Use \`preview\` to route testers to the canary.`,
    );
  return createRouteFinding(
    'route-canary-backend-exists',
    route,
    `: ${rule.text} ${clause}, with weight ${weight} of ${sumWeights(rule.backends)}`,
    `Remove the backend ${canaryService} once its traffic can go to ${service}. The rollout adds its own.`,
  );
};

const checkRouteBeforeRollout = (route: WeightedRoute, target: Target, adapter: RouteAdapter): readonly Finding[] => {
  const stableRules = route.rules.filter(hasStableBackend);
  const canaryRules = route.rules.filter((rule) => listBackendsByRole(rule, 'canary').length > 0);
  if (canaryRules.length > 0) return canaryRules.map((rule) => buildCanaryBackendExistsFinding(route, rule, target));
  if (stableRules.length === 0)
    return [
      buildNoStableBackendFinding(
        route,
        target.service,
        route.rules.flatMap(({ backends }) => backends.map(({ name }) => name)),
      ),
    ];
  return stableRules.flatMap((rule) => checkRuleCanBeSplit(route, rule, target, adapter));
};

/** Warns during the rollout about rules that route to stable but are not part of the traffic split. */
const checkRouteDuringRollout = (
  route: WeightedRoute,
  target: Target,
  original: Json | undefined,
): readonly Finding[] => {
  const buildRouteChangedFinding = (rule: RouteRule, text: string): Finding =>
    createRouteFinding('route-changed', route, `: ${rule.text} ${text}`);
  if (original !== undefined) {
    const { addedRules } = matchRecordsToRules(route, parseSavedRuleRecords(original, route));
    return addedRules.map((rule) =>
      buildRouteChangedFinding(rule, 'was added during the rollout. Its traffic stays on stable'),
    );
  }
  const lacksCanaryBackend = (rule: RouteRule): boolean =>
    hasStableBackend(rule) && listBackendsByRole(rule, 'canary').length === 0;
  if (!route.rules.some((rule) => listBackendsByRole(rule, 'canary').length > 0)) return [];
  return route.rules
    .filter(lacksCanaryBackend)
    .map((rule) =>
      buildRouteChangedFinding(
        rule,
        `has no backend for Service ${target.canaryService}, because the rule was added or edited. Its traffic stays on stable`,
      ),
    );
};

const isRouteNotFoundError = ({ severity, code }: Finding): boolean =>
  severity === 'error' && code === 'route-not-found';

/** Checks that each of the rollout's routes can be split by weight. */
const checkWeightedRoutes = (
  findAdapter: FindRouteAdapter,
  cache: ObjectCache,
  target: Target,
  original?: Json,
): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const adapter = findAdapter(ref);
    const route = readWeightedRoute(cache, ref, adapter, target);
    if (!route.ok) return [createFinding(route.problem.rule, formatObjectRef(ref), route.problem.text)];
    if (adapter === null) return [];
    if (target.service === null || target.canaryService === null)
      return [createRouteFinding('route-needs-service', route.value, ' needs a Service that selects the stable pods')];
    const isRolloutStarted = isClaimedByRollout(route.value, target);
    const adapterFindings = adapter.check?.(route.value, target, isRolloutStarted) ?? [];
    const commonFindings = isRolloutStarted
      ? checkRouteDuringRollout(route.value, target, original)
      : checkRouteBeforeRollout(route.value, target, adapter);
    // If the adapter has explained why no rule routes to the Service, the generic finding is dropped.
    const isExplained = adapterFindings.some(isRouteNotFoundError);
    return [
      ...checkRouteMetadata(route.value),
      ...adapterFindings,
      ...commonFindings.filter((commonFinding) => !(isExplained && isRouteNotFoundError(commonFinding))),
    ];
  });

/** Lists the paths of the fields that the rollout writes in a route, for display in a plan. */
const listWrittenRouteFields = (route: WeightedRoute, adapter: RouteAdapter, target: Target): readonly string[] =>
  route.rules.filter(hasStableBackend).flatMap((rule) => {
    const { factor } = recordOriginalRuleWeights(rule, getWeightLimits(adapter, route.object));
    return adapter.fields(rule, target, (factor ?? 1) > 1);
  });

/** Builds the `ServiceNames` for reading a route outside a rollout, when there is no canary Service. */
export const toServiceNames = ({ namespace, name, subsets }: StableService): ServiceNames => ({
  namespace,
  service: name,
  canaryService: null,
  companions: [],
  ...(subsets && { subsets }),
});

/**
 * Returns true if the route sends traffic to stable, through a backend with a weight above 0 or outside its rules. A
 * route that cannot be parsed counts if it names the Service.
 */
export const doesRouteSendTrafficToStable = (
  adapter: Pick<RouteAdapter, 'rules' | 'routesOutsideRules'>,
  object: KubeObject,
  service: StableService,
): boolean => {
  const serviceNames = toServiceNames(service);
  const rules = adapter.rules(object, serviceNames);
  const hasWeightedStableBackend =
    rules.ok && rules.value.some((rule) => listBackendsByRole(rule, 'stable').some(({ weight }) => weight > 0));
  const routesOutsideRules = adapter.routesOutsideRules?.(object, serviceNames) ?? null;
  return hasWeightedStableBackend || (routesOutsideRules ?? (!rules.ok && specMentionsService(object, service)));
};

const createRoutesToServicePredicate =
  (findAdapter: FindRouteAdapter, unsplit: readonly UnsplittableKindAdapter[]): TrafficRouter['routesToService'] =>
  (object, service) => {
    const unsplittable = unsplit.find(({ kind }) => matchesGroupAndKind(object, kind));
    const adapter = findAdapter(object);
    if (unsplittable !== undefined) return unsplittable.routesToService(object, service);
    return adapter === null || adapter.handlesObject?.(object) === false
      ? null
      : doesRouteSendTrafficToStable(adapter, object, service);
  };

/** Defines a router that sets weights directly in the user's routes. */
export interface WeightedRouterDefinition {
  readonly name: string;
  readonly title: string;
  /** One adapter for each route kind that the router supports. */
  readonly adapters: readonly RouteAdapter[];
  readonly unsplit?: readonly UnsplittableKindAdapter[];
  readonly rung: RouterCapabilities['rung'];
  readonly settleMs: RouterCapabilities['settleMs'];
  readonly settleOf?: (routes: readonly WeightedRoute[]) => number;
  readonly writes: TrafficRouter['writes'];
  /** RBAC permissions that the router needs in addition to those for its route kinds. */
  readonly permissions?: readonly Permission[];
  /** Lists the other objects that `checkRelated` needs. Keep the list short, because every poll reads them too. */
  readonly reads?: (target: Target) => readonly ReadRef[];
  /** Runs the checks that need more than the route itself, both before the first write and during the rollout. */
  readonly checkRelated?: (cache: ObjectCache, target: Target) => readonly Finding[];
}

const buildWeightedRouterCapabilities = ({
  adapters,
  rung,
  settleMs,
}: WeightedRouterDefinition): RouterCapabilities => ({
  unit: 'requests',
  granularity: Math.max(...adapters.map(({ limits }) => 10_000 / getWeightResolution(limits))),
  rung,
  settleMs,
  zeroWeightEntry: adapters.every(({ zeroWeightEntry }) => zeroWeightEntry),
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
});

interface RouteWithAdapter {
  readonly adapter: RouteAdapter;
  readonly route: WeightedRoute;
}

const parseAllRoutes = (
  findAdapter: FindRouteAdapter,
  cache: ObjectCache,
  target: Target,
): Result<readonly RouteWithAdapter[], string> => {
  const parsedRoutes: RouteWithAdapter[] = [];
  for (const ref of target.routes) {
    const adapter = findAdapter(ref);
    const route = readWeightedRoute(cache, ref, adapter, target);
    if (!route.ok) return problem(route.problem.text);
    if (adapter !== null) parsedRoutes.push({ adapter, route: route.value });
  }
  return ok(parsedRoutes);
};

/** Lists the routes that can be parsed. Rollback and restore skip the others instead of failing. */
const listParsableRoutes = (
  findAdapter: FindRouteAdapter,
  cache: ObjectCache,
  target: Target,
): readonly RouteWithAdapter[] =>
  target.routes.flatMap((ref) => {
    const adapter = findAdapter(ref);
    const route = readWeightedRoute(cache, ref, adapter, target);
    return route.ok && adapter !== null ? [{ adapter, route: route.value }] : [];
  });

const describeUnsupportedTraffic = (
  { canary, cohort, mirror }: Traffic,
  adapters: readonly RouteAdapter[],
): string | null => {
  if (cohort !== null || mirror > 0) return 'header routing, cookie routing and mirroring cannot be set as weights';
  return adapters.every(({ limits }) => isWeightRepresentable(canary, limits))
    ? null
    : `a weight of ${canary / 100}% is not supported`;
};

const planRouteWeightChanges = (
  { adapter, route }: RouteWithAdapter,
  target: Target,
  canary: BasisPoints,
  original: Json,
): Result<readonly RuleChange[], string> => {
  const records = parseSavedRuleRecords(original, route);
  const { recordedRules, copiedRules } = matchRecordsToRules(route, records);
  const [copiedRule] = copiedRules;
  if (records.length === 0) return problem('its original weights are unknown');
  if (copiedRule !== undefined)
    return problem(`${copiedRule.text} was added with a backend for Service ${target.canaryService}`);
  const changes: RuleChange[] = [];
  for (const { record, rule } of recordedRules) {
    if (rule === null) return problem(`the rule originally at ${record.text} was removed`);
    const change = planRuleWeightChange(route, rule, record, { adapter, serviceNames: target, canary });
    if (!change.ok) return change;
    changes.push(change.value);
  }
  return ok(changes);
};

const createRouteAutoDetector =
  (findAdapter: FindRouteAdapter): TrafficRouter['candidates'] =>
  (objects, service) =>
    objects.flatMap((object): readonly ObjectRef[] => {
      const adapter = findAdapter(object);
      if (adapter === null || adapter.handlesObject?.(object) === false) return [];
      const rules = adapter.rules(object, toServiceNames(service));
      const routesToStable = rules.ok && rules.value.some(hasStableBackend);
      return routesToStable ? [toRouteRef(object, adapter.kind, service.namespace)] : [];
    });

const createWeightVerifier =
  (findAdapter: FindRouteAdapter, verificationLevel: WeightedRouterDefinition['rung']): TrafficRouter['verify'] =>
  (cache, target, desiredTraffic, original) => {
    const routes = parseAllRoutes(findAdapter, cache, target);
    if (!routes.ok) return { kind: 'pending', waitingFor: routes.problem };
    const share = readCurrentCanaryShare(routes.value, target, original);
    if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
    if (share.value !== desiredTraffic.canary)
      return {
        kind: 'pending',
        waitingFor: `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
      };
    const verifications = routes.value.flatMap(({ adapter, route }) => adapter.status?.(route) ?? []);
    return selectWeakestVerification(verifications) ?? { kind: 'reached', rung: verificationLevel };
  };

const createWeightChangePlanner =
  (findAdapter: FindRouteAdapter, adapters: readonly RouteAdapter[]): TrafficRouter['plan'] =>
  (cache, target, desiredTraffic, guard, original) => {
    const unsupportedReason = describeUnsupportedTraffic(desiredTraffic, adapters);
    const routes = parseAllRoutes(findAdapter, cache, target);
    if (unsupportedReason !== null) return problem(unsupportedReason);
    if (!routes.ok) return routes;
    const requests = [];
    for (const parsedRoute of routes.value) {
      const { adapter, route } = parsedRoute;
      const changes = planRouteWeightChanges(parsedRoute, target, desiredTraffic.canary, original);
      if (!changes.ok) return problem(`${formatObjectRef(route.ref)}: ${changes.problem}`);
      requests.push(...buildForwardRoutePatch(route, adapter, target, guard.holder, changes.value));
    }
    return ok(requests);
  };

const createRouteRestorer =
  (findAdapter: FindRouteAdapter): TrafficRouter['restore'] =>
  (cache, target, original, guard) =>
    listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route }) => {
      const { recordedRules, copiedRules } = matchRecordsToRules(route, parseSavedRuleRecords(original, route));
      const rules = [...recordedRules, ...copiedRules.map((rule) => ({ record: null, rule }))];
      const changes = rules.flatMap(({ record, rule }) =>
        rule === null ? [] : [planRuleRestore(route, rule, record, { adapter, serviceNames: target })],
      );
      return buildForwardRoutePatch(route, adapter, target, guard.holder, changes);
    });

/** Creates a router for route kinds that hold their backends' weights, from one adapter for each kind. */
export const createWeightedRouter = (definition: WeightedRouterDefinition): TrafficRouter => {
  const { name, title, adapters, unsplit = [], rung, writes, settleOf } = definition;
  const kinds = adapters.map(({ kind }) => kind);
  const findAdapter: FindRouteAdapter = (route) =>
    adapters.find(({ kind }) => kind.kind === route.kind && getApiGroup(kind) === getApiGroup(route)) ?? null;
  return {
    name,
    title,
    kinds,
    unsplit: unsplit.map(({ kind }) => kind),
    writes,
    abilities: buildWeightedRouterCapabilities(definition),
    permissions: [...listRouteKindPermissions(kinds), ...(definition.permissions ?? [])],
    candidates: createRouteAutoDetector(findAdapter),
    routesToService: createRoutesToServicePredicate(findAdapter, unsplit),
    reads: (target) => [...target.routes, ...(definition.reads?.(target) ?? [])],
    check: (cache, target, original) => [
      ...checkWeightedRoutes(findAdapter, cache, target, original),
      ...(definition.checkRelated?.(cache, target) ?? []),
    ],
    original: (cache, target) =>
      Object.fromEntries(
        target.routes.map((ref) => {
          const adapter = findAdapter(ref);
          const route = readWeightedRoute(cache, ref, adapter, target);
          return [
            toCacheKey(ref),
            route.ok && adapter !== null
              ? serializeOriginalWeights(route.value, getWeightLimits(adapter, route.value.object))
              : [],
          ];
        }),
      ),
    current: (cache, target, original) => {
      const routes = parseAllRoutes(findAdapter, cache, target);
      const share = routes.ok ? readCurrentCanaryShare(routes.value, target, original) : routes;
      return share.ok ? ok(toWeightOnlyTraffic(share.value)) : share;
    },
    plan: createWeightChangePlanner(findAdapter, adapters),
    planRollback: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route }) => {
        const changes = route.rules.map((rule) => planRuleRollback(route, rule, { adapter, serviceNames: target }));
        return buildRollbackRoutePatch(route, adapter, guard.wayBack, changes, true);
      }),
    planDeferredRollback: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route: currentRoute }) => {
        const route = adapter.zeroWeightEntry
          ? currentRoute
          : withCanaryBackendsAdded(currentRoute, adapter, target, guard.holder);
        const changes = route.rules.map((rule) =>
          planRuleRollback(route, rule, { adapter, serviceNames: target, set: setWeightUnconditionally }),
        );
        return buildRollbackRoutePatch(route, adapter, guard.wayBack, changes, false);
      }),
    restore: createRouteRestorer(findAdapter),
    listUnreadableRoutes: (cache, target) =>
      target.routes.filter((ref) => {
        const object = getCachedObject(cache, ref);
        return (
          object !== null &&
          mentionsCanaryService(object, target) &&
          !readWeightedRoute(cache, ref, findAdapter(ref), target).ok
        );
      }),
    verify: createWeightVerifier(findAdapter, rung),
    ...(settleOf === undefined
      ? {}
      : {
          settleMs: (cache, target) =>
            settleOf(listParsableRoutes(findAdapter, cache, target).map(({ route }) => route)),
        }),
    fields: (cache, target) =>
      Object.fromEntries(
        listParsableRoutes(findAdapter, cache, target).map(({ adapter, route }) => [
          toCacheKey(route.ref),
          listWrittenRouteFields(route, adapter, target),
        ]),
      ),
  };
};
