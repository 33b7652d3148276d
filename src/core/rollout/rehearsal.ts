// Lets pre-flight try the reads, writes and checks of a rollout before it starts.
export { buildTakeOwnershipPatch, withoutFencingTokenTests } from './reconciler/fencing.ts';
export { listBorrowedObjects } from './reconciler/give-back-fields.ts';
export { buildJobValues } from './reconciler/jobs.ts';
export { findLoadTarget } from './reconciler/load.ts';
export { listObjectsToPoll } from './reconciler/observe.ts';
export { isPodReadyAndStaying, listContainersForLogs } from './reconciler/read-logs.ts';
export {
  checkRouterObjectNamesFree,
  listRouterCreatedRefs,
  selectDryRunnableRequests,
} from './reconciler/router-objects.ts';
export { bindMetricQueries } from './reconciler/sampling.ts';
export { runSmokeTests } from './reconciler/smoke.ts';
export { buildWatchdogDryRun } from './reconciler/watchdog.ts';
