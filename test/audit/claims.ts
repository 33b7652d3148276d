// Reads what a run says about itself. These are the claims that the checks compare with the record.
import type { RecordedRun } from './record.ts';

export interface ClaimedMetric {
  readonly name: string;
  /** The latest values of a `query`, in the unit that it returns. */
  readonly canary: number | null;
  readonly stable: number | null;
  readonly requests: Readonly<Record<Role, number>> | null;
  readonly failures: Readonly<Record<Role, number>> | null;
  readonly explanation: string;
}

export interface ClaimedStep {
  readonly weight: number;
  readonly startedAt: string;
  readonly endedAt: string | null;
  readonly verdict: string;
  readonly observedShare: number | null;
  readonly metrics: readonly ClaimedMetric[];
}

export interface ClaimedRollout {
  readonly namespace: string;
  readonly deployment: string;
  /** Set if Flagger or Argo Rollouts ran the release. */
  readonly engine?: string;
  readonly fromImages: readonly string[];
  readonly toImages: readonly string[];
  readonly startedAt: string | null;
}

/** The result of one Deployment's release. */
export interface ClaimedRelease {
  readonly status: string;
  readonly rollout: ClaimedRollout;
  readonly steps: readonly ClaimedStep[];
  readonly harm: {
    readonly canaryRequests: number | null;
    readonly canaryFailures: number | null;
    readonly isLowerBound?: true;
  };
}

/** A rollout as `sweep` lists it. `harm` is set if the sweep took the rollout over. */
interface SweptRollout extends Omit<ClaimedRollout, 'startedAt'> {
  readonly phase: string | null;
  readonly note: string | null;
  readonly harm?: ClaimedRelease['harm'];
}

interface ClaimedResult extends Omit<ClaimedRelease, 'rollout'> {
  readonly rollout: ClaimedRollout | null;
  readonly notAnalysedCause?: string | null;
  readonly warnings: readonly string[];
  readonly findings?: readonly { readonly rule: string; readonly message: string }[];
  readonly services?: readonly ClaimedRelease[];
  readonly rollouts?: readonly SweptRollout[];
}

export type Role = 'canary' | 'stable';

/** Returns null for a run that was killed before it set its outputs. */
export const readClaimedResult = ({ outputs }: RecordedRun): ClaimedResult | null =>
  JSON.parse(outputs['result'] ?? 'null');

/** Lists the result of each Deployment that the run released or planned. */
export const listClaimedReleases = (run: RecordedRun): readonly ClaimedRelease[] => {
  const result = readClaimedResult(run);
  if (result?.rollout == null) return [];
  return result.services ?? [{ ...result, rollout: result.rollout }];
};

/** Returns when the release began, which may be in an earlier run. */
export const getReleaseStart = (run: RecordedRun, { startedAt }: ClaimedRollout): number =>
  startedAt === null ? run.startedAt : Date.parse(startedAt);

export const parseCount = (text = ''): number => Number(text.replaceAll(',', ''));
