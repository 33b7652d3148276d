// Queries that the invariants run against a trace.
import type { BackendRef, KubeObject, RouteSpec, ServiceSpec, WorkloadSpec } from '../sandbox/cluster/objects.ts';
import { viewSpec, viewStatus } from '../sandbox/cluster/objects.ts';
import { parseSavedRolloutView, type SavedRolloutView } from './journal.ts';
import { type EventAction, type ExternalChange, listScheduledActions, type Schedule } from './schedule.ts';
import { SHOP_STABLE_IMAGE } from './shop.ts';
import type { FiredEvent, ObjectSnapshot, RunRecord, ScheduleTrace } from './trace.ts';

export const SHOP_CANARY_NAME = 'checkout-canary';

export const listObjectSnapshots = (
  { versions }: ScheduleTrace,
  kind: string,
  name: string,
): readonly ObjectSnapshot[] => versions.filter((version) => version.kind === kind && version.name === name);

/** Returns the object as it was at this time, or null if it did not exist. */
export const getObjectAtTime = (trace: ScheduleTrace, kind: string, name: string, at: number): KubeObject | null =>
  listObjectSnapshots(trace, kind, name).findLast((version) => version.at <= at)?.object ?? null;

export const GATEWAY_ROUTE_KINDS = ['HTTPRoute', 'GRPCRoute'];

const getBackendWeight = ({ weight = 1 }: BackendRef): number => weight;

/** Returns the canary's share, from 0 to 1, of a route's first rule or of a Service's selector. */
export const computeCanaryShare = (route: KubeObject | null): number => {
  if (route?.kind === 'Service') return Number(viewSpec<ServiceSpec>(route).selector?.['app'] === SHOP_CANARY_NAME);
  const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
  const total = entries.reduce((sum, entry) => sum + getBackendWeight(entry), 0);
  const canaryWeight = entries
    .filter(({ name }) => name === SHOP_CANARY_NAME)
    .reduce((sum, entry) => sum + getBackendWeight(entry), 0);
  return total === 0 ? 0 : canaryWeight / total;
};

export const hasCanaryBackendAtTime = (trace: ScheduleTrace, at: number): boolean =>
  GATEWAY_ROUTE_KINDS.some((kind) => {
    const route = getObjectAtTime(trace, kind, 'checkout', at);
    const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
    return entries.some(({ name }) => name === SHOP_CANARY_NAME);
  });

/** True if a route filter mirrors requests to the canary. */
export const isCanaryMirrorFilter = (filter: object): boolean =>
  JSON.stringify(filter).includes(`"${SHOP_CANARY_NAME}"`);

/** A change of the canary's share of the traffic. */
export interface WeightChange {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly before: KubeObject;
  readonly byHand: boolean;
  /** True if the previous version of the route was a manual edit. */
  readonly afterHand: boolean;
}

export const listWeightChanges = (trace: ScheduleTrace): readonly WeightChange[] => {
  const kinds = trace.schedule.shape.route === 'selector' ? ['Service'] : GATEWAY_ROUTE_KINDS;
  const routes = trace.versions.filter(({ kind, name }) => kinds.includes(kind) && name === 'checkout');
  return routes.flatMap(({ at, object, byHand }, index) => {
    const last = routes[index - 1];
    const before = last?.object ?? null;
    const [from, to] = [computeCanaryShare(before), computeCanaryShare(object)];
    const afterHand = last?.byHand === true;
    return before === null || from === to ? [] : [{ at, from, to, before, byHand, afterHand }];
  });
};

export const getCanaryShareAtTime = (trace: ScheduleTrace, at: number): number =>
  listWeightChanges(trace).findLast((change) => change.at <= at)?.to ?? 0;

export const getSavedStateAtTime = (trace: ScheduleTrace, at: number): SavedRolloutView | null => {
  const version = listObjectSnapshots(trace, 'ConfigMap', 'canary-rollout-checkout').findLast(
    (snapshot) => snapshot.at <= at,
  );
  return version === undefined ? null : parseSavedRolloutView(version);
};

export const getSnapshotImage = (deployment: KubeObject | null): string =>
  deployment === null ? '' : (viewSpec<WorkloadSpec>(deployment).template.spec.containers[0]?.image ?? '');

/**
 * Returns the time at which stable's image first changed, which is the point of no return. Returns Infinity if it never
 * did.
 */
export const getStableUpdateTime = (trace: ScheduleTrace): number =>
  listObjectSnapshots(trace, 'Deployment', 'checkout').find(
    ({ object }) => object !== null && getSnapshotImage(object) !== SHOP_STABLE_IMAGE,
  )?.at ?? Number.POSITIVE_INFINITY;

export interface DeploymentCounts {
  readonly observedGeneration: number;
  readonly replicas: number;
  readonly updatedReplicas: number;
  readonly readyReplicas: number;
}

export const getDeploymentCounts = (deployment: KubeObject | null): Partial<DeploymentCounts> =>
  deployment === null ? {} : viewStatus<DeploymentCounts>(deployment);

export const listFiredEvents = <Kind extends EventAction['kind']>(
  { firedEvents }: ScheduleTrace,
  kind: Kind,
): readonly (Omit<FiredEvent, 'action'> & { readonly action: Extract<EventAction, { kind: Kind }> })[] =>
  firedEvents.flatMap(({ at, action }) =>
    action.kind === kind ? [{ at, action: action as Extract<EventAction, { kind: Kind }> }] : [],
  );

export const schedulesAnyChange = (schedule: Schedule, ...changes: readonly ExternalChange[]): boolean =>
  listScheduledActions(schedule, 'change').some(({ change }) => changes.includes(change));

/** True if the schedule has no API server faults and no latency spikes. */
export const isClusterReachable = (schedule: Schedule): boolean =>
  schedule.latency.spikes === 0 && listScheduledActions(schedule, 'trouble').every(({ side }) => side !== 'api');

/** True for a `resume` command to a release that waits for one. */
const isExpectedResume = ({ shape }: Schedule, action: EventAction): boolean =>
  action.kind === 'command' && action.word === 'resume' && (shape.approval || shape.until !== null);

/** Lists the schedule's events, except for `resume` commands that the release waits for. */
export const listDisturbances = (schedule: Schedule): readonly EventAction[] =>
  schedule.events.flatMap(({ action }) => (isExpectedResume(schedule, action) ? [] : [action]));

/** True if the release needs no `resume` command, or the schedule sends one. */
export const isEveryGateResumed = ({ shape, events }: Schedule): boolean =>
  (!shape.approval && shape.until === null) ||
  events.some(({ action, afterMs }) => action.kind === 'command' && action.word === 'resume' && afterMs >= 1_000);

export const getRunStatusOutput = ({ outputs }: RunRecord): string => outputs['status'] ?? '';

/**
 * True for the user's and the rollout's objects. The ConfigMap and Lease for state, commands and the lock have their
 * own invariants.
 */
export const targetsManagedObject = ({ resource }: { readonly resource: string }): boolean =>
  !['leases', 'configmaps', 'events'].includes(resource);

export const formatElapsedSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

export const isRunPromotedOrPassed = (run: RunRecord): boolean =>
  ['promoted', 'passed'].includes(getRunStatusOutput(run));
