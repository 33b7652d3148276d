import { type Command, ROLLOUT_COMMANDS } from '../../rollout/model/command.ts';
import type { KubeObject } from './objects.ts';

/** `kubectl annotate configmap canary-rollout-NAME canary-rollout.github.io/command=abort` */
export const COMMAND = 'canary-rollout.github.io/command';
/** Written by command jobs next to the command: the actor, and an id that distinguishes two identical requests. */
export const COMMAND_BY = `${COMMAND}-by`;
export const COMMAND_ID = `${COMMAND}-id`;

/** Anyone with write access to the ConfigMap can write anything. Longer text is truncated or ignored. */
const LONGEST_TEXT = 200;
/** Of a command with its id and its sender. */
const LONGEST_HEARD = 3 * LONGEST_TEXT;

/** `abort`, `abort@ROLLOUT-ID`; null for anything else. */
export const parseCommand = (text: string): Pick<Command, 'name' | 'rolloutId'> | null => {
  if (text.length > LONGEST_TEXT) return null;
  const match = /^([a-z]+)(?:@([A-Za-z0-9._-]{1,63}))?$/.exec(text.trim());
  const name = ROLLOUT_COMMANDS.find((known) => known === match?.[1]);
  return name === undefined ? null : { name, rolloutId: match?.[2] ?? null };
};

export const textOf = ({ name, rolloutId }: Pick<Command, 'name' | 'rolloutId'>): string =>
  rolloutId === null ? name : `${name}@${rolloutId}`;

/**
 * `pause heard as 812-1 by octocat`: what becomes of a command in its annotation once a run has it. Whoever gives the same
 * one again changes the text back, and is heard. Otherwise the request of `kubectl annotate --overwrite` would be empty: it
 * sends the difference to what stands there (kubectl, pkg/cmd/annotate/annotate.go, RunAnnotate).
 */
export const heardText = (command: Omit<Command, 'raw'>): string =>
  `${textOf(command)} heard as ${command.id}${command.by === null ? '' : ` by ${command.by}`}`;

const HEARD = /^(\S+) heard as (\S+)(?: by (.+))?$/;

export const isHeard = (object: KubeObject): boolean => HEARD.test(object.metadata.annotations?.[COMMAND] ?? '');

/** null: none, or none that is understood. */
export const commandIn = (object: KubeObject): Command | null => {
  const { [COMMAND]: text = '', [COMMAND_BY]: by, [COMMAND_ID]: id } = object.metadata.annotations ?? {};
  const heard = text.length > LONGEST_HEARD ? null : HEARD.exec(text);
  const command = parseCommand(heard?.[1] ?? text);
  if (command === null) return null;
  if (heard !== null) return { ...command, by: lineOf(heard[3]), id: lineOf(heard[2]), raw: text };
  return { ...command, by: lineOf(by), id: lineOf(id), raw: rawOf(text, id) };
};

/** What identifies a command as it was given. */
export const rawOf = (text: string, id: string | null | undefined): string =>
  [text, ...(id == null ? [] : [id.slice(0, LONGEST_TEXT)])].join(' ');

/** One short line without control and formatting characters; null when nothing is left. */
export const lineOf = (text: string | null | undefined): string | null => {
  const line = (text ?? '').slice(0, LONGEST_TEXT).replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' ');
  return line.trim() === '' ? null : line.trim();
};
