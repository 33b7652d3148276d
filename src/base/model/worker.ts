import type { Plan } from './plan.ts';

/** True if the pods take jobs from a queue, and do not serve requests. Stable then takes what the canary leaves. */
export const isWorker = ({
  capabilities,
  target,
  metrics,
}: Pick<Plan, 'capabilities' | 'target' | 'metrics'>): boolean => {
  if (metrics.some(({ work }) => work === 'jobs')) return true;
  const countsRequests = metrics.some(({ work }) => work === 'requests');
  return capabilities.splitUnit === 'pods' && target.service === null && !countsRequests;
};

/** Returns the word for what the pods handle, in the plural. */
export const getWorkNoun = (plan: Pick<Plan, 'capabilities' | 'target' | 'metrics'>): 'jobs' | 'requests' =>
  isWorker(plan) ? 'jobs' : 'requests';
