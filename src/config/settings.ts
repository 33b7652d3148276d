import { CLUSTER_NAME_RULE, isClusterName } from '../model/cluster-name.ts';
import type { NotifierSettings } from '../model/notification.ts';
import { type FleetSettings, readFleetSettings } from './fleet/settings.ts';
import type { InputName } from './inputs/inputs.ts';
import { getInputDefinition } from './inputs/inputs.ts';
import { NOTIFIER_INPUTS, type NotifierInput } from './inputs/notifier-inputs.ts';
import { type Header, readHeadersInput } from './providers/prometheus-headers.ts';
import { warnOfSuspectUrlsAndHeaders } from './providers/providers.ts';
import { type ConfigReader, getScalarInput, readChoiceInput, readTextInput } from './text/fields.ts';
import { stripSurroundingQuotes } from './text/quotes.ts';
import { type SourcePosition, withDefaultRule } from './text/tree.ts';
import { quoteUserValue } from './text/words.ts';

/**
 * Parses a list of Slack mentions. It also accepts Slack's own syntax, such as `@here`, `<@U123>` and
 * `<!subteam^S123>`.
 */
const parseSlackMentions = (text: string): string | null => {
  const mentions = text
    .split(/[\s,]+/)
    .filter((mention) => mention !== '')
    .map((mention) => mention.replace(/^<?[@!]?(?:subteam\^)?|>$/g, ''));
  return mentions.length > 0 && mentions.every((mention) => /^(?:here|channel|[UWS][A-Z\d]{6,20})$/.test(mention))
    ? mentions.join(' ')
    : null;
};

/**
 * The parser and error message for each kind of notification input. The messages never quote the value, which may be a
 * secret.
 */
const NOTIFIER_VALUE_PARSERS: Readonly<
  Record<Exclude<NotifierInput['form'], 'headers'>, readonly [read: (text: string) => string | null, expected: string]>
> = {
  address: [
    (text) => (/^https?:\/\/[^\s/]\S*$/i.test(text) && URL.canParse(text) ? text : null),
    'Expected one full URL on a single line, starting with `https://` and reachable from the runner',
  ],
  token: [
    (text) => (/^[!-~]+$/.test(text) ? text : null),
    'The token contains spaces, line breaks or non-ASCII characters. Store only the token in the secret',
  ],
  channel: [
    (text) =>
      /^https:\/\/\S+\/([CG][A-Z\d]{6,20})\/?$/.exec(text)?.[1] ??
      /^#?[\p{L}\p{M}\p{N}_.-]{1,80}$/u.exec(text)?.[0] ??
      null,
    'Expected one channel name or ID, such as `C0123456789`',
  ],
  people: [
    parseSlackMentions,
    'Slack mentions need IDs instead of names. Use `here`, `channel`, member IDs (`U…`) or group IDs (`S…`)',
  ],
};

/**
 * Checks that a notification input has the other inputs that it needs. A missing secret is only a warning, because runs
 * without secrets, such as Dependabot's, must still release.
 */
const checkNotifierDependencies = (
  reader: ConfigReader,
  { name, needs }: NotifierInput<InputName>,
  place: SourcePosition,
): void => {
  if (needs.length === 0 || needs.some((other) => reader.getInput(other) !== null)) return;
  const requiredNames = needs.map((other) => `\`${other}\``).join(' or ');
  const hint = requiredNames.includes('channel')
    ? '. In YAML, `#` starts a comment, so write the channel name without it'
    : '';
  if (needs.every((other) => getInputDefinition(other).secret))
    reader.warn(
      'notifier-secret-missing',
      `\`${name}\` has no effect without ${requiredNames}. Check that the secret exists`,
    );
  else reader.report(place, `This input requires ${requiredNames}${hint}`);
};

const readNotifierValue = (
  reader: ConfigReader,
  { form, commonMistakes }: NotifierInput,
  rawText: string,
  place: SourcePosition,
): string | null => {
  if (form === 'headers') return null;
  const text = stripSurroundingQuotes(rawText.trim()).replace(/^bearer\s+/i, '');
  const [parseValue, formatHint] = NOTIFIER_VALUE_PARSERS[form];
  const knownMistake = commonMistakes.find(([pattern]) => pattern.test(text))?.[1];
  const value = knownMistake === undefined ? parseValue(text) : null;
  if (value === null) reader.report(place, knownMistake ?? formatHint);
  return value;
};

/** Returns the `receivers` field of the settings, or an empty object if no notifications are configured. */
const readNotifierSettings = (reader: ConfigReader): { readonly receivers?: NotifierSettings } => {
  const values: Record<string, string> = {};
  const headers: Record<string, readonly Header[]> = {};
  for (const definition of NOTIFIER_INPUTS) {
    const tree = getScalarInput(reader, definition.name);
    if (tree === null) continue;
    const value = readNotifierValue(reader, definition, tree.text, tree.place);
    if (value !== null) values[definition.name] = value;
    if (definition.form === 'headers') headers[definition.name] = readHeadersInput(tree, reader.report) ?? [];
    if (value !== null || definition.form === 'headers') checkNotifierDependencies(reader, definition, tree.place);
  }
  return Object.keys(values).length === 0 ? {} : { receivers: { values, headers } };
};

/** The inputs for cluster access, reporting and notifications. They do not affect how the rollout itself runs. */
export interface Settings extends FleetSettings {
  /**
   * The kubeconfig's path or content, in whatever form it was pasted. If it is null, the kubeconfig is located in the
   * same way as by kubectl.
   */
  readonly kubeconfig: string | null;
  readonly context: string | null;
  /** If the token is null, the pull request comment and the commit status are skipped with one warning. */
  readonly githubToken: string | null;
  /** The notification settings. Unset if no notification target is configured. */
  readonly receivers?: NotifierSettings;
  readonly comment: AutoSwitch;
  readonly commitStatus: AutoSwitch;
  /** The cluster's display name in reports. Unset if the user did not set `cluster-name`. */
  readonly clusterName?: string;
}

export type AutoSwitch = 'auto' | 'true' | 'false';

export const readRunSettings = (reader: ConfigReader): Settings => {
  warnOfSuspectUrlsAndHeaders(reader);
  const clusterName = readClusterName(reader);
  return {
    kubeconfig: readTextInput(reader, 'kubeconfig'),
    context: readTextInput(reader, 'context'),
    githubToken: readTextInput(reader, 'github-token'),
    ...readNotifierSettings(withDefaultRule('invalid-notifier', reader)),
    comment: readChoiceInput(reader, 'comment'),
    commitStatus: readChoiceInput(reader, 'commit-status'),
    ...(clusterName === null ? {} : { clusterName }),
    ...readFleetSettings(reader, clusterName),
  };
};

/** Returns null if `cluster-name` is unset or invalid. An invalid name is reported. */
const readClusterName = (reader: ConfigReader): string | null => {
  const tree = getScalarInput(reader, 'cluster-name');
  const name = tree?.text.trim() ?? '';
  if (tree === null || name === '') return null;
  if (isClusterName(name)) return name;
  reader.report(tree.place, `Invalid cluster name ${quoteUserValue(name)}. Use ${CLUSTER_NAME_RULE}`);
  return null;
};
