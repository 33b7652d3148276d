// Makes the plan of a rollout from the spec and the discovered cluster, without any I/O.
export { canCompareLogsAtWeight } from './machine/logs.ts';
export {
  buildRolloutPlan,
  DEFAULT_SCRAPE_INTERVAL_MS,
  estimateMinRolloutDuration,
  type PlanInputs,
  type PlanWithFindings,
  roundToRouterWeight,
} from './machine/make-plan.ts';
export { getLoadStageDurationMs, hasLoadStage, shouldStopLoadBeforeUsers } from './machine/phases/load.ts';
