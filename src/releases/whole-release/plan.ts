// Compares a whole release with the cluster, and plans its changes and their order.

export {
  addPlanToMembers,
  toRolloutSpec,
  withoutTemplateOnlyFindings,
  withPlannedObjects,
} from './plan/canary.ts';
export { buildPendingRevisionFinding } from './plan/chart.ts';
export { checkReleasedByOtherStep } from './plan/other-deployments.ts';
export { listKindPermissions } from './plan/permissions.ts';
export { planMultiObjectRelease, toPlanWithoutCanary } from './plan/plan.ts';
export { listLiveObjects, type PlanningContext } from './plan/planning.ts';
export type { NamedDeployment, WholeReleasePlan } from './plan/release-plan.ts';
export { checkRollbackRestoresSomething } from './plan/rollback.ts';
export { checkServiceChanges } from './plan/service-ports.ts';
