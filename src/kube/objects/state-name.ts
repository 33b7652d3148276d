import { fitName } from './fencing-tokens.ts';

/** Builds the name of the ConfigMap and the Lease that hold a Deployment's rollout state and lock. */
export const stateName = (deployment: string): string => fitName(`canary-rollout-${deployment}`, 253);
