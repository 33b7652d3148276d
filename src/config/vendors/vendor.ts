import { atInput } from '../../findings/position.ts';
import type { ProviderKind, ProviderSettings } from '../../rollout/model/provider-kind.ts';
import type { PrometheusSpec, ProviderSpec } from '../../rollout/model/providers-spec.ts';
import { VENDOR_INPUTS } from '../inputs/store-inputs.ts';
import { readLogin } from '../providers/auth.ts';
import { KEPT, readCertificates } from '../providers/prometheus.ts';
import { type AddressRead, goesInClear, readAddress } from '../providers/prometheus-address.ts';
import { type Header, readHeaders } from '../providers/prometheus-headers.ts';
import { type Reading, scalarOf, soundOf } from '../text/fields.ts';
import { listed, nearest } from '../text/words.ts';
import { readVendorSettings } from './settings.ts';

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
  const hint = word.includes('/')
    ? '; an address belongs into `store-url`'
    : best === null
      ? ''
      : `; did you mean \`${best}\`?`;
  reportAt(
    reading,
    'store',
    OF_PROMQL.test(word)
      ? 'this store speaks PromQL: leave `store` out, and give its address as `prometheus`'
      : `unknown store; there are ${listed(names)}${hint}`,
  );
  return null;
};

const addressOf = (reading: Reading, kind: ProviderKind, settings: ProviderSettings): AddressRead | null => {
  const tree = scalarOf(reading, 'store-url');
  if (tree !== null)
    return readAddress(tree, (place, message) =>
      reading.report(
        place,
        message.replace('of Prometheus', `of ${kind.title}`).replace('prometheus-headers', 'store-headers'),
      ),
    );
  if (kind.url !== undefined) return { address: { kind: 'url', url: kind.url(settings) }, authorization: null };
  const other = kind.inCluster ? ' or `service://NAMESPACE/NAME:PORT`' : '';
  reportAt(
    reading,
    'store-url',
    `\`store-url\` is missing: give the address of ${kind.title}, as \`https://…\`${other}`,
  );
  return null;
};

const reportProxied = (reading: Reading, kind: ProviderKind, headers: readonly Header[]): void => {
  const instead = 'give the address of the store itself, as `https://…`';
  if (!kind.inCluster)
    reportAt(reading, 'store-url', `${kind.title} cannot be asked through the API server; ${instead}`);
  for (const name of ['store-ca', 'store-login'])
    if (reading.given(name) !== null)
      reportAt(reading, name, `not with \`service://\`, where the API server makes the request; ${instead}`);
  if (headers.some(([name]) => KEPT.test(name)))
    reportAt(
      reading,
      'store-headers',
      `\`Authorization\` and headers that name a user end at the API server; ${instead}`,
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
      `${kind.title} needs ${listed(lacking)} in \`store-headers\`, as \`Name: value\` with the value from a secret`,
    );
  if (times('authorization') > 1)
    reportAt(reading, 'store-headers', '`store-url` and the headers both hold credentials; give one');
  if (read === null) return null;
  const { address } = read;
  if (address.kind === 'service') {
    reportProxied(reading, kind, headers);
    return { address, headers, ca };
  }
  if (goesInClear(address.url, headers))
    reading.warn('credentials-over-http', 'credentials go to `store-url` over plain `http://`, readable on the way');
  const { region } = settings;
  const input = reading.given('store-url') === null ? 'store' : 'store-url';
  const login = readLogin(reading, 'store-login', {
    input,
    url: address.url,
    headers,
    ...kind.login,
    ...(region && { region }),
  });
  return { address, headers, ca, ...(login && { login }) };
};

/** null: none is given, or one that nobody knows. Every mistake is reported. */
export const readVendor = (reading: Reading, kinds: readonly ProviderKind[]): ProviderRead | null => {
  if (reading.given('store') === null) {
    for (const { name } of VENDOR_INPUTS)
      if (reading.given(name) !== null)
        reportAt(reading, name, 'there is no `store` that this would be for; name one, such as `store: datadog`');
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
