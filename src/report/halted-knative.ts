import type { CommandName } from '../rollout/model/command.ts';
import type { RevisionStrategy } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { accepts, annotateLine, isPlainName, kubectlLine } from './commands.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, say, toMarkdown } from './inline.ts';

/** Where the canary is the next stable: who serves, and what is left to be done. */
const stateOf = (rollout: Rollout, { stable, title }: RevisionStrategy): readonly Inline[] => {
  const { target } = rollout.plan;
  const job = (command: CommandName): Inline =>
    accepts(rollout, command)
      ? say`a job with ${code(`command: ${command}`)} and ${code(`deployment: ${target.deployment}`)}`
      : say`a job with ${code('command: sweep')}`;
  return rollout.committedAt === null
    ? [
        say`${code(stable)} is the copy to rely on, and has its traffic by its name. The ${title} may still have the new version: do not let its traffic follow the latest one.`,
        say`When the cause is mended: ${job('abort')}, or the next run of the workflow. Both deploy the old version again, and put the traffic's own form back when that is ready.`,
      ]
    : [
        say`${code(target.canaryDeployment)} serves everybody, by its name. Only the traffic's own form is still to be put back.`,
        say`When the cause is mended: ${job('promote')}, or the next run of the workflow.`,
      ];
};

/** For `halted`, where there is no second Deployment to care for. */
export const haltedVersions = (rollout: Rollout, succession: RevisionStrategy): readonly string[] => {
  const { target } = rollout.plan;
  const [first, ...rest] = stateOf(rollout, succession).map(toMarkdown);
  const look = target.routes.map(({ plural, apiVersion, name }) =>
    isPlainName(name) ? kubectlLine(target, 'get', `${plural}.${apiVersion.split('/')[0]}`, name) : null,
  );
  const steer = (['promote', 'abort'] as const)
    .filter((command) => (command === 'abort' || rollout.committedAt !== null) && accepts(rollout, command))
    .map((command) => annotateLine(target, command));
  // At most one of the two commands is accepted here.
  const commands = [...look.map((line) => (line === null ? null : `${line} -o yaml`)), ...steer];
  const isSafe = commands.every((line): line is string => line !== null);
  return [
    `**What to do.** ${first}\n${rest.map((line) => `- ${line}`).join('\n')}`,
    ...(isSafe ? [markdownFence(commands.join('\n'), 'sh')] : []),
  ];
};
