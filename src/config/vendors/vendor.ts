import type { ProviderKind, ProviderSettings } from '../../model/provider-kind.ts';
import type { PrometheusSpec, ProviderSpec } from '../../model/providers-spec.ts';
import type { Ms } from '../../util/units.ts';
import type { InputName } from '../inputs/inputs.ts';
import { VENDOR_INPUTS } from '../inputs/inputs.ts';
import { readCloudAuth } from '../providers/auth.ts';
import { API_SERVER_CONSUMED_HEADER, readCaCertificates } from '../providers/prometheus.ts';
import {
  type ParsedProviderAddress,
  readProviderAddress,
  sendsCredentialsUnencrypted,
} from '../providers/prometheus-address.ts';
import { type Header, readHeadersInput } from '../providers/prometheus-headers.ts';
import { formatDurationInput, MS_PER_HOUR, MS_PER_MINUTE, parseDuration } from '../text/durations.ts';
import { type ConfigReader, getScalarInput, getValidInput, locateInput, rejectInputIfSet } from '../text/fields.ts';
import { stripSurroundingQuotes } from '../text/quotes.ts';
import { findClosestName, formatBacktickList, suggestClosestName } from '../text/words.ts';

export interface ParsedVendorConfig {
  readonly kind: ProviderKind;
  /** The provider's settings, or null if any of its inputs is invalid, which is reported. */
  readonly spec: ProviderSpec | null;
}

const PROMQL_PROVIDER_NAME = /^(?:prometheus|thanos|mimir|cortex|victoriametrics|grafanacloud)$/;
const normaliseProviderName = (text: string): string => text.toLowerCase().replace(/[\s_-]/g, '');

const reportInputError = (reader: ConfigReader, name: InputName, message: string): void =>
  reader.report(locateInput(reader, name), message);

const readProviderKind = (reader: ConfigReader, kinds: readonly ProviderKind[]): ProviderKind | null => {
  const providerName = normaliseProviderName(getScalarInput(reader, 'store')?.text ?? '');
  const kind = kinds.find(({ name, title }) => [name, title].map(normaliseProviderName).includes(providerName));
  if (kind !== undefined) return kind;
  reportInputError(reader, 'store', describeUnknownProvider(providerName, kinds));
  return null;
};

const describeUnknownProvider = (providerName: string, kinds: readonly ProviderKind[]): string => {
  if (PROMQL_PROVIDER_NAME.test(providerName))
    return 'This provider supports PromQL. Remove `store`, and set its URL in `prometheus`';
  const names = kinds.map(({ name }) => name);
  const error = `Unknown metrics provider. Valid values: ${formatBacktickList(names)}`;
  if (providerName.includes('/')) return `${error}. Put the URL in \`store-url\``;
  const closestName = findClosestName(providerName, names);
  return closestName === null ? error : `${error}. Did you mean \`${closestName}\`?`;
};

const readVendorAddress = (
  reader: ConfigReader,
  kind: ProviderKind,
  settings: ProviderSettings,
): ParsedProviderAddress | null => {
  const tree = getScalarInput(reader, 'store-url');
  if (tree !== null) return readProviderAddress(tree, reader.report, kind.title);
  if (kind.url !== undefined) return { address: { kind: 'url', url: kind.url(settings) }, authorization: null };
  const serviceHint = kind.inCluster ? ' or `service://NAMESPACE/NAME:PORT`' : '';
  reportInputError(
    reader,
    'store-url',
    `\`store-url\` is missing. Set the ${kind.title} URL, as \`https://…\`${serviceHint}`,
  );
  return null;
};

const rejectInputsUnsupportedByServiceProxy = (
  reader: ConfigReader,
  kind: ProviderKind,
  headers: readonly Header[],
): void => {
  const advice = "Use the provider's `https://…` URL";
  if (!kind.inCluster)
    reportInputError(reader, 'store-url', `${kind.title} cannot be queried through the API server. ${advice}`);
  for (const name of ['store-ca', 'store-login'] as const)
    rejectInputIfSet(
      reader,
      name,
      `This input does not work with \`service://\`, because the API server makes the request. ${advice}`,
    );
  if (headers.some(([name]) => API_SERVER_CONSUMED_HEADER.test(name)))
    reportInputError(
      reader,
      'store-headers',
      `The API server does not forward \`Authorization\` or user identity headers. ${advice}`,
    );
};

const readVendorConnection = (
  reader: ConfigReader,
  kind: ProviderKind,
  settings: ProviderSettings,
): PrometheusSpec | null => {
  const [headersTree, caTree] = [getValidInput(reader, 'store-headers'), getScalarInput(reader, 'store-ca')];
  const parsedAddress = readVendorAddress(reader, kind, settings);
  const inputHeaders = headersTree === null ? [] : readHeadersInput(headersTree, reader.report);
  const ca = caTree === null ? null : readCaCertificates(caTree, reader.report);
  const headers = [...(inputHeaders ?? [])];
  if (parsedAddress?.authorization) headers.push(parsedAddress.authorization);
  const countHeaders = (headerName: string): number =>
    headers.filter(([name]) => name.toLowerCase() === headerName.toLowerCase()).length;
  const missingHeaders = inputHeaders === null ? [] : (kind.headers ?? []).filter((name) => countHeaders(name) === 0);
  if (missingHeaders.length > 0)
    reportInputError(
      reader,
      'store-headers',
      `${kind.title} requires ${formatBacktickList(missingHeaders)} in \`store-headers\`. Use \`Name: value\`, with the value from a secret`,
    );
  if (countHeaders('authorization') > 1)
    reportInputError(reader, 'store-headers', 'Both `store-url` and its headers contain credentials. Remove one set');
  if (parsedAddress === null) return null;
  const { address } = parsedAddress;
  if (address.kind === 'service') {
    rejectInputsUnsupportedByServiceProxy(reader, kind, headers);
    return { address, headers, ca };
  }
  if (sendsCredentialsUnencrypted(address.url, headers))
    reader.warn('credentials-over-http', 'Credentials are sent to `store-url` unencrypted, over `http://`');
  const { region } = settings;
  const input = reader.getInput('store-url') === null ? 'store' : 'store-url';
  const login = readCloudAuth(reader, 'store-login', {
    input,
    url: address.url,
    headers,
    ...kind.login,
    ...(region && { region }),
  });
  return { address, headers, ca, ...(login && { login }) };
};

/**
 * Reads `store` and its related inputs, and reports every error. Returns null if `store` is unset or names an unknown
 * provider.
 */
export const readVendorConfig = (reader: ConfigReader, kinds: readonly ProviderKind[]): ParsedVendorConfig | null => {
  if (reader.getInput('store') === null) {
    for (const { name } of VENDOR_INPUTS)
      rejectInputIfSet(reader, name, 'This input requires `store`, such as `store: datadog`');
    return null;
  }
  const kind = readProviderKind(reader, kinds);
  if (kind === null) return null;
  let isValid = true;
  const trackingReader: ConfigReader = {
    ...reader,
    report: (place, message) => {
      isValid = false;
      reader.report(place, message);
    },
  };
  const settings = readVendorSettings(trackingReader, kind);
  const connection = readVendorConnection(trackingReader, kind, settings.settings);
  return { kind, spec: isValid && connection !== null ? { name: kind.name, ...connection, ...settings } : null };
};

const SETTINGS_INPUT = 'store-settings';
const MAX_BUCKET_MS: Ms = 300_000;

type ReportMessage = (message: string) => void;

/**
 * Parses `store-settings`, with one setting on each line or separated by commas. Messages never quote the values, which
 * may hold an API key.
 */
const parseSettingPairs = (
  text: string,
  validNames: readonly string[],
  report: ReportMessage,
): ReadonlyMap<string, string> => {
  const pairs = new Map<string, string>();
  const cleanedText = text
    .replace(/(?:^|\s)#.*$/gm, '')
    .trim()
    .replace(/^\{(.*)\}$/s, '$1');
  const entries = cleanedText.split(/\n|,(?=\s*"?[a-z]+(?:":|:\s|=))/).filter((line) => line.trim() !== '');
  for (const [index, entry] of entries.entries()) {
    const [, name = '', value = ''] = /^\s*(?:- )?"?([A-Za-z_-]{1,20})"?\s*[:=](.*)$/s.exec(entry) ?? [];
    if (name === '')
      report(`Entry ${index + 1} is not in the form \`name: value\`. Valid names: ${formatBacktickList(validNames)}`);
    else if (!validNames.includes(name)) report(`Unknown setting \`${name}\`${suggestClosestName(name, validNames)}`);
    else if (pairs.has(name)) report(`\`${name}\` is set twice`);
    else pairs.set(name, stripSurroundingQuotes(value.trim()));
  }
  return pairs;
};

/** Reads `store-settings`. Missing and invalid settings fall back to the vendor's defaults. */
const readVendorSettings = (
  reader: ConfigReader,
  kind: ProviderKind,
): Pick<ProviderSpec, 'settings' | 'bucketMs' | 'delayMs'> => {
  const tree = getScalarInput(reader, SETTINGS_INPUT);
  const report: ReportMessage = (message) => reader.report(locateInput(reader, SETTINGS_INPUT), message);
  const userSettings = parseSettingPairs(tree?.text ?? '', [...Object.keys(kind.settings), 'bucket', 'delay'], report);
  const settings = Object.entries(kind.settings).map(([name, { form, example, default: defaultValue }]) => {
    const value = userSettings.get(name);
    const exampleHint = `a line such as \`${name}: ${example}\``;
    if (value !== undefined && form.test(value)) return [name, value];
    if (value !== undefined)
      report(`\`${name}\` ${value === '' ? 'is empty' : `is not valid for ${kind.title}`}. Use ${exampleHint}`);
    else if (defaultValue === undefined)
      report(`${kind.title} requires \`${name}\`. Add ${exampleHint} to \`${SETTINGS_INPUT}\``);
    return [name, defaultValue ?? example];
  });
  const readDurationSetting = (name: string, defaultValue: Ms, minMs: Ms, maxMs: Ms): Ms => {
    const text = userSettings.get(name);
    const result = text === undefined ? null : parseDuration(text, minMs, maxMs);
    if (result?.ok === false)
      report(
        `\`${name}\` must be a duration from \`${formatDurationInput(minMs)}\` to \`${formatDurationInput(maxMs)}\`. The default is \`${formatDurationInput(defaultValue)}\``,
      );
    return result?.ok === true ? result.value : defaultValue;
  };
  const bucketMs = readDurationSetting('bucket', kind.bucketMs, kind.finestMs, MAX_BUCKET_MS);
  // A bucket must divide an hour evenly, because some metrics providers align buckets to the hour and others to the
  // Unix epoch.
  if (bucketMs % kind.finestMs !== 0 || MS_PER_HOUR % bucketMs !== 0)
    report(
      `\`bucket\` must be a multiple of \`${formatDurationInput(kind.finestMs)}\` that divides an hour evenly, such as \`${formatDurationInput(kind.bucketMs)}\``,
    );
  else if (kind.shortBucketsMs?.includes(bucketMs) === false && bucketMs % MS_PER_MINUTE !== 0)
    report(
      `${kind.title} does not support this \`bucket\`. Use whole minutes, or one of ${formatBacktickList(kind.shortBucketsMs.map((ms) => `${ms / 1000}s`))}`,
    );
  return {
    settings: Object.fromEntries(settings),
    bucketMs,
    delayMs: readDurationSetting('delay', kind.delayMs, 1_000, MS_PER_HOUR),
  };
};
