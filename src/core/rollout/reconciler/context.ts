import type { Finding } from '../../../base/findings/finding.ts';
import { createFencingGuard, type FencingGuard } from '../../../base/kube/fencing-tokens.ts';
import type { Permission } from '../../../base/kube/objects.ts';
import type { JobCheck } from '../../../base/model/checks.ts';
import { prefixWithDeployment } from '../../../base/model/group.ts';
import type { JournalEntry } from '../../../base/model/journal.ts';
import type { JobResult } from '../../../base/model/outcome.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { ControlSpec, Spec } from '../../../base/model/spec.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import type { LoadSender } from '../../../base/ports/load-sender.ts';
import type { MetricsProvider } from '../../../base/ports/metrics-provider.ts';
import type { Notifier } from '../../../base/ports/notification-target.ts';
import type { Preset } from '../../../base/ports/preset.ts';
import type { ClusterCheck } from '../../../base/ports/rule.ts';
import type { LockHolder, StateStore } from '../../../base/ports/state-store.ts';
import type { TrafficRouter } from '../../../base/ports/traffic-router.ts';
import type { UnsupportedRouter } from '../../../base/ports/unsupported-router.ts';
import type { Watchdog } from '../../../base/ports/watchdog.ts';
import type { WholeReleaseDriver } from '../../../base/ports/whole-release.ts';
import type { Workflows } from '../../../base/ports/workflows.ts';
import type { Workload } from '../../../base/ports/workload.ts';

/** The available routers, and the kinds of route that are recognised but rejected. */
export interface RouteSupport {
  readonly routers: readonly TrafficRouter[];
  readonly unsupportedRouters: readonly UnsupportedRouter[];
}

/** All adapters through which the reconcile loop of one rollout does I/O. */
export interface ReconcileContext
  extends Pick<
    JobDependencies,
    | 'wholeRelease'
    | 'cluster'
    | 'workload'
    | 'watchdog'
    | 'provider'
    | 'workflowClient'
    | 'jobChecks'
    | 'loadSender'
    | 'clock'
    | 'readsLogs'
    | 'log'
    | 'cancelSignal'
  > {
  readonly store: StateStore;
  readonly router: TrafficRouter;
  readonly guard: FencingGuard;
  /** In a release of several Deployments, the context of each member, by its Deployment. */
  readonly members?: ReadonlyMap<string, ReconcileContext>;
  /** In a member's context, the plans of all members. */
  readonly memberPlans?: readonly Plan[];
}

/**
 * The adapters and callbacks that a job needs for any rollout. None of them exposes GitHub's API or a client library.
 */
export interface JobDependencies extends RouteSupport {
  readonly holder: LockHolder;
  readonly cluster: Cluster;
  /** The adapter for the workload that this job releases. */
  readonly workload: Workload;
  /** All workload adapters. An earlier rollout that is taken over may be for a different kind of workload. */
  readonly workloads: readonly Workload[];
  readonly clusterChecks: readonly ClusterCheck[];
  /** The adapter for the watchdog Job, or null if none is available. */
  readonly watchdog: Watchdog | null;
  readonly provider: MetricsProvider | null;
  /** False with `pod-logs: off`, so that no pod logs are read. */
  readonly readsLogs?: boolean;
  readonly presets: readonly Preset[];
  /** The client for workflow checks. Unset if the job has no GitHub token. */
  readonly workflowClient?: Workflows;
  /** The Kubernetes Jobs that this workflow job's own `checks` input lists. */
  readonly jobChecks?: readonly JobCheck[];
  readonly loadSender?: LoadSender;
  readonly wholeRelease?: WholeReleaseDriver;
  readonly clock: Clock;
  /** Fires when a person or the runner cancels the run. The rollback is then sent at once. */
  readonly cancelSignal: AbortSignal;
  readonly log: (entry: JournalEntry) => void;
  /** Called when the lock has been acquired. From then on, the action's post step has work to do. */
  readonly onLocked: (target: { readonly namespace: string; readonly deployment: string }) => void;
  /** Receives a snapshot of the rollout at each milestone, such as a new step or phase. */
  readonly onMilestone: (rollout: Rollout) => void;
  readonly onRolloutUpdate?: ((rollout: Rollout) => void) | undefined;
  /**
   * Receives the result before the rollout's state is deleted. If the process is killed after that, the action's post
   * step has no other way to learn the outcome.
   */
  readonly onRolloutEnded?: ((result: JobResult) => void) | undefined;
  readonly notifier?: Notifier | null;
  /** Returns the settings of one Deployment in a release of several, or null if this job's are invalid for it. */
  readonly findMemberSettings?: (deployment: string) => MemberSettings | null;
}

/** The configuration of one Deployment, with its overrides from `services`, and the adapters that depend on it. */
export interface MemberSettings {
  readonly spec: Spec | ControlSpec;
  readonly adapters: Pick<JobDependencies, 'provider' | 'watchdog' | 'jobChecks' | 'loadSender' | 'readsLogs'>;
  readonly providerPermissions: readonly Permission[];
  readonly providerNotes: readonly Finding[];
}

export const getMemberContext = (context: ReconcileContext, { plan }: Rollout): ReconcileContext =>
  context.members?.get(plan.target.deployment) ?? context;

/** Returns the workload adapter that a plan was made with, or null if this version of the action lacks it. */
export const findWorkloadAdapter = (
  { workloads }: Pick<JobDependencies, 'workloads'>,
  { target }: Pick<Plan, 'target'>,
): Workload | null =>
  workloads.find(({ name }) => name === (target.revisions?.workloadAdapter ?? 'deployment')) ?? null;

/** Builds the context for reconciling one plan. `token` is the token with which the lock was acquired. */
export const createReconcileContext = (
  dependencies: JobDependencies,
  store: StateStore,
  plan: Plan,
  router: TrafficRouter,
  token: string,
): ReconcileContext => ({
  cluster: dependencies.cluster,
  store,
  router,
  workload: findWorkloadAdapter(dependencies, plan) ?? dependencies.workload,
  watchdog: dependencies.watchdog,
  provider: dependencies.provider,
  ...(dependencies.workflowClient === undefined ? {} : { workflowClient: dependencies.workflowClient }),
  jobChecks: dependencies.jobChecks ?? [],
  ...(dependencies.loadSender === undefined ? {} : { loadSender: dependencies.loadSender }),
  ...(dependencies.wholeRelease === undefined ? {} : { wholeRelease: dependencies.wholeRelease }),
  clock: dependencies.clock,
  readsLogs: dependencies.readsLogs !== false,
  guard: createFencingGuard(plan.target.namespace, plan.target.deployment, token, plan.target.rolloutId),
  log: dependencies.log,
  cancelSignal: dependencies.cancelSignal,
});

const createContextForPlan = (
  dependencies: JobDependencies & { readonly store: StateStore },
  plan: Plan,
  token: string,
): ReconcileContext | null => {
  const router = dependencies.routers.find(({ name }) => name === plan.target.router);
  if (router === undefined || findWorkloadAdapter(dependencies, plan) === null) return null;
  return createReconcileContext(dependencies, dependencies.store, plan, router, token);
};

/** Builds the context from the adapters that the plan names. Returns null if this version of the action lacks them. */
export const createContextForRollout = (
  dependencies: JobDependencies & { readonly store: StateStore },
  rollout: Rollout,
  token: string,
): ReconcileContext | null => {
  const context = createContextForPlan(dependencies, rollout.plan, token);
  if (context === null || rollout.members === undefined) return context;
  const members = new Map<string, ReconcileContext>();
  const memberPlans = rollout.members.map(({ plan }) => plan);
  for (const plan of memberPlans) {
    const { deployment } = plan.target;
    const adapters = dependencies.findMemberSettings?.(deployment)?.adapters;
    // The members' lines interleave, so they share one log group.
    const log = (entry: JournalEntry): void =>
      dependencies.log({ ...entry, group: 'Rollout', text: prefixWithDeployment(entry.text, deployment) });
    const memberContext = createContextForPlan({ ...dependencies, ...adapters, log }, plan, token);
    if (memberContext === null) return null;
    members.set(deployment, { ...memberContext, memberPlans });
  }
  return { ...context, members };
};
