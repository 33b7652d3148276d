import type { Asked } from '../rollout/model/command.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Ms } from '../util/units.ts';
import { type Section, section } from './document.ts';
import { cut } from './escape.ts';
import { code, type Inline, prose, say, toMarkdown } from './inline.ts';
import { instantOfDay } from './numbers.ts';

/** If a rollout received very many commands, only the first and the last ones are listed. */
const LEADING_COMMANDS_SHOWN = 10;
const TRAILING_COMMANDS_SHOWN = 40;
const MAX_ACTOR_LENGTH = 120;
const MAX_REFUSAL_LENGTH = 300;

/** Lists every command that reached the rollout, with its time, its sender and the reason if it was refused. */
export const auditSection = ({ asked, startedAt }: Rollout): Section | null => {
  const omittedCount = asked.length - LEADING_COMMANDS_SHOWN - TRAILING_COMMANDS_SHOWN;
  const formatLines = (commands: readonly Asked[]): readonly string[] =>
    commands.map((command) => formatCommandAuditLine(command, startedAt));
  const lines =
    omittedCount <= 0
      ? formatLines(asked)
      : [
          ...formatLines(asked.slice(0, LEADING_COMMANDS_SHOWN)),
          `- … ${omittedCount} omitted …`,
          ...formatLines(asked.slice(-TRAILING_COMMANDS_SHOWN)),
        ];
  return section(say`Commands (${asked.length})`, [lines.length === 0 ? null : lines.join('\n')]);
};

const formatCommandAuditLine = ({ at, name, by, refused }: Asked, startedAt: Ms): string => {
  const result: Inline = refused === null ? say`done` : say`refused: ${prose(cut(refused, MAX_REFUSAL_LENGTH))}`;
  return `- ${toMarkdown(say`${instantOfDay(at, startedAt)}: ${code(name)} by ${actorName(by)}: ${result}`)}`;
};

/** Returns the sender's name as the command states it. A command that was written with kubectl has no sender. */
export const actorName = (by: string | null): string =>
  by === null ? 'someone with cluster access' : cut(by, MAX_ACTOR_LENGTH);
