// Reads `helm history`: which revisions were live, and which one a rollback restores.
import { countOf, type Fields, textOf } from '../../util/shape.ts';

export interface Revision {
  readonly number: number;
  readonly status: string;
  /** The revision that this one restored. Is null for an install or an upgrade. */
  readonly restores: number | null;
  /** Whether Helm completed it. */
  readonly wasLive: boolean;
}

/**
 * A rollback marks the latest revision as superseded, even if that one failed or was pending (`performRollback` in Helm's
 * pkg/action/rollback.go). Only the description then shows that it never completed.
 */
const NEVER_COMPLETED = /^(?:(?:Upgrade|Release|Rollback) ".*" failed|Preparing upgrade$|Initial install underway$)/;

export const parseRevision = (entry: Fields): Revision => {
  const status = textOf(entry['status']) ?? '';
  const description = textOf(entry['description']) ?? '';
  return {
    number: countOf(entry['revision']) ?? 0,
    status,
    restores: Number(/^Rollback to (\d+)$/.exec(description)?.[1]) || null,
    wasLive: status === 'deployed' || (status === 'superseded' && !NEVER_COMPLETED.test(description)),
  };
};

export const isPending = (revision: Pick<Revision, 'status'> | undefined): boolean =>
  revision?.status.startsWith('pending') === true;

/** Follows rollbacks to the install or upgrade whose content the revision has. */
const findOrigin = (history: readonly Revision[], revision: Revision): number => {
  const { restores, number } = revision;
  if (restores === null || restores >= number) return number;
  const restored = history.find((candidate) => candidate.number === restores);
  return restored === undefined ? restores : findOrigin(history, restored);
};

/** The last revision that was live and has other content than the latest. */
export const findRollbackTarget = (history: readonly Revision[]): Revision | undefined => {
  const latest = history.at(-1);
  if (latest === undefined) return undefined;
  const current = findOrigin(history, latest);
  return history.findLast((revision) => revision.wasLive && findOrigin(history, revision) !== current);
};
