import { CLUSTER_NAME_RULE, isClusterName } from '../rollout/model/cluster-name.ts';
import type { ReceiverSettings } from '../rollout/model/notification.ts';
import { type FleetSettings, readFleet } from './fleet/settings.ts';
import { RECEIVER_INPUTS, type ReceiverInput } from './inputs/receiver-inputs.ts';
import { type Header, readHeaders } from './providers/prometheus-headers.ts';
import { warnOfSources } from './providers/providers.ts';
import { choiceOf, type Reading, scalarOf, textOf } from './text/fields.ts';
import { unquoted } from './text/quotes.ts';
import { type Place, under } from './text/tree.ts';
import { quote } from './text/words.ts';

/** `@here`, `<@U123>` and `<!subteam^S123>` as Slack writes them. */
const people = (text: string): string | null => {
  const all = text
    .split(/[\s,]+/)
    .filter((one) => one !== '')
    .map((one) => one.replace(/^<?[@!]?(?:subteam\^)?|>$/g, ''));
  return all.length > 0 && all.every((one) => /^(?:here|channel|[UWS][A-Z\d]{6,20})$/.test(one)) ? all.join(' ') : null;
};

/** Nothing that was written is quoted: any of it may be a secret. */
const FORMS: Readonly<
  Record<Exclude<ReceiverInput['form'], 'headers'>, readonly [read: (text: string) => string | null, expected: string]>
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
    people,
    'Slack mentions need IDs instead of names. Use `here`, `channel`, member IDs (`U…`) or group IDs (`S…`)',
  ],
};

const isSecret = (name: string): boolean => RECEIVER_INPUTS.some((one) => one.name === name && one.secret);

/** A run without secrets, as Dependabot's are, must still release: only what the workflow itself lacks is a mistake. */
const checkNeeds = (reading: Reading, { name, needs }: ReceiverInput, place: Place): void => {
  if (needs.length === 0 || needs.some((other) => reading.given(other) !== null)) return;
  const wanted = needs.map((other) => `\`${other}\``).join(' or ');
  const hint = wanted.includes('channel')
    ? '. In YAML, `#` starts a comment, so write the channel name without it'
    : '';
  if (needs.every(isSecret))
    reading.warn(
      'notifier-secret-missing',
      `\`${name}\` has no effect without ${wanted}. Check that the secret exists`,
    );
  else reading.report(place, `This input requires ${wanted}${hint}`);
};

const readValue = (
  reading: Reading,
  { form, mistaken }: ReceiverInput,
  written: string,
  place: Place,
): string | null => {
  if (form === 'headers') return null;
  const text = unquoted(written.trim()).replace(/^bearer\s+/i, '');
  const [read, expected] = FORMS[form];
  const known = mistaken.find(([pattern]) => pattern.test(text))?.[1];
  const value = known === undefined ? read(text) : null;
  if (value === null) reading.report(place, known ?? expected);
  return value;
};

/** Spread into the settings. Empty if no notifications are configured. */
const readReceivers = (reading: Reading): { readonly receivers?: ReceiverSettings } => {
  const values: Record<string, string> = {};
  const headers: Record<string, readonly Header[]> = {};
  for (const definition of RECEIVER_INPUTS) {
    const tree = scalarOf(reading, definition.name);
    if (tree === null) continue;
    const value = readValue(reading, definition, tree.text, tree.place);
    if (value !== null) values[definition.name] = value;
    if (definition.form === 'headers') headers[definition.name] = readHeaders(tree, reading.report) ?? [];
    if (value !== null || definition.form === 'headers') checkNeeds(reading, definition, tree.place);
  }
  return Object.keys(values).length === 0 ? {} : { receivers: { values, headers } };
};

/** Inputs that only the surroundings need: they say nothing about the rollout itself. */
export interface Settings extends FleetSettings {
  /** A path or the content, in whatever form it was pasted. null: it is looked for as kubectl does. */
  readonly kubeconfig: string | null;
  readonly context: string | null;
  /** null: comment and status are skipped with one warning. */
  readonly githubToken: string | null;
  /** Absent: no input names one. */
  readonly receivers?: ReceiverSettings;
  readonly comment: Switch;
  readonly commitStatus: Switch;
  /** What reports call the cluster; absent: nothing. */
  readonly clusterName?: string;
}

export type Switch = 'auto' | 'true' | 'false';

const SWITCH = ['auto', 'true', 'false'] as const;

export const readSettings = (reading: Reading): Settings => {
  warnOfSources(reading);
  const clusterName = readClusterName(reading);
  return {
    kubeconfig: textOf(reading, 'kubeconfig'),
    context: textOf(reading, 'context'),
    githubToken: textOf(reading, 'github-token'),
    ...readReceivers(under('invalid-notifier', reading)),
    comment: choiceOf(reading, 'comment', SWITCH, 'auto'),
    commitStatus: choiceOf(reading, 'commit-status', SWITCH, 'auto'),
    ...(clusterName === null ? {} : { clusterName }),
    ...readFleet(reading, clusterName),
  };
};

/** null: none was given, or it was reported. */
const readClusterName = (reading: Reading): string | null => {
  const tree = scalarOf(reading, 'cluster-name');
  const name = tree?.text.trim() ?? '';
  if (tree === null || name === '') return null;
  if (isClusterName(name)) return name;
  reading.report(tree.place, `Invalid cluster name ${quote(name)}. Use ${CLUSTER_NAME_RULE}`);
  return null;
};
