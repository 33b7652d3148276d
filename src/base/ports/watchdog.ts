import type { FencingGuard } from '../kube/fencing-tokens.ts';
import type { KubeObject, ObjectCache, Permission, WriteRequest } from '../kube/objects.ts';
import type { PodWait } from '../kube/pod-start.ts';
import type { ObjectRef } from '../kube/refs.ts';
import type { StageProgress } from '../model/observation.ts';
import type { Plan } from '../model/plan.ts';
import type { Target } from '../model/target.ts';

/**
 * The patches that the watchdog sends if the runner stops renewing the Lease. They are planned when the watchdog
 * starts.
 */
export interface WatchdogOrders {
  readonly plan: Plan;
  readonly guard: FencingGuard;
  /** Stable as it is in the cluster. The watchdog runs on its nodes, with its image pull secrets. */
  readonly stable: KubeObject | null;
  /**
   * The JSON Patches that return all traffic to stable. These are the router's, plus `fallbackSelectorPatch` if the
   * rollout uses `match`. Each applies only while its object still has the ownership marker with the rollout's id.
   */
  readonly rollbackPatches: readonly WriteRequest[];
  /**
   * A fallback JSON Patch that points the canary Service's selector at stable's pods. It applies only while that
   * Service has the rollout's ownership annotation. Null if there is no such patch.
   */
  readonly fallbackSelectorPatch: WriteRequest | null;
}

export type WatchdogHealth =
  | { readonly kind: 'absent' }
  /** The watchdog is running and can read the Lease. */
  | { readonly kind: 'alive' }
  /** The watchdog's Job exists, but it has not started yet or cannot read the Lease. */
  | { readonly kind: 'unready' }
  /** The watchdog has stopped and will not restart by itself. */
  | { readonly kind: 'dead'; readonly reason: string };

export interface WatchdogPods {
  readonly pods: readonly KubeObject[];
  /**
   * The end of the log of a watchdog pod that is not ready, or empty if it cannot be read. Treat the text as untrusted.
   */
  readonly log: string;
}

/**
 * The adapter for the watchdog, a Job that returns traffic to stable if the Lease has not been renewed for a while. Its
 * methods are pure: they take objects, and return facts or API requests.
 */
export interface Watchdog {
  /**
   * The RBAC permissions that the runner needs in the rollout's namespace. `formatRole` has those of the watchdog Job
   * itself.
   */
  readonly permissions: readonly Permission[];
  /**
   * Returns the reference to the watchdog Job, which is named `<deployment>-canary-watchdog`. A name longer than 63
   * characters is truncated and ends in a hash.
   */
  getJobRef(target: Target): ObjectRef;
  /** Lists the objects that the other methods need in the cache: the watchdog Job and the state ConfigMap. */
  listReads(target: Target): readonly ObjectRef[];
  /**
   * Returns the API requests that create the watchdog Job, without checking whether one exists. `stateUid` is the uid
   * of the state ConfigMap, which owns the Job. Returns none unless both the rollout's plan and the inputs of the
   * current GitHub job configure a watchdog.
   */
  planCreation(orders: WatchdogOrders, stateUid: string): readonly WriteRequest[];
  /**
   * Returns the API requests that start the watchdog, replacing a dead Job or one from an earlier rollout. Returns none
   * if it is running, there is no state to watch, or no watchdog is configured.
   */
  start(cache: ObjectCache, orders: WatchdogOrders): readonly WriteRequest[];
  /**
   * Returns the API requests that delete the watchdog Job, with preconditions. Returns none if the Job is gone, is
   * being deleted, or lacks this action's managed-by label.
   */
  remove(cache: ObjectCache, target: Target): readonly WriteRequest[];
  /** Reads the watchdog's health from the Job's status. A Job left by an earlier rollout counts as `absent`. */
  readHealth(cache: ObjectCache, target: Target): WatchdogHealth;
  /** Reports whether a newly started watchdog has read the Lease, and the reason if it has not. */
  readStartupProgress(plan: Plan, health: WatchdogHealth, pods: WatchdogPods, wait: PodWait): StageProgress;
  /**
   * Returns the Role and RoleBinding that the watchdog's ServiceAccount needs, as YAML. Returns null if no watchdog is
   * configured.
   */
  formatRole(
    plan: Pick<Plan, 'target'> & { readonly watchdog: { readonly serviceAccount: string } | null },
  ): string | null;
}
