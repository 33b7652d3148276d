// Compares a whole release with the cluster, and plans its changes and their order.

export {
  addPlanToMembers,
  toRolloutSpec,
  withoutTemplateOnlyFindings,
} from './plan/canary.ts';
export { buildPendingRevisionFinding } from './plan/chart.ts';
export { withPlannedObjects } from './plan/cluster-view.ts';
export type { PlannedObject } from './plan/compare.ts';
export { checkReleasedByOtherStep } from './plan/other-deployments.ts';
export { listKindPermissions } from './plan/permissions.ts';
export { planMultiObjectRelease, toPlanWithoutCanary } from './plan/plan.ts';
export { listLiveObjects, type PlanningContext } from './plan/planning.ts';
export type { NamedDeployment, PlannedCanary, WholeReleasePlan } from './plan/release-plan.ts';
export { checkRollbackRestoresSomething } from './plan/rollback.ts';
export { checkServiceChanges } from './plan/service-ports.ts';
export { planTrafficCheck } from './plan/traffic-paths.ts';
