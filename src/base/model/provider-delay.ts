import type { Ms } from '../util/units.ts';
import type { PlannedProvider } from './buckets.ts';
import { hasMatchStep } from './matched-users.ts';
import type { Plan } from './plan.ts';
import { countWeightsAfterSteps } from './serving.ts';

/**
 * Returns the metrics provider that reports late and in time buckets, and that each step must therefore wait for.
 * Returns null if no metric of such a provider can fail the rollout.
 */
export const findDelayedProvider = ({ metrics, analysis }: Plan): PlannedProvider | null =>
  analysis.mode === 'dry-run'
    ? null
    : (metrics.find(({ provider, dryRun }) => provider !== undefined && !dryRun)?.provider ?? null);

/**
 * Returns the minimum time that a weight is held until a delayed metrics provider has reported on it. `hold` is a step
 * index, or the return of traffic to stable.
 */
export const computeMinHoldForProviderDelay = (plan: Plan, hold: number | 'return'): Ms => {
  const provider = findDelayedProvider(plan);
  const step = hold === 'return' ? undefined : plan.steps[hold];
  const hasNoTraffic = step?.weight === 0 && step.mirror === undefined && !hasMatchStep(plan.target);
  return provider === null || hasNoTraffic ? 0 : Math.max(step?.intervalMs ?? 0, provider.bucketMs) + provider.delayMs;
};

/** A weight can start anywhere within a provider's time bucket, so a step may last up to one bucket longer. */
export const getStepBucketWaitMs = (plan: Plan): Ms => findDelayedProvider(plan)?.bucketMs ?? 0;

/** Returns the extra time that waiting for bucket boundaries can add to the whole rollout. */
export const getTotalBucketWaitMs = (plan: Plan): Ms =>
  getStepBucketWaitMs(plan) * (plan.steps.length + countWeightsAfterSteps(plan));

type ProviderSettings = Omit<PlannedProvider, 'apiRequestsPerPoll'>;

export const isSameProvider = (a: ProviderSettings, b: ProviderSettings | undefined): boolean =>
  a.name === b?.name && a.bucketMs === b.bucketMs && a.delayMs === b.delayMs;

/**
 * Describes the provider inputs that a job needs in order to continue a saved plan. Returns null if none are missing.
 */
export const describeMissingProviderInputs = (
  { metrics }: Plan,
  configuredProvider: ProviderSettings | undefined,
): string | null =>
  metrics.every(({ provider }) => provider === undefined || isSameProvider(provider, configuredProvider))
    ? null
    : '`store` and its related inputs, with the same `bucket` and `delay` as the release';

/**
 * Returns the error metrics' provider if they all use a provider that reports late, and null otherwise. At a rollback,
 * that provider has not yet reported the last failed requests.
 */
export const findDelayedErrorProvider = ({ metrics }: Plan): PlannedProvider | null => {
  const counterMetrics = metrics.filter(({ kind }) => kind === 'counted');
  return counterMetrics.some(({ provider }) => provider === undefined) ? null : (counterMetrics[0]?.provider ?? null);
};
