// `kubectl` commands for reports.
import { COMMAND } from '../kube/objects/command-annotation.ts';
import { stateName } from '../kube/objects/state-name.ts';
import { refusal } from '../rollout/machine/commands.ts';
import { reopen } from '../rollout/machine/reopen.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, joined, say, toMarkdown } from './inline.ts';

/** Names that can stand in a command someone will paste. */
export const isPlainName = (name: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);

/** Whether every word can be pasted into a shell as it is. */
const isPlainWord = (word: string): boolean => /^[A-Za-z0-9._:/@=-]{1,512}$/.test(word) && !word.startsWith('-');

/** The line that hands a command over without GitHub; null where a name could not be pasted safely. */
export const annotateLine = (target: Target, command: CommandName): string | null => {
  const { namespace, deployment, rolloutId } = target;
  const names = [namespace, stateName(deployment)];
  // For this rollout only: a line that is pasted too late must not steer the next one.
  const value = `${command}@${rolloutId}`;
  if (!names.every(isPlainName) || !isPlainWord(value)) return null;
  return `kubectl -n ${namespace} annotate configmap ${stateName(deployment)} --overwrite ${COMMAND}=${value}`;
};

/** A line of `kubectl` for the namespace of the rollout; null where a word could not be pasted safely. */
export const kubectlLine = (target: Target, ...words: readonly string[]): string | null =>
  isPlainName(target.namespace) && words.every((word) => isPlainWord(word))
    ? `kubectl -n ${target.namespace} ${words.join(' ')}`
    : null;

/** What a job does, or several do, with the canary at the end: one that was made goes, the user's own is given back. */
export const canaryEnds = ({ pair }: Target, jobs: 'one' | 'several'): string => {
  const [end, object] = pair === null ? ['remove', 'the canary'] : ['restore', 'the canary Deployment'];
  return `${end}${jobs === 'one' ? 's' : ''} ${object}`;
};

/** A job's command, and the comment where the rollout knows its pull request. */
export const ways = ({ plan }: Rollout, command: CommandName): Inline => {
  const job = say`a job with ${code(`command: ${command}`)}`;
  return plan.run.pullRequest === null ? job : say`${job}, or the comment ${code(`/canary ${command}`)}`;
};

/** Whether a command without a sender would be carried out now; a rollout that ended is asked as a command opens it again. */
export const accepts = (rollout: Rollout, name: CommandName): boolean =>
  refusal(reopen(rollout, null, rollout.savedAt), { name, rolloutId: null, by: null, id: null, raw: name }) === null;

/** Under a report of a rollout that runs: how it is stopped, held or hurried. null: nothing of that can be done any more. */
export const commandsLine = (rollout: Rollout): string | null => {
  const isOpen = rollout.phase === 'preparing' || rollout.phase === 'progressing' || rollout.phase === 'promoting';
  if (!isOpen || rollout.committedAt !== null) return null;
  const { target } = rollout.plan;
  const isWaiting = rollout.waits.some(({ kind }) => kind === 'paused' || kind === 'approval');
  const others = isWaiting ? (['resume', 'promote'] as const) : (['pause', 'promote'] as const);
  const kubectl = annotateLine(target, 'abort');
  const parts: readonly Inline[] = [
    say`To abort: ${ways(rollout, 'abort')}`,
    ...others.map((command) => say`${WORDS[command]}: ${code(command)}`),
    ...(kubectl === null ? [] : [say`to abort with kubectl: ${code(kubectl)}`]),
  ];
  return `<sub>${toMarkdown(joined(parts, ' · '))}</sub>`;
};

const WORDS = { pause: 'to pause', resume: 'to continue', promote: 'to skip the remaining steps' } as const;

/** For a rollout that was left: what a person can do next, and the line that needs no GitHub. */
export const leftBlocks = (rollout: Rollout): readonly string[] => {
  if (rollout.phase !== 'left') return [];
  const { target } = rollout.plan;
  const inputs = say`${code(`deployment: ${target.deployment}`)}, ${code(`namespace: ${target.namespace}`)}, and the cluster${rollout.plan.metrics.length === 0 ? say`` : say` and ${code(rollout.plan.metrics.some(({ store }) => store !== undefined) ? 'store' : 'prometheus')}`} settings of the release`;
  const choices = rollout.committedAt === null ? PAUSED : AT_DEPLOY;
  const lines = choices.map(([command, what]) => `- ${toMarkdown(say`${what}: ${ways(rollout, command)}`)}`);
  // A line written by hand has no sender: where only some may approve, it is refused.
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

const PAUSED = [
  ['resume', 'Continue'],
  ['promote', 'Skip the remaining steps and promote'],
  ['abort', 'Abort and roll back'],
] as const;

const AT_DEPLOY = [
  ['resume', 'Continue after your deploy step'],
  ['promote', 'Let the rollout update stable itself'],
  ['abort', 'Abort (stable must be ready with the old version)'],
] as const;
