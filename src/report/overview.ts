// Builds the report of the `status` and `sweep` commands.

import { withRuleId } from '../base/findings/finding.ts';
import { withoutFullStop } from '../base/findings/sentence.ts';
import { listMembers } from '../base/model/group.ts';
import type { RolloutEntry, RunOutcome } from '../base/model/outcome.ts';
import type { Rollout, Wait } from '../base/model/rollout.ts';
import { hasStageFlag } from '../base/model/stages.ts';
import { formatWeight } from '../base/util/format.ts';
import type { Ms } from '../base/util/units.ts';
import { withoutEvidenceScore } from '../core/analysis/figures.ts';
import { findWaitDeadline, formatAllTrafficPhrase } from '../core/rollout/status.ts';
import { describeControllerStatus } from './controllers/describe.ts';
import { buildWarningsSection } from './details.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { buildHarmOutput, describeUserImpact, type ResultHarm } from './harm.ts';
import {
  boldText,
  buildWorkflowRunLink,
  EMPTY_INLINE_TEXT,
  type InlineText,
  inlineCode,
  inlineMessage,
  inlineText,
  joinInline,
  linkWorkflowRuns,
  toMarkdown,
} from './inline.ts';
import { renderMarkdownTable, type TableColumn } from './markdown-table.ts';
import { formatIsoTimestamp, formatUtcTimeToMinute } from './numbers.ts';
import { ROLLBACK_DOCS_HINT } from './rollback.ts';
import {
  findMostUrgentWait,
  formatMetricName,
  formatPausedBy,
  formatSubjectName,
  getApprovalDeadline,
  getLastKnownWeight,
  getNewVersionShare,
  getPauseDeadline,
  getRollingBackIcon,
  wasRolloutAborted,
} from './subject.ts';
import { formatOldAndNewVersion } from './versions.ts';

type AcceptedOutcome = RunOutcome & { readonly kind: 'accepted' };

/** One open rollout in the `result` of `status` and `sweep`. */
export interface ResultRollout {
  readonly namespace: string;
  readonly deployment: string;
  /** The cluster name used in reports. Unset if the cluster has no name. */
  readonly cluster?: string;
  /** The rollout id. It is null, like the other rollout details, if the saved state cannot be read. */
  readonly id: string | null;
  /** The rollout's phase. `paused` means that its job ended on purpose and left it in place. */
  readonly phase: Exclude<Rollout['phase'], 'left'> | 'paused' | null;
  /** The last confirmed share of users on the new version, in percent. Null if it is unknown. */
  readonly weight: number | null;
  /** The current step, starting at 1. It is 0 before the first step. */
  readonly step: number | null;
  readonly steps: number | null;
  readonly fromImages: readonly string[];
  readonly toImages: readonly string[];
  readonly waits: readonly Wait['kind'][];
  /**
   * The ISO 8601 time at which a pause or a wait for approval expires. Null if the rollout is not waiting for a person.
   */
  readonly until: string | null;
  readonly lock: RolloutEntry['lock'];
  readonly runUrl: string | null;
  readonly note: string | null;
  readonly failed: boolean;
  /** The canary's requests and failures. Only set for a rollout that this sweep took over. */
  readonly harm?: ResultHarm;
}

export const buildOpenRolloutsOutput = (entries: readonly RolloutEntry[]): readonly ResultRollout[] =>
  entries.map(({ namespace, deployment, rollout, lock, runUrl, note, failed, isTakenOver }) => {
    const newVersionShare = rollout === null ? null : getNewVersionShare(rollout);
    const deadline = rollout === null ? null : findPauseOrApprovalExpiry(rollout);
    const cluster = rollout?.plan.run.cluster;
    return {
      namespace,
      deployment,
      ...(cluster === undefined ? {} : { cluster }),
      id: rollout?.plan.target.rolloutId ?? null,
      phase: rollout?.phase === 'left' ? 'paused' : (rollout?.phase ?? null),
      weight: newVersionShare === null ? null : newVersionShare / 100,
      step: rollout === null ? null : rollout.step + 1,
      steps: rollout === null ? null : rollout.plan.steps.length,
      fromImages: (rollout?.plan.fromImages ?? []).map(({ image }) => image),
      toImages: (rollout?.plan.target.images ?? []).map(({ image }) => image),
      waits: (rollout?.control.waits ?? []).map(({ kind }) => kind),
      until: formatIsoTimestamp(deadline),
      lock,
      runUrl,
      note,
      failed,
      ...(isTakenOver && rollout !== null && { harm: buildHarmOutput(rollout) }),
    };
  });

/** Returns when a pause or a wait for approval expires, or null if the rollout is not waiting for a person. */
const findPauseOrApprovalExpiry = (rollout: Rollout): Ms | null => {
  if (rollout.plan.controller !== undefined) return null;
  const wait = findMostUrgentWait(rollout.control.waits);
  if (rollout.phase === 'left' && rollout.control.paused !== null)
    return getPauseDeadline(rollout, rollout.control.paused.since);
  if (rollout.phase !== 'progressing') return null;
  if (wait?.kind === 'paused') return getPauseDeadline(rollout, wait.since);
  return wait?.kind === 'approval' ? getApprovalDeadline(rollout, wait.since) : null;
};

// --- Headline ---------------------------------------------------------------------

/**
 * Builds the headline for `status`, `sweep` and other accepted commands. `cluster` is the cluster name that this run
 * was given.
 */
export const buildControlCommandHeadline = (
  { reason, rollouts, failed }: AcceptedOutcome,
  now: Ms,
  cluster: string | null = null,
): InlineText => {
  const inCluster = cluster === null ? '' : ` in ${cluster}`;
  const [first] = rollouts;
  const countText = rollouts.length === 1 ? '1 open rollout' : `${rollouts.length} open rollouts`;
  if (reason.code === 'listed') {
    if (first === undefined) return inlineText`⚪ no rollout is open${inCluster}`;
    if (rollouts.length === 1)
      return inlineText`${getRolloutStatusIcon(first)} ${formatRolloutEntryName(first, cluster)}: ${describeRolloutPhase(first, now)}`;
    const orphanedCount = rollouts.filter(isRolloutOrphaned).length;
    if (orphanedCount === 0) return inlineText`⚪ ${countText}${inCluster}`;
    return inlineText`⚠️ ${countText}${inCluster}, ${orphanedCount} of them orphaned`;
  }
  if (reason.code === 'swept' || reason.code === 'sweep-failed') {
    const failedCount = rollouts.filter((entry) => entry.failed).length;
    if (failed) return inlineText`⛔ sweep${inCluster}: ${failedCount} of ${countText} could not be recovered`;
    if (first === undefined) return inlineText`🟢 sweep${inCluster}: no rollout is open`;
    const rollbacks = rollouts.filter(({ rollout, isTakenOver }) => isTakenOver && rollout?.phase === 'rolled-back');
    if (rollbacks.length > 0) return inlineText`🟠 sweep${inCluster}: rolled back ${rollbacks.length} of ${countText}`;
    const unanalysedCount = rollouts.filter(({ rollout }) => rollout !== null && isPausedWithoutData(rollout)).length;
    return unanalysedCount === 0
      ? inlineText`🟢 sweep${inCluster}: ${countText}, all safe`
      : inlineText`🟠 sweep${inCluster}: no metrics for ${unanalysedCount} of ${countText}`;
  }
  const name =
    rollouts.length === 1 && first !== undefined
      ? inlineText`${formatRolloutEntryName(first, cluster)}: `
      : inlineText``;
  return inlineText`⚪ ${name}${linkWorkflowRuns(withoutFullStop(reason.text), now)}`;
};

/**
 * Formats a rollout's Deployment and cluster name. If its saved state cannot be read, the cluster name of the current
 * run is used.
 */
const formatRolloutEntryName = ({ deployment, rollout }: RolloutEntry, cluster: string | null): InlineText =>
  formatSubjectName(deployment, rollout === null ? cluster : rollout.plan.run.cluster);

// --- Table of rollouts ------------------------------------------------------------

const MAX_TABLE_ROWS = 200;

/** Builds the table of open rollouts. Those that could not be recovered come first, then orphaned and halted ones. */
export const buildRolloutOverviewSections = (
  { reason, rollouts }: AcceptedOutcome,
  now: Ms,
): readonly (ReportSection | null)[] => {
  if (rollouts.length === 0) return [];
  const columns: TableColumn<RolloutEntry>[] = [
    { title: '', align: 'center', renderCell: (entry) => inlineText`${getRolloutStatusIcon(entry)}` },
    { title: 'Deployment', align: 'left', renderCell: formatDeploymentCell },
    { title: 'Status', align: 'left', renderCell: (entry) => describeRolloutPhase(entry, now) },
    { title: 'Weight', align: 'right', renderCell: ({ rollout }) => formatWeightCell(rollout) },
    { title: 'Step', align: 'right', renderCell: ({ rollout }) => formatStepCell(rollout) },
    { title: 'Version', align: 'left', renderCell: ({ rollout }) => formatVersionChangeCell(rollout) },
    { title: 'Run', align: 'left', renderCell: (entry) => describeWhoRunsRollout(entry, now) },
    {
      title: reason.code === 'listed' ? 'Note' : 'Action taken',
      align: 'left',
      isShown: rollouts.some(({ note }) => note !== null),
      renderCell: ({ note }) => (note === null ? EMPTY_INLINE_TEXT : inlineMessage(note)),
    },
  ];
  const shownEntries = rollouts
    .toSorted((a, b) => rankRolloutByUrgency(a) - rankRolloutByUrgency(b))
    .slice(0, MAX_TABLE_ROWS);
  const blocks = [renderMarkdownTable(columns, shownEntries)];
  if (rollouts.length > MAX_TABLE_ROWS) blocks.push(`and ${rollouts.length - MAX_TABLE_ROWS} more`);
  for (const entry of shownEntries) {
    const impact = entry.isTakenOver && entry.rollout !== null ? describeUserImpact(entry.rollout) : null;
    if (impact !== null)
      blocks.push(toMarkdown(inlineText`${boldText(inlineText`Impact`)} on ${formatDeploymentCell(entry)}: ${impact}`));
  }
  if (reason.code === 'handed-over') blocks.push('The report of that run shows the outcome.');
  if (rollouts.some(({ rollout }) => rollout?.phase === 'rolled-back')) blocks.push(ROLLBACK_DOCS_HINT);
  return [buildReportSection(null, blocks), buildWarningsSection(listSweptRolloutWarnings(rollouts))];
};

/** These warnings name what a rollback has left in the cluster, and the run that started it cannot report them. */
export const listSweptRolloutWarnings = (entries: readonly RolloutEntry[]): readonly string[] => [
  ...new Set(
    entries.flatMap(({ rollout, isTakenOver }) =>
      isTakenOver && rollout?.phase === 'rolled-back' ? rollout.record.warnings : [],
    ),
  ),
];

const rankRolloutByUrgency = (entry: RolloutEntry): number => {
  if (entry.failed) return 0;
  if (isRolloutOrphaned(entry) || entry.rollout?.phase === 'halted') return 1;
  return 2;
};

const formatDeploymentCell = ({ namespace, deployment, rollout }: RolloutEntry): InlineText => {
  const cluster = rollout?.plan.run.cluster;
  const name = inlineCode(`${namespace}/${deployment}`);
  return cluster === undefined ? name : inlineText`${name} in ${cluster}`;
};

const isPausedWithoutData = (rollout: Rollout): boolean =>
  rollout.phase === 'left' &&
  listMembers(rollout).some(({ analysis }) => analysis.metrics.some(({ noDataSince }) => noDataSince !== null));

const PHASES_WITHOUT_JOB: ReadonlySet<Rollout['phase']> = new Set([
  'promoted',
  'passed',
  'rolled-back',
  'halted',
  'left',
]);

/** True if a rollout should be in progress, but no run holds its lock. */
export const isRolloutOrphaned = ({ rollout, lock }: RolloutEntry): boolean =>
  lock === 'free' && (rollout === null || !PHASES_WITHOUT_JOB.has(rollout.phase));

const getRolloutStatusIcon = (entry: RolloutEntry): string => {
  const { rollout } = entry;
  if (entry.failed) return '⛔';
  if (rollout === null || isRolloutOrphaned(entry) || entry.isLockStale) return '⚠️';
  switch (rollout.phase) {
    case 'promoted':
    case 'passed':
      return '🟢';
    case 'rolled-back':
      return wasRolloutAborted(rollout) ? '⏹️' : '🔴';
    case 'rolling-back':
      return getRollingBackIcon(rollout);
    case 'promoting':
      return rollout.promotion.isUndoing ? getRollingBackIcon(rollout) : '🟡';
    case 'halted':
      return '⛔';
    case 'left':
      return '🟠';
    default:
      return rollout.control.waits.length > 0 || describeRecheck(rollout) !== null ? '🟠' : '🟡';
  }
};

export const describeRolloutPhase = (entry: RolloutEntry, now: Ms): InlineText => {
  const { rollout } = entry;
  if (rollout === null) return inlineText`its state cannot be read`;
  if (rollout.plan.controller !== undefined)
    return inlineText`${inlineMessage(describeControllerStatus(rollout))}${formatReasonSuffix(rollout)}`;
  switch (rollout.phase) {
    case 'preparing':
      return inlineText`starting the canary, no traffic yet`;
    case 'progressing':
      return describeProgressingStatus(rollout, now);
    case 'promoting':
      if (rollout.promotion.isUndoing) return inlineText`rolling back to the old version${formatReasonSuffix(rollout)}`;
      return inlineText`promoting${rollout.stage.name === 'await-stable' ? ', waiting for stable to run the analysed image' : ''}`;
    case 'rolling-back':
      return inlineText`rolling back${formatReasonSuffix(rollout)}`;
    case 'passing':
      return inlineText`passed, removing the canary`;
    case 'promoted':
    case 'passed':
      return inlineText`${rollout.phase}`;
    case 'rolled-back':
      return inlineText`${wasRolloutAborted(rollout) ? 'aborted' : 'rolled back'}${formatReasonSuffix(rollout)}`;
    case 'halted':
      return inlineText`halted${formatReasonSuffix(rollout)}`;
    case 'left':
      return rollout.promotion.committedAt === null
        ? inlineText`paused${formatPauseSuffix(rollout, now)}`
        : inlineText`${formatAllTrafficPhrase(rollout)} on the canary, waiting for your deploy step to update stable${formatDeadlineSuffix(rollout, now)}`;
  }
};

const describeRecheck = (rollout: Rollout): InlineText | null => {
  const stage = listMembers(rollout).find((member) => hasStageFlag(member.stage, 'isRecheck'))?.stage;
  if (stage === undefined) return null;
  if (hasStageFlag(stage, 'awaitsReplacedPods')) return inlineText`waiting for new canary pods`;
  if (hasStageFlag(stage, 'isControl')) return inlineText`comparing with a fresh pod of the old version`;
  return inlineText`rechecking a finding at weight 0`;
};

const describeProgressingStatus = (rollout: Rollout, now: Ms): InlineText => {
  const wait = findMostUrgentWait(rollout.control.waits);
  const recheck = describeRecheck(rollout);
  if (recheck !== null && wait?.kind !== 'paused') return recheck;
  switch (wait?.kind) {
    case 'paused':
      return inlineText`paused ${formatPausedBy(wait.by)}${formatDeadlineSuffix(rollout, now)}`;
    case 'approval': {
      const approversText = formatApproversSuffix(rollout.plan.policy.approval.approvers);
      return inlineText`waiting for approval${approversText}${formatDeadlineSuffix(rollout, now)}`;
    }
    case 'no-data':
      return inlineText`held: no data for ${formatMetricName(rollout.plan, wait.metric)}`;
    case 'evidence':
      return inlineText`held: ${inlineMessage(withoutEvidenceScore(wait.why))}`;
    case undefined:
      return inlineText`progressing`;
  }
};

const MAX_APPROVERS_SHOWN = 5;

const formatApproversSuffix = (approvers: readonly string[]): string => {
  if (approvers.length === 0) return '';
  const names = approvers.slice(0, MAX_APPROVERS_SHOWN);
  if (approvers.length > MAX_APPROVERS_SHOWN) names.push('…');
  return ` by ${names.join(', ')}`;
};

const formatPauseSuffix = (rollout: Rollout, now: Ms): InlineText =>
  rollout.control.paused === null
    ? formatReasonSuffix(rollout)
    : inlineText` ${formatPausedBy(rollout.control.paused.by)}${formatDeadlineSuffix(rollout, now)}`;

const formatDeadlineSuffix = (rollout: Rollout, now: Ms): string => {
  const earliest = rollout.phase === 'progressing' ? findWaitDeadline(rollout, now) : null;
  const deadline = earliest?.code === 'timeout' ? earliest.at : findPauseOrApprovalExpiry(rollout);
  return deadline === null ? '' : `, until ${formatUtcTimeToMinute(deadline, now)}`;
};

const formatReasonSuffix = ({ reason }: Rollout): InlineText =>
  reason === null ? inlineText`` : inlineText`: ${inlineMessage(withoutEvidenceScore(withoutFullStop(reason.text)))}`;

const formatWeightCell = (rollout: Rollout | null): InlineText => {
  if (rollout === null) return EMPTY_INLINE_TEXT;
  const weight = rollout.phase === 'promoted' ? null : getLastKnownWeight(rollout);
  return weight === null ? EMPTY_INLINE_TEXT : inlineText`${formatWeight(weight)}`;
};

export const formatStepCell = (rollout: Rollout | null): InlineText =>
  rollout === null || rollout.step < 0
    ? EMPTY_INLINE_TEXT
    : inlineText`${rollout.step + 1} of ${rollout.plan.steps.length}`;

export const formatVersionChangeCell = (rollout: Rollout | null): InlineText => {
  if (rollout === null) return EMPTY_INLINE_TEXT;
  const { oldVersion, newVersion } = formatOldAndNewVersion(rollout.plan);
  return joinInline([oldVersion, newVersion], ' → ');
};

const describeWhoRunsRollout = ({ rollout, lock, runUrl }: RolloutEntry, now: Ms): InlineText => {
  const run = runUrl === null ? null : (buildWorkflowRunLink(runUrl) ?? inlineText`${runUrl}`);
  if (rollout?.plan.controller !== undefined) return inlineText`${rollout.plan.controller.title}`;
  const actor = rollout?.plan.run.actor ?? null;
  if (lock === 'held') return run ?? (actor === null ? inlineText`unknown` : inlineText`started by ${actor}`);
  const lastRunNote = run === null ? inlineText`` : inlineText` (last: ${run})`;
  switch (rollout?.phase) {
    case 'promoted':
    case 'passed':
    case 'rolled-back':
      return EMPTY_INLINE_TEXT;
    case 'left':
      return inlineText`none (paused)${lastRunNote}`;
    case 'halted':
      return inlineText`none (needs manual action)${lastRunNote}`;
    case undefined:
      return inlineText`none${lastRunNote}`;
    default:
      return inlineText`orphaned since ${formatUtcTimeToMinute(rollout?.effects.savedAt ?? now, now)}${lastRunNote}`;
  }
};

/** Builds the headline of a release that had nothing to do. */
export const buildUnchangedHeadline = (
  { subject, findings }: Extract<RunOutcome, { kind: 'unchanged' }>,
  reasonText: InlineText,
  cluster: string | null,
): InlineText => {
  const name = formatSubjectName(subject.deployment, cluster);
  return findings.length === 0
    ? inlineText`🟢 ${name}: nothing to do: ${reasonText}`
    : inlineText`⚠️ ${name}: nothing to do: ${reasonText}; ${findings.map(({ message, rule, advice }) => `${withRuleId(message, rule)}: ${withoutFullStop(advice ?? '')}`).join('; ')}`;
};
