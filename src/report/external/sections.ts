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

const MOST_CHECKS = 30;
const ICONS: Readonly<Record<ControllerCheck['verdict'], string>> = {
  pass: '✅',
  pending: '⚪',
  held: '⏸️',
  failed: '❌',
  ignored: '⏭️',
};

const checkTable = (checks: readonly ControllerCheck[], title: string): string | null => {
  const rows = checks
    .slice(0, MOST_CHECKS)
    .map(({ verdict, name, explanation }) => [say`${ICONS[verdict]}`, code(name), prose(explanation)]);
  if (rows.length === 0) return null;
  const head = [say``, say`${title} check`, say`Result`];
  return markdownTable(
    [head, ...rows].map((row) => row.map(toMarkdown)),
    { align: ['c', 'l', 'l'], alignDelimiters: false },
  );
};

/** Who does what. */
export const controllerLine = ({ metrics }: Plan, { title, object }: PlannedController): Inline => {
  const ours =
    metrics.length === 0
      ? say``
      : say` While a job follows it, ${joined(
          metrics.map(({ name }) => code(name)),
          ', ',
        )} from the workflow can also abort it.`;
  return say`${title} runs the steps and checks of ${code(refText(object))}.${ours}`;
};

const next = (text: string | null): Inline | null =>
  text === null ? null : say`${strong(say`What to do next`)}: ${prose(text)}.`;

const rolledBack = (rollout: Rollout, title: string): readonly (Inline | null)[] => {
  const { reason, plan, metrics } = rollout;
  if (reason === null || reason.code === 'superseded') return [];
  return [
    plan.metrics.some(({ name }) => name === reason.metric) ? say`${prose(reason.text)}.` : null,
    say`${title} reports all traffic on ${versions(plan).from} again. The pod template keeps the new version until the next release.`,
    metrics.some(({ sampledAt }) => sampledAt !== null) ? harmLine(rollout) : null,
    next(nextStepAfter(reason)),
  ];
};

const story = (rollout: Rollout, { title }: PlannedController): readonly (Inline | null)[] => {
  const { weight = null, phase, doing = null } = rollout.followed?.standing ?? {};
  switch (rollout.phase) {
    case 'rolled-back':
      return rolledBack(rollout, title);
    case 'left':
      return [
        say`A job with ${code('command: sweep')} updates this report. A job with ${code('command: resume')} follows the release again.`,
      ];
    case 'halted':
      return [
        weight === null ? null : say`At the last poll the canary had ${formatWeight(weight)} of the traffic.`,
        doing === null ? null : say`Last status: ${prose(doing)}.`,
        next(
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

const unwatchedLine = ({ unwatched: [gap], followed, phase }: Rollout, now: Ms): Inline | null => {
  if (followed?.wasWatched === false && (phase === 'promoted' || phase === 'rolled-back'))
    return say`No job was following the release when it ended. The result was read at ${instant(now, now)}${phase === 'promoted' ? '' : ', and the release may have reached a later step than shown here'}.`;
  return gap === undefined ? null : say`No job followed it from ${instant(gap.from, now)} to ${instant(gap.to, now)}.`;
};

/** Only what the engine would do now. */
const commandLine = (rollout: Rollout, { object }: PlannedController): string | null => {
  const [first, ...others] = rollout.phase === 'rolling-back' ? [] : (rollout.followed?.commands ?? []).toReversed();
  if (first === undefined) return null;
  const { rolloutId } = rollout.plan.target;
  const kubectl = `kubectl -n ${object.namespace} annotate ${object.plural}.${groupOf(object)} ${object.name} --overwrite canary-rollout.github.io/command=${first}@${rolloutId}`;
  const parts = [
    say`Commands: ${ways(rollout, first)}`,
    ...(others.length === 0 ? [] : [say`also ${joined(others.map(code), ', ')}`]),
    ...([object.namespace, object.name, rolloutId].every(isPlainName)
      ? [say`with kubectl${rollout.finishedAt === null ? '' : ', at the next sweep'}: ${code(kubectl)}`]
      : []),
  ];
  return `<sub>${toMarkdown(joined(parts, ' · '))}</sub>`;
};

/** It is not paused, and nobody is measuring it. */
const withoutJob = (rollout: Rollout): Rollout => ({
  ...rollout,
  phase: 'progressing',
  steps: rollout.steps.map((step) => ({
    ...step,
    metrics: step.metrics.filter(({ verdict }) => verdict !== 'pending'),
  })),
});

/** What is always seen of a release that an external controller runs. */
export const followedSections = (rollout: Rollout, engine: PlannedController, now: Ms): readonly (Section | null)[] => {
  const lines = [...story(rollout, engine), unwatchedLine(rollout, now), controllerLine(rollout.plan, engine)];
  const shown: Rollout = rollout.phase === 'left' ? withoutJob(rollout) : rollout;
  const hasSteps = rollout.plan.steps.length > 0 && (rollout.steps.length > 0 || rollout.phase !== 'rolled-back');
  return [
    section(null, [subjectLine(rollout, now)]),
    section(null, [...lines.filter((line) => line !== null).map(toMarkdown), ...dryRunLines(rollout)]),
    section(null, [
      hasSteps ? stepTable(shown) : null,
      checkTable(rollout.followed?.standing.checks ?? [], engine.title),
      commandLine(rollout, engine),
    ]),
  ];
};

export const followedDecision = (rollout: Rollout): Section | null =>
  section(say`Analysis details`, metricBlocks(rollout));
