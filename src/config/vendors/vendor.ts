import { atInput } from '../../findings/position.ts';
import type { ProviderKind, ProviderSettings } from '../../rollout/model/provider-kind.ts';
import type { PrometheusSpec, ProviderSpec } from '../../rollout/model/providers-spec.ts';
import type { Ms } from '../../util/units.ts';
import { VENDOR_INPUTS } from '../inputs/inputs.ts';
import { readAuth } from '../providers/auth.ts';
import { KEPT, readCertificates } from '../providers/prometheus.ts';
import { type AddressRead, goesInClear, readAddress } from '../providers/prometheus-address.ts';
import { type Header, readHeaders } from '../providers/prometheus-headers.ts';
import { formatDuration, parseDuration } from '../text/durations.ts';
import { type Reading, scalarOf, soundOf } from '../text/fields.ts';
import { unquoted } from '../text/quotes.ts';
import { listed, nearest, suggestion } from '../text/words.ts';

export interface ProviderRead {
  readonly kind: ProviderKind;
  /** null: something is wrong, and reported. */
  readonly spec: ProviderSpec | null;
}

const OF_PROMQL = /^(?:prometheus|thanos|mimir|cortex|victoriametrics|grafanacloud)$/;
const letters = (text: string): string => text.toLowerCase().replace(/[\s_-]/g, '');

const reportAt = (reading: Reading, name: string, message: string): void =>
  reading.report(reading.given(name)?.tree.place ?? atInput(name), message);

const kindOf = (reading: Reading, kinds: readonly ProviderKind[]): ProviderKind | null => {
  const word = letters(scalarOf(reading, 'store')?.text ?? '');
  const kind = kinds.find(({ name, title }) => [name, title].map(letters).includes(word));
  if (kind !== undefined) return kind;
  const names = kinds.map(({ name }) => name);
  const best = nearest(word, names);
  const hint = word.includes('/') ? '. Put the URL in `store-url`' : best === null ? '' : `. Did you mean \`${best}\`?`;
  reportAt(
    reading,
    'store',
    OF_PROMQL.test(word)
      ? 'This provider supports PromQL. Remove `store`, and set its URL in `prometheus`'
      : `Unknown metrics provider. Valid values: ${listed(names)}${hint}`,
  );
  return null;
};

const addressOf = (reading: Reading, kind: ProviderKind, settings: ProviderSettings): AddressRead | null => {
  const tree = scalarOf(reading, 'store-url');
  if (tree !== null) return readAddress(tree, reading.report, kind.title);
  if (kind.url !== undefined) return { address: { kind: 'url', url: kind.url(settings) }, authorization: null };
  const other = kind.inCluster ? ' or `service://NAMESPACE/NAME:PORT`' : '';
  reportAt(reading, 'store-url', `\`store-url\` is missing. Set the ${kind.title} URL, as \`https://…\`${other}`);
  return null;
};

const reportProxied = (reading: Reading, kind: ProviderKind, headers: readonly Header[]): void => {
  const instead = "Use the provider's `https://…` URL";
  if (!kind.inCluster)
    reportAt(reading, 'store-url', `${kind.title} cannot be queried through the API server. ${instead}`);
  for (const name of ['store-ca', 'store-login'])
    if (reading.given(name) !== null)
      reportAt(
        reading,
        name,
        `This input does not work with \`service://\`, because the API server makes the request. ${instead}`,
      );
  if (headers.some(([name]) => KEPT.test(name)))
    reportAt(
      reading,
      'store-headers',
      `The API server does not forward \`Authorization\` or user identity headers. ${instead}`,
    );
};

const wayOf = (reading: Reading, kind: ProviderKind, settings: ProviderSettings): PrometheusSpec | null => {
  const [headersTree, caTree] = [soundOf(reading, 'store-headers'), scalarOf(reading, 'store-ca')];
  const read = addressOf(reading, kind, settings);
  const given = headersTree === null ? [] : readHeaders(headersTree, reading.report);
  const ca = caTree === null ? null : readCertificates(caTree, reading.report);
  const headers = [...(given ?? []), ...(read?.authorization ? [read.authorization] : [])];
  const times = (wanted: string): number =>
    headers.filter(([name]) => name.toLowerCase() === wanted.toLowerCase()).length;
  const lacking = given === null ? [] : (kind.headers ?? []).filter((name) => times(name) === 0);
  if (lacking.length > 0)
    reportAt(
      reading,
      'store-headers',
      `${kind.title} requires ${listed(lacking)} in \`store-headers\`. Use \`Name: value\`, with the value from a secret`,
    );
  if (times('authorization') > 1)
    reportAt(reading, 'store-headers', 'Both `store-url` and its headers contain credentials. Remove one set');
  if (read === null) return null;
  const { address } = read;
  if (address.kind === 'service') {
    reportProxied(reading, kind, headers);
    return { address, headers, ca };
  }
  if (goesInClear(address.url, headers))
    reading.warn('credentials-over-http', 'Credentials are sent to `store-url` unencrypted, over `http://`');
  const { region } = settings;
  const input = reading.given('store-url') === null ? 'store' : 'store-url';
  const login = readAuth(reading, 'store-login', {
    input,
    url: address.url,
    headers,
    ...kind.login,
    ...(region && { region }),
  });
  return { address, headers, ca, ...(login && { login }) };
};

/** null: not set, or unknown. All errors are reported. */
export const readVendor = (reading: Reading, kinds: readonly ProviderKind[]): ProviderRead | null => {
  if (reading.given('store') === null) {
    for (const { name } of VENDOR_INPUTS)
      if (reading.given(name) !== null)
        reportAt(reading, name, 'This input requires `store`, such as `store: datadog`');
    return null;
  }
  const kind = kindOf(reading, kinds);
  if (kind === null) return null;
  let isSound = true;
  const watched: Reading = {
    ...reading,
    report: (place, message) => {
      isSound = false;
      reading.report(place, message);
    },
  };
  const settings = readVendorSettings(watched, kind);
  const way = wayOf(watched, kind, settings.settings);
  return { kind, spec: isSound && way !== null ? { name: kind.name, ...way, ...settings } : null };
};

const INPUT = 'store-settings';
const MINUTE: Ms = 60_000;
const HOUR: Ms = 3_600_000;
const LONGEST_BUCKET: Ms = 300_000;

type Say = (message: string) => void;

/** One setting per line, or comma-separated. Values are never quoted, because they may hold a key. */
const pairsIn = (text: string, known: readonly string[], say: Say): ReadonlyMap<string, string> => {
  const pairs = new Map<string, string>();
  const bare = text
    .replace(/(?:^|\s)#.*$/gm, '')
    .trim()
    .replace(/^\{(.*)\}$/s, '$1');
  const entries = bare.split(/\n|,(?=\s*"?[a-z]+(?:":|:\s|=))/).filter((line) => line.trim() !== '');
  for (const [index, entry] of entries.entries()) {
    const [, name = '', value = ''] = /^\s*(?:- )?"?([A-Za-z_-]{1,20})"?\s*[:=](.*)$/s.exec(entry) ?? [];
    if (name === '') say(`Entry ${index + 1} is not in the form \`name: value\`. Valid names: ${listed(known)}`);
    else if (!known.includes(name)) say(`Unknown setting \`${name}\`${suggestion(name, known)}`);
    else if (pairs.has(name)) say(`\`${name}\` is set twice`);
    else pairs.set(name, unquoted(value.trim()));
  }
  return pairs;
};

/** Missing and invalid settings get the vendor's defaults. */
const readVendorSettings = (
  reading: Reading,
  kind: ProviderKind,
): Pick<ProviderSpec, 'settings' | 'bucketMs' | 'delayMs'> => {
  const tree = scalarOf(reading, INPUT);
  const say: Say = (message) => reading.report(tree?.place ?? atInput(INPUT), message);
  const given = pairsIn(tree?.text ?? '', [...Object.keys(kind.settings), 'bucket', 'delay'], say);
  const settings = Object.entries(kind.settings).map(([name, { form, example, default: usual }]) => {
    const value = given.get(name);
    const like = `a line such as \`${name}: ${example}\``;
    if (value !== undefined && form.test(value)) return [name, value];
    if (value !== undefined)
      say(`\`${name}\` ${value === '' ? 'is empty' : `is not valid for ${kind.title}`}. Use ${like}`);
    else if (usual === undefined) say(`${kind.title} requires \`${name}\`. Add ${like} to \`${INPUT}\``);
    return [name, usual ?? example];
  });
  const duration = (name: string, usual: Ms, least: Ms, most: Ms): Ms => {
    const text = given.get(name);
    const read = text === undefined ? null : parseDuration(text, least, most);
    if (read?.ok === false)
      say(
        `\`${name}\` must be a duration from \`${formatDuration(least)}\` to \`${formatDuration(most)}\`. The default is \`${formatDuration(usual)}\``,
      );
    return read?.ok === true ? read.value : usual;
  };
  const bucketMs = duration('bucket', kind.bucketMs, kind.finestMs, LONGEST_BUCKET);
  // Some providers align buckets to the hour, others to the epoch.
  if (bucketMs % kind.finestMs !== 0 || HOUR % bucketMs !== 0)
    say(
      `\`bucket\` must be a multiple of \`${formatDuration(kind.finestMs)}\` that divides an hour evenly, such as \`${formatDuration(kind.bucketMs)}\``,
    );
  else if (kind.shortBucketsMs?.includes(bucketMs) === false && bucketMs % MINUTE !== 0)
    say(
      `${kind.title} does not support this \`bucket\`. Use whole minutes, or one of ${listed(kind.shortBucketsMs.map((ms) => `${ms / 1000}s`))}`,
    );
  return { settings: Object.fromEntries(settings), bucketMs, delayMs: duration('delay', kind.delayMs, 1_000, HOUR) };
};
