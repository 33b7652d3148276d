// A canary is not called healthy while a finding against it is neither confirmed nor dismissed.

import { listMembers } from './group.ts';
import { MAX_OVERLOAD_RETURN_MS, type Recheck } from './recheck.ts';
import type { Rollout } from './rollout.ts';

/**
 * A problem that continued without the canary has another cause. Any other finding is open until a step has passed
 * after the time in which it could return.
 */
const isFindingOpen = ({ record }: Rollout, { outcome, restoredAt }: Recheck): boolean => {
  if (outcome === null || restoredAt === null) return true;
  if (outcome === 'continued') return false;
  const mayReturnUntil = restoredAt + (outcome === 'recovered' ? MAX_OVERLOAD_RETURN_MS : 0);
  return !record.steps.some(({ verdict, endedAt }) => verdict === 'passed' && (endedAt ?? 0) > mayReturnUntil);
};

export const hasOpenFinding = (rollout: Rollout): boolean =>
  listMembers(rollout).some((member) => member.analysis.rechecks?.some((recheck) => isFindingOpen(member, recheck)));
