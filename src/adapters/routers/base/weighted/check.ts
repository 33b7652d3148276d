// Checks that routes can be split by weight, before the first write and during the rollout.
import { createFinding, type Finding, type ReportFinding } from '../../../../base/findings/finding.ts';
import type { ObjectCache } from '../../../../base/kube/objects.ts';
import { formatObjectRef, type ObjectRef } from '../../../../base/kube/refs.ts';
import type { Target } from '../../../../base/model/target.ts';
import { formatNameList } from '../../../../base/util/name-suggestions.ts';
import type { Json } from '../../../../base/util/units.ts';
import {
  aboutRoute,
  checkRouteMetadata,
  isRouteAnnotatedByOtherRollout,
  isRouteAnnotatedByThisRollout,
  reportNoStableBackend,
} from '../findings.ts';
import { getWeightLimits, type RouteAdapter, type RouteRule, type WeightedRoute } from './adapter.ts';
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
  report: ReportFinding,
): void => {
  const limits = getWeightLimits(adapter, route.object);
  const stable = listBackendsByRole(rule, 'stable');
  const otherBackends = listBackendsByRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  const otherNames = otherBackends.map(({ name }) => name);
  if (stable.every(({ weight }) => weight === 0)) {
    const otherBackendsClause =
      otherNames.length === 0 ? '' : ` or no weight. Its requests go to ${formatNameList(otherNames)}`;
    const text = `: ${rule.fieldPath} sends no traffic to Service ${target.service}, which has weight 0${otherBackendsClause}`;
    report('route-already-split', {
      ...aboutRoute(route, text),
      advice:
        'Shift traffic back to the stable Service first, or set `deployment` to the Deployment that gets the traffic.',
    });
    return;
  }
  if (limits.maxBackends !== null && rule.backends.length + stable.length > limits.maxBackends) {
    const text = `: ${rule.fieldPath} has ${rule.backends.length} backends and the limit is ${limits.maxBackends}, so the canary cannot be added`;
    report('route-too-many-backends', aboutRoute(route, text));
    return;
  }
  if (otherBackends.length > 0 && isRouteAnnotatedByOtherRollout(route, target)) {
    report('route-used-by-other-rollout', {
      ...aboutRoute(route, `: ${rule.fieldPath} has other backends, and another rollout is updating this route`),
      advice: 'Retry when the other rollout has finished. Both would rescale the weights of this rule.',
    });
    return;
  }
  const record = recordOriginalRuleWeights(rule, limits);
  if (!fitsWeightLimits(record, limits) && limits.sum !== undefined) {
    const text = `: ${rule.fieldPath} shares traffic with ${otherNames.join(', ')}. Its weights must add up to ${limits.sum.total}, so the canary weight cannot be set exactly`;
    report('route-weights-inexact', {
      ...aboutRoute(route, text),
      advice: 'Make stable the only backend of the rule, or give the canary its own rule.',
    });
    return;
  }
  if (!fitsWeightLimits(record, limits)) {
    const text = `: ${rule.fieldPath} cannot be split exactly. Multiplied by ${record.factor}, its weights exceed the maximum of ${limits.relative?.maxWeight}`;
    report('route-weights-inexact', {
      ...aboutRoute(route, text),
      advice: 'Use smaller weights in the same proportion.',
    });
    return;
  }
  if (record.factor === null || record.factor === 1) return;
  const scalingNote = `${rule.fieldPath} also routes to ${otherNames.join(', ') || 'a second port'}. Its weights are multiplied by ${record.factor} during the rollout and restored afterwards`;
  report('route-weights-scaled', aboutRoute(route, `: ${scalingNote}`));
  if (limits.relative?.fallbackTotal !== undefined && supportsOnlyWholePercents(record)) {
    const text = `: ${rule.fieldPath} supports only whole percentages because the maximum weight is ${limits.relative.maxWeight}`;
    report('route-whole-percents', { ...aboutRoute(route, text), advice: 'Use whole numbers in `weights`.' });
  }
};

const sumWeights = (backends: RouteRule['backends']): number => backends.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Reports a route that already has a backend for the canary Service before the rollout, even at weight 0. Cleanup could
 * not distinguish that backend from the rollout's own, and would remove it. The chart that defines it could also reset
 * its weight to 0 in the middle of a step.
 */
const reportCanaryBackendExists = (
  route: WeightedRoute,
  rule: RouteRule,
  { service, canaryService }: Target,
  report: ReportFinding,
): void => {
  const weight = sumWeights(listBackendsByRole(rule, 'canary'));
  const clause = `already routes to Service ${canaryService}`;
  if (weight === 0) {
    const text = `: ${rule.fieldPath} still lists Service ${canaryService} at weight 0. The rollout would take over that backend and remove it at the end`;
    report('route-canary-backend-exists', {
      ...aboutRoute(route, text),
      advice: `Remove the backend ${canaryService} from the route and from its chart or manifest. It gets no traffic, and the rollout adds its own.`,
    });
  } else if (listBackendsByRole(rule, 'stable').length === 0) {
    report('route-canary-backend-exists', {
      ...aboutRoute(route, `: ${rule.fieldPath} ${clause} instead of Service ${service}`),
      advice: `Remove the backend ${canaryService}, or the rule, once its traffic can go to ${service}. Use \`preview\` to route testers to the canary.`,
    });
  } else {
    report('route-canary-backend-exists', {
      ...aboutRoute(route, `: ${rule.fieldPath} ${clause}, with weight ${weight} of ${sumWeights(rule.backends)}`),
      advice: `Remove the backend ${canaryService} once its traffic can go to ${service}. The rollout adds its own.`,
    });
  }
};

const checkUserRoute = (route: WeightedRoute, target: Target, adapter: RouteAdapter, report: ReportFinding): void => {
  const stableRules = route.rules.filter(hasStableBackend);
  const canaryRules = route.rules.filter(hasCanaryBackend);
  if (canaryRules.length > 0) {
    for (const rule of canaryRules) reportCanaryBackendExists(route, rule, target, report);
  } else if (stableRules.length === 0) {
    const names = route.rules.flatMap(({ backends }) => backends.map(({ name }) => name));
    reportNoStableBackend(route, target.service, names, report);
  } else {
    for (const rule of stableRules) checkRuleCanBeSplit(route, rule, target, adapter, report);
  }
};

/** Warns during the rollout about rules that route to stable but are not part of the traffic split. */
const checkRouteDuringRollout = (
  route: WeightedRoute,
  target: Target,
  original: Json | undefined,
  report: ReportFinding,
): void => {
  if (original !== undefined) {
    const { addedRules } = matchSavedWeightsToRouteRules(route, parseSavedRouteWeights(original, route));
    for (const rule of addedRules) {
      const text = `: ${rule.fieldPath} was added during the rollout. Its traffic stays on stable`;
      report('route-changed', aboutRoute(route, text));
    }
  } else if (route.rules.some(hasCanaryBackend)) {
    for (const rule of route.rules) {
      if (!hasStableBackend(rule) || hasCanaryBackend(rule)) continue;
      const text = `: ${rule.fieldPath} has no backend for Service ${target.canaryService}, because the rule was added or edited. Its traffic stays on stable`;
      report('route-changed', aboutRoute(route, text));
    }
  }
};

const isRouteNotFoundError = ({ severity, code }: Finding): boolean =>
  severity === 'error' && code === 'route-not-found';

/** Checks that one of the rollout's routes can be split by weight. */
export const checkWeightedRoute = (
  ref: ObjectRef,
  adapter: RouteAdapter | null,
  cache: ObjectCache,
  target: Target,
  original: Json | undefined,
  report: ReportFinding,
): void => {
  const route = readWeightedRoute(cache, ref, adapter, target);
  if (!route.ok) report(route.problem.findingRule, { where: formatObjectRef(ref), message: route.problem.message });
  if (!route.ok || adapter === null) return;
  if (target.service === null || target.canaryService === null) {
    report('route-needs-service', aboutRoute(route.value, ' needs a Service that selects the stable pods'));
    return;
  }
  checkRouteMetadata(route.value, report);
  const isRolloutStarted = isRouteAnnotatedByThisRollout(route.value, target);
  // If the route kind's own check has explained why no rule routes to the Service, the generic "route not found"
  // finding is dropped as redundant.
  let isExplained = false;
  adapter.check?.(route.value, target, isRolloutStarted, (rule, details) => {
    isExplained ||= isRouteNotFoundError(createFinding(rule, details));
    report(rule, details);
  });
  const reportUnlessExplained: ReportFinding = (rule, details) => {
    if (!isExplained || !isRouteNotFoundError(createFinding(rule, details))) report(rule, details);
  };
  if (isRolloutStarted) checkRouteDuringRollout(route.value, target, original, reportUnlessExplained);
  else checkUserRoute(route.value, target, adapter, reportUnlessExplained);
};
