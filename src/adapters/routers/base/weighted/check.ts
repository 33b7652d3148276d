// Checks that routes can be split by weight, before the first write and during the rollout.
import { createFinding, type Finding } from '../../../../base/findings/finding.ts';
import { formatObjectRef, type ObjectCache } from '../../../../base/kube/objects/objects.ts';
import type { Target } from '../../../../base/model/target.ts';
import { formatNameList } from '../../../../base/util/name-suggestions.ts';
import type { Json } from '../../../../base/util/units.ts';
import {
  buildNoStableBackendFinding,
  checkRouteMetadata,
  createRouteFinding,
  isRouteAnnotatedByOtherRollout,
  isRouteAnnotatedByThisRollout,
} from '../findings.ts';
import {
  type FindRouteAdapter,
  getWeightLimits,
  type RouteAdapter,
  type RouteRule,
  type WeightedRoute,
} from './adapter.ts';
import {
  fitsWeightLimits,
  matchSavedWeightsToRouteRules,
  parseSavedRouteWeights,
  recordOriginalRuleWeights,
  supportsOnlyWholePercents,
} from './record.ts';
import { hasCanaryBackend, hasStableBackend, listBackendsByRole, readWeightedRoute } from './rules.ts';

const checkRuleCanBeSplit = (
  route: WeightedRoute,
  rule: RouteRule,
  target: Target,
  adapter: RouteAdapter,
): readonly Finding[] => {
  const limits = getWeightLimits(adapter, route.object);
  const stable = listBackendsByRole(rule, 'stable');
  const otherBackends = listBackendsByRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  const otherNames = otherBackends.map(({ name }) => name);
  if (stable.every(({ weight }) => weight === 0)) {
    const otherBackendsClause =
      otherNames.length === 0 ? '' : ` or no weight. Its requests go to ${formatNameList(otherNames)}`;
    return [
      createRouteFinding(
        'route-already-split',
        route,
        `: ${rule.text} sends no traffic to Service ${target.service}, which has weight 0${otherBackendsClause}`,
        'Shift traffic back to the stable Service first, or set `deployment` to the Deployment that gets the traffic.',
      ),
    ];
  }
  if (limits.maxBackends !== null && rule.backends.length + stable.length > limits.maxBackends)
    return [
      createRouteFinding(
        'route-too-many-backends',
        route,
        `: ${rule.text} has ${rule.backends.length} backends and the limit is ${limits.maxBackends}, so the canary cannot be added`,
      ),
    ];
  if (otherBackends.length > 0 && isRouteAnnotatedByOtherRollout(route, target))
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
        `: ${rule.text} shares traffic with ${otherNames.join(', ')}. Its weights must add up to ${limits.sum.total}, so the canary weight cannot be set exactly`,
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
  const scalingNote = `${rule.text} also routes to ${otherNames.join(', ') || 'a second port'}. Its weights are multiplied by ${record.factor} during the rollout and restored afterwards`;
  const findings = [createRouteFinding('route-weights-scaled', route, `: ${scalingNote}`)];
  if (limits.relative?.coarser !== undefined && supportsOnlyWholePercents(record))
    findings.push(
      createRouteFinding(
        'route-whole-percents',
        route,
        `: ${rule.text} supports only whole percentages because the maximum weight is ${limits.relative.largest}`,
        'Use whole numbers in `weights`.',
      ),
    );
  return findings;
};

const sumWeights = (backends: RouteRule['backends']): number => backends.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Reports a route that already has a backend for the canary Service before the rollout, even at weight 0. Cleanup could
 * not distinguish that backend from the rollout's own, and would remove it. The chart that defines it could also reset
 * its weight to 0 in the middle of a step.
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
  const canaryRules = route.rules.filter(hasCanaryBackend);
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
    const { addedRules } = matchSavedWeightsToRouteRules(route, parseSavedRouteWeights(original, route));
    return addedRules.map((rule) =>
      buildRouteChangedFinding(rule, 'was added during the rollout. Its traffic stays on stable'),
    );
  }
  if (!route.rules.some(hasCanaryBackend)) return [];
  return route.rules
    .filter((rule) => hasStableBackend(rule) && !hasCanaryBackend(rule))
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
export const checkWeightedRoutes = (
  findAdapter: FindRouteAdapter,
  cache: ObjectCache,
  target: Target,
  original?: Json,
): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const adapter = findAdapter(ref);
    const route = readWeightedRoute(cache, ref, adapter, target);
    if (!route.ok)
      return [createFinding(route.problem.rule, { where: formatObjectRef(ref), message: route.problem.text })];
    if (adapter === null) return [];
    if (target.service === null || target.canaryService === null)
      return [createRouteFinding('route-needs-service', route.value, ' needs a Service that selects the stable pods')];
    const isRolloutStarted = isRouteAnnotatedByThisRollout(route.value, target);
    const adapterFindings = adapter.check?.(route.value, target, isRolloutStarted) ?? [];
    const commonFindings = isRolloutStarted
      ? checkRouteDuringRollout(route.value, target, original)
      : checkRouteBeforeRollout(route.value, target, adapter);
    // If the route kind's own check has explained why no rule routes to the Service, the generic "route not found"
    // finding is dropped as redundant.
    const isExplained = adapterFindings.some(isRouteNotFoundError);
    return [
      ...checkRouteMetadata(route.value),
      ...adapterFindings,
      ...commonFindings.filter((commonFinding) => !(isExplained && isRouteNotFoundError(commonFinding))),
    ];
  });
