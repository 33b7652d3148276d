// Detects when only the canary's generated requests fail to get through. The canary could otherwise pass on the
// remaining requests alone.
import { formatCount } from '../../util/format.ts';
import type { VersionRole } from '../../util/units.ts';

export interface LoadAttempt {
  readonly arm: VersionRole;
  /** Why the request did not get through, or null if it did. */
  readonly why: string | null;
}

/** The number of recent load rounds whose attempts are compared. */
export const MAX_COMPARED_ROUNDS = 20;
/**
 * A network problem would hit both versions. It is ruled out once the probability that it spared stable by chance is
 * below this level.
 */
const SIGNIFICANCE_LEVEL = 0.001;

/**
 * Returns a message if too many of the canary's requests, and none of stable's, went missing for that to be chance.
 * Returns null otherwise.
 */
export const describeCanaryOnlyRequestLoss = (attempts: readonly LoadAttempt[]): string | null => {
  const lostAttempts = attempts.filter(({ why }) => why !== null);
  const canaryAttempts = attempts.filter(({ arm }) => arm === 'canary').length;
  if (lostAttempts.length === 0 || lostAttempts.some(({ arm }) => arm === 'stable')) return null;
  if ((canaryAttempts / attempts.length) ** lostAttempts.length >= SIGNIFICANCE_LEVEL) return null;
  const counts = `${formatCount(lostAttempts.length)} of ${formatCount(canaryAttempts)}`;
  return `only the canary's requests go missing, ${counts}: ${lostAttempts.at(-1)?.why}`;
};
