import type { Finding } from '../../../findings/finding.ts';
import { MANAGED_BY, MANAGER, unmakeRequest } from '../../../kube/objects/managed.ts';
import {
  groupOf,
  type KubeObject,
  type ObjectCache,
  type ObjectRef,
  type Permission,
  refKey,
  refText,
} from '../../../kube/objects/objects.ts';
import { namesService } from '../../../kube/objects/service-host.ts';
import type { TrafficRouter } from '../../../ports/traffic-router.ts';
import type { Target } from '../../../rollout/model/plan.ts';
import { type Capabilities, type Traffic, weightOnly } from '../../../rollout/model/traffic.ts';
import { formatWeight } from '../../../util/format.ts';
import { type BasisPoints, type Json, ok, problem, type Result } from '../../../util/units.ts';
import { isClaimed, leadsElsewhere, objectFindings, routeFinding } from '../findings.ts';
import { isOfKind, kindPermissions, refIn, type Unsplit } from '../kinds.ts';
import {
  addedPlaces,
  backward,
  foreignEdit,
  forward,
  madeRefsOf,
  mainOf,
  named,
  otherReader,
  ownPairs,
  type Pair,
  pairsIn,
  recordOf,
  shareOf,
  siblingsRef,
} from './copies.ts';
import type { Named, SiblingDialect } from './dialect.ts';

/** Downgrades pre-flight errors that appeared during the rollout to warnings. */
export const cameLater = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map((finding) => ({ ...finding, rule: 'route-changed', severity: 'warning', code: 'route-changed' }));

const checkRouteBeforeRollout = (
  pair: Pair & { readonly main: NonNullable<Pair['main']> },
  target: Named,
  adapter: SiblingDialect,
): readonly Finding[] => {
  const locations = adapter.places(pair.main, target.namespace, target.service);
  if (!locations.ok) return [routeFinding('route-unreadable', pair, `: ${locations.problem}`)];
  return locations.value.length > 0 ? [] : [leadsElsewhere(pair, target.service, adapter.backends(pair.main))];
};

const checkRouteDuringRollout = (
  pair: Pair,
  target: Named,
  adapter: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] =>
  (original === undefined ? [] : addedPlaces(pair, target, adapter, original)).map(({ text }) =>
    routeFinding(
      'route-changed',
      pair,
      `: ${text} was added during the rollout and is not in ${refText(pair.madeRef)}; its traffic may stay on stable`,
    ),
  );

/** Checks that each of the rollout's routes can be split with a canary copy. */
const checkSiblingRoutes = (
  cache: ObjectCache,
  target: Target,
  adapter: SiblingDialect,
  original: Json | undefined,
): readonly Finding[] => {
  const targetWithServices = named(target);
  if (targetWithServices === null)
    return target.routes.map((ref) =>
      routeFinding('route-needs-service', { ref }, ' needs a Service that selects the stable pods'),
    );
  return pairsIn(cache, target, adapter).flatMap((pair) => {
    const { ref, main: userRoute } = pair;
    if (userRoute === null) return [routeFinding('route-missing', pair, ' does not exist')];
    const isRolloutStarted = isClaimed({ object: userRoute }, target);
    return [
      ...objectFindings({ ref, object: userRoute }),
      ...adapter.check(mainOf(cache, ref, userRoute), targetWithServices, isRolloutStarted),
      ...(isRolloutStarted
        ? checkRouteDuringRollout(pair, targetWithServices, adapter, original)
        : checkRouteBeforeRollout({ ...pair, main: userRoute }, targetWithServices, adapter)),
    ];
  });
};

/** Defines a router whose weight is in a second object of the route's kind. */
export interface SiblingRouter {
  readonly name: string;
  readonly title: string;
  readonly dialect: SiblingDialect;
  readonly unsplit?: readonly Unsplit[];
  readonly settleMs: Capabilities['settleMs'];
  readonly writes: TrafficRouter['writes'];
}

const listSiblingRouterPermissions = ({ kind, readsSiblings }: SiblingDialect): readonly Permission[] => [
  ...kindPermissions([kind]),
  {
    group: groupOf(kind),
    resource: kind.plural,
    verbs: [...(readsSiblings ? ['list'] : []), 'create', 'delete'],
    why: `create and delete the canary ${kind.kind}`,
  },
];

const buildSiblingRouterCapabilities = ({ dialect: adapter, settleMs }: SiblingRouter): Capabilities => ({
  unit: 'requests',
  granularity: 10_000 / adapter.parts,
  // The status of these kinds does not confirm that the data plane has applied a weight.
  rung: 'V0',
  settleMs,
  zeroWeightEntry: true,
  allTraffic: true,
  header: false,
  cookie: false,
  mirror: false,
});

const createRouteAutoDetector =
  (adapter: SiblingDialect): TrafficRouter['candidates'] =>
  (objects, { namespace, name }) =>
    objects
      .filter((object) => isDetectableRouteToService(object, adapter, namespace, name))
      .map((object) => refIn(object, adapter.kind, namespace));

const createRoutesToServicePredicate =
  (adapter: SiblingDialect, unsplit: readonly Unsplit[]): TrafficRouter['leadsTo'] =>
  (object, service) => {
    const unsplittable = unsplit.find(({ kind }) => isOfKind(object, kind));
    if (unsplittable !== undefined) return unsplittable.leads(object, service);
    if (!isOfKind(object, adapter.kind)) return null;
    const routesToService = adapter.leads(object, service);
    if (routesToService !== null || adapter.isOf?.(object) === false) return routesToService;
    const locations = adapter.places(object, service.namespace, service.name);
    return locations.ok ? locations.value.length > 0 : namesService(object, service);
  };

const isDetectableRouteToService = (
  object: KubeObject,
  adapter: SiblingDialect,
  namespace: string,
  service: string,
): boolean => {
  if (
    !isOfKind(object, adapter.kind) ||
    object.metadata.labels?.[MANAGED_BY] === MANAGER ||
    adapter.isOf?.(object) === false
  )
    return false;
  const locations = adapter.places(object, namespace, service);
  return locations.ok && locations.value.length > 0;
};

const describeUnsupportedTraffic = ({ canary, cohort, mirror }: Traffic, { parts }: SiblingDialect): string | null => {
  if (cohort !== null || mirror > 0) return 'header routing, cookie routing and mirroring cannot be set as weights';
  const isWhole = Number.isInteger((canary * parts) / 10_000) && canary >= 0 && canary <= 10_000;
  return isWhole ? null : `a weight of ${canary / 100}% is not supported`;
};

const NO_SERVICE_REASON = 'it needs a Service that selects the stable pods';

/** Reads the canary weight that all copies share. Fails with a message that names two copies if they disagree. */
const readCommonCanaryWeight = (pairs: readonly Pair[], adapter: SiblingDialect): Result<BasisPoints, string> => {
  let first: { readonly share: BasisPoints; readonly where: string } | null = null;
  for (const pair of pairs) {
    const share = shareOf(pair, adapter);
    if (!share.ok) return share;
    const where = refText(pair.madeRef);
    if (first !== null && first.share !== share.value)
      return problem(
        `${first.where} gives the canary ${formatWeight(first.share)}, ${where} ${formatWeight(share.value)}`,
      );
    first ??= { share: share.value, where };
  }
  return first === null ? problem('there is no route') : ok(first.share);
};

const createCurrentWeightReader =
  (adapter: SiblingDialect): TrafficRouter['current'] =>
  (cache, target, original) => {
    const targetWithServices = named(target);
    if (targetWithServices === null) return problem(NO_SERVICE_REASON);
    const pairs = pairsIn(cache, target, adapter);
    for (const pair of pairs) {
      const edit = foreignEdit(pair, targetWithServices, adapter, original);
      if (edit !== null) return problem(edit);
    }
    const share = readCommonCanaryWeight(pairs, adapter);
    return share.ok ? ok(weightOnly(share.value)) : share;
  };

const createWeightChangePlanner =
  (adapter: SiblingDialect): TrafficRouter['plan'] =>
  (cache, target, desiredTraffic, guard, original) => {
    const targetWithServices = named(target);
    const unsupportedReason =
      targetWithServices === null ? NO_SERVICE_REASON : describeUnsupportedTraffic(desiredTraffic, adapter);
    if (targetWithServices === null || unsupportedReason !== null)
      return problem(unsupportedReason ?? NO_SERVICE_REASON);
    const requests = [];
    for (const pair of pairsIn(cache, target, adapter)) {
      // Outside edits are ignored at weight 0, because the canary then gets no traffic whatever the routes contain.
      const edit = desiredTraffic.canary === 0 ? null : foreignEdit(pair, targetWithServices, adapter, original);
      if (edit !== null) return problem(edit);
      const pairRequests = forward(pair, targetWithServices, adapter, desiredTraffic.canary, guard);
      if (!pairRequests.ok) return pairRequests;
      requests.push(...pairRequests.value);
    }
    return ok(requests);
  };

const createWeightVerifier =
  (adapter: SiblingDialect): TrafficRouter['verify'] =>
  (cache, target, desiredTraffic) => {
    const pairs = pairsIn(cache, target, adapter);
    const share = readCommonCanaryWeight(pairs, adapter);
    const controllerMismatch = pairs.map((pair) => otherReader(pair, adapter)).find((mismatch) => mismatch !== null);
    if (controllerMismatch != null) return { kind: 'refused', code: 'route-changed', reason: controllerMismatch };
    if (!share.ok) return { kind: 'pending', waitingFor: share.problem };
    return share.value === desiredTraffic.canary
      ? { kind: 'reached', rung: 'V0' }
      : {
          kind: 'pending',
          waitingFor: `the canary weight to reach ${formatWeight(desiredTraffic.canary)} (currently ${formatWeight(share.value)})`,
        };
  };

const createOriginalRouteRecorder =
  (adapter: SiblingDialect): TrafficRouter['original'] =>
  (cache, target) =>
    Object.fromEntries(
      pairsIn(cache, target, adapter).map(({ ref, main: userRoute }) => {
        const locations = userRoute === null ? null : adapter.places(userRoute, target.namespace, target.service ?? '');
        return [refKey(ref), recordOf(locations?.ok === true ? locations.value : [])];
      }),
    );

/**
 * Creates a router that leaves the user's route unchanged. It adds a copy that routes to the canary and holds the
 * weight, and deletes the copy at the end.
 */
export const siblingRouter = (definition: SiblingRouter): TrafficRouter => {
  const { name, title, dialect: adapter, unsplit = [], writes } = definition;
  const listCopyRefs = (target: Target): readonly ObjectRef[] => madeRefsOf(target, adapter);
  return {
    name,
    title,
    kinds: [adapter.kind],
    unsplit: unsplit.map(({ kind }) => kind),
    writes,
    abilities: buildSiblingRouterCapabilities(definition),
    permissions: listSiblingRouterPermissions(adapter),
    creates: listCopyRefs,
    candidates: createRouteAutoDetector(adapter),
    leadsTo: createRoutesToServicePredicate(adapter, unsplit),
    reads: (target) => [
      ...target.routes,
      ...listCopyRefs(target),
      ...(adapter.readsSiblings ? target.routes.slice(0, 1).map(siblingsRef) : []),
    ],
    check: (cache, target, original) => checkSiblingRoutes(cache, target, adapter, original),
    original: createOriginalRouteRecorder(adapter),
    current: createCurrentWeightReader(adapter),
    plan: createWeightChangePlanner(adapter),
    wayBack: (cache, target, guard) =>
      ownPairs(cache, target, adapter, guard)
        .filter(({ made: copy }) => adapter.read(copy) !== 0)
        .map((pair) => backward(pair, adapter, guard)),
    returns: (cache, target, guard) =>
      ownPairs(cache, target, adapter, guard).map((pair) => backward(pair, adapter, guard)),
    restore: (cache, target, _original, guard) =>
      listCopyRefs(target).flatMap((ref) => unmakeRequest(cache, ref, guard) ?? []),
    verify: createWeightVerifier(adapter),
    fields: (_cache, target) => Object.fromEntries(listCopyRefs(target).map((ref) => [refKey(ref), [adapter.field]])),
  };
};
