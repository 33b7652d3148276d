import { markdownTable } from 'markdown-table';
import type { Rollout } from '../rollout/model/rollout.ts';
import { COMMENT_LIMIT } from './document.ts';
import { cut } from './escape.ts';
import { code, type Inline, NOTHING, runLink, say, toMarkdown } from './inline.ts';
import { statusOf } from './result.ts';
import { SEE_ROLLED_BACK } from './rollback.ts';
import { type Situation, wasAborted } from './subject.ts';

/** How a release stands in one cluster, the worst first. `state`: of its commit status. */
export const STANDINGS = {
  halted: { sign: '⛔', words: 'halted', state: 'error' },
  'rolled-back': { sign: '🔴', words: 'rolled back', state: 'failure' },
  'rolling-back': { sign: '🔴', words: 'rolling back', state: 'failure' },
  rejected: { sign: '🚫', words: 'refused', state: 'failure' },
  aborted: { sign: '⏹️', words: 'aborted', state: 'failure' },
  waiting: { sign: '🟠', words: 'waiting', state: 'pending' },
  running: { sign: '🟡', words: 'in progress', state: 'pending' },
  'not-started': { sign: '⚪', words: 'not started', state: 'pending' },
  done: { sign: '🟢', words: 'done', state: 'success' },
} as const;

export type ControllerStatus = keyof typeof STANDINGS;

export const WORST_FIRST = Object.keys(STANDINGS) as readonly ControllerStatus[];

export const situationOf = (rollout: Rollout): Situation => ({
  kind: rollout.finishedAt === null ? 'running' : 'finished',
  rollout,
});

/** null: it says nothing of a release. */
export const statusOfRelease = (situation: Situation): ControllerStatus | null => {
  if (situation.kind === 'running') {
    const { phase, undoes, waits } = situation.rollout;
    // Clusters that are cancelled because of a bad one must not look like the cause.
    if (phase === 'rolling-back' || undoes) return wasAborted(situation.rollout) ? 'aborted' : 'rolling-back';
    return waits.length > 0 ? 'waiting' : 'running';
  }
  const status = statusOf(situation);
  if (status === 'planned' || status === 'accepted') return null;
  if (status === 'promoted' || status === 'unchanged') return 'done';
  return status === 'paused' ? 'waiting' : status;
};

/** A cluster, or a service of a monorepo. */
export interface Row {
  readonly name: string;
  /** From 1; null: it belongs to no wave of `clusters`. */
  readonly wave: number | null;
  readonly standing: ControllerStatus;
  /** Hostile text. */
  readonly text: string;
  readonly runUrl: string | null;
}

export interface ClustersReport {
  readonly namespace: string;
  readonly deployment: string;
  readonly commit: string;
  readonly rows: readonly Row[];
}

export const worstOf = (rows: readonly Row[]): ControllerStatus =>
  WORST_FIRST.find((standing) => rows.some((row) => row.standing === standing)) ?? 'not-started';

const NAMED = 3;

export const firstNames = (names: readonly string[]): string =>
  `${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ` and ${names.length - NAMED} more` : ''}`;

/** `🔴 checkout: rolled back in us-east · done in 1 of 3 clusters, 1 not started` */
export const clustersLine = ({ deployment, rows }: ClustersReport): Inline => {
  const worst = worstOf(rows);
  const { sign, words } = STANDINGS[worst];
  const those = (standing: ControllerStatus): readonly string[] =>
    rows.filter((row) => row.standing === standing).map(({ name }) => name);
  if (worst === 'done' && rows.length > 1) return say`${sign} ${deployment}: done in all ${rows.length} clusters`;
  const where = firstNames(those(worst));
  if (rows.length === 1) return say`${sign} ${deployment}: ${words} in ${where}`;
  const done = `done in ${those('done').length} of ${rows.length} clusters`;
  if (worst === 'not-started') return say`${STANDINGS.running.sign} ${deployment}: ${done} · ${words} in ${where}`;
  const behind = those('not-started').length;
  return say`${sign} ${deployment}: ${words} in ${where} · ${done}${behind === 0 ? '' : `, ${behind} not started`}`;
};

const tableOf = (column: string, rows: readonly Row[], isWhole: (row: Row) => boolean): string => {
  const hasWaves = rows.some(({ wave }) => wave !== null && wave > 1);
  const lines = rows.map((row) =>
    [
      say`${STANDINGS[row.standing].sign}`,
      ...(hasWaves ? [say`${row.wave ?? ''}`] : []),
      code(row.name),
      say`${isWhole(row) ? cut(row.text, 140) : STANDINGS[row.standing].words}`,
      (isWhole(row) ? runLink(row.runUrl ?? '') : null) ?? NOTHING,
    ].map(toMarkdown),
  );
  const header = ['', ...(hasWaves ? ['Wave'] : []), column, 'Status', 'Report'];
  return markdownTable([header, ...lines], { alignDelimiters: false });
};

const isBad = ({ standing }: Row): boolean => ['failure', 'error'].includes(STANDINGS[standing].state);

const MIXED =
  'Clusters that are done keep the new version. Use `command: rollback` to revert them. The report of each run has its metrics and next steps.';

interface Table {
  readonly headline: Inline;
  readonly subject: string;
  readonly commit: string;
  readonly column: string;
  readonly rows: readonly Row[];
  /** Shown if some rows are done and others failed. */
  readonly mixed: string;
}

/**
 * A comment that several jobs share, without its marker. It depends only on the rows, not even on the time, so that every
 * job renders the same text. If it is too long, rows lose their descriptions; none is left out.
 */
export const renderRows = ({ headline, subject, commit, column, rows, mixed }: Table): string => {
  const isMixed = rows.some(isBad) && rows.some(({ standing }) => standing === 'done');
  const withRows = (isWhole: (row: Row) => boolean): string =>
    `${[
      `### ${toMarkdown(headline)}`,
      toMarkdown(say`${code(subject)} · commit ${code(commit.slice(0, 7))}`),
      tableOf(column, rows, isWhole),
      ...(isMixed ? [mixed] : []),
      ...(rows.some(({ standing }) => standing === 'rolled-back') ? [SEE_ROLLED_BACK] : []),
    ].join('\n\n')}\n`;
  const fitting = [() => true, isBad].map(withRows).find((text) => text.length <= COMMENT_LIMIT.maximum);
  return fitting ?? withRows(() => false);
};

export const renderClusters = (report: ClustersReport): string =>
  renderRows({
    ...report,
    headline: clustersLine(report),
    subject: `${report.namespace}/${report.deployment}`,
    column: 'Cluster',
    mixed: MIXED,
  });
