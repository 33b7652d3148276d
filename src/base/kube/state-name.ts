import { truncateNameWithHash } from './fencing-tokens.ts';

/** Builds the name of the ConfigMap and the Lease that hold a Deployment's rollout state and lock. */
export const buildStateObjectName = (deployment: string): string =>
  truncateNameWithHash(`canary-rollout-${deployment}`, 253);
