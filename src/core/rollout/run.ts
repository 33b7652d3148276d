// Runs a rollout in a job: starts or takes one over, holds its lock, and drives it to its end.
// Whether to resume or roll back an orphaned rollout is decided in releases/commands/recovery.ts.
export { combineMembers } from './machine/group/view.ts';
export { findNeededFailover } from './machine/phases/failover.ts';
export { createInitialRollout } from './machine/start.ts';
export {
  createContextForRollout,
  findWorkloadAdapter,
  type JobDependencies,
  type MemberSettings,
  type RouteSupport,
} from './reconciler/context.ts';
export { type PreparedFirstRelease, recoverFirstRelease, runFirstRelease } from './reconciler/first-release.ts';
export { updateManagedFields } from './reconciler/give-back-fields.ts';
export { findMissingJobManifest } from './reconciler/jobs.ts';
export { isRollbackRelease, readLastRelease } from './reconciler/last-release.ts';
export { type LockLossCheck, releaseLock, renewLeaseUntilAborted, runWhileHoldingLease } from './reconciler/lease.ts';
export { loadReleaseState, reserveDeployments } from './reconciler/reservations.ts';
export { runRolloutToEnd } from './reconciler/run-to-end.ts';
export { findMissingMetricInputs } from './reconciler/sampling.ts';
export {
  type LockHeldResult,
  readVersionStatuses,
  type TakeoverOptions,
  type TakeoverRefusal,
  takeOverRollout,
} from './reconciler/takeover.ts';
