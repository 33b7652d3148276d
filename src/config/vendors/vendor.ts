import type { ProviderKind, ProviderSettings } from '../../base/model/provider-kind.ts';
import type { PrometheusSpec, ProviderSpec } from '../../base/model/providers-spec.ts';
import { type InputName, VENDOR_INPUTS } from '../inputs/inputs.ts';
import { readCloudAuth } from '../providers/auth.ts';
import { API_SERVER_CONSUMED_HEADER, readCaCertificates } from '../providers/prometheus.ts';
import {
  type ParsedProviderAddress,
  readProviderAddress,
  sendsCredentialsUnencrypted,
} from '../providers/prometheus-address.ts';
import { type Header, readHeadersInput } from '../providers/prometheus-headers.ts';
import { type ConfigReader, getScalarInput, getValidInput, locateInput, rejectInputIfSet } from '../reader/fields.ts';
import { findClosestName, formatBacktickList } from '../text/words.ts';
import { readVendorSettings } from './settings.ts';

export interface ParsedVendorConfig {
  readonly kind: ProviderKind;
  /** The provider's settings, or null if any of its inputs is invalid, which is reported. */
  readonly spec: ProviderSpec | null;
}

const PROMQL_PROVIDER_NAME = /^(?:prometheus|thanos|mimir|cortex|victoriametrics|grafana.?cloud)$/i;

const reportInputError = (reader: ConfigReader, name: InputName, message: string): void =>
  reader.report(locateInput(reader, name), message);

const readProviderKind = (reader: ConfigReader, kinds: readonly ProviderKind[]): ProviderKind | null => {
  const providerName = getScalarInput(reader, 'store')?.text.trim() ?? '';
  const kind = kinds.find(({ name }) => name === providerName);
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
  if (kind.buildDefaultUrl !== undefined)
    return { address: { kind: 'url', url: kind.buildDefaultUrl(settings) }, authorization: null };
  const serviceHint = kind.supportsServiceProxy ? ' or `service://NAMESPACE/NAME:PORT`' : '';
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
  if (!kind.supportsServiceProxy)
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
  const urlInputName = reader.getInput('store-url') === null ? 'store' : 'store-url';
  const login = readCloudAuth(reader, 'store-login', {
    urlInputName,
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
