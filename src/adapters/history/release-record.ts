// One entry of a Deployment's release history. It is stored under its field names.

import { z } from 'zod';
import { findFailedVersionHash } from '../../base/model/failed-version.ts';
import { listMembers } from '../../base/model/group.ts';
import type { RunOutcome } from '../../base/model/outcome.ts';
import type { RunInfo } from '../../base/model/plan.ts';
import type { Infer } from '../../base/model/schema.ts';
import { isRollbackPlan } from '../../base/model/whole-release.ts';
import { isRollbackRelease } from '../../core/rollout/run.ts';
import { toSafeSingleLine } from '../../report/escape.ts';
import { getOutcomeReason, getOutcomeStatus } from '../../report/result.ts';
import { describeReleasedVersion, formatShortImageVersion } from '../../report/versions.ts';

/** `status` and `reasonCode` are any text, so that a record with a later version's values is still listed. */
export const releaseRecordSchema = z.object({
  id: z.string(),
  deployment: z.string(),
  version: z.string(),
  images: z.array(z.string()),
  isRollback: z.boolean(),
  status: z.string(),
  reasonCode: z.string(),
  reason: z.string(),
  actor: z.string().nullable(),
  commit: z.string().nullable(),
  runUrl: z.string().nullable(),
  startedAt: z.iso.datetime(),
  finishedAt: z.iso.datetime(),
  /** Identifies a version that failed with `until: verdict`, so that a retried hook does not test it again. */
  failedVersionHash: z.string().exactOptional(),
});
export type ReleaseRecord = Infer<typeof releaseRecordSchema>;

const MAX_REASON_LENGTH = 500;

/**
 * Builds a record for each Deployment of a release that has ended. A release without a canary has no saved plan, so it
 * is attributed to `currentRun`.
 */
export const buildReleaseRecords = (outcome: RunOutcome, currentRun: RunInfo): readonly ReleaseRecord[] => {
  const status = getOutcomeStatus(outcome);
  const { code, text } = getOutcomeReason(outcome);
  const buildSharedFields = ({ actor, commit, url }: RunInfo, startedAt: number, finishedAt: number) => ({
    status,
    reasonCode: code,
    reason: toSafeSingleLine(text, MAX_REASON_LENGTH),
    actor,
    commit,
    runUrl: url,
    startedAt: new Date(startedAt).toISOString(),
    finishedAt: new Date(finishedAt).toISOString(),
  });

  if (outcome.kind === 'first-release' && outcome.times !== null) {
    const { deployment, images } = outcome.subject;
    const version = [...new Set(images.map(formatShortImageVersion))].join(', ');
    const sharedFields = buildSharedFields(currentRun, outcome.times.startedAt, outcome.times.finishedAt);
    const isRollback = outcome.wholeRelease !== undefined && isRollbackPlan(outcome.wholeRelease);
    return [{ id: outcome.rolloutId, deployment, version, images, isRollback, ...sharedFields }];
  }
  if (outcome.kind !== 'finished' || status === 'paused') return [];
  const { startedAt, finishedAt } = outcome.rollout.record;
  if (finishedAt === null) return [];
  const failedVersionHash = findFailedVersionHash(outcome.rollout);
  return listMembers(outcome.rollout).map(({ plan }) => ({
    id: plan.target.rolloutId,
    deployment: plan.target.deployment,
    version: describeReleasedVersion(plan),
    images: plan.target.images.map(({ image }) => image),
    isRollback: isRollbackRelease(plan.target),
    ...buildSharedFields(plan.run, startedAt, finishedAt),
    ...(failedVersionHash !== null && { failedVersionHash }),
  }));
};
