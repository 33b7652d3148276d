// Parses `helm history` to find which revisions were live, and which one a rollback should restore.
import { asCount, asString, type UnknownRecord } from '../../util/shape.ts';

export interface HelmRevision {
  readonly number: number;
  readonly status: string;
  /** The revision that this rollback restored. Null for an install or an upgrade. */
  readonly restores: number | null;
  /** True if Helm completed this revision. */
  readonly wasLive: boolean;
}

/**
 * A Helm rollback marks the latest revision as superseded, even if it failed or was pending (`performRollback` in
 * Helm's pkg/action/rollback.go). Only its description then shows that it never completed.
 */
const NEVER_COMPLETED_DESCRIPTION =
  /^(?:(?:Upgrade|Release|Rollback) ".*" failed|Preparing upgrade$|Initial install underway$)/;

export const parseHelmRevision = (entry: UnknownRecord): HelmRevision => {
  const status = asString(entry['status']) ?? '';
  const description = asString(entry['description']) ?? '';
  return {
    number: asCount(entry['revision']) ?? 0,
    status,
    restores: Number(/^Rollback to (\d+)$/.exec(description)?.[1]) || null,
    wasLive: status === 'deployed' || (status === 'superseded' && !NEVER_COMPLETED_DESCRIPTION.test(description)),
  };
};

export const isRevisionPending = (revision: Pick<HelmRevision, 'status'> | undefined): boolean =>
  revision?.status.startsWith('pending') === true;

/** Follows a chain of rollbacks to the install or upgrade that produced a revision's content. */
const traceRollbacksToOriginalRevision = (history: readonly HelmRevision[], revision: HelmRevision): number => {
  const { restores, number } = revision;
  if (restores === null || restores >= number) return number;
  const restoredRevision = history.find((candidate) => candidate.number === restores);
  return restoredRevision === undefined ? restores : traceRollbacksToOriginalRevision(history, restoredRevision);
};

/** Finds the most recent Helm revision that was live and whose content differs from the latest revision. */
export const findHelmRollbackTarget = (history: readonly HelmRevision[]): HelmRevision | undefined => {
  const latest = history.at(-1);
  if (latest === undefined) return undefined;
  const currentOrigin = traceRollbacksToOriginalRevision(history, latest);
  return history.findLast(
    (revision) => revision.wasLive && traceRollbacksToOriginalRevision(history, revision) !== currentOrigin,
  );
};
