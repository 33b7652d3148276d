// Builds the `kubectl` commands and control hints that reports show.
import { COMMAND } from '../kube/objects/command-annotation.ts';
import { stateName } from '../kube/objects/state-name.ts';
import { refusal } from '../rollout/machine/commands.ts';
import { reopen } from '../rollout/machine/reopen.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, joined, say, toMarkdown } from './inline.ts';

/** True if a Kubernetes name is safe to put into a shell command that a user will paste. */
export const isPlainName = (name: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);

/** True if a word can be pasted into a shell without quoting, and cannot be mistaken for a flag. */
const isShellSafeWord = (word: string): boolean => /^[A-Za-z0-9._:/@=-]{1,512}$/.test(word) && !word.startsWith('-');

/**
 * Builds the `kubectl annotate` line that sends a command without GitHub. Returns null if a name is not safe to paste.
 */
export const annotateLine = (target: Target, command: CommandName): string | null => {
  const { namespace, deployment, rolloutId } = target;
  const names = [namespace, stateName(deployment)];
  // The command includes the rollout id, so that a line that is pasted too late cannot control the next rollout.
  const value = `${command}@${rolloutId}`;
  if (!names.every(isPlainName) || !isShellSafeWord(value)) return null;
  return `kubectl -n ${namespace} annotate configmap ${stateName(deployment)} --overwrite ${COMMAND}=${value}`;
};

/** Builds a `kubectl` command for the rollout's namespace. Returns null if an argument is not safe to paste. */
export const kubectlLine = (target: Target, ...words: readonly string[]): string | null =>
  isPlainName(target.namespace) && words.every((word) => isShellSafeWord(word))
    ? `kubectl -n ${target.namespace} ${words.join(' ')}`
    : null;

/**
 * Describes the final cleanup: a generated canary is removed, and the user's own canary Deployment is restored. `jobs`
 * selects the singular or plural verb.
 */
export const canaryEnds = ({ pair }: Target, jobs: 'one' | 'several'): string => {
  const [verb, object] = pair === null ? ['remove', 'the canary'] : ['restore', 'the canary Deployment'];
  return `${verb}${jobs === 'one' ? 's' : ''} ${object}`;
};

/** Describes how to send a command: with a job, or also with a comment if the rollout has a pull request. */
export const ways = ({ plan }: Rollout, command: CommandName): Inline => {
  const job = say`a job with ${code(`command: ${command}`)}`;
  return plan.run.pullRequest === null ? job : say`${job}, or the comment ${code(`/canary ${command}`)}`;
};

/**
 * True if the rollout would accept this command from an anonymous sender. A finished rollout is checked as if the
 * command had reopened it.
 */
export const accepts = (rollout: Rollout, name: CommandName): boolean =>
  refusal(reopen(rollout, null, rollout.savedAt), { name, rolloutId: null, by: null, id: null, raw: name }) === null;

/**
 * Renders the footer that explains how to abort, pause or promote a running rollout. Returns null if those commands are
 * not possible any more.
 */
export const commandsLine = (rollout: Rollout): string | null => {
  const isOpen = rollout.phase === 'preparing' || rollout.phase === 'progressing' || rollout.phase === 'promoting';
  if (!isOpen || rollout.committedAt !== null) return null;
  const { target } = rollout.plan;
  const isWaiting = rollout.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  const otherCommands = isWaiting ? (['resume', 'promote'] as const) : (['pause', 'promote'] as const);
  const kubectl = annotateLine(target, 'abort');
  const parts: readonly Inline[] = [
    say`To abort: ${ways(rollout, 'abort')}`,
    ...otherCommands.map((command) => say`${COMMAND_PURPOSES[command]}: ${code(command)}`),
    ...(kubectl === null ? [] : [say`to abort with kubectl: ${code(kubectl)}`]),
  ];
  return `<sub>${toMarkdown(joined(parts, ' · '))}</sub>`;
};

const COMMAND_PURPOSES = { pause: 'to pause', resume: 'to continue', promote: 'to skip the remaining steps' } as const;

/**
 * Lists the next steps for a paused rollout that no job is running, including the kubectl commands that work without
 * GitHub.
 */
export const leftBlocks = (rollout: Rollout): readonly string[] => {
  if (rollout.phase !== 'left') return [];
  const { target } = rollout.plan;
  const inputs = say`${code(`deployment: ${target.deployment}`)}, ${code(`namespace: ${target.namespace}`)}, and the cluster${rollout.plan.metrics.length === 0 ? say`` : say` and ${code(rollout.plan.metrics.some(({ store }) => store !== undefined) ? 'store' : 'prometheus')}`} settings of the release`;
  const choices = rollout.committedAt === null ? PAUSED_COMMANDS : AWAITING_DEPLOY_COMMANDS;
  const lines = choices.map(([command, purpose]) => `- ${toMarkdown(say`${purpose}: ${ways(rollout, command)}`)}`);
  // A kubectl command has no sender, so it is not offered if only named approvers may send it.
  const commands = choices
    .map(([command]) => (accepts(rollout, command) ? annotateLine(target, command) : null))
    .filter((line) => line !== null);
  return [
    `**What to do next** (the job needs ${toMarkdown(inputs)}):\n${lines.join('\n')}`,
    commands.length === 0
      ? ''
      : `With kubectl, run ${commands.length === 1 ? 'this command' : 'one of these commands'}. No job is running, so it takes effect at the next sweep or run.\n\n${markdownFence(commands.join('\n'), 'sh')}`,
  ];
};

const PAUSED_COMMANDS = [
  ['resume', 'Continue'],
  ['promote', 'Skip the remaining steps and promote'],
  ['abort', 'Abort and roll back'],
] as const;

const AWAITING_DEPLOY_COMMANDS = [
  ['resume', 'Continue after your deploy step'],
  ['promote', 'Let the rollout update stable itself'],
  ['abort', 'Abort (stable must be ready with the old version)'],
] as const;
