import { UNNOTICED_STATUS } from '../../base/model/controller.ts';
import type { JournalEntry } from '../../base/model/journal.ts';
import type { Rollout } from '../../base/model/rollout.ts';
import { formatWeight } from '../../base/util/format.ts';

/**
 * Describes the current activity of the external controller (Flagger or Argo Rollouts), as a clause that starts with
 * its name.
 */
export const describeControllerStatus = ({ plan, controllerState, control: { paused } }: Rollout): string => {
  const { phase, weight, wait, activity: doing } = controllerState?.status ?? UNNOTICED_STATUS;
  const activity = {
    unnoticed: 'has not picked it up yet',
    starting: 'is starting the canary',
    stepping: weight === null ? 'is running its analysis' : `is at ${formatWeight(weight)}`,
    promoting: 'is promoting it',
    returning: 'is shifting traffic back to stable',
    promoted: 'has promoted it',
    'rolled-back': 'has rolled it back',
    superseded: 'is releasing another version',
    stuck: 'is not making progress',
  }[phase];
  let waitText = '';
  if (paused !== null) waitText = `, paused by ${paused.by}`;
  else if (wait === 'approval') waitText = ', waiting for approval';
  return `${plan.controller?.title ?? ''} ${activity}${waitText}${doing === null ? '' : `: ${doing}`}`;
};

const getLogGroupTitle = ({ phase, step, plan }: Rollout): string => {
  if (phase === 'promoting' || phase === 'promoted') return 'promote';
  if (phase === 'rolling-back' || phase === 'rolled-back') return 'roll back';
  const plannedStep = plan.steps[step];
  return plannedStep === undefined
    ? 'prepare'
    : `step ${step + 1} of ${plan.steps.length}: ${formatWeight(plannedStep.weight)}`;
};

type LogLine = Pick<JournalEntry, 'level' | 'text'>;

const listReleaseStatusLines = (rollout: Rollout): readonly LogLine[] => {
  const lines: LogLine[] = [];
  if (rollout.reason !== null) lines.push({ level: 'info', text: rollout.reason.text });
  lines.push({ level: 'info', text: describeControllerStatus(rollout) });
  for (const text of rollout.record.warnings) lines.push({ level: 'warning', text });
  return lines;
};

/** Builds log entries for the changes between two polls of a release that Flagger or Argo Rollouts runs. */
export const buildExternalControllerLogEntries = (before: Rollout | null, after: Rollout): readonly JournalEntry[] => {
  const previousTexts = before === null ? [] : listReleaseStatusLines(before).map(({ text }) => text);
  const commandLines = after.control.commands
    .filter(({ id }) => before?.control.commands.some((command) => command.id === id) !== true)
    .map(
      ({ name, sender, rejection }): LogLine => ({
        level: 'info',
        text: `${sender ?? 'someone with cluster access'} requested ${name}${rejection === null ? '' : `; refused: ${rejection}`}`,
      }),
    );
  const newLines = listReleaseStatusLines(after).filter(({ text }) => !previousTexts.includes(text));
  return [...commandLines, ...newLines].map((line) => ({
    ...line,
    at: after.effects.polledAt,
    group: getLogGroupTitle(after),
  }));
};
