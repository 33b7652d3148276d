import { fitName } from './fencing-tokens.ts';

/** The name of a Deployment's ConfigMap and Lease. */
export const stateName = (deployment: string): string => fitName(`canary-rollout-${deployment}`, 253);
