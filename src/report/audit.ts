import type { RecordedCommand } from '../base/model/command.ts';
import type { Rollout } from '../base/model/rollout.ts';
import type { Ms } from '../base/util/units.ts';
import { buildReportSection, type ReportSection } from './document.ts';
import { truncateWithEllipsis } from './escape.ts';
import { type InlineText, inlineCode, inlineMessage, inlineText, toMarkdown } from './inline.ts';
import { formatUtcTimeToSecond } from './numbers.ts';

/**
 * If a rollout received more commands, such as `pause` or `abort`, than fit in a report, only the first and the last
 * ones are listed.
 */
const LEADING_COMMANDS_SHOWN = 10;
const TRAILING_COMMANDS_SHOWN = 40;
const MAX_ACTOR_LENGTH = 120;
const MAX_REFUSAL_LENGTH = 300;

/**
 * Lists the commands that the rollout received, such as `pause` or `abort`. Each line has the time, the sender, and the
 * reason if the command was refused.
 */
export const buildCommandAuditSection = ({ control: { commands }, record }: Rollout): ReportSection | null => {
  const lines = commands.map((command) => formatCommandAuditLine(command, record.startedAt));
  const omittedCount = commands.length - LEADING_COMMANDS_SHOWN - TRAILING_COMMANDS_SHOWN;
  if (omittedCount > 0) lines.splice(LEADING_COMMANDS_SHOWN, omittedCount, `- … ${omittedCount} omitted …`);
  return buildReportSection(inlineText`Commands (${commands.length})`, [lines.join('\n')]);
};

const formatCommandAuditLine = ({ at, name, sender, rejection }: RecordedCommand, startedAt: Ms): string => {
  const result: InlineText =
    rejection === null
      ? inlineText`done`
      : inlineText`refused: ${inlineMessage(truncateWithEllipsis(rejection, MAX_REFUSAL_LENGTH))}`;
  return `- ${toMarkdown(inlineText`${formatUtcTimeToSecond(at, startedAt)}: ${inlineCode(name)} by ${formatCommandActor(sender)}: ${result}`)}`;
};

/**
 * Formats the name of a command's sender. A command that was sent with kubectl has no sender, so a generic phrase is
 * used.
 */
export const formatCommandActor = (by: string | null): string =>
  by === null ? 'someone with cluster access' : truncateWithEllipsis(by, MAX_ACTOR_LENGTH);
