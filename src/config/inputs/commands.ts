import { ROLLOUT_COMMANDS } from '../../base/model/command.ts';
import type { ControlSpec, Spec } from '../../base/model/spec.ts';

/** The values of the `command` input, in documentation order. */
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
export type CommandChoice = (typeof COMMANDS)[number];

/** All commands including `migrate`, which does not act on a rollout. */
export const ALL_COMMANDS: readonly (CommandChoice | 'migrate')[] = [...COMMANDS, 'migrate'];

const CONTROL_COMMANDS: readonly string[] = [...ROLLOUT_COMMANDS, 'status', 'sweep'];

/** Returns true for commands that act on existing rollouts and do not release a version themselves. */
export const isControlCommand = (command: CommandChoice): command is ControlSpec['command'] =>
  CONTROL_COMMANDS.includes(command);

/**
 * Returns true for commands that cover every rollout in a namespace, or in all namespaces, if no Deployment is named.
 */
export const isNamespaceWideCommand = (command: CommandChoice): boolean => command === 'status' || command === 'sweep';

const URGENT_COMMANDS: readonly CommandChoice[] = ['status', 'pause', 'abort', 'sweep'];

/**
 * Returns true for `status`, `pause`, `abort` and `sweep`, which must not be blocked by an error in an input that they
 * do not use. Commands that send more traffic to the canary fail on any input error.
 */
export const isEmergencyCommand = (command: CommandChoice): boolean => URGENT_COMMANDS.includes(command);
