// Reads the inputs for notification targets, such as Slack, Teams and PagerDuty.

import type { NotifierSettings } from '../base/model/notification.ts';
import { getInputDefinition, type InputName } from './inputs/inputs.ts';
import { NOTIFIER_INPUTS, type NotifierInput } from './inputs/notifier-inputs.ts';
import { type Header, readHeadersInput } from './providers/prometheus-headers.ts';
import { type ConfigReader, getScalarInput, isInputCertainlyUnset } from './reader/fields.ts';
import type { SourcePosition } from './text/tree.ts';

const parseSlackMentions = (text: string): string | null => {
  const mentions = text.split(/[\s,]+/).filter((mention) => mention !== '');
  return mentions.length > 0 && mentions.every((mention) => /^(?:here|channel|[UWS][A-Z\d]{6,20})$/.test(mention))
    ? mentions.join(' ')
    : null;
};

/**
 * The parser and error message for each kind of notification input. The messages never quote the value, which may be a
 * secret.
 */
const NOTIFIER_VALUE_PARSERS: Readonly<
  Record<
    Exclude<NotifierInput['valueKind'], 'headers'>,
    readonly [parse: (text: string) => string | null, errorMessage: string]
  >
> = {
  address: [
    (text) => (/^https?:\/\/[^\s/]\S*$/i.test(text) && URL.canParse(text) ? text : null),
    'Expected one full URL on a single line, starting with `https://` and reachable from the runner',
  ],
  token: [
    (text) => (/^(?!["'`])[!-~]+$/.test(text) ? text : null),
    'The token contains quotes, spaces, line breaks or non-ASCII characters. Store only the token in the secret',
  ],
  channel: [
    (text) => (/^#?[\p{L}\p{M}\p{N}_.-]{1,80}$/u.test(text) ? text : null),
    'Expected one channel name or ID, such as `C0123456789`',
  ],
  people: [
    parseSlackMentions,
    'Slack mentions need IDs instead of names, without `@` or brackets. Use `here`, `channel`, member IDs (`U…`) or group IDs (`S…`)',
  ],
};

/**
 * Checks that a notification input has the other inputs that it needs. A missing secret is only a warning, because runs
 * without secrets, such as Dependabot's, must still release.
 */
const checkNotifierDependencies = (
  reader: ConfigReader,
  { name, requiresOneOf }: NotifierInput<InputName>,
  place: SourcePosition,
): void => {
  if (requiresOneOf.length === 0 || !requiresOneOf.every((other) => isInputCertainlyUnset(reader, other))) return;
  const requiredNames = requiresOneOf.map((other) => `\`${other}\``).join(' or ');
  const hint = requiredNames.includes('channel')
    ? '. In YAML, `#` starts a comment, so write the channel name without it'
    : '';
  if (requiresOneOf.every((other) => getInputDefinition(other).secret))
    reader.warn(
      'notifier-secret-missing',
      `\`${name}\` has no effect without ${requiredNames}. Check that the secret exists`,
    );
  else reader.report(place, `This input requires ${requiredNames}${hint}`);
};

const readNotifierValue = (
  reader: ConfigReader,
  { valueKind, commonMistakes }: NotifierInput,
  rawText: string,
  place: SourcePosition,
): string | null => {
  if (valueKind === 'headers') return null;
  const text = rawText.trim();
  const [parseValue, formatHint] = NOTIFIER_VALUE_PARSERS[valueKind];
  const knownMistake = commonMistakes.find(([pattern]) => pattern.test(text))?.[1];
  const value = knownMistake === undefined ? parseValue(text) : null;
  if (value === null) reader.report(place, knownMistake ?? formatHint);
  return value;
};

/** Returns the `notifiers` field of the settings, or an empty object if no notifications are configured. */
export const readNotifierSettings = (reader: ConfigReader): { readonly notifiers?: NotifierSettings } => {
  const values: Record<string, string> = {};
  const headers: Record<string, readonly Header[]> = {};
  for (const definition of NOTIFIER_INPUTS) {
    const tree = getScalarInput(reader, definition.name);
    if (tree === null) continue;
    const value = readNotifierValue(reader, definition, tree.text, tree.place);
    if (value !== null) values[definition.name] = value;
    if (definition.valueKind === 'headers') headers[definition.name] = readHeadersInput(tree, reader.report) ?? [];
    if (value !== null || definition.valueKind === 'headers') checkNotifierDependencies(reader, definition, tree.place);
  }
  return Object.keys(values).length === 0 ? {} : { notifiers: { values, headers } };
};
