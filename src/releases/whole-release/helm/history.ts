// Parses `helm history` to find which revisions were live, and which one a rollback should restore.
import { asCount, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';

export interface HelmRevision {
  readonly number: number;
  readonly status: string;
  /** The revision that this rollback restored. Null for an install or an upgrade. */
  readonly restoredRevision: number | null;
  /** True if Helm completed this revision. */
  readonly wasLive: boolean;
  /** True for a rollback, also for one that failed and whose description no longer names its revision. */
  readonly isRollback: boolean;
  /** When Helm began the revision, by the clock of its machine. NaN if unknown. */
  readonly updatedAt: Ms;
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
  const number = asCount(entry['revision']) ?? 0;
  return {
    number,
    // A rollback that fails to wait is described as `Release "NAME" failed`, like a first install.
    isRollback: /^Rollback /.test(description) || (number > 1 && /^Release ".*" failed/.test(description)),
    updatedAt: Date.parse(asString(entry['updated']) ?? ''),
    status,
    restoredRevision: Number(/^Rollback to (\d+)$/.exec(description)?.[1]) || null,
    wasLive: status === 'deployed' || (status === 'superseded' && !NEVER_COMPLETED_DESCRIPTION.test(description)),
  };
};

export const isRevisionPending = (revision: Pick<HelmRevision, 'status'> | undefined): boolean =>
  revision?.status.startsWith('pending') === true;

/**
 * Finds the revision that `helm upgrade` compares the chart with, and whose other objects it deletes. If none is
 * deployed, as after a failed install, that is the latest one (`prepareUpgrade` in Helm's pkg/action/upgrade.go).
 */
export const findReplacedRevision = (history: readonly HelmRevision[]): HelmRevision | undefined =>
  history.findLast(({ status }) => status === 'deployed') ??
  history.slice(-1).find(({ status }) => status === 'failed' || status === 'superseded');

/** Follows a chain of rollbacks to the install or upgrade that produced a revision's content. */
const findOrigin = (history: readonly HelmRevision[], number: number): number => {
  const restores = history.find((revision) => revision.number === number)?.restoredRevision ?? null;
  return restores === null || restores >= number ? number : findOrigin(history, restores);
};

export const haveSameOrigin = (history: readonly HelmRevision[], a: number, b: number): boolean =>
  findOrigin(history, a) === findOrigin(history, b);

export const hasOriginOfAny = (history: readonly HelmRevision[], number: number, others: readonly number[]): boolean =>
  others.some((other) => haveSameOrigin(history, number, other));

/** Finds the most recent revision that was live, and whose content differs from `current` and from `attempts`. */
export const findEarlierLiveRevision = (
  history: readonly HelmRevision[],
  current: HelmRevision,
  attempts: readonly number[] = [],
): HelmRevision | undefined =>
  history.findLast(({ number, wasLive }) => wasLive && !hasOriginOfAny(history, number, [current.number, ...attempts]));
