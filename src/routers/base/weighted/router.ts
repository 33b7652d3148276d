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

const splitFindings = (route: Route, rule: Rule, target: Target, dialect: Dialect): readonly Finding[] => {
  const limits = limitsFor(dialect, route.object);
  const stable = ofRole(rule, 'stable');
  const others = ofRole(rule, 'foreign').filter(({ weight }) => weight > 0);
  if (stable.every(({ weight }) => weight === 0))
    return [
      routeFinding(
        'route-already-split',
        route,
        `: ${rule.text} sends no traffic to Service ${target.service}, which has weight 0${others.length === 0 ? '' : ` or no weight. Its requests go to ${someOf(others.map(({ name }) => name))}`}`,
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
  if (others.length > 0 && isShared(route, target))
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
        `: ${rule.text} shares traffic with ${others.map(({ name }) => name).join(', ')}. Its weights must add up to ${limits.sum.total}, so the canary weight cannot be set exactly`,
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
  const note = `${rule.text} also routes to ${others.map(({ name }) => name).join(', ') || 'a second port'}. Its weights are multiplied by ${record.factor} during the rollout and restored afterwards`;
  const coarse = `${rule.text} supports only whole percentages because the maximum weight is ${limits.relative?.largest}`;
  return [
    routeFinding('route-weights-scaled', route, `: ${note}`),
    ...(limits.relative?.coarser !== undefined && isCoarse(record)
      ? [routeFinding('route-whole-percents', route, `: ${coarse}`, 'Use whole numbers in `weights`.')]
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
  const split = `already routes to Service ${canaryService}`;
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
      `: ${rule.text} ${split} instead of Service ${service}`,
      `Remove the backend ${canaryService}, or the rule, once its traffic can go to ${service}. Use \`preview\` to route testers to the canary.`,
    );
  return routeFinding(
    'route-canary-backend-exists',
    route,
    `: ${rule.text} ${split}, with weight ${weight} of ${weightOf(rule.backends)}`,
    `Remove the backend ${canaryService} once its traffic can go to ${service}. The rollout adds its own.`,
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
    return added.map((rule) => warn(rule, 'was added during the rollout. Its traffic stays on stable'));
  }
  const lacks = (rule: Rule): boolean => hasStable(rule) && ofRole(rule, 'canary').length === 0;
  if (!route.rules.some((rule) => ofRole(rule, 'canary').length > 0)) return [];
  return route.rules
    .filter(lacks)
    .map((rule) =>
      warn(
        rule,
        `has no backend for Service ${target.canaryService}, because the rule was added or edited. Its traffic stays on stable`,
      ),
    );
};

const isNotFound = ({ severity, code }: Finding): boolean => severity === 'error' && code === 'route-not-found';

/** Whether every route of the target can be worked with. */
const checkRoutes = (dialectOf: DialectOf, cache: ObjectCache, target: Target, original?: Json): readonly Finding[] =>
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
const fieldsIn = (route: Route, dialect: Dialect, target: Target): readonly string[] =>
  route.rules.filter(hasStable).flatMap((rule) => {
    const { factor } = recordOf(rule, limitsFor(dialect, route.object));
    return dialect.fields(rule, target, (factor ?? 1) > 1);
  });

/** The `Sides` for reading a route outside a rollout. */
export const sidesOf = ({ namespace, name, subsets }: StableService): Sides => ({
  namespace,
  service: name,
  canaryService: null,
  companions: [],
  ...(subsets && { subsets }),
});

/** The weights that a plan would be made of count here too; what cannot be split for its form leads to what it names. */
export const leadsBy = (
  dialect: Pick<Dialect, 'rules' | 'leads'>,
  object: KubeObject,
  service: StableService,
): boolean => {
  const sides = sidesOf(service);
  const rules = dialect.rules(object, sides);
  const isUsed = rules.ok && rules.value.some((rule) => ofRole(rule, 'stable').some(({ weight }) => weight > 0));
  const past = dialect.leads?.(object, sides) ?? null;
  return isUsed || (past ?? (!rules.ok && namesService(object, service)));
};

const leadsToWith =
  (dialectOf: DialectOf, unsplit: readonly Unsplit[]): TrafficRouter['leadsTo'] =>
  (object, service) => {
    const other = unsplit.find(({ kind }) => isOfKind(object, kind));
    const dialect = dialectOf(object);
    if (other !== undefined) return other.leads(object, service);
    return dialect === null || dialect.isOf?.(object) === false ? null : leadsBy(dialect, object, service);
  };

/** Defines a router whose routes hold the weights. */
export interface WeightedRouter {
  readonly name: string;
  readonly title: string;
  /** One a kind. */
  readonly dialects: readonly Dialect[];
  readonly unsplit?: readonly Unsplit[];
  readonly rung: Capabilities['rung'];
  readonly settleMs: Capabilities['settleMs'];
  readonly settleOf?: (routes: readonly Route[]) => number;
  readonly writes: TrafficRouter['writes'];
  /** RBAC permissions besides those on its kinds. */
  readonly permissions?: readonly Permission[];
  /** Other objects that `checkRelated` needs. Each poll reads them too, so they are few. */
  readonly reads?: (target: Target) => readonly ReadRef[];
  /** Findings that need more than the route itself: before the first write, and during the rollout. */
  readonly checkRelated?: (cache: ObjectCache, target: Target) => readonly Finding[];
}

const capabilitiesOf = ({ dialects, rung, settleMs }: WeightedRouter): Capabilities => ({
  unit: 'requests',
  granularity: Math.max(...dialects.map(({ limits }) => 10_000 / partsOf(limits))),
  rung,
  settleMs,
  zeroWeightEntry: dialects.every(({ zeroWeightEntry }) => zeroWeightEntry),
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
});

interface Opened {
  readonly dialect: Dialect;
  readonly route: Route;
}

const openAll = (dialectOf: DialectOf, cache: ObjectCache, target: Target): Result<readonly Opened[], string> => {
  const opened: Opened[] = [];
  for (const ref of target.routes) {
    const dialect = dialectOf(ref);
    const route = readRoute(cache, ref, dialect, target);
    if (!route.ok) return problem(route.problem.text);
    if (dialect !== null) opened.push({ dialect, route: route.value });
  }
  return ok(opened);
};

/** The routes that can be parsed. Rollback and restore are best effort for each. */
const readable = (dialectOf: DialectOf, cache: ObjectCache, target: Target): readonly Opened[] =>
  target.routes.flatMap((ref) => {
    const dialect = dialectOf(ref);
    const route = readRoute(cache, ref, dialect, target);
    return route.ok && dialect !== null ? [{ dialect, route: route.value }] : [];
  });

const unsupported = ({ canary, cohort, mirror }: Traffic, dialects: readonly Dialect[]): string | null => {
  if (cohort !== null || mirror > 0) return 'header routing, cookie routing and mirroring cannot be set as weights';
  return dialects.every(({ limits }) => isExpressible(canary, limits))
    ? null
    : `a weight of ${canary / 100}% is not supported`;
};

const changesFor = (
  { dialect, route }: Opened,
  target: Target,
  canary: BasisPoints,
  original: Json,
): Result<readonly RuleChange[], string> => {
  const records = recordsIn(original, route);
  const { ours, strange } = locate(route, records);
  const [copied] = strange;
  if (records.length === 0) return problem('its original weights are unknown');
  if (copied !== undefined)
    return problem(`${copied.text} was added with a backend for Service ${target.canaryService}`);
  const changes: RuleChange[] = [];
  for (const { record, rule } of ours) {
    if (rule === null) return problem(`the rule originally at ${record.text} was removed`);
    const change = changeFor(route, rule, record, { dialect, sides: target, canary });
    if (!change.ok) return change;
    changes.push(change.value);
  }
  return ok(changes);
};

const candidatesOf =
  (dialectOf: DialectOf): TrafficRouter['candidates'] =>
  (objects, service) =>
    objects.flatMap((object): readonly ObjectRef[] => {
      const dialect = dialectOf(object);
      if (dialect === null || dialect.isOf?.(object) === false) return [];
      const rules = dialect.rules(object, sidesOf(service));
      const leads = rules.ok && rules.value.some(hasStable);
      return leads ? [refIn(object, dialect.kind, service.namespace)] : [];
    });

const verifyWith =
  (dialectOf: DialectOf, rung: WeightedRouter['rung']): TrafficRouter['verify'] =>
  (cache, target, want, original) => {
    const routes = openAll(dialectOf, cache, target);
    if (!routes.ok) return { kind: 'pending', waitingFor: routes.problem };
    const share = currentShare(routes.value, target, original);
    if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
    if (share.value !== want.canary)
      return {
        kind: 'pending',
        waitingFor: `the canary weight to reach ${formatWeight(want.canary)} (currently ${formatWeight(share.value)})`,
      };
    const verdicts = routes.value.flatMap(({ dialect, route }) => dialect.status?.(route) ?? []);
    return leastSure(verdicts) ?? { kind: 'reached', rung };
  };

const planWith =
  (dialectOf: DialectOf, dialects: readonly Dialect[]): TrafficRouter['plan'] =>
  (cache, target, want, guard, original) => {
    const wrong = unsupported(want, dialects);
    const routes = openAll(dialectOf, cache, target);
    if (wrong !== null) return problem(wrong);
    if (!routes.ok) return routes;
    const requests = [];
    for (const opened of routes.value) {
      const { dialect, route } = opened;
      const changes = changesFor(opened, target, want.canary, original);
      if (!changes.ok) return problem(`${refText(route.ref)}: ${changes.problem}`);
      requests.push(...forwardPatch(route, dialect, target, guard.holder, changes.value));
    }
    return ok(requests);
  };

const restoreWith =
  (dialectOf: DialectOf): TrafficRouter['restore'] =>
  (cache, target, original, guard) =>
    readable(dialectOf, cache, target).flatMap(({ dialect, route }) => {
      const { ours, strange } = locate(route, recordsIn(original, route));
      const rules = [...ours, ...strange.map((rule) => ({ record: null, rule }))];
      const changes = rules.flatMap(({ record, rule }) =>
        rule === null ? [] : [restoreFor(route, rule, record, { dialect, sides: target })],
      );
      return forwardPatch(route, dialect, target, guard.holder, changes);
    });

/** A router for objects that hold the weights of their backends, by the dialects of its kinds. */
export const weightedRouter = (definition: WeightedRouter): TrafficRouter => {
  const { name, title, dialects, unsplit = [], rung, writes, settleOf } = definition;
  const kinds = dialects.map(({ kind }) => kind);
  const dialectOf: DialectOf = (route) =>
    dialects.find(({ kind }) => kind.kind === route.kind && groupOf(kind) === groupOf(route)) ?? null;
  return {
    name,
    title,
    kinds,
    unsplit: unsplit.map(({ kind }) => kind),
    writes,
    abilities: capabilitiesOf(definition),
    permissions: [...kindPermissions(kinds), ...(definition.permissions ?? [])],
    candidates: candidatesOf(dialectOf),
    leadsTo: leadsToWith(dialectOf, unsplit),
    reads: (target) => [...target.routes, ...(definition.reads?.(target) ?? [])],
    check: (cache, target, original) => [
      ...checkRoutes(dialectOf, cache, target, original),
      ...(definition.checkRelated?.(cache, target) ?? []),
    ],
    original: (cache, target) =>
      Object.fromEntries(
        target.routes.map((ref) => {
          const dialect = dialectOf(ref);
          const route = readRoute(cache, ref, dialect, target);
          return [
            refKey(ref),
            route.ok && dialect !== null ? recordsOf(route.value, limitsFor(dialect, route.value.object)) : [],
          ];
        }),
      ),
    current: (cache, target, original) => {
      const routes = openAll(dialectOf, cache, target);
      const share = routes.ok ? currentShare(routes.value, target, original) : routes;
      return share.ok ? ok(weightOnly(share.value)) : share;
    },
    plan: planWith(dialectOf, dialects),
    wayBack: (cache, target, guard) =>
      readable(dialectOf, cache, target).flatMap(({ dialect, route }) => {
        const changes = route.rules.map((rule) => returnFor(route, rule, { dialect, sides: target }));
        return backwardPatch(route, dialect, guard.wayBack, changes, true);
      }),
    returns: (cache, target, guard) =>
      readable(dialectOf, cache, target).flatMap(({ dialect, route: now }) => {
        const route = dialect.zeroWeightEntry ? now : entered(now, dialect, target, guard.holder);
        const changes = route.rules.map((rule) => returnFor(route, rule, { dialect, sides: target, set: fixWeight }));
        return backwardPatch(route, dialect, guard.wayBack, changes, false);
      }),
    restore: restoreWith(dialectOf),
    unread: (cache, target) =>
      target.routes.filter((ref) => {
        const object = objectIn(cache, ref);
        return object !== null && namesCanary(object, target) && !readRoute(cache, ref, dialectOf(ref), target).ok;
      }),
    verify: verifyWith(dialectOf, rung),
    ...(settleOf === undefined
      ? {}
      : { settleMs: (cache, target) => settleOf(readable(dialectOf, cache, target).map(({ route }) => route)) }),
    fields: (cache, target) =>
      Object.fromEntries(
        readable(dialectOf, cache, target).map(({ dialect, route }) => [
          refKey(route.ref),
          fieldsIn(route, dialect, target),
        ]),
      ),
  };
};
