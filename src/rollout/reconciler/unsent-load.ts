// Notices when only the canary's generated requests fail to get through. The rest would otherwise pass it by themselves.
import { formatCount } from '../../util/format.ts';
import type { Arm } from '../../util/units.ts';

export interface Attempt {
  readonly arm: Arm;
  /** Why the request did not get through. It is null if it did. */
  readonly why: string | null;
}

/** The attempts of so many rounds are compared. */
export const MAX_COMPARED_ROUNDS = 20;
/** Trouble on the way hits both versions. It is ruled out once it would spare stable less often than this. */
const MAX_CHANCE = 0.001;

/** Returns null unless too many requests are missing on the canary, and none on stable, for a coincidence. */
export const describeOneSidedLoss = (attempts: readonly Attempt[]): string | null => {
  const missing = attempts.filter(({ why }) => why !== null);
  const ofCanary = attempts.filter(({ arm }) => arm === 'canary').length;
  if (missing.length === 0 || missing.some(({ arm }) => arm === 'stable')) return null;
  if ((ofCanary / attempts.length) ** missing.length >= MAX_CHANCE) return null;
  const counts = `${formatCount(missing.length)} of ${formatCount(ofCanary)}`;
  return `only the canary's requests go missing, ${counts}: ${missing.at(-1)?.why}`;
};
