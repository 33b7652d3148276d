import { collectFindings, type ReportFinding } from '../../../../base/findings/finding.ts';
import {
  getApiGroup,
  type KubeObject,
  type ObjectCache,
  type Permission,
  type WriteRequest,
} from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef, type ReadRef, toCacheKey } from '../../../../base/kube/refs.ts';
import { specMentionsService } from '../../../../base/kube/service-host.ts';
import type { Target } from '../../../../base/model/target.ts';
import { type RouterCapabilities, type Traffic, toTrafficSplit } from '../../../../base/model/traffic.ts';
import type { DataPlane } from '../../../../base/ports/data-plane.ts';
import type { StableService, TrafficRouter } from '../../../../base/ports/traffic-router.ts';
import { formatWeight } from '../../../../base/util/format.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../../base/util/units.ts';
import { listRouteKindPermissions, matchesGroupAndKind, toRouteRef, type UnsplittableKindAdapter } from '../kinds.ts';
import { toStableRequirementCapability } from '../stable-requirement.ts';
import { selectWeakestVerification } from '../status.ts';
import {
  type FindRouteAdapter,
  getWeightLimits,
  type RouteAdapter,
  type ServiceNames,
  type WeightedRoute,
} from './adapter.ts';
import { checkWeightedRoute } from './check.ts';
import {
  buildGuardedRoutePatch,
  buildRollbackRoutePatch,
  planRuleRollback,
  planRuleWeightChange,
  type RuleChange,
  setWeightUnconditionally,
  withCanaryBackendsAdded,
} from './patch.ts';
import {
  matchSavedWeightsToRouteRules,
  parseSavedRouteWeights,
  readCurrentCanaryShare,
  recordOriginalRuleWeights,
  serializeOriginalWeights,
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

/** Lists the paths of the fields that the rollout writes in a route, for display in a plan. */
const listWrittenRouteFields = (route: WeightedRoute, adapter: RouteAdapter, target: Target): readonly string[] =>
  route.rules.filter(hasStableBackend).flatMap((rule) => {
    const { factor } = recordOriginalRuleWeights(rule, getWeightLimits(adapter, route.object));
    return adapter.listWrittenFields(rule, target, (factor ?? 1) > 1);
  });

/** Builds the Service names that are needed to parse a route outside a rollout, when there is no canary Service. */
export const toServiceNames = ({ namespace, name, subsets }: StableService): ServiceNames => ({
  namespace,
  service: name,
  canaryService: null,
  copiedResources: [],
  ...(subsets && { subsets }),
});

/**
 * Returns true if the route sends traffic to stable, through a backend with a weight above 0 or outside its rules. A
 * route that cannot be parsed counts if it names the Service.
 */
export const doesRouteSendTrafficToStable = (
  adapter: Pick<RouteAdapter, 'parseRules' | 'routesOutsideRules'>,
  object: KubeObject,
  service: StableService,
): boolean => {
  const serviceNames = toServiceNames(service);
  const rules = adapter.parseRules(object, serviceNames);
  const hasWeightedStableBackend =
    rules.ok && rules.value.some((rule) => listBackendsByRole(rule, 'stable').some(({ weight }) => weight > 0));
  const routesOutsideRules = adapter.routesOutsideRules?.(object, serviceNames) ?? null;
  return hasWeightedStableBackend || (routesOutsideRules ?? (!rules.ok && specMentionsService(object, service)));
};

/** Defines a router that sets weights directly in the user's routes. */
export interface WeightedRouterDefinition {
  readonly name: string;
  readonly title: string;
  readonly dataPlanes: readonly DataPlane[];
  /** One adapter for each route kind that the router supports. */
  readonly adapters: readonly RouteAdapter[];
  readonly unsplittableKinds?: readonly UnsplittableKindAdapter[];
  readonly verificationLevel: RouterCapabilities['verificationLevel'];
  readonly settleMs: RouterCapabilities['settleMs'];
  readonly getSettleMs?: (routes: readonly WeightedRoute[]) => number;
  readonly writtenFields: TrafficRouter['writtenFields'];
  /** RBAC permissions that the router needs in addition to those for its route kinds. */
  readonly permissions?: readonly Permission[];
  /**
   * Lists the Kubernetes objects, other than the routes, that `checkRelated` needs. Keep the list short, because every
   * poll reads them too.
   */
  readonly listRelatedReads?: (target: Target) => readonly ReadRef[];
  /** Runs the checks that need more than the route itself, both before the first write and during the rollout. */
  readonly checkRelated?: (cache: ObjectCache, target: Target, report: ReportFinding) => void;
}

const buildWeightedRouterCapabilities = ({
  adapters,
  verificationLevel,
  settleMs,
}: WeightedRouterDefinition): RouterCapabilities => ({
  splitUnit: 'requests',
  weightGranularity: Math.max(...adapters.map(({ weightLimits }) => 10_000 / getWeightResolution(weightLimits))),
  verificationLevel,
  settleMs,
  allowsZeroWeight: adapters.every(({ allowsZeroWeight }) => allowsZeroWeight),
  supportsAllTraffic: true,
  supportsHeader: false,
  supportsCookie: false,
  supportsMirror: false,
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
    if (!route.ok) return problem(route.problem.message);
    if (adapter !== null) parsedRoutes.push({ adapter, route: route.value });
  }
  return ok(parsedRoutes);
};

/** Lists the routes that can be parsed. Rollback and restore skip the others instead of failing. */
const listParsableRoutes = (
  findAdapter: FindRouteAdapter,
  cache: ObjectCache,
  target: Target,
): readonly RouteWithAdapter[] => {
  const parsedRoutes: RouteWithAdapter[] = [];
  for (const ref of target.routes) {
    const adapter = findAdapter(ref);
    const route = readWeightedRoute(cache, ref, adapter, target);
    if (route.ok && adapter !== null) parsedRoutes.push({ adapter, route: route.value });
  }
  return parsedRoutes;
};

const describeUnsupportedTrafficSetting = (
  { canary, headerRouting, mirror }: Traffic,
  adapters: readonly RouteAdapter[],
): string | null => {
  if (headerRouting !== null || mirror > 0)
    return 'header routing, cookie routing and mirroring cannot be set as weights';
  return adapters.every(({ weightLimits }) => isWeightRepresentable(canary, weightLimits))
    ? null
    : `a weight of ${canary / 100}% is not supported`;
};

const planRouteWeightChanges = (
  { adapter, route }: RouteWithAdapter,
  target: Target,
  canary: BasisPoints,
  original: Json,
): Result<readonly RuleChange[], string> => {
  const records = parseSavedRouteWeights(original, route);
  const { recordedRules, copiedRules } = matchSavedWeightsToRouteRules(route, records);
  const [copiedRule] = copiedRules;
  if (records.length === 0) return problem('its original weights are unknown');
  if (copiedRule !== undefined)
    return problem(`${copiedRule.fieldPath} was added with a backend for Service ${target.canaryService}`);
  const changes: RuleChange[] = [];
  for (const { record, rule } of recordedRules) {
    if (rule === null) return problem(`the rule originally at ${record.text} was removed`);
    const change = planRuleWeightChange(route, rule, record, { adapter, serviceNames: target, canary });
    if (!change.ok) return change;
    changes.push(change.value);
  }
  return ok(changes);
};

const planRouteRestore = (
  { adapter, route }: RouteWithAdapter,
  target: Target,
  original: Json,
): readonly RuleChange[] => {
  const { recordedRules, copiedRules } = matchSavedWeightsToRouteRules(route, parseSavedRouteWeights(original, route));
  const context = { adapter, serviceNames: target };
  const changes: RuleChange[] = [];
  for (const { record, rule } of recordedRules) {
    if (rule !== null) changes.push(planRuleRestore(route, rule, record, context));
  }
  for (const rule of copiedRules) changes.push(planRuleRestore(route, rule, null, context));
  return changes;
};

/** Creates a router for route kinds that hold their backends' weights, from one adapter for each kind. */
export const createWeightedRouter = (definition: WeightedRouterDefinition): TrafficRouter => {
  const {
    name,
    title,
    dataPlanes,
    adapters,
    unsplittableKinds = [],
    verificationLevel,
    writtenFields,
    getSettleMs,
  } = definition;
  const kinds = adapters.map(({ kind }) => kind);
  const findAdapter: FindRouteAdapter = (route) =>
    adapters.find(({ kind }) => kind.kind === route.kind && getApiGroup(kind) === getApiGroup(route)) ?? null;
  return {
    name,
    title,
    kinds,
    unsplittableKinds: unsplittableKinds.map(({ kind }) => kind),
    writtenFields,
    dataPlanes,
    capabilities: { ...buildWeightedRouterCapabilities(definition), ...toStableRequirementCapability(dataPlanes) },
    permissions: [...listRouteKindPermissions(kinds), ...(definition.permissions ?? [])],
    selectRoutes: (objects, service) => {
      const refs: ObjectRef[] = [];
      for (const object of objects) {
        const adapter = findAdapter(object);
        if (adapter === null || adapter.handlesObject?.(object) === false) continue;
        const rules = adapter.parseRules(object, toServiceNames(service));
        if (rules.ok && rules.value.some(hasStableBackend))
          refs.push(toRouteRef(object, adapter.kind, service.namespace));
      }
      return refs;
    },
    routesToService: (object, service) => {
      const unsplittable = unsplittableKinds.find(({ kind }) => matchesGroupAndKind(object, kind));
      if (unsplittable !== undefined) return unsplittable.routesToService(object, service);
      const adapter = findAdapter(object);
      if (adapter === null || adapter.handlesObject?.(object) === false) return null;
      return doesRouteSendTrafficToStable(adapter, object, service);
    },
    listBackends: (object) => {
      const namespace = object.metadata.namespace ?? '';
      const rules = findAdapter(object)?.parseRules(object, toServiceNames({ namespace, name: '' }));
      return (rules?.ok ? rules.value : []).flatMap(({ backends, matchKey }) =>
        backends.flatMap(({ service, weight }) => (service && weight > 0 ? { ...service, matchKey } : [])),
      );
    },
    listReads: (target) => [...target.routes, ...(definition.listRelatedReads?.(target) ?? [])],
    check: (cache, target, original) =>
      collectFindings((report) => {
        for (const ref of target.routes) checkWeightedRoute(ref, findAdapter(ref), cache, target, original, report);
        definition.checkRelated?.(cache, target, report);
      }),
    recordOriginal: (cache, target) => {
      // A route that cannot be parsed is saved with an empty list.
      const weightsByRoute: Record<string, Json> = Object.fromEntries(
        target.routes.map((ref) => [toCacheKey(ref), []]),
      );
      for (const { adapter, route } of listParsableRoutes(findAdapter, cache, target))
        weightsByRoute[toCacheKey(route.ref)] = serializeOriginalWeights(route, getWeightLimits(adapter, route.object));
      return weightsByRoute;
    },
    readTraffic: (cache, target, original) => {
      const routes = parseAllRoutes(findAdapter, cache, target);
      if (!routes.ok) return routes;
      const share = readCurrentCanaryShare(routes.value, target, original);
      return share.ok ? ok(toTrafficSplit(share.value)) : share;
    },
    planTraffic: (cache, target, desiredTraffic, guard, original) => {
      const unsupportedReason = describeUnsupportedTrafficSetting(desiredTraffic, adapters);
      if (unsupportedReason !== null) return problem(unsupportedReason);
      const routes = parseAllRoutes(findAdapter, cache, target);
      if (!routes.ok) return routes;
      const requests: WriteRequest[] = [];
      for (const { adapter, route } of routes.value) {
        const changes = planRouteWeightChanges({ adapter, route }, target, desiredTraffic.canary, original);
        if (!changes.ok) return problem(`${formatObjectRef(route.ref)}: ${changes.problem}`);
        requests.push(...buildGuardedRoutePatch(route, adapter, target, guard.holder, changes.value));
      }
      return ok(requests);
    },
    planRollback: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route }) => {
        const changes = route.rules.map((rule) => planRuleRollback(route, rule, { adapter, serviceNames: target }));
        return buildRollbackRoutePatch(route, adapter, guard.rollbackToken, changes, true);
      }),
    planDeferredRollback: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route: currentRoute }) => {
        const route = adapter.allowsZeroWeight
          ? currentRoute
          : withCanaryBackendsAdded(currentRoute, adapter, target, guard.holder);
        const changes = route.rules.map((rule) =>
          planRuleRollback(route, rule, { adapter, serviceNames: target, set: setWeightUnconditionally }),
        );
        return buildRollbackRoutePatch(route, adapter, guard.rollbackToken, changes, false);
      }),
    restore: (cache, target, original, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ adapter, route }) => {
        const changes = planRouteRestore({ adapter, route }, target, original);
        return buildGuardedRoutePatch(route, adapter, target, guard.holder, changes);
      }),
    listUnreadableRoutes: (cache, target) =>
      target.routes.filter((ref) => {
        const object = cache.get(ref);
        return (
          object !== null &&
          mentionsCanaryService(object, target) &&
          !readWeightedRoute(cache, ref, findAdapter(ref), target).ok
        );
      }),
    verify: (cache, target, desiredTraffic, original) => {
      const routes = parseAllRoutes(findAdapter, cache, target);
      if (!routes.ok) return { kind: 'pending', waitingFor: routes.problem };
      const share = readCurrentCanaryShare(routes.value, target, original);
      if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
      if (share.value !== desiredTraffic.canary)
        return {
          kind: 'pending',
          waitingFor: `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
        };
      const verifications = routes.value.flatMap(({ adapter, route }) => adapter.readStatus?.(route) ?? []);
      return selectWeakestVerification(verifications) ?? { kind: 'reached', level: verificationLevel };
    },
    ...(getSettleMs && {
      settleMs: (cache, target) =>
        getSettleMs(listParsableRoutes(findAdapter, cache, target).map(({ route }) => route)),
    }),
    listWrittenFields: (cache, target) =>
      Object.fromEntries(
        listParsableRoutes(findAdapter, cache, target).map(({ adapter, route }) => [
          toCacheKey(route.ref),
          listWrittenRouteFields(route, adapter, target),
        ]),
      ),
  };
};
