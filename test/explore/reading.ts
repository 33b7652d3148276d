// Queries that the invariants run against a trace.
import type { BackendRef, KubeObject, RouteSpec, ServiceSpec, WorkloadSpec } from '../sandbox/cluster/objects.ts';
import { viewSpec, viewStatus } from '../sandbox/cluster/objects.ts';
import { type Saved, savedIn } from './journal.ts';
import { type Act, actsOf, type Change, type Schedule } from './schedule.ts';
import { STABLE } from './shop.ts';
import type { Happened, Ran, Story, Version } from './story.ts';

export const CANARY = 'checkout-canary';

export const versionsOf = ({ versions }: Story, kind: string, name: string): readonly Version[] =>
  versions.filter((version) => version.kind === kind && version.name === name);

/** Returns the object as it was at this time, or null if it did not exist. */
export const asOf = (trace: Story, kind: string, name: string, at: number): KubeObject | null =>
  versionsOf(trace, kind, name).findLast((version) => version.at <= at)?.object ?? null;

export const ROUTES = ['HTTPRoute', 'GRPCRoute'];

const getBackendWeight = ({ weight = 1 }: BackendRef): number => weight;

/** Returns the canary's share, from 0 to 1, of a route's first rule or of a Service's selector. */
export const shareIn = (route: KubeObject | null): number => {
  if (route?.kind === 'Service') return Number(viewSpec<ServiceSpec>(route).selector?.['app'] === CANARY);
  const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
  const total = entries.reduce((sum, entry) => sum + getBackendWeight(entry), 0);
  const canaryWeight = entries
    .filter(({ name }) => name === CANARY)
    .reduce((sum, entry) => sum + getBackendWeight(entry), 0);
  return total === 0 ? 0 : canaryWeight / total;
};

export const hasEntry = (trace: Story, at: number): boolean =>
  ROUTES.some((kind) => {
    const route = asOf(trace, kind, 'checkout', at);
    const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
    return entries.some(({ name }) => name === CANARY);
  });

/** True if a route filter mirrors requests to the canary. */
export const isCopying = (filter: object): boolean => JSON.stringify(filter).includes(`"${CANARY}"`);

/** A change of the canary's share of the traffic. */
export interface Shift {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly before: KubeObject;
  readonly byHand: boolean;
  /** True if the previous version of the route was a manual edit. */
  readonly afterHand: boolean;
}

export const shiftsOf = (trace: Story): readonly Shift[] => {
  const kinds = trace.schedule.shape.route === 'selector' ? ['Service'] : ROUTES;
  const routes = trace.versions.filter(({ kind, name }) => kinds.includes(kind) && name === 'checkout');
  return routes.flatMap(({ at, object, byHand }, index) => {
    const last = routes[index - 1];
    const before = last?.object ?? null;
    const [from, to] = [shareIn(before), shareIn(object)];
    const afterHand = last?.byHand === true;
    return before === null || from === to ? [] : [{ at, from, to, before, byHand, afterHand }];
  });
};

export const shareAt = (trace: Story, at: number): number =>
  shiftsOf(trace).findLast((change) => change.at <= at)?.to ?? 0;

export const stateAt = (trace: Story, at: number): Saved | null => {
  const version = versionsOf(trace, 'ConfigMap', 'canary-rollout-checkout').findLast((snapshot) => snapshot.at <= at);
  return version === undefined ? null : savedIn(version);
};

export const imageIn = (deployment: KubeObject | null): string =>
  deployment === null ? '' : (viewSpec<WorkloadSpec>(deployment).template.spec.containers[0]?.image ?? '');

/**
 * Returns the time at which stable's image first changed, which is the point of no return. Returns Infinity if it never
 * did.
 */
export const updatedAt = (trace: Story): number =>
  versionsOf(trace, 'Deployment', 'checkout').find(({ object }) => object !== null && imageIn(object) !== STABLE)?.at ??
  Number.POSITIVE_INFINITY;

export interface Counts {
  readonly observedGeneration: number;
  readonly replicas: number;
  readonly updatedReplicas: number;
  readonly readyReplicas: number;
}

export const countsOf = (deployment: KubeObject | null): Partial<Counts> =>
  deployment === null ? {} : viewStatus<Counts>(deployment);

export const happenedOf = <Kind extends Act['kind']>(
  { happened }: Story,
  kind: Kind,
): readonly (Omit<Happened, 'act'> & { readonly act: Extract<Act, { kind: Kind }> })[] =>
  happened.flatMap(({ at, act }) => (act.kind === kind ? [{ at, act: act as Extract<Act, { kind: Kind }> }] : []));

export const has = (schedule: Schedule, ...changes: readonly Change[]): boolean =>
  actsOf(schedule, 'change').some(({ what }) => changes.includes(what));

/** True if the schedule has no API server faults and no latency spikes. */
export const reachesCluster = (schedule: Schedule): boolean =>
  schedule.latency.spikes === 0 && actsOf(schedule, 'trouble').every(({ side }) => side !== 'api');

/** True for a `resume` command to a release that waits for one. */
const isExpectedResume = ({ shape }: Schedule, act: Act): boolean =>
  act.kind === 'command' && act.word === 'resume' && (shape.approval || shape.until !== null);

/** Lists the schedule's events, except for `resume` commands that the release waits for. */
export const disturbances = (schedule: Schedule): readonly Act[] =>
  schedule.happenings.flatMap(({ act }) => (isExpectedResume(schedule, act) ? [] : [act]));

/** True if the release needs no `resume` command, or the schedule sends one. */
export const isAnswered = ({ shape, happenings }: Schedule): boolean =>
  (!shape.approval && shape.until === null) ||
  happenings.some(({ act, afterMs }) => act.kind === 'command' && act.word === 'resume' && afterMs >= 1_000);

export const statusOf = ({ outputs }: Ran): string => outputs['status'] ?? '';

/**
 * True for the user's and the rollout's objects. The ConfigMap and Lease for state, commands and the lock have their
 * own invariants.
 */
export const isAboutObjects = ({ resource }: { readonly resource: string }): boolean =>
  !['leases', 'configmaps'].includes(resource);

export const secondsText = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
