// Detects when the requests that `load` generates fail to reach the canary, but not stable. The canary could otherwise
// pass on only the requests that got through.
import { formatCount } from '../../../base/util/format.ts';
import type { VersionRole } from '../../../base/util/units.ts';

export interface LoadAttempt {
  readonly version: VersionRole;
  /** Why the request did not get through, or null if it did. */
  readonly unsentReason: string | null;
}

/** The number of recent load rounds whose attempts are compared. */
export const MAX_COMPARED_ROUNDS = 20;
/**
 * The significance level for blaming lost requests on the canary. A network problem would hit both versions. It is
 * ruled out once the probability that it spared stable by chance is below this level.
 */
const SIGNIFICANCE_LEVEL = 0.001;

/**
 * Returns a message if none of stable's generated requests were lost, and so many of the canary's that it cannot be
 * chance. Returns null otherwise.
 */
export const describeCanaryOnlyRequestLoss = (attempts: readonly LoadAttempt[]): string | null => {
  const lostAttempts = attempts.filter(({ unsentReason }) => unsentReason !== null);
  const canaryAttempts = attempts.filter(({ version }) => version === 'canary').length;
  if (lostAttempts.length === 0 || lostAttempts.some(({ version }) => version === 'stable')) return null;
  if ((canaryAttempts / attempts.length) ** lostAttempts.length >= SIGNIFICANCE_LEVEL) return null;
  const counts = `${formatCount(lostAttempts.length)} of ${formatCount(canaryAttempts)}`;
  return `only the canary's requests go missing, ${counts}: ${lostAttempts.at(-1)?.unsentReason}`;
};
