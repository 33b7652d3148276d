import type { Condition, KubeObject } from '../../sandbox/cluster/objects.ts';
import { type RouteSpec, viewSpec, viewStatus, type WorkloadSpec } from '../../sandbox/cluster/objects.ts';
import { SHOP_STABLE_IMAGE } from '../shop.ts';
import type { ScheduleTrace } from '../trace.ts';
import {
  computeCanaryShare,
  formatElapsedSeconds,
  GATEWAY_ROUTE_KINDS,
  getDeploymentCounts,
  getObjectAtTime,
  getSavedStateAtTime,
  getSnapshotImage,
  getStableUpdateTime,
  isCanaryMirrorFilter,
  listFiredEvents,
  listObjectSnapshots,
  listWeightChanges,
  SHOP_CANARY_NAME,
  schedulesAnyChange,
  type WeightChange,
} from '../trace-queries.ts';
import { findFirstViolation, type Invariant } from './invariant.ts';

const formatSharePercent = (share: number): string => `${Math.round(share * 1000) / 10} %`;
const formatWeightChange = ({ from, to }: WeightChange): string =>
  `the weight went from ${formatSharePercent(from)} to ${formatSharePercent(to)}`;

/** Lists the weight increases that runs made before stable's update, including those of recovery releases. */
const listWeightIncreases = (trace: ScheduleTrace): readonly WeightChange[] =>
  listWeightChanges(trace).filter(
    ({ at, from, to, byHand }) =>
      to > from &&
      !byHand &&
      getSnapshotImage(getObjectAtTime(trace, 'Deployment', 'checkout', at)) === SHOP_STABLE_IMAGE,
  );

const isRouteConfirmed = (route: KubeObject): boolean => {
  // A selector switch has only one step, so there is no earlier weight to confirm.
  if (route.kind === 'Service') return true;
  const { parents = [] } = viewStatus<{ parents: readonly { readonly conditions: readonly Condition[] }[] }>(route);
  const acceptedCondition = parents.flatMap(({ conditions }) => conditions).find(({ type }) => type === 'Accepted');
  return acceptedCondition?.observedGeneration === route.metadata.generation;
};

const weightIsConfirmedFirst: Invariant = {
  description: 'the weight never increases before the router has confirmed the previous one',
  findViolation: (trace) =>
    findFirstViolation(listWeightIncreases(trace), (increase) =>
      increase.afterHand || isRouteConfirmed(increase.before)
        ? null
        : `${formatWeightChange(increase)} before the previous one was confirmed`,
    ),
};

const weightIsHeldForInterval: Invariant = {
  description: 'the weight never increases before the previous one was held for its interval',
  findViolation: (trace) => {
    if (listFiredEvents(trace, 'command').some(({ action }) => action.word === 'promote')) return null;
    const { intervalMs } = trace.schedule.shape;
    const changes = listWeightChanges(trace);
    return findFirstViolation(listWeightIncreases(trace), (increase) => {
      const since = changes.findLast(({ at }) => at < increase.at)?.at ?? 0;
      const isFirst = increase.from === 0 || trace.recoveryRuns.some(({ startedAt }) => increase.at >= startedAt);
      return isFirst || increase.at - since >= intervalMs
        ? null
        : `${formatWeightChange(increase)} after ${formatElapsedSeconds(increase.at - since)}`;
    });
  },
};

const weightIsSavedFirst: Invariant = {
  description: 'a weight is saved in the rollout state before it is written to the route',
  findViolation: (trace) =>
    findFirstViolation(listWeightIncreases(trace), (increase) => {
      const saved = (getSavedStateAtTime(trace, increase.at)?.traffic.desired.canary ?? 0) / 10_000;
      return saved + 0.001 >= increase.to
        ? null
        : `${formatWeightChange(increase)}, but the saved state had ${formatSharePercent(saved)}`;
    }),
};

const podsAreReadyFirst: Invariant = {
  description: 'the canary has enough ready pods before its weight increases',
  findViolation: (trace) => {
    if (
      schedulesAnyChange(
        trace.schedule,
        'canary deleted',
        'canary pod dies',
        'canary evicted',
        'stable scaled',
        'stable shrunk',
      )
    )
      return null;
    return findFirstViolation(listWeightIncreases(trace), (increase) => {
      const { readyReplicas = 0 } = getDeploymentCounts(
        getObjectAtTime(trace, 'Deployment', SHOP_CANARY_NAME, increase.at),
      );
      const needed = Math.ceil(increase.to * 3 - 0.001);
      return readyReplicas >= needed
        ? null
        : `${formatWeightChange(increase)} with ${readyReplicas} of ${needed} pods ready`;
    });
  },
};

const ROLLBACK_KEY_PREFIX = 'canary-rollout.github.io/way-back-';

const rollbackIsClosedBeforeUpdate: Invariant = {
  description: 'every rollback fencing token is removed before stable is updated',
  findViolation: (trace) => {
    const at = getStableUpdateTime(trace);
    if (!Number.isFinite(at)) return null;
    const fencedObjects = [
      ...GATEWAY_ROUTE_KINDS.map((kind) => [kind, 'checkout']),
      ['Service', SHOP_CANARY_NAME],
      ['Service', 'checkout'],
      ['Deployment', 'checkout'],
    ] as const;
    return findFirstViolation(fencedObjects, ([kind = '', name = '']) => {
      const { labels, annotations } = getObjectAtTime(trace, kind, name, at)?.metadata ?? {};
      const isOpen = Object.keys({ ...labels, ...annotations }).some((key) => key.startsWith(ROLLBACK_KEY_PREFIX));
      return isOpen ? `${kind} ${name} still had its token` : null;
    });
  },
};

const stableIsReadyBeforeTraffic: Invariant = {
  description: 'after the point of no return, stable gets traffic only when it is ready with the new version',
  findViolation: (trace) => {
    const { schedule, recoveryRuns } = trace;
    if (
      schedulesAnyChange(
        schedule,
        'canary deleted',
        'canary pod dies',
        'canary evicted',
        'stable restarted',
        'template edited',
        'stable scaled',
        'stable shrunk',
      )
    )
      return null;
    const since = getStableUpdateTime(trace);
    const until = recoveryRuns[0]?.startedAt ?? Number.POSITIVE_INFINITY;
    const decreases = listWeightChanges(trace).filter(
      ({ at, from, to, byHand }) => at > since && at < until && to < from && !byHand,
    );
    return findFirstViolation(decreases, (change) => {
      const stable = getObjectAtTime(trace, 'Deployment', 'checkout', change.at);
      const { replicas, updatedReplicas, readyReplicas, observedGeneration } = getDeploymentCounts(stable);
      const isReady =
        observedGeneration === stable?.metadata.generation &&
        replicas === updatedReplicas &&
        readyReplicas === replicas;
      return isReady
        ? null
        : `${formatWeightChange(change)} with ${updatedReplicas} of ${replicas} updated, ${readyReplicas} ready`;
    });
  },
};

/**
 * Serialises the parts of a route that a rollout must not change: everything but the first rule's backends and canary
 * mirrors.
 */
const serialiseUnmanagedRouteFields = (route: KubeObject): string => {
  const { rules = [], ...rest } = viewSpec<RouteSpec>(route);
  // Skips the rules that `sticky` adds, which match on its cookie.
  const [firstRule, ...others] = rules.filter(({ matches }) => !JSON.stringify(matches ?? []).includes('"Cookie"'));
  const filters = firstRule?.filters?.filter((filter) => !isCanaryMirrorFilter(filter));
  return JSON.stringify([rest, { ...firstRule, filters, backendRefs: [] }, others]);
};

/** Serialises stable's Deployment without the fields that a release or a scheduled event may change. */
const serialiseUnmanagedDeploymentFields = (deployment: KubeObject): string => {
  const { template, replicas: _scaled, paused: _paused, ...rest } = viewSpec<WorkloadSpec>(deployment);
  const { metadata: _edited, spec } = template;
  return JSON.stringify([
    rest,
    { ...spec, containers: spec.containers.map(({ image: _image, ...otherFields }) => otherFields) },
  ]);
};

const serialiseUnmanagedServiceFields = ({ schedule }: ScheduleTrace, { spec }: KubeObject): string =>
  schedule.shape.route === 'selector'
    ? JSON.stringify(spec).replace(SHOP_CANARY_NAME, 'checkout')
    : JSON.stringify(spec);

const unmanagedFieldsAreKept: Invariant = {
  description: 'fields that the rollout does not manage never change',
  findViolation: (trace) => {
    const parts = [
      ...GATEWAY_ROUTE_KINDS.map((kind) => [kind, 'checkout', serialiseUnmanagedRouteFields] as const),
      ['Deployment', 'checkout', serialiseUnmanagedDeploymentFields] as const,
      ['Service', 'checkout', (service: KubeObject) => serialiseUnmanagedServiceFields(trace, service)] as const,
      ['Service', 'assets', ({ spec }: KubeObject) => JSON.stringify(spec)] as const,
    ];
    return findFirstViolation(parts, ([kind, name, serialise]) => {
      const snapshots = listObjectSnapshots(trace, kind, name);
      const original = snapshots[0]?.object == null ? '' : serialise(snapshots[0].object);
      const changed = snapshots.find(({ object }) => object === null || serialise(object) !== original);
      return changed === undefined
        ? null
        : `${kind} ${name} became ${changed.object === null ? 'nothing' : serialise(changed.object)}`;
    });
  },
};

const routeIsRestored: Invariant = {
  description: 'the route is restored at the end',
  findViolation: (trace) => {
    if (computeCanaryShare(listObjectSnapshots(trace, 'Service', 'checkout').at(-1)?.object ?? null) > 0)
      return 'the Service still selects the canary';
    if (schedulesAnyChange(trace.schedule, 'weights edited', 'entry removed')) return null;
    return findFirstViolation(GATEWAY_ROUTE_KINDS, (kind) => {
      const snapshots = listObjectSnapshots(trace, kind, 'checkout');
      const serialiseFirstRule = ({ object }: { readonly object: KubeObject | null }): string =>
        JSON.stringify(object === null ? null : viewSpec<RouteSpec>(object).rules?.[0]);
      const [firstSnapshot, lastSnapshot] = [snapshots[0], snapshots.at(-1)];
      if (firstSnapshot === undefined || lastSnapshot === undefined) return null;
      return serialiseFirstRule(firstSnapshot) === serialiseFirstRule(lastSnapshot)
        ? null
        : `the route's first rule is ${serialiseFirstRule(lastSnapshot)}, not ${serialiseFirstRule(firstSnapshot)}`;
    });
  },
};

export const WEIGHT_INVARIANTS: readonly Invariant[] = [
  weightIsConfirmedFirst,
  weightIsHeldForInterval,
  weightIsSavedFirst,
  podsAreReadyFirst,
  rollbackIsClosedBeforeUpdate,
  stableIsReadyBeforeTraffic,
  unmanagedFieldsAreKept,
  routeIsRestored,
];
