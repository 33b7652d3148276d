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

export interface ClusterRow {
  readonly cluster: string;
  /** From 1; null: it reports on the commit, and is not among `clusters`. */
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
  readonly rows: readonly ClusterRow[];
}

export const worstOf = (rows: readonly ClusterRow[]): ControllerStatus =>
  WORST_FIRST.find((standing) => rows.some((row) => row.standing === standing)) ?? 'not-started';

const NAMED = 3;

/** `🔴 checkout: rolled back in us-east · done in 1 of 3 clusters, 1 not started` */
export const clustersLine = ({ deployment, rows }: ClustersReport): Inline => {
  const worst = worstOf(rows);
  const { sign, words } = STANDINGS[worst];
  const those = (standing: ControllerStatus): readonly string[] =>
    rows.filter((row) => row.standing === standing).map(({ cluster }) => cluster);
  if (worst === 'done' && rows.length > 1) return say`${sign} ${deployment}: done in all ${rows.length} clusters`;
  const names = those(worst);
  const where = `${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ` and ${names.length - NAMED} more` : ''}`;
  if (rows.length === 1) return say`${sign} ${deployment}: ${words} in ${where}`;
  const done = `done in ${those('done').length} of ${rows.length} clusters`;
  if (worst === 'not-started') return say`${STANDINGS.running.sign} ${deployment}: ${done} · ${words} in ${where}`;
  const behind = those('not-started').length;
  return say`${sign} ${deployment}: ${words} in ${where} · ${done}${behind === 0 ? '' : `, ${behind} not started`}`;
};

const tableOf = (rows: readonly ClusterRow[], isWhole: (row: ClusterRow) => boolean): string => {
  const hasWaves = rows.some(({ wave }) => wave !== null && wave > 1);
  const lines = rows.map((row) =>
    [
      say`${STANDINGS[row.standing].sign}`,
      ...(hasWaves ? [say`${row.wave ?? ''}`] : []),
      code(row.cluster),
      say`${isWhole(row) ? cut(row.text, 140) : STANDINGS[row.standing].words}`,
      (isWhole(row) ? runLink(row.runUrl ?? '') : null) ?? NOTHING,
    ].map(toMarkdown),
  );
  const header = ['', ...(hasWaves ? ['Wave'] : []), 'Cluster', 'Status', 'Report'];
  return markdownTable([header, ...lines], { alignDelimiters: false });
};

const isBad = ({ standing }: ClusterRow): boolean => ['failure', 'error'].includes(STANDINGS[standing].state);

const MIXED =
  'Clusters that are done keep the new version. Use `command: rollback` to revert them. The report of each run has its metrics and next steps.';

/**
 * The comment of all clusters, without its marker. Nothing but the rows goes into it, not even the time: every job must make
 * the same of them. Where it would be too long, rows lose their sentences; none is left out.
 */
export const renderClusters = (report: ClustersReport): string => {
  const { namespace, deployment, commit, rows } = report;
  const isMixed = rows.some(isBad) && rows.some(({ standing }) => standing === 'done');
  const withRows = (isWhole: (row: ClusterRow) => boolean): string =>
    `${[
      `### ${toMarkdown(clustersLine(report))}`,
      toMarkdown(say`${code(`${namespace}/${deployment}`)} · commit ${code(commit.slice(0, 7))}`),
      tableOf(rows, isWhole),
      ...(isMixed ? [MIXED] : []),
      ...(rows.some(({ standing }) => standing === 'rolled-back') ? [SEE_ROLLED_BACK] : []),
    ].join('\n\n')}\n`;
  const fitting = [() => true, isBad].map(withRows).find((text) => text.length <= COMMENT_LIMIT.maximum);
  return fitting ?? withRows(() => false);
};
