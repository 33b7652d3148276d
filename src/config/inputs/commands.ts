import { ROLLOUT_COMMANDS } from '../../rollout/model/command.ts';
import type { ControlSpec, Spec } from '../../rollout/model/spec.ts';

/** The values of `command`, in the order of the documentation. */
export const COMMANDS = [
  'run',
  'plan',
  'status',
  'pause',
  'resume',
  'promote',
  'abort',
  'rollback',
  'sweep',
] as const satisfies readonly (Spec['command'] | ControlSpec['command'])[];
export type CommandWord = (typeof COMMANDS)[number];

/** With the one that is about no rollout. */
export const ALL_COMMANDS: readonly (CommandWord | 'migrate')[] = [...COMMANDS, 'migrate'];

const CONTROL: readonly string[] = [...ROLLOUT_COMMANDS, 'status', 'sweep'];

/** It works on rollouts that are open, and brings no version of its own. */
export const isControl = (command: CommandWord): command is ControlSpec['command'] => CONTROL.includes(command);

/** It works on every rollout of a namespace, or of all namespaces, where no Deployment is named. */
export const isWide = (command: CommandWord): boolean => command === 'status' || command === 'sweep';

const URGENT: readonly CommandWord[] = ['status', 'pause', 'abort', 'sweep'];

/**
 * Commands that inspect, stop or recover must not be blocked by an error in an input that they do not use. Commands
 * that send more traffic to the canary fail on any error.
 */
export const isUrgent = (command: CommandWord): boolean => URGENT.includes(command);
