import type { Finding } from '../../../findings/finding.ts';
import { finding } from '../../../findings/finding.ts';
import { type ObjectCache, refText } from '../../../kube/objects/objects.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { someOf } from '../../../util/nearest.ts';
import type { Json } from '../../../util/units.ts';
import { isClaimed, isShared, leadsElsewhere, objectFindings, routeFinding } from '../findings.ts';
import { type Dialect, type DialectOf, limitsFor, type Route, type Rule } from './dialect.ts';
import { fits, isCoarse, locate, recordOf, recordsIn } from './record.ts';
import { hasStable, ofRole, readRoute } from './rules.ts';

const splitFindings = (route: Route, rule: Rule, target: Target, dialect: Dialect): readonly Finding[] => {
  const limits = limitsFor(dialect, route.object);
  const stable = ofRole(rule, 'stable');
  const others = ofRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  if (stable.every(({ weight }) => weight === 0))
    return [
      routeFinding(
        'route-already-split',
        route,
        `: ${rule.text} has its weights already split: Service ${target.service} has weight 0 in it${others.length === 0 ? '' : `, or none, and its requests go to ${someOf(others.map(({ name }) => name))}`}`,
        'Give the Service that runs the stable version its traffic back first, or name the Deployment that has it.',
      ),
    ];
  if (limits.maxBackends !== null && rule.backends.length + stable.length > limits.maxBackends)
    return [
      routeFinding(
        'route-too-many-backends',
        route,
        `: ${rule.text} has ${rule.backends.length} backends: there is no place for the canary, the limit is ${limits.maxBackends}`,
      ),
    ];
  if (others.length > 0 && isShared(route, target))
    return [
      routeFinding(
        'route-used-by-other-rollout',
        route,
        `: ${rule.text} is shared with other backends while another rollout of this action writes this route`,
        'Start again when the other rollout has ended: both would multiply the weights of this rule.',
      ),
    ];
  const record = recordOf(rule, limits);
  if (!fits(record, limits) && limits.sum !== undefined)
    return [
      routeFinding(
        'route-weights-inexact',
        route,
        `: ${rule.text} splits its requests with ${others.map(({ name }) => name).join(', ')}: its weights have to add up to ${limits.sum.total}, which leaves no exact part for the canary`,
        'Release while stable has all of the rule, or give the canary a rule of its own.',
      ),
    ];
  if (!fits(record, limits))
    return [
      routeFinding(
        'route-weights-inexact',
        route,
        `: ${rule.text} has weights that cannot be split exactly: multiplied by ${record.factor} they exceed ${limits.relative?.largest}`,
        'Use smaller weights in the same proportion.',
      ),
    ];
  if (record.factor === null || record.factor === 1) return [];
  const note = `${rule.text} also leads to ${others.map(({ name }) => name).join(', ') || 'a second port'}: its weights are multiplied by ${record.factor} for the rollout, and put back`;
  const coarse = `${rule.text} can be split by whole percents only: no weight may exceed ${limits.relative?.largest}`;
  return [
    routeFinding('route-weights-scaled', route, `: ${note}`),
    ...(limits.relative?.coarser !== undefined && isCoarse(record)
      ? [routeFinding('route-whole-percents', route, `: ${coarse}`, 'Choose `weights` without tenths.')]
      : []),
  ];
};

const weightOf = (backends: Rule['backends']): number => backends.reduce((sum, { weight }) => sum + weight, 0);

/**
 * Refused at weight 0 too. Whoever ends a rollout knows the canary's entry by its Service alone, and removes it; and the chart
 * that has this one would set it back to 0 in the middle of a step.
 */
const foreignEntry = (route: Route, rule: Rule, { service, canaryService }: Target): Finding => {
  const weight = weightOf(ofRole(rule, 'canary'));
  const split = `has its weights already split: it names Service ${canaryService}`;
  if (weight === 0)
    return routeFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} still names Service ${canaryService}, at weight 0: the rollout would take that entry for its own, and remove it at the end`,
      `Remove the entry of ${canaryService}, also in the chart or file that the route comes from: it has no requests, and the rollout adds its own.`,
    );
  if (ofRole(rule, 'stable').length === 0)
    return routeFinding(
      'route-canary-backend-exists',
      route,
      `: ${rule.text} ${split}, and not Service ${service}`,
      `Remove the entry of ${canaryService}, or the rule, once its users may go to ${service}. Testers get a rule of the rollout's own with \`preview\`.`,
    );
  return routeFinding(
    'route-canary-backend-exists',
    route,
    `: ${rule.text} ${split}, which has ${weight} of its ${weightOf(rule.backends)} parts`,
    `Remove the entry of ${canaryService} once its users may go to ${service}: the rollout adds its own.`,
  );
};

const startFindings = (route: Route, target: Target, dialect: Dialect): readonly Finding[] => {
  const ours = route.rules.filter(hasStable);
  const split = route.rules.filter((rule) => ofRole(rule, 'canary').length > 0);
  if (split.length > 0) return split.map((rule) => foreignEntry(route, rule, target));
  if (ours.length === 0)
    return [
      leadsElsewhere(
        route,
        target.service,
        route.rules.flatMap(({ backends }) => backends.map(({ name }) => name)),
      ),
    ];
  return ours.flatMap((rule) => splitFindings(route, rule, target, dialect));
};

/** During the rollout: rules that lead to stable and that we do not write. */
const laterFindings = (route: Route, target: Target, original: Json | undefined): readonly Finding[] => {
  const warn = (rule: Rule, text: string): Finding => routeFinding('route-changed', route, `: ${rule.text} ${text}`);
  if (original !== undefined) {
    const { added } = locate(route, recordsIn(original, route));
    return added.map((rule) => warn(rule, 'was added during the rollout; its traffic stays with stable'));
  }
  const lacks = (rule: Rule): boolean => hasStable(rule) && ofRole(rule, 'canary').length === 0;
  if (!route.rules.some((rule) => ofRole(rule, 'canary').length > 0)) return [];
  return route.rules
    .filter(lacks)
    .map((rule) =>
      warn(
        rule,
        `has no entry of Service ${target.canaryService}: it was added, or lost it; its traffic stays with stable`,
      ),
    );
};

const isNotFound = ({ severity, code }: Finding): boolean => severity === 'error' && code === 'route-not-found';

/** Whether every route of the target can be worked with. */
export const checkRoutes = (
  dialectOf: DialectOf,
  cache: ObjectCache,
  target: Target,
  original?: Json,
): readonly Finding[] =>
  target.routes.flatMap((ref) => {
    const dialect = dialectOf(ref);
    const route = readRoute(cache, ref, dialect, target);
    if (!route.ok) return [finding(route.problem.rule, refText(ref), route.problem.text)];
    if (dialect === null) return [];
    if (target.service === null || target.canaryService === null)
      return [routeFinding('route-needs-service', route.value, ' needs a Service that selects the stable pods')];
    const claimed = isClaimed(route.value, target);
    const own = dialect.check?.(route.value, target, claimed) ?? [];
    const common = claimed ? laterFindings(route.value, target, original) : startFindings(route.value, target, dialect);
    // A dialect that knows why no rule leads to the Service has said so.
    const isExplained = own.some(isNotFound);
    return [...objectFindings(route.value), ...own, ...common.filter((one) => !(isExplained && isNotFound(one)))];
  });

/** The owned fields, as a reader would look for them. */
export const fieldsIn = (route: Route, dialect: Dialect, target: Target): readonly string[] =>
  route.rules.filter(hasStable).flatMap((rule) => {
    const { factor } = recordOf(rule, limitsFor(dialect, route.object));
    return dialect.fields(rule, target, (factor ?? 1) > 1);
  });
