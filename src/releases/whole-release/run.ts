// Carries out a whole release, around a rollout or without a canary.
export { buildCreateRequest, CREATED_BY_ANNOTATION, withoutAnnotationKeys } from './objects/apply.ts';
export { applyWithoutCanary } from './run/direct.ts';
export { createWholeReleaseDriver } from './run/driver.ts';
export { createWholeRelease, type WholeRelease } from './run/session.ts';
export { buildCreateBeforeCanaryTask } from './tasks/early-objects.ts';
export { handChartObjectOver } from './tasks/hand-over.ts';
export type { TaskContext } from './tasks/task.ts';
