// Reports on the other resources that a whole-application release changes in addition to the Deployment.
import { changeLines, type PlannedApplication } from '../rollout/model/application.ts';
import { type Section, section } from './document.ts';
import { code, prose, say, toMarkdown } from './inline.ts';

export const applicationSection = (plan: PlannedApplication | undefined): Section | null =>
  plan === undefined
    ? null
    : section(null, [
        changeLines(plan)
          .map((line) => `- ${toMarkdown(say`${prose(line)}`)}`)
          .join('\n') || null,
      ]);

export const INCOMPLETE_ADVICE = `**What to do.** ${toMarkdown(
  say`Stable has the new version and all traffic, and no rollout is open. Fix the cause and run the workflow again to apply the rest, or undo the release with ${code('command: rollback')}.`,
)}`;
