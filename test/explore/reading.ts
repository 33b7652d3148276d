// What the promises read out of a story.
import type { BackendRef, KubeObject, RouteSpec, ServiceSpec, WorkloadSpec } from '../sandbox/cluster/objects.ts';
import { viewSpec, viewStatus } from '../sandbox/cluster/objects.ts';
import { type Saved, savedIn } from './journal.ts';
import { type Act, actsOf, type Change, type Schedule } from './schedule.ts';
import { STABLE } from './shop.ts';
import type { Happened, Ran, Story, Version } from './story.ts';

export const CANARY = 'checkout-canary';

export const versionsOf = ({ versions }: Story, kind: string, name: string): readonly Version[] =>
  versions.filter((version) => version.kind === kind && version.name === name);

/** The object as it was at an instant; null: there was none. */
export const asOf = (story: Story, kind: string, name: string, at: number): KubeObject | null =>
  versionsOf(story, kind, name).findLast((version) => version.at <= at)?.object ?? null;

export const ROUTES = ['HTTPRoute', 'GRPCRoute'];

const weightOf = ({ weight = 1 }: BackendRef): number => weight;

/** The canary's share of the first rule, or of a Service by its selector; 0 to 1. */
export const shareIn = (route: KubeObject | null): number => {
  if (route?.kind === 'Service') return Number(viewSpec<ServiceSpec>(route).selector?.['app'] === CANARY);
  const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
  const total = entries.reduce((sum, entry) => sum + weightOf(entry), 0);
  const own = entries.filter(({ name }) => name === CANARY).reduce((sum, entry) => sum + weightOf(entry), 0);
  return total === 0 ? 0 : own / total;
};

export const hasEntry = (story: Story, at: number): boolean =>
  ROUTES.some((kind) => {
    const route = asOf(story, kind, 'checkout', at);
    const entries = route === null ? [] : (viewSpec<RouteSpec>(route).rules?.[0]?.backendRefs ?? []);
    return entries.some(({ name }) => name === CANARY);
  });

/** Of the filters of a rule. */
export const isCopying = (filter: object): boolean => JSON.stringify(filter).includes(`"${CANARY}"`);

/** A change of the canary's share. */
export interface Shift {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly before: KubeObject;
  readonly byHand: boolean;
  /** What it changes was done by hand. */
  readonly afterHand: boolean;
}

export const shiftsOf = (story: Story): readonly Shift[] => {
  const kinds = story.schedule.shape.route === 'selector' ? ['Service'] : ROUTES;
  const routes = story.versions.filter(({ kind, name }) => kinds.includes(kind) && name === 'checkout');
  return routes.flatMap(({ at, object, byHand }, index) => {
    const last = routes[index - 1];
    const before = last?.object ?? null;
    const [from, to] = [shareIn(before), shareIn(object)];
    const afterHand = last?.byHand === true;
    return before === null || from === to ? [] : [{ at, from, to, before, byHand, afterHand }];
  });
};

export const shareAt = (story: Story, at: number): number =>
  shiftsOf(story).findLast((shift) => shift.at <= at)?.to ?? 0;

export const stateAt = (story: Story, at: number): Saved | null => {
  const version = versionsOf(story, 'ConfigMap', 'canary-rollout-checkout').findLast((one) => one.at <= at);
  return version === undefined ? null : savedIn(version);
};

export const imageIn = (deployment: KubeObject | null): string =>
  deployment === null ? '' : (viewSpec<WorkloadSpec>(deployment).template.spec.containers[0]?.image ?? '');

/** When stable first ran something else: from then on there is no way back. */
export const updatedAt = (story: Story): number =>
  versionsOf(story, 'Deployment', 'checkout').find(({ object }) => object !== null && imageIn(object) !== STABLE)?.at ??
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

/** Nothing stands between a run and the cluster but the usual latency. */
export const reachesCluster = (schedule: Schedule): boolean =>
  schedule.latency.spikes === 0 && actsOf(schedule, 'trouble').every(({ side }) => side !== 'api');

/** Happenings that are only a person's answer to a release that waits for one. */
const isAnswer = ({ shape }: Schedule, act: Act): boolean =>
  act.kind === 'command' && act.word === 'resume' && (shape.approval || shape.until !== null);

/** All that happened but for answers that were asked for. */
export const disturbances = (schedule: Schedule): readonly Act[] =>
  schedule.happenings.flatMap(({ act }) => (isAnswer(schedule, act) ? [] : [act]));

/** Whoever has to say something for the release to go on does. */
export const isAnswered = ({ shape, happenings }: Schedule): boolean =>
  (!shape.approval && shape.until === null) ||
  happenings.some(({ act, afterMs }) => act.kind === 'command' && act.word === 'resume' && afterMs >= 1_000);

export const statusOf = ({ outputs }: Ran): string => outputs['status'] ?? '';

/** Objects of users and of the rollout; state, lock and commands have rules of their own. */
export const isAboutObjects = ({ resource }: { readonly resource: string }): boolean =>
  !['leases', 'configmaps'].includes(resource);

export const secondsText = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
