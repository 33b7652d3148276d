import { type Guard, guardOf } from '../../kube/objects/fencing-tokens.ts';
import type { ApplicationDriver } from '../../ports/application.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Cluster } from '../../ports/cluster.ts';
import type { LoadSender } from '../../ports/load-sender.ts';
import type { MetricsProvider } from '../../ports/metrics-provider.ts';
import type { Preset } from '../../ports/preset.ts';
import type { Notifier } from '../../ports/receiver.ts';
import type { RefusedRoute } from '../../ports/refused-route.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Holder, StateStore } from '../../ports/state-store.ts';
import type { TrafficRouter } from '../../ports/traffic-router.ts';
import type { Watchdog } from '../../ports/watchdog.ts';
import type { Workflows } from '../../ports/workflows.ts';
import type { Workload } from '../../ports/workload.ts';
import type { JobCheck } from '../model/checks.ts';
import type { Entry } from '../model/journal.ts';
import type { Plan } from '../model/plan.ts';
import type { Rollout } from '../model/rollout.ts';

/** What a route can be. */
export interface Routing {
  readonly routers: readonly TrafficRouter[];
  readonly refused: readonly RefusedRoute[];
}

/** Everything the reconcile loop of one rollout reaches the world through. */
export interface ReconcileContext
  extends Pick<
    Dependencies,
    | 'application'
    | 'cluster'
    | 'workload'
    | 'watchdog'
    | 'source'
    | 'workflows'
    | 'jobs'
    | 'load'
    | 'clock'
    | 'readsLogs'
    | 'log'
    | 'cancelled'
  > {
  readonly store: StateStore;
  readonly router: TrafficRouter;
  readonly guard: Guard;
}

/** A job's dependencies, for any rollout. They do not expose GitHub or a client library. */
export interface Dependencies extends Routing {
  readonly holder: Holder;
  readonly cluster: Cluster;
  /** For what is released now. */
  readonly workload: Workload;
  /** All there are: what was left open may be of another kind. */
  readonly workloads: readonly Workload[];
  readonly checks: readonly ClusterRule[];
  /** The dead man's switch; null: there is none to be had. */
  readonly watchdog: Watchdog | null;
  /** null: there are no metrics. */
  readonly source: MetricsProvider | null;
  /** false: `pod-logs: off`. */
  readonly readsLogs?: boolean;
  readonly presets: readonly Preset[];
  /** Absent: there is no token to start any with. */
  readonly workflows?: Workflows;
  /** Those in this job's own `checks`. */
  readonly jobs?: readonly JobCheck[];
  readonly load?: LoadSender;
  readonly application?: ApplicationDriver;
  readonly clock: Clock;
  /** Fires when a person or the runner cancels: the rollback is sent at once. */
  readonly cancelled: AbortSignal;
  readonly log: (entry: Entry) => void;
  /** Called when the lock is taken: from here on a post step has something to do. */
  readonly locked: (target: { readonly namespace: string; readonly deployment: string }) => void;
  /** A snapshot after each step and turn. */
  readonly progress: (rollout: Rollout) => void;
  /** Receives every state. */
  readonly watch?: ((rollout: Rollout) => void) | undefined;
  readonly notifier?: Notifier | null;
}

/** The adapter that a plan was made with; null when this version does not have it. */
export const workloadFor = (
  { workloads }: Pick<Dependencies, 'workloads'>,
  { target }: Pick<Plan, 'target'>,
): Workload | null => workloads.find(({ name }) => name === (target.succeeds?.workload ?? 'deployment')) ?? null;

/** `token`: of the lock, as it was taken. */
export const contextOf = (
  dependencies: Dependencies,
  store: StateStore,
  plan: Plan,
  router: TrafficRouter,
  token: string,
): ReconcileContext => ({
  cluster: dependencies.cluster,
  store,
  router,
  workload: workloadFor(dependencies, plan) ?? dependencies.workload,
  watchdog: dependencies.watchdog,
  source: dependencies.source,
  ...(dependencies.workflows === undefined ? {} : { workflows: dependencies.workflows }),
  jobs: dependencies.jobs ?? [],
  ...(dependencies.load === undefined ? {} : { load: dependencies.load }),
  ...(dependencies.application === undefined ? {} : { application: dependencies.application }),
  clock: dependencies.clock,
  readsLogs: dependencies.readsLogs !== false,
  guard: guardOf(plan.target.namespace, plan.target.deployment, token, plan.target.rolloutId),
  log: dependencies.log,
  cancelled: dependencies.cancelled,
});
