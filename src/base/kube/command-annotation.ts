import { ROLLOUT_COMMANDS, type RolloutCommand } from '../model/command.ts';
import type { KubeObject } from './objects.ts';

/**
 * The annotation on the state ConfigMap that sends a command to a rollout: `kubectl annotate configmap
 * canary-rollout-NAME canary-rollout.github.io/command=abort`
 */
export const COMMAND_ANNOTATION = 'canary-rollout.github.io/command';
/**
 * A workflow job that sends a command such as `abort` also writes two more annotations. They hold the sender, and an id
 * that distinguishes two identical commands.
 */
export const COMMAND_BY_ANNOTATION = `${COMMAND_ANNOTATION}-by`;
export const COMMAND_ID_ANNOTATION = `${COMMAND_ANNOTATION}-id`;

/**
 * Anyone with write access to the ConfigMap can put any text in its annotations. Text over this length is truncated or
 * ignored.
 */
const MAX_TEXT_LENGTH = 200;
/**
 * The longest acknowledgement that is parsed, such as `pause heard as 812-1 by octocat`. It allows `MAX_TEXT_LENGTH`
 * characters each for the command, its id and its sender.
 */
const MAX_ACKNOWLEDGEMENT_LENGTH = 3 * MAX_TEXT_LENGTH;

/** Parses a command such as `abort` or `abort@ROLLOUT-ID`. Returns null for any other text. */
export const parseRolloutCommand = (text: string): Pick<RolloutCommand, 'name' | 'rolloutId'> | null => {
  if (text.length > MAX_TEXT_LENGTH) return null;
  const match = /^([a-z]+)(?:@([A-Za-z0-9._-]{1,63}))?$/.exec(text.trim());
  const name = ROLLOUT_COMMANDS.find((commandName) => commandName === match?.[1]);
  return name === undefined ? null : { name, rolloutId: match?.[2] ?? null };
};

export const formatCommandAnnotation = ({ name, rolloutId }: Pick<RolloutCommand, 'name' | 'rolloutId'>): string =>
  rolloutId === null ? name : `${name}@${rolloutId}`;

/**
 * Formats the acknowledgement that replaces a received command in its annotation, such as `pause heard as 812-1 by
 * octocat`.
 *
 * Replacing the text lets a user send the same command twice. `kubectl annotate --overwrite` changes nothing if the
 * annotation already has that value (kubectl, pkg/cmd/annotate/annotate.go, RunAnnotate).
 */
export const formatCommandAcknowledgement = (command: Omit<RolloutCommand, 'annotationValue'>): string =>
  `${formatCommandAnnotation(command)} heard as ${command.id}${command.sender === null ? '' : ` by ${command.sender}`}`;

const ACKNOWLEDGEMENT_PATTERN = /^(\S+) heard as (\S+)(?: by (.+))?$/;

export const isCommandAcknowledged = (object: KubeObject): boolean =>
  ACKNOWLEDGEMENT_PATTERN.test(object.metadata.annotations?.[COMMAND_ANNOTATION] ?? '');

/**
 * Reads a command such as `abort` from the state ConfigMap's annotations. Returns null if there is none, or if it is
 * not recognised.
 */
export const readCommandAnnotation = (object: KubeObject): RolloutCommand | null => {
  const {
    [COMMAND_ANNOTATION]: text = '',
    [COMMAND_BY_ANNOTATION]: by,
    [COMMAND_ID_ANNOTATION]: id,
  } = object.metadata.annotations ?? {};
  const acknowledgement = text.length > MAX_ACKNOWLEDGEMENT_LENGTH ? null : ACKNOWLEDGEMENT_PATTERN.exec(text);
  const command = parseRolloutCommand(acknowledgement?.[1] ?? text);
  if (command === null) return null;
  if (acknowledgement !== null)
    return {
      ...command,
      sender: sanitizeAnnotationText(acknowledgement[3]),
      id: sanitizeAnnotationText(acknowledgement[2]),
      annotationValue: text,
    };
  return {
    ...command,
    sender: sanitizeAnnotationText(by),
    id: sanitizeAnnotationText(id),
    annotationValue: joinCommandTextAndId(text, id),
  };
};

/** Joins a command's annotation text and its id into a string that identifies this particular request. */
export const joinCommandTextAndId = (text: string, id: string | null | undefined): string =>
  id == null ? text : `${text} ${id.slice(0, MAX_TEXT_LENGTH)}`;

/** Truncates text to one short line without control or formatting characters. Returns null if the result is empty. */
export const sanitizeAnnotationText = (text: string | null | undefined): string | null => {
  const line = (text ?? '').slice(0, MAX_TEXT_LENGTH).replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' ');
  return line.trim() === '' ? null : line.trim();
};
