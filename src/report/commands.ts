// Builds the `kubectl` commands that reports show, and the hints on how to pause, promote or abort a rollout.
import { COMMAND_ANNOTATION } from '../base/kube/command-annotation.ts';
import { buildStateObjectName } from '../base/kube/state-name.ts';
import type { CommandName } from '../base/model/command.ts';
import { getStateOwner } from '../base/model/group.ts';
import type { Rollout } from '../base/model/rollout.ts';
import type { Target } from '../base/model/target.ts';
import { findCommandRejection, reopenSavedRollout } from '../core/rollout/status.ts';
import { toMarkdownCodeBlock } from './escape.ts';
import { type InlineText, inlineCode, inlineText, joinInline, toMarkdown } from './inline.ts';

/** True if a Kubernetes name is safe to put into a shell command that a user will paste. */
export const isShellSafeResourceName = (name: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);

/** True if a word can be pasted into a shell without quoting, and cannot be mistaken for a flag. */
const isShellSafeWord = (word: string): boolean => /^[A-Za-z0-9._:/@=-]{1,512}$/.test(word) && !word.startsWith('-');

/**
 * Builds the `kubectl annotate` line that sends a command such as `abort` to a rollout, without GitHub. Returns null if
 * a name is not safe to paste into a shell.
 */
export const buildKubectlAnnotateCommand = (target: Target, command: CommandName): string | null => {
  const { namespace, rolloutId } = target;
  const stateName = buildStateObjectName(getStateOwner(target));
  const names = [namespace, stateName];
  // The command includes the rollout id, so that a line that is pasted too late cannot control the next rollout.
  const value = `${command}@${rolloutId}`;
  if (!names.every(isShellSafeResourceName) || !isShellSafeWord(value)) return null;
  return `kubectl -n ${namespace} annotate configmap ${stateName} --overwrite ${COMMAND_ANNOTATION}=${value}`;
};

/** Builds a `kubectl` command for the rollout's namespace. Returns null if an argument is not safe to paste. */
export const buildKubectlCommand = (target: Target, ...words: readonly string[]): string | null =>
  isShellSafeResourceName(target.namespace) && words.every((word) => isShellSafeWord(word))
    ? `kubectl -n ${target.namespace} ${words.join(' ')}`
    : null;

/**
 * Describes the final cleanup for a message. A canary Deployment that the rollout created is removed, and one that the
 * user provided is restored. `jobs` selects the singular or plural verb.
 */
export const describeCanaryCleanup = ({ existingCanary }: Target, jobs: 'one' | 'several'): string => {
  const [verb, object] = existingCanary === null ? ['remove', 'the canary'] : ['restore', 'the canary Deployment'];
  return `${verb}${jobs === 'one' ? 's' : ''} ${object}`;
};

/** The name by which the user calls the CLI that prints a report. Unset if the report is for GitHub. */
export type CliName = string | undefined;

/** Says how the reader runs a command: in a terminal, or in a job of a workflow. */
export const describeCommand = (cliName: CliName, command: string, target?: Target): InlineText => {
  if (cliName !== undefined)
    return inlineCode(`${cliName} ${command}${target ? ` ${target.deployment} -n ${target.namespace}` : ''}`);
  const job = inlineText`a job with ${inlineCode(`command: ${command}`)}`;
  return target ? inlineText`${job} and ${inlineCode(`deployment: ${target.deployment}`)}` : job;
};

/** Says how to send a command. A rollout that has a pull request also takes it from a comment. */
export const describeWaysToSendCommand = ({ plan }: Rollout, command: CommandName, cliName?: CliName): InlineText => {
  const way = describeCommand(cliName, command, cliName === undefined ? undefined : plan.target);
  return plan.run.pullRequest === null ? way : inlineText`${way}, or the comment ${inlineCode(`/canary ${command}`)}`;
};

/**
 * True if the rollout would accept this command without a sender's name, as when it is sent with kubectl. If the
 * rollout's job has ended, the command is tested against the state that a new job would resume from.
 */
export const wouldAcceptCommand = (rollout: Rollout, name: CommandName): boolean =>
  findCommandRejection(reopenSavedRollout(rollout, null, rollout.effects.savedAt), {
    name,
    rolloutId: null,
    sender: null,
    id: null,
    annotationValue: name,
  }) === null;

/**
 * Renders the footer that explains how to abort, pause or promote a running rollout. Returns null if those commands are
 * not possible any more.
 */
export const renderControlCommandsHint = (rollout: Rollout, cliName: CliName): string | null => {
  const isOpen = rollout.phase === 'preparing' || rollout.phase === 'progressing' || rollout.phase === 'promoting';
  if (!isOpen || rollout.promotion.committedAt !== null) return null;
  const { target } = rollout.plan;
  const isWaiting = rollout.control.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  const otherCommands = isWaiting ? (['resume', 'promote'] as const) : (['pause', 'promote'] as const);
  const kubectl = buildKubectlAnnotateCommand(target, 'abort');
  const parts = [
    inlineText`To abort: ${describeWaysToSendCommand(rollout, 'abort', cliName)}`,
    ...otherCommands.map((command) => inlineText`${COMMAND_PURPOSES[command]}: ${inlineCode(command)}`),
  ];
  if (kubectl !== null) parts.push(inlineText`to abort with kubectl: ${inlineCode(kubectl)}`);
  return `<sub>${toMarkdown(joinInline(parts, ' · '))}</sub>`;
};

const COMMAND_PURPOSES = { pause: 'to pause', resume: 'to continue', promote: 'to skip the remaining steps' } as const;

/**
 * Lists the next steps for a paused rollout that no job is running, including the kubectl commands that work without
 * GitHub.
 */
export const renderPausedRolloutNextSteps = (rollout: Rollout, cliName: CliName): readonly string[] => {
  if (rollout.phase !== 'left') return [];
  const { target, metrics } = rollout.plan;
  const providerInput = metrics.some(({ provider }) => provider !== undefined) ? 'store' : 'prometheus';
  const settings = metrics.length === 0 ? inlineText`cluster` : inlineText`cluster and ${inlineCode(providerInput)}`;
  // Without its quotes, the namespace would equal a line of the kubeconfig, and the runner masks each line of a secret.
  const inputs = inlineText`${inlineCode(`deployment: ${target.deployment}`)}, ${inlineCode(`namespace: "${target.namespace}"`)}`;
  const choices =
    rollout.promotion.committedAt === null
      ? PAUSED_COMMANDS
      : AWAITING_DEPLOY_COMMANDS.filter(([command]) => command !== 'promote' || rollout.plan.stableOwner === undefined);
  const lines = choices.map(
    ([command, purpose]) =>
      `- ${toMarkdown(inlineText`${purpose}: ${describeWaysToSendCommand(rollout, command, cliName)}`)}`,
  );
  // A command that is sent with kubectl has no sender's name. The kubectl line is therefore omitted for a command that
  // only named approvers may send.
  const commands = choices
    .map(([command]) => (wouldAcceptCommand(rollout, command) ? buildKubectlAnnotateCommand(target, command) : null))
    .filter((line) => line !== null);
  const via = target.wholeRelease?.via;
  const files = cliName === undefined ? `\`${via}\` input and files` : `files, and its \`--tag\` or \`--${via}\``;
  const filesNote =
    via === 'helm' || via === 'apply' ? `. To continue or promote, it also needs the release's ${files}` : '';
  const needs = cliName === undefined ? inlineText`the job needs ${inputs}, and` : inlineText`the command needs`;
  const nextSteps = `**What to do next** (${toMarkdown(inlineText`${needs} the ${settings} settings of the release`)}${filesNote}):\n${lines.join('\n')}`;
  if (commands.length === 0) return [nextSteps];
  return [
    nextSteps,
    `With kubectl, run ${commands.length === 1 ? 'this command' : 'one of these commands'}. No run controls the rollout, so it takes effect at the next sweep or run.\n\n${toMarkdownCodeBlock(commands.join('\n'), 'sh')}`,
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
