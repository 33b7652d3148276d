// Builds the report of the `status` and `sweep` commands.

import { markdownTable } from 'markdown-table';
import { withRuleId } from '../findings/finding.ts';
import { allTrafficOf } from '../rollout/machine/bypass-traffic.ts';
import type { Outcome, RolloutEntry } from '../rollout/model/outcome.ts';
import type { Rollout, Wait } from '../rollout/model/rollout.ts';
import { formatWeight as share } from '../util/format.ts';
import type { Ms } from '../util/units.ts';
import { type Section, section } from './document.ts';
import { releaseStatusText } from './external/describe.ts';
import { code, type Inline, joined, linkedRuns, NOTHING, prose, runLink, say, toMarkdown } from './inline.ts';
import { instant, isoTime } from './numbers.ts';
import { SEE_ROLLED_BACK } from './rollback.ts';
import {
  approvalEnd,
  deploymentIn,
  holdEnd,
  knownWeight,
  mostPressing,
  pausedBy,
  shareOfNew,
  versions,
  wasAborted,
} from './subject.ts';

type AcceptedOutcome = Outcome & { readonly kind: 'accepted' };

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
}

export const resultRollouts = (entries: readonly RolloutEntry[]): readonly ResultRollout[] =>
  entries.map(({ namespace, deployment, rollout, lock, runUrl, note, failed }) => {
    const newVersionShare = rollout === null ? null : shareOfNew(rollout);
    const deadline = rollout === null ? null : findWaitDeadline(rollout);
    const cluster = rollout?.plan.run.cluster;
    return {
      namespace,
      deployment,
      ...(cluster === undefined ? {} : { cluster }),
      id: rollout?.plan.target.rolloutId ?? null,
      phase: rollout === null ? null : rollout.phase === 'left' ? 'paused' : rollout.phase,
      weight: newVersionShare === null ? null : newVersionShare / 100,
      step: rollout === null ? null : rollout.step + 1,
      steps: rollout === null ? null : rollout.plan.steps.length,
      fromImages: (rollout?.plan.fromImages ?? []).map(({ image }) => image),
      toImages: (rollout?.plan.target.images ?? []).map(({ image }) => image),
      waits: (rollout?.waits ?? []).map(({ kind }) => kind),
      until: isoTime(deadline),
      lock,
      runUrl,
      note,
      failed,
    };
  });

/** Returns when a pause or a wait for approval expires, or null if the rollout is not waiting for a person. */
const findWaitDeadline = (rollout: Rollout): Ms | null => {
  if (rollout.plan.engine !== undefined) return null;
  const wait = mostPressing(rollout.waits);
  if (rollout.phase === 'left' && rollout.paused !== null) return holdEnd(rollout, rollout.paused.since);
  if (rollout.phase !== 'progressing') return null;
  if (wait?.kind === 'paused') return holdEnd(rollout, wait.since);
  return wait?.kind === 'approval' ? approvalEnd(rollout, wait.since) : null;
};

// --- Headline ---------------------------------------------------------------------

/**
 * Builds the headline for `status`, `sweep` and other accepted commands. `cluster` is the cluster name that this run
 * was given.
 */
export const acceptedLine = (
  { reason, rollouts, failed }: AcceptedOutcome,
  now: Ms,
  cluster: string | null = null,
): Inline => {
  const inCluster = cluster === null ? '' : ` in ${cluster}`;
  const [first] = rollouts;
  const countText = rollouts.length === 1 ? '1 open rollout' : `${rollouts.length} open rollouts`;
  if (reason.code === 'listed') {
    if (first === undefined) return say`⚪ no rollout is open${inCluster}`;
    const orphanedCount = rollouts.filter(isAbandoned).length;
    const orphanedText = orphanedCount === 0 ? '' : `, ${orphanedCount} of them orphaned`;
    return rollouts.length === 1
      ? say`${getRolloutStatusIcon(first)} ${formatRolloutEntryName(first, cluster)}: ${phaseText(first, now)}`
      : say`${orphanedCount === 0 ? '⚪' : '⚠️'} ${countText}${inCluster}${orphanedText}`;
  }
  if (reason.code === 'swept' || reason.code === 'sweep-failed') {
    const failedCount = rollouts.filter((entry) => entry.failed).length;
    if (failed) return say`⛔ sweep${inCluster}: ${failedCount} of ${countText} could not be recovered`;
    return first === undefined
      ? say`🟢 sweep${inCluster}: no rollout is open`
      : say`🟢 sweep${inCluster}: ${countText}, all safe`;
  }
  const name = rollouts.length === 1 && first !== undefined ? say`${formatRolloutEntryName(first, cluster)}: ` : say``;
  return say`⚪ ${name}${linkedRuns(reason.text.replace(/\.$/, ''), now)}`;
};

/** If a rollout's saved state cannot be read, the cluster name of the current run is used. */
const formatRolloutEntryName = ({ deployment, rollout }: RolloutEntry, cluster: string | null): Inline =>
  deploymentIn(deployment, rollout === null ? cluster : rollout.plan.run.cluster);

// --- Table of rollouts ------------------------------------------------------------

const MAX_TABLE_ROWS = 200;

/** Builds the table of open rollouts. Those that could not be recovered come first, then orphaned and halted ones. */
export const overviewSections = ({ reason, rollouts }: AcceptedOutcome, now: Ms): readonly (Section | null)[] => {
  if (rollouts.length === 0) return [];
  const rankByUrgency = (entry: RolloutEntry): number =>
    entry.failed ? 0 : isAbandoned(entry) || entry.rollout?.phase === 'halted' ? 1 : 2;
  const sortedEntries = [...rollouts].sort((a, b) => rankByUrgency(a) - rankByUrgency(b));
  const hasNotes = sortedEntries.some(({ note }) => note !== null);
  const header = [
    '',
    'Deployment',
    'Status',
    'Weight',
    'Step',
    'Version',
    'Run',
    ...(hasNotes ? ['Action taken'] : []),
  ];
  const rows = sortedEntries
    .slice(0, MAX_TABLE_ROWS)
    .map((entry) =>
      [
        say`${getRolloutStatusIcon(entry)}`,
        formatDeploymentCell(entry),
        phaseText(entry, now),
        formatWeightCell(entry.rollout),
        stepCell(entry.rollout),
        versionCell(entry.rollout),
        describeRolloutOwner(entry, now),
        ...(hasNotes ? [entry.note === null ? NOTHING : prose(entry.note)] : []),
      ].map(toMarkdown),
    );
  const overflowNote =
    sortedEntries.length > MAX_TABLE_ROWS ? `and ${sortedEntries.length - MAX_TABLE_ROWS} more` : null;
  const align = ['c', 'l', 'l', 'r', 'r', 'l', 'l', ...(hasNotes ? ['l'] : [])];
  const handOverNote = reason.code === 'handed-over' ? 'The report of that run shows the outcome.' : null;
  const rollbackHint = rollouts.some(({ rollout }) => rollout?.phase === 'rolled-back') ? SEE_ROLLED_BACK : null;
  return [
    section(null, [
      markdownTable([header, ...rows], { align, alignDelimiters: false }),
      overflowNote,
      handOverNote,
      rollbackHint,
    ]),
  ];
};

const formatDeploymentCell = ({ namespace, deployment, rollout }: RolloutEntry): Inline => {
  const cluster = rollout?.plan.run.cluster;
  const name = code(`${namespace}/${deployment}`);
  return cluster === undefined ? name : say`${name} in ${cluster}`;
};

const PHASES_WITHOUT_JOB: ReadonlySet<Rollout['phase']> = new Set(['promoted', 'rolled-back', 'halted', 'left']);

/** True if a rollout should be in progress, but no run holds its lock. */
export const isAbandoned = ({ rollout, lock }: RolloutEntry): boolean =>
  lock === 'free' && (rollout === null || !PHASES_WITHOUT_JOB.has(rollout.phase));

const getRolloutStatusIcon = (entry: RolloutEntry): string => {
  const { rollout } = entry;
  if (entry.failed) return '⛔';
  if (rollout === null || isAbandoned(entry)) return '⚠️';
  switch (rollout.phase) {
    case 'promoted':
      return '🟢';
    case 'rolled-back':
      return wasAborted(rollout) ? '⏹️' : '🔴';
    case 'rolling-back':
      return '🔴';
    case 'promoting':
      return rollout.undoes ? '🔴' : '🟡';
    case 'halted':
      return '⛔';
    case 'left':
      return '🟠';
    default:
      return rollout.waits.length > 0 ? '🟠' : '🟡';
  }
};

export const phaseText = (entry: RolloutEntry, now: Ms): Inline => {
  const { rollout } = entry;
  if (rollout === null) return say`its state cannot be read`;
  if (rollout.plan.engine !== undefined) return say`${prose(releaseStatusText(rollout))}${formatReasonSuffix(rollout)}`;
  switch (rollout.phase) {
    case 'preparing':
      return say`starting the canary, no traffic yet`;
    case 'progressing':
      return describeProgressingStatus(rollout, now);
    case 'promoting':
      if (rollout.undoes) return say`rolling back to the old version${formatReasonSuffix(rollout)}`;
      return say`promoting${rollout.stage.name === 'await-stable' ? ', waiting for stable to run the analysed image' : ''}`;
    case 'rolling-back':
      return say`rolling back${formatReasonSuffix(rollout)}`;
    case 'promoted':
      return say`promoted`;
    case 'rolled-back':
      return say`${wasAborted(rollout) ? 'aborted' : 'rolled back'}${formatReasonSuffix(rollout)}`;
    case 'halted':
      return say`halted${formatReasonSuffix(rollout)}`;
    case 'left':
      return rollout.committedAt === null
        ? say`paused${formatPauseSuffix(rollout, now)}`
        : say`${allTrafficOf(rollout)} on the canary, waiting for your deploy step to update stable${formatDeadlineSuffix(rollout, now)}`;
  }
};

const describeProgressingStatus = (rollout: Rollout, now: Ms): Inline => {
  const wait = mostPressing(rollout.waits);
  switch (wait?.kind) {
    case 'paused':
      return say`paused ${pausedBy(wait.by)}${formatDeadlineSuffix(rollout, now)}`;
    case 'approval': {
      const { approvers } = rollout.plan.conduct.approval;
      const approversText =
        approvers.length === 0 ? '' : ` by ${approvers.slice(0, 5).join(', ')}${approvers.length > 5 ? ', …' : ''}`;
      return say`waiting for approval${approversText}${formatDeadlineSuffix(rollout, now)}`;
    }
    case 'no-data':
      return say`held: no data for ${code(wait.metric)}`;
    case 'evidence':
      return say`held: ${prose(wait.why)}`;
    case undefined:
      return say`holding the weight`;
  }
};

const formatPauseSuffix = (rollout: Rollout, now: Ms): Inline =>
  rollout.paused === null
    ? formatReasonSuffix(rollout)
    : say` ${pausedBy(rollout.paused.by)}${formatDeadlineSuffix(rollout, now)}`;

const formatDeadlineSuffix = (rollout: Rollout, now: Ms): string => {
  const deadline = findWaitDeadline(rollout);
  return deadline === null ? '' : `, until ${instant(deadline, now)}`;
};

const formatReasonSuffix = ({ reason }: Rollout): Inline =>
  reason === null ? say`` : say`: ${prose(reason.text.replace(/\.$/, ''))}`;

const formatWeightCell = (rollout: Rollout | null): Inline => {
  if (rollout === null) return NOTHING;
  const weight = rollout.phase === 'promoted' ? null : knownWeight(rollout);
  return weight === null ? NOTHING : say`${share(weight)}`;
};

export const stepCell = (rollout: Rollout | null): Inline =>
  rollout === null || rollout.step < 0 ? NOTHING : say`${rollout.step + 1} of ${rollout.plan.steps.length}`;

export const versionCell = (rollout: Rollout | null): Inline => {
  if (rollout === null) return NOTHING;
  const { from, to } = versions(rollout.plan);
  return joined([from, to], ' → ');
};

const describeRolloutOwner = ({ rollout, lock, runUrl }: RolloutEntry, now: Ms): Inline => {
  const run = runUrl === null ? null : (runLink(runUrl) ?? say`${runUrl}`);
  if (rollout?.plan.engine !== undefined) return say`${rollout.plan.engine.title}`;
  if (lock === 'held') return run ?? say`a run without a URL`;
  const lastRunNote = run === null ? say`` : say` (last: ${run})`;
  switch (rollout?.phase) {
    case 'promoted':
    case 'rolled-back':
      return NOTHING;
    case 'left':
      return say`none (paused)${lastRunNote}`;
    case 'halted':
      return say`none (needs manual action)${lastRunNote}`;
    case undefined:
      return say`none${lastRunNote}`;
    default:
      return say`orphaned since ${instant(rollout?.savedAt ?? now, now)}${lastRunNote}`;
  }
};

/** Builds the headline of a release that had nothing to do. */
export const unchangedLine = (
  { subject, findings }: Extract<Outcome, { kind: 'unchanged' }>,
  reasonText: Inline,
  cluster: string | null,
): Inline => {
  const name = deploymentIn(subject.deployment, cluster);
  return findings.length === 0
    ? say`🟢 ${name}: nothing to do: ${reasonText}`
    : say`⚠️ ${name}: nothing to do: ${reasonText}; ${findings.map(({ message, rule, advice }) => `${withRuleId(message, rule)}: ${(advice ?? '').replace(/\.$/, '')}`).join('; ')}`;
};
