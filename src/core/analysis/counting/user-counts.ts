// Arithmetic on user requests that keeps track of the assumed probes beside them.

import type { UserCounts } from '../../../base/model/evidence.ts';
import { ZERO_COUNTS } from '../statistics/evidence.ts';

const combineUserCounts = (a: UserCounts, b: UserCounts, sign: 1 | -1): UserCounts => {
  const counts = { requests: a.requests + sign * b.requests, failures: a.failures + sign * b.failures };
  if (a.assumedProbes === undefined && b.assumedProbes === undefined) return counts;
  const assumedProbes = combineUserCounts(a.assumedProbes ?? ZERO_COUNTS, b.assumedProbes ?? ZERO_COUNTS, sign);
  return { ...counts, assumedProbes };
};

export const addUserCounts = (a: UserCounts, b: UserCounts): UserCounts => combineUserCounts(a, b, 1);

export const subtractUserCounts = (a: UserCounts, b: UserCounts): UserCounts => combineUserCounts(a, b, -1);
