// Arithmetic on user requests that keeps track of the assumed probes beside them.

import type { RequestCounts, UserCounts } from '../../../base/model/evidence.ts';

const NO_PROBES: RequestCounts = { requests: 0, failures: 0 };

const combineUserCounts = (a: UserCounts, b: UserCounts, sign: 1 | -1): UserCounts => {
  const counts = { requests: a.requests + sign * b.requests, failures: a.failures + sign * b.failures };
  if (a.assumedProbes === undefined && b.assumedProbes === undefined) return counts;
  return {
    ...counts,
    assumedProbes: combineUserCounts(a.assumedProbes ?? NO_PROBES, b.assumedProbes ?? NO_PROBES, sign),
  };
};

export const addUserCounts = (a: UserCounts, b: UserCounts): UserCounts => combineUserCounts(a, b, 1);

export const subtractUserCounts = (a: UserCounts, b: UserCounts): UserCounts => combineUserCounts(a, b, -1);
