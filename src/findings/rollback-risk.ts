import type { Finding } from './finding.ts';

/** Why a warning expects a rollback. The first line of a plan names it. */
export type RollbackCause =
  | 'too-little-traffic'
  | 'pods-do-not-start'
  | 'no-nodes'
  | 'no-series'
  | 'metric'
  | 'check'
  | 'image';

export interface RollbackRisk {
  readonly cause: RollbackCause;
  /** false: the new version, or a cluster autoscaler, may still prevent it. */
  readonly isCertain: boolean;
}

interface RiskyFinding extends Finding {
  readonly rollbackRisk: RollbackRisk;
}

/** Marks a warning that predicts a rollback, so that a plan does not say that the version can be released. */
export const predictingRollback = (finding: Finding, cause: RollbackCause, isCertain = false): RiskyFinding => ({
  ...finding,
  rollbackRisk: { cause, isCertain },
});

const isRisky = (finding: Finding): finding is RiskyFinding => 'rollbackRisk' in finding;

/** Warnings about metrics have their own marks: `cannotSucceed`, or the code with which the rollout would end. */
export const rollbackRiskOf = (finding: Finding): RollbackRisk | null => {
  if (isRisky(finding)) return finding.rollbackRisk;
  if (finding.code === 'metric-failed') return { cause: 'metric', isCertain: finding.cannotSucceed === true };
  if (finding.cannotSucceed !== true) return null;
  return { cause: finding.code === 'metric-no-data' ? 'too-little-traffic' : 'no-series', isCertain: true };
};
