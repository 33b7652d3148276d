// Recognises a version whose canary has already failed, for a hook that a deploy tool repeats.

import { computeShortHash } from '../kube/fencing-tokens.ts';
import { listMembers } from './group.ts';
import type { Plan } from './plan.ts';
import type { ReasonCode } from './reason.ts';
import type { Rollout } from './rollout.ts';
import { endsAtVerdict } from './until-verdict.ts';

/** An entry of a Deployment's release history. */
export interface PastRelease {
  readonly images: readonly string[];
  readonly status: string;
  readonly reason: string;
  readonly startedAt: string;
  readonly finishedAt: string;
  readonly failedVersionHash?: string;
}

/** After any other end, such as a cancellation or a reverted route, another canary may well pass. */
const FINAL_REASON_CODES: readonly ReasonCode[] = [
  ...(['metric-failed', 'metric-no-data', 'check-failed', 'canary-not-ready', 'migration-failed'] as const),
  ...(['aborted-by-user', 'approval-timeout', 'hold-expired', 'timeout'] as const),
];

/** Stable's pod template is part of the hash, because the canary of an `image` inherits it. */
export const hashTestedVersion = (members: readonly { readonly plan: Plan }[]): string => {
  const versions = members.map(({ plan: { target, stableTemplateHash } }) => [
    target.images.map(({ image }) => image),
    target.wholeRelease?.digest ?? target.manifestHash,
    stableTemplateHash,
  ]);
  return computeShortHash(JSON.stringify(versions));
};

/** Returns null unless the rollout has `until: verdict`, and repeating it would only expose users again. */
export const findFailedVersionHash = (rollout: Rollout): string | null => {
  const { plan, reason } = rollout;
  if (!endsAtVerdict(plan) || reason === null || reason.isClusterFault || reason.isImageMissing) return null;
  return FINAL_REASON_CODES.includes(reason.code) ? hashTestedVersion(listMembers(rollout)) : null;
};
