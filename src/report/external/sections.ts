import { markdownTable } from 'markdown-table';
import { nextStepAfter } from '../../findings/advice-by-reason.ts';
import { groupOf, refText } from '../../kube/objects/objects.ts';
import type { ControllerCheck, PlannedController } from '../../rollout/model/external.ts';
import type { Plan } from '../../rollout/model/plan.ts';
import type { Rollout } from '../../rollout/model/rollout.ts';
import { formatWeight } from '../../util/format.ts';
import type { Ms } from '../../util/units.ts';
import { isPlainName, ways } from '../commands.ts';
import { metricBlocks } from '../details.ts';
import { type Section, section } from '../document.ts';
import { harmLine } from '../harm.ts';
import { code, type Inline, joined, prose, say, strong, toMarkdown } from '../inline.ts';
import { instant } from '../numbers.ts';
import { dryRunLines, subjectLine } from '../sections.ts';
import { versions } from '../subject.ts';
import { stepTable } from '../table.ts';

const MAX_CHECKS_SHOWN = 30;
const VERDICT_ICONS: Readonly<Record<ControllerCheck['verdict'], string>> = {
  pass: '✅',
  pending: '⚪',
  held: '⏸️',
  failed: '❌',
  ignored: '⏭️',
};

const renderControllerChecksTable = (checks: readonly ControllerCheck[], title: string): string | null => {
  const rows = checks
    .slice(0, MAX_CHECKS_SHOWN)
    .map(({ verdict, name, explanation }) => [say`${VERDICT_ICONS[verdict]}`, code(name), prose(explanation)]);
  if (rows.length === 0) return null;
  const header = [say``, say`${title} check`, say`Result`];
  return markdownTable(
    [header, ...rows].map((row) => row.map(toMarkdown)),
    { align: ['c', 'l', 'l'], alignDelimiters: false },
  );
};

/**
 * Explains that the external controller runs the steps and checks, and which of the workflow's metrics can also abort
 * the release.
 */
export const controllerLine = ({ metrics }: Plan, { title, object }: PlannedController): Inline => {
  const workflowMetricsNote =
    metrics.length === 0
      ? say``
      : say` While a job follows it, ${joined(
          metrics.map(({ name }) => code(name)),
          ', ',
        )} from the workflow can also abort it.`;
  return say`${title} runs the steps and checks of ${code(refText(object))}.${workflowMetricsNote}`;
};

const formatNextStepAdvice = (text: string | null): Inline | null =>
  text === null ? null : say`${strong(say`What to do next`)}: ${prose(text)}.`;

const describeControllerRollback = (rollout: Rollout, title: string): readonly (Inline | null)[] => {
  const { reason, plan, metrics } = rollout;
  if (reason === null || reason.code === 'superseded') return [];
  return [
    plan.metrics.some(({ name }) => name === reason.metric) ? say`${prose(reason.text)}.` : null,
    say`${title} reports all traffic on ${versions(plan).from} again. The pod template keeps the new version until the next release.`,
    metrics.some(({ sampledAt }) => sampledAt !== null) ? harmLine(rollout) : null,
    formatNextStepAdvice(nextStepAfter(reason)),
  ];
};

const describeControllerRelease = (rollout: Rollout, { title }: PlannedController): readonly (Inline | null)[] => {
  const { weight = null, phase, doing = null } = rollout.followed?.standing ?? {};
  switch (rollout.phase) {
    case 'rolled-back':
      return describeControllerRollback(rollout, title);
    case 'left':
      return [
        say`A job with ${code('command: sweep')} updates this report. A job with ${code('command: resume')} follows the release again.`,
      ];
    case 'halted':
      return [
        weight === null ? null : say`At the last poll the canary had ${formatWeight(weight)} of the traffic.`,
        doing === null ? null : say`Last status: ${prose(doing)}.`,
        formatNextStepAdvice(
          phase === 'promoted'
            ? 'Release the previous image'
            : `Fix the problem that blocks ${title}. The next sweep reports the outcome`,
        ),
      ];
    default:
      return rollout.metrics.flatMap(({ name, noDataWhy }) =>
        noDataWhy === null || rollout.finishedAt !== null
          ? []
          : [say`${code(name)} is not being analysed: ${prose(noDataWhy)}.`],
      );
  }
};

const describeUnmonitoredPeriod = ({ unwatched: [gap], followed, phase }: Rollout, now: Ms): Inline | null => {
  if (followed?.wasWatched === false && (phase === 'promoted' || phase === 'rolled-back'))
    return say`No job was following the release when it ended. The result was read at ${instant(now, now)}${phase === 'promoted' ? '' : ', and the release may have reached a later step than shown here'}.`;
  return gap === undefined ? null : say`No job followed it from ${instant(gap.from, now)} to ${instant(gap.to, now)}.`;
};

/** Offers only the commands that the external controller would currently accept. */
const renderControllerCommandsHint = (rollout: Rollout, { object }: PlannedController): string | null => {
  const [firstCommand, ...otherCommands] =
    rollout.phase === 'rolling-back' ? [] : (rollout.followed?.commands ?? []).toReversed();
  if (firstCommand === undefined) return null;
  const { rolloutId } = rollout.plan.target;
  const kubectl = `kubectl -n ${object.namespace} annotate ${object.plural}.${groupOf(object)} ${object.name} --overwrite canary-rollout.github.io/command=${firstCommand}@${rolloutId}`;
  const parts = [
    say`Commands: ${ways(rollout, firstCommand)}`,
    ...(otherCommands.length === 0 ? [] : [say`also ${joined(otherCommands.map(code), ', ')}`]),
    ...([object.namespace, object.name, rolloutId].every(isPlainName)
      ? [say`with kubectl${rollout.finishedAt === null ? '' : ', at the next sweep'}: ${code(kubectl)}`]
      : []),
  ];
  return `<sub>${toMarkdown(joined(parts, ' · '))}</sub>`;
};

/**
 * An external controller keeps going after the job has ended. Its rollout is therefore shown as progressing instead of
 * paused, and without pending metrics.
 */
const toUnmonitoredRollout = (rollout: Rollout): Rollout => ({
  ...rollout,
  phase: 'progressing',
  steps: rollout.steps.map((step) => ({
    ...step,
    metrics: step.metrics.filter(({ verdict }) => verdict !== 'pending'),
  })),
});

/** Builds the always-visible report sections for a release that an external controller runs. */
export const followedSections = (
  rollout: Rollout,
  controller: PlannedController,
  now: Ms,
): readonly (Section | null)[] => {
  const lines = [
    ...describeControllerRelease(rollout, controller),
    describeUnmonitoredPeriod(rollout, now),
    controllerLine(rollout.plan, controller),
  ];
  const displayedRollout: Rollout = rollout.phase === 'left' ? toUnmonitoredRollout(rollout) : rollout;
  const hasSteps = rollout.plan.steps.length > 0 && (rollout.steps.length > 0 || rollout.phase !== 'rolled-back');
  return [
    section(null, [subjectLine(rollout, now)]),
    section(null, [...lines.filter((line) => line !== null).map(toMarkdown), ...dryRunLines(rollout)]),
    section(null, [
      hasSteps ? stepTable(displayedRollout) : null,
      renderControllerChecksTable(rollout.followed?.standing.checks ?? [], controller.title),
      renderControllerCommandsHint(rollout, controller),
    ]),
  ];
};

export const followedDecision = (rollout: Rollout): Section | null =>
  section(say`Analysis details`, metricBlocks(rollout));
