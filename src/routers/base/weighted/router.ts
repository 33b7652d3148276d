import { type Finding, finding } from '../../../findings/finding.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  objectIn,
  type Permission,
  type ReadRef,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import { namesService } from '../../../kube/objects/service-host.ts';
import type { StableService, TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { type Capabilities, type Traffic, weightOnly } from '../../../rollout/model/traffic.ts';
import { formatWeight } from '../../../util/format.ts';
import { someOf } from '../../../util/nearest.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import { isClaimed, isShared, leadsElsewhere, objectFindings, routeFinding } from '../findings.ts';
import { isOfKind, kindPermissions, refIn, type Unsplit } from '../kinds.ts';
import { leastSure } from '../status.ts';
import { type Dialect, type DialectOf, limitsFor, type Route, type Rule, type Sides } from './dialect.ts';
import { backwardPatch, changeFor, entered, fixWeight, forwardPatch, type RuleChange, returnFor } from './patch.ts';
import { currentShare, fits, isCoarse, locate, recordOf, recordsIn, recordsOf } from './record.ts';
import { restoreFor } from './restore.ts';
import { hasStable, isExpressible, namesCanary, ofRole, partsOf, readRoute } from './rules.ts';

const checkRuleCanBeSplit = (route: Route, rule: Rule, target: Target, adapter: Dialect): readonly Finding[] => {
  const limits = limitsFor(adapter, route.object);
  const stable = ofRole(rule, 'stable');
  const otherBackends = ofRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  if (stable.every(({ weight }) => weight === 0))
    return [
      routeFinding(
        'route-already-split',
        route,
        `: ${rule.text} sends no traffic to Service ${target.service}, which has weight 0${otherBackends.length === 0 ? '' : ` or no weight. Its requests go to ${someOf(otherBackends.map(({ name }) => name))}`}`,
        'Shift traffic back to the stable Service first, or set `deployment` to the Deployment that gets the traffic.',
      ),
    ];
  if (limits.maxBackends !== null && rule.backends.length + stable.length > limits.maxBackends)
    return [
      routeFinding(
        'route-too-many-backends',
        route,
        `: ${rule.text} has ${rule.backends.length} backends and the limit is ${limits.maxBackends}, so the canary cannot be added`,
      ),
    ];
  if (otherBackends.length > 0 && isShared(route, target))
    return [
      routeFinding(
        'route-used-by-other-rollout',
        route,
        `: ${rule.text} has other backends, and another rollout is updating this route`,
        'Retry when the other rollout has finished. Both would rescale the weights of this rule.',
      ),
    ];
  const record = recordOf(rule, limits);
  if (!fits(record, limits) && limits.sum !== undefined)
    return [
      routeFinding(
        'route-weights-inexact',
        route,
        `: ${rule.text} shares traffic with ${otherBackends.map(({ name }) => name).join(', ')}. Its weights must add up to ${limits.sum.total}, so the canary weight cannot be set exactly`,
        'Make stable the only backend of the rule, or give the canary its own rule.',
      ),
    ];
  if (!fits(record, limits))
    return [
      routeFinding(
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
    routeFinding('route-weights-scaled', route, `: ${scalingNote}`),
    ...(limits.relative?.coarser !== undefined && isCoarse(record)
      ? [routeFinding('route-whole-percents', route, `: ${granularityNote}`, 'Use whole numbers in `weights`.')]
      : []),
  ];
};

const sumWeights = (backends: Rule['backends']): number => backends.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Reports a canary backend that is already in the route, even at weight 0. Cleanup identifies the canary backend by its
 * Service alone and would remove it. The chart that defines it could also reset it to 0 in the middle of a step.
 */
const buildCanaryBackendExistsFinding = (route: Route, rule: Rule, { service, canaryService }: Target): Finding => {
  const weight = sumWeights(ofRole(rule, 'canary'));
  const clause = `already routes to Service ${canaryService}`;
  if (weight === 0)
    return routeFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} still lists Service ${canaryService} at weight 0. The rollout would take over that backend and remove it at the end`,
      `Remove the backend ${canaryService} from the route and from its chart or manifest. It gets no traffic, and the rollout adds its own.`,
    );
  if (ofRole(rule, 'stable').length === 0)
    return routeFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} ${clause} instead of Service ${service}`,
      `Remove the backend ${canaryService}, or the rule, once its traffic can go to ${service}. Use \`preview\` to route testers to the canary.`,
    );
  return routeFinding(
    'route-canary-backend-exists',
    route,
    `: ${rule.text} ${clause}, with weight ${weight} of ${sumWeights(rule.backends)}`,
    `Remove the backend ${canaryService} once its traffic can go to ${service}. The rollout adds its own.`,
  );
};

const checkRouteBeforeRollout = (route: Route, target: Target, adapter: Dialect): readonly Finding[] => {
  const stableRules = route.rules.filter(hasStable);
  const canaryRules = route.rules.filter((rule) => ofRole(rule, 'canary').length > 0);
  if (canaryRules.length > 0) return canaryRules.map((rule) => buildCanaryBackendExistsFinding(route, rule, target));
  if (stableRules.length === 0)
    return [
      leadsElsewhere(
        route,
        target.service,
        route.rules.flatMap(({ backends }) => backends.map(({ name }) => name)),
      ),
    ];
  return stableRules.flatMap((rule) => checkRuleCanBeSplit(route, rule, target, adapter));
};

/** Warns during the rollout about rules that route to stable but are not part of the traffic split. */
const checkRouteDuringRollout = (route: Route, target: Target, original: Json | undefined): readonly Finding[] => {
  const buildRouteChangedFinding = (rule: Rule, text: string): Finding =>
    routeFinding('route-changed', route, `: ${rule.text} ${text}`);
  if (original !== undefined) {
    const { added: addedRules } = locate(route, recordsIn(original, route));
    return addedRules.map((rule) =>
      buildRouteChangedFinding(rule, 'was added during the rollout. Its traffic stays on stable'),
    );
  }
  const lacksCanaryBackend = (rule: Rule): boolean => hasStable(rule) && ofRole(rule, 'canary').length === 0;
  if (!route.rules.some((rule) => ofRole(rule, 'canary').length > 0)) return [];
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
  findAdapter: DialectOf,
  cache: ObjectCache,
  target: Target,
  original?: Json,
): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const adapter = findAdapter(ref);
    const route = readRoute(cache, ref, adapter, target);
    if (!route.ok) return [finding(route.problem.rule, refText(ref), route.problem.text)];
    if (adapter === null) return [];
    if (target.service === null || target.canaryService === null)
      return [routeFinding('route-needs-service', route.value, ' needs a Service that selects the stable pods')];
    const isRolloutStarted = isClaimed(route.value, target);
    const adapterFindings = adapter.check?.(route.value, target, isRolloutStarted) ?? [];
    const commonFindings = isRolloutStarted
      ? checkRouteDuringRollout(route.value, target, original)
      : checkRouteBeforeRollout(route.value, target, adapter);
    // If the adapter has explained why no rule routes to the Service, the generic finding is dropped.
    const isExplained = adapterFindings.some(isRouteNotFoundError);
    return [
      ...objectFindings(route.value),
      ...adapterFindings,
      ...commonFindings.filter((commonFinding) => !(isExplained && isRouteNotFoundError(commonFinding))),
    ];
  });

/** Lists the paths of the fields that the rollout writes in a route, for display in a plan. */
const listWrittenRouteFields = (route: Route, adapter: Dialect, target: Target): readonly string[] =>
  route.rules.filter(hasStable).flatMap((rule) => {
    const { factor } = recordOf(rule, limitsFor(adapter, route.object));
    return adapter.fields(rule, target, (factor ?? 1) > 1);
  });

/** Builds the `ServiceNames` for reading a route outside a rollout, when there is no canary Service. */
export const sidesOf = ({ namespace, name, subsets }: StableService): Sides => ({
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
export const leadsBy = (
  adapter: Pick<Dialect, 'rules' | 'leads'>,
  object: KubeObject,
  service: StableService,
): boolean => {
  const serviceNames = sidesOf(service);
  const rules = adapter.rules(object, serviceNames);
  const hasWeightedStableBackend =
    rules.ok && rules.value.some((rule) => ofRole(rule, 'stable').some(({ weight }) => weight > 0));
  const routesOutsideRules = adapter.leads?.(object, serviceNames) ?? null;
  return hasWeightedStableBackend || (routesOutsideRules ?? (!rules.ok && namesService(object, service)));
};

const createRoutesToServicePredicate =
  (findAdapter: DialectOf, unsplit: readonly Unsplit[]): TrafficRouter['leadsTo'] =>
  (object, service) => {
    const unsplittable = unsplit.find(({ kind }) => isOfKind(object, kind));
    const adapter = findAdapter(object);
    if (unsplittable !== undefined) return unsplittable.leads(object, service);
    return adapter === null || adapter.isOf?.(object) === false ? null : leadsBy(adapter, object, service);
  };

/** Defines a router that sets weights directly in the user's routes. */
export interface WeightedRouter {
  readonly name: string;
  readonly title: string;
  /** One adapter for each route kind that the router supports. */
  readonly dialects: readonly Dialect[];
  readonly unsplit?: readonly Unsplit[];
  readonly rung: Capabilities['rung'];
  readonly settleMs: Capabilities['settleMs'];
  readonly settleOf?: (routes: readonly Route[]) => number;
  readonly writes: TrafficRouter['writes'];
  /** RBAC permissions that the router needs in addition to those for its route kinds. */
  readonly permissions?: readonly Permission[];
  /** Lists the other objects that `checkRelated` needs. Keep the list short, because every poll reads them too. */
  readonly reads?: (target: Target) => readonly ReadRef[];
  /** Runs the checks that need more than the route itself, both before the first write and during the rollout. */
  readonly checkRelated?: (cache: ObjectCache, target: Target) => readonly Finding[];
}

const buildWeightedRouterCapabilities = ({ dialects: adapters, rung, settleMs }: WeightedRouter): Capabilities => ({
  unit: 'requests',
  granularity: Math.max(...adapters.map(({ limits }) => 10_000 / partsOf(limits))),
  rung,
  settleMs,
  zeroWeightEntry: adapters.every(({ zeroWeightEntry }) => zeroWeightEntry),
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
});

interface RouteWithAdapter {
  readonly dialect: Dialect;
  readonly route: Route;
}

const parseAllRoutes = (
  findAdapter: DialectOf,
  cache: ObjectCache,
  target: Target,
): Result<readonly RouteWithAdapter[], string> => {
  const parsedRoutes: RouteWithAdapter[] = [];
  for (const ref of target.routes) {
    const adapter = findAdapter(ref);
    const route = readRoute(cache, ref, adapter, target);
    if (!route.ok) return problem(route.problem.text);
    if (adapter !== null) parsedRoutes.push({ dialect: adapter, route: route.value });
  }
  return ok(parsedRoutes);
};

/** Lists the routes that can be parsed. Rollback and restore skip the others instead of failing. */
const listParsableRoutes = (findAdapter: DialectOf, cache: ObjectCache, target: Target): readonly RouteWithAdapter[] =>
  target.routes.flatMap((ref) => {
    const adapter = findAdapter(ref);
    const route = readRoute(cache, ref, adapter, target);
    return route.ok && adapter !== null ? [{ dialect: adapter, route: route.value }] : [];
  });

const describeUnsupportedTraffic = (
  { canary, cohort, mirror }: Traffic,
  adapters: readonly Dialect[],
): string | null => {
  if (cohort !== null || mirror > 0) return 'header routing, cookie routing and mirroring cannot be set as weights';
  return adapters.every(({ limits }) => isExpressible(canary, limits))
    ? null
    : `a weight of ${canary / 100}% is not supported`;
};

const planRouteWeightChanges = (
  { dialect: adapter, route }: RouteWithAdapter,
  target: Target,
  canary: BasisPoints,
  original: Json,
): Result<readonly RuleChange[], string> => {
  const records = recordsIn(original, route);
  const { ours: recordedRules, strange: copiedRules } = locate(route, records);
  const [copiedRule] = copiedRules;
  if (records.length === 0) return problem('its original weights are unknown');
  if (copiedRule !== undefined)
    return problem(`${copiedRule.text} was added with a backend for Service ${target.canaryService}`);
  const changes: RuleChange[] = [];
  for (const { record, rule } of recordedRules) {
    if (rule === null) return problem(`the rule originally at ${record.text} was removed`);
    const change = changeFor(route, rule, record, { dialect: adapter, sides: target, canary });
    if (!change.ok) return change;
    changes.push(change.value);
  }
  return ok(changes);
};

const createRouteAutoDetector =
  (findAdapter: DialectOf): TrafficRouter['candidates'] =>
  (objects, service) =>
    objects.flatMap((object): readonly ObjectRef[] => {
      const adapter = findAdapter(object);
      if (adapter === null || adapter.isOf?.(object) === false) return [];
      const rules = adapter.rules(object, sidesOf(service));
      const routesToStable = rules.ok && rules.value.some(hasStable);
      return routesToStable ? [refIn(object, adapter.kind, service.namespace)] : [];
    });

const createWeightVerifier =
  (findAdapter: DialectOf, verificationLevel: WeightedRouter['rung']): TrafficRouter['verify'] =>
  (cache, target, desiredTraffic, original) => {
    const routes = parseAllRoutes(findAdapter, cache, target);
    if (!routes.ok) return { kind: 'pending', waitingFor: routes.problem };
    const share = currentShare(routes.value, target, original);
    if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
    if (share.value !== desiredTraffic.canary)
      return {
        kind: 'pending',
        waitingFor: `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
      };
    const verifications = routes.value.flatMap(({ dialect: adapter, route }) => adapter.status?.(route) ?? []);
    return leastSure(verifications) ?? { kind: 'reached', rung: verificationLevel };
  };

const createWeightChangePlanner =
  (findAdapter: DialectOf, adapters: readonly Dialect[]): TrafficRouter['plan'] =>
  (cache, target, desiredTraffic, guard, original) => {
    const unsupportedReason = describeUnsupportedTraffic(desiredTraffic, adapters);
    const routes = parseAllRoutes(findAdapter, cache, target);
    if (unsupportedReason !== null) return problem(unsupportedReason);
    if (!routes.ok) return routes;
    const requests = [];
    for (const parsedRoute of routes.value) {
      const { dialect: adapter, route } = parsedRoute;
      const changes = planRouteWeightChanges(parsedRoute, target, desiredTraffic.canary, original);
      if (!changes.ok) return problem(`${refText(route.ref)}: ${changes.problem}`);
      requests.push(...forwardPatch(route, adapter, target, guard.holder, changes.value));
    }
    return ok(requests);
  };

const createRouteRestorer =
  (findAdapter: DialectOf): TrafficRouter['restore'] =>
  (cache, target, original, guard) =>
    listParsableRoutes(findAdapter, cache, target).flatMap(({ dialect: adapter, route }) => {
      const { ours: recordedRules, strange: copiedRules } = locate(route, recordsIn(original, route));
      const rules = [...recordedRules, ...copiedRules.map((rule) => ({ record: null, rule }))];
      const changes = rules.flatMap(({ record, rule }) =>
        rule === null ? [] : [restoreFor(route, rule, record, { dialect: adapter, sides: target })],
      );
      return forwardPatch(route, adapter, target, guard.holder, changes);
    });

/** Creates a router for route kinds that hold their backends' weights, from one adapter for each kind. */
export const weightedRouter = (definition: WeightedRouter): TrafficRouter => {
  const { name, title, dialects: adapters, unsplit = [], rung, writes, settleOf } = definition;
  const kinds = adapters.map(({ kind }) => kind);
  const findAdapter: DialectOf = (route) =>
    adapters.find(({ kind }) => kind.kind === route.kind && groupOf(kind) === groupOf(route)) ?? null;
  return {
    name,
    title,
    kinds,
    unsplit: unsplit.map(({ kind }) => kind),
    writes,
    abilities: buildWeightedRouterCapabilities(definition),
    permissions: [...kindPermissions(kinds), ...(definition.permissions ?? [])],
    candidates: createRouteAutoDetector(findAdapter),
    leadsTo: createRoutesToServicePredicate(findAdapter, unsplit),
    reads: (target) => [...target.routes, ...(definition.reads?.(target) ?? [])],
    check: (cache, target, original) => [
      ...checkWeightedRoutes(findAdapter, cache, target, original),
      ...(definition.checkRelated?.(cache, target) ?? []),
    ],
    original: (cache, target) =>
      Object.fromEntries(
        target.routes.map((ref) => {
          const adapter = findAdapter(ref);
          const route = readRoute(cache, ref, adapter, target);
          return [
            refKey(ref),
            route.ok && adapter !== null ? recordsOf(route.value, limitsFor(adapter, route.value.object)) : [],
          ];
        }),
      ),
    current: (cache, target, original) => {
      const routes = parseAllRoutes(findAdapter, cache, target);
      const share = routes.ok ? currentShare(routes.value, target, original) : routes;
      return share.ok ? ok(weightOnly(share.value)) : share;
    },
    plan: createWeightChangePlanner(findAdapter, adapters),
    wayBack: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ dialect: adapter, route }) => {
        const changes = route.rules.map((rule) => returnFor(route, rule, { dialect: adapter, sides: target }));
        return backwardPatch(route, adapter, guard.wayBack, changes, true);
      }),
    returns: (cache, target, guard) =>
      listParsableRoutes(findAdapter, cache, target).flatMap(({ dialect: adapter, route: currentRoute }) => {
        const route = adapter.zeroWeightEntry ? currentRoute : entered(currentRoute, adapter, target, guard.holder);
        const changes = route.rules.map((rule) =>
          returnFor(route, rule, { dialect: adapter, sides: target, set: fixWeight }),
        );
        return backwardPatch(route, adapter, guard.wayBack, changes, false);
      }),
    restore: createRouteRestorer(findAdapter),
    unread: (cache, target) =>
      target.routes.filter((ref) => {
        const object = objectIn(cache, ref);
        return object !== null && namesCanary(object, target) && !readRoute(cache, ref, findAdapter(ref), target).ok;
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
        listParsableRoutes(findAdapter, cache, target).map(({ dialect: adapter, route }) => [
          refKey(route.ref),
          listWrittenRouteFields(route, adapter, target),
        ]),
      ),
  };
};
