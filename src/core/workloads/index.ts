import type { Workload } from '../../base/ports/workload.ts';
import { deploymentWorkload } from './deployment/index.ts';
import { knativeWorkload } from './knative/knative.ts';

/** Every kind of workload that can be rolled out. */
export const WORKLOADS: readonly Workload[] = [deploymentWorkload, knativeWorkload];

export { deploymentWorkload, knativeWorkload };
