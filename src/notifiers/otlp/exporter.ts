/** https://github.com/open-telemetry/opentelemetry-specification, specification/protocol/exporter.md at 00ada59 */

import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { Given, Outbox } from '../../ports/receiver.ts';
import { plain } from '../../report/escape.ts';
import type { Facts } from '../../rollout/model/notification.ts';
import { percentDecoded } from '../../util/percent.ts';
import { fieldsOf, jsonFields } from '../../util/shape.ts';
import type { Ms } from '../../util/units.ts';
import { below } from '../shared/address.ts';
import { DeliveryError } from '../shared/outbox.ts';
import { toProtobuf } from './protobuf.ts';

export const ADVICE = 'Check OTEL_EXPORTER_OTLP_HEADERS, and that OTEL_EXPORTER_OTLP_ENDPOINT accepts OTLP over HTTP';

export type Attributes = Readonly<Record<string, string | number | null | undefined>>;

/** What is not known is left out. */
export const attributesOf = (all: Attributes): readonly object[] =>
  Object.entries(all).flatMap(([key, value]): readonly object[] => {
    if (typeof value === 'string') return [{ key, value: { stringValue: plain(value, 1_000) } }];
    return Number.isFinite(value) ? [{ key, value: { doubleValue: value } }] : [];
  });

/** Not of the resource: that is the runner, whose own pod a collector may write there. */
export const whereOf = (facts: Facts): Attributes => ({
  'k8s.namespace.name': facts.namespace,
  'k8s.deployment.name': facts.deployment,
  'k8s.cluster.name': facts.cluster,
  'deployment.environment.name': facts.environment,
});

export const nanos = (at: Ms): string => String(BigInt(Math.round(at)) * 1_000_000n);

const pairsOf = (text = ''): readonly (readonly [string, string])[] =>
  text
    .split(',')
    .filter((pair) => pair.trim() !== '')
    .map((pair) => {
      const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
      return [name.trim(), percentDecoded(value.trim())];
    });

type Signal = 'traces' | 'metrics';
/** The variable that holds for a signal: its own, else the common one. */
type Option = (key: string) => { readonly name: string; readonly value: string; readonly isOwn: boolean };

const optionsOf =
  ({ environment }: Given, signal: Signal): Option =>
  (key) => {
    const own = `OTEL_EXPORTER_OTLP_${signal.toUpperCase()}_${key}`;
    const isOwn = (environment[own]?.trim() ?? '') !== '';
    const name = isOwn ? own : `OTEL_EXPORTER_OTLP_${key}`;
    return { name, value: environment[name]?.trim() ?? '', isOwn };
  };

const textIn = (path: string): string | null => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
};

const isHeader = ([name, value]: readonly [string, string]): boolean =>
  /^[\w.-]+$/.test(name) && /^[ -~]*$/.test(value);

const RULES: readonly (readonly [key: string, isRight: (value: string) => boolean, expected: string])[] = [
  [
    'ENDPOINT',
    (url) => /^https?:\/\//i.test(url) && URL.canParse(url),
    'must be an address such as `https://collector:4318`',
  ],
  [
    'PROTOCOL',
    (word) => /^http\/(?:protobuf|json)$/i.test(word),
    'must be `http/protobuf` or `http/json` for this step, with the port for HTTP, usually 4318',
  ],
  ['HEADERS', (text) => pairsOf(text).every(isHeader), 'must be `name=value`, separated by commas'],
  ['CERTIFICATE', (path) => textIn(path) !== null, 'must name a readable file'],
  [
    'CLIENT_KEY',
    () => false,
    'is not supported. Authenticate with a header, or export to a collector next to the runner',
  ],
];

const isOff = ({ environment }: Given, signal: Signal): boolean =>
  /^true$/i.test(environment['OTEL_SDK_DISABLED']?.trim() ?? '') ||
  !/\botlp\b/i.test(environment[`OTEL_${signal.toUpperCase()}_EXPORTER`]?.trim() || 'otlp');

const requestOf = ({ environment }: Given, signal: Signal, items: readonly object[]): object => {
  const given = Object.fromEntries(pairsOf(environment['OTEL_RESOURCE_ATTRIBUTES']).filter(([name]) => name !== ''));
  const service = environment['OTEL_SERVICE_NAME'] || given['service.name'] || 'canary-rollout';
  const [resource, scope] = [
    { attributes: attributesOf({ ...given, 'service.name': service }) },
    { name: 'canary-rollout' },
  ];
  return signal === 'traces'
    ? { resourceSpans: [{ resource, scopeSpans: [{ scope, spans: items }] }] }
    : { resourceMetrics: [{ resource, scopeMetrics: [{ scope, metrics: items }] }] };
};

/** In Protobuf: field 1, its length in one or two bytes, and in it field 1, the count, which is not written when it is 0. */
const isPartlyRejected = (answer: string): boolean => {
  const { rejectedSpans, rejectedDataPoints } = fieldsOf(jsonFields(answer)['partialSuccess']);
  const count = answer.charCodeAt(answer.charCodeAt(1) < 128 ? 2 : 3);
  return Number(rejectedSpans ?? rejectedDataPoints) > 0 || (answer.startsWith('\n') && count === 8);
};

export type Export = (items: readonly object[], outbox: Outbox) => Promise<void>;

/**
 * null: no endpoint is named; nobody asked for the default one. A mistake is a warning, never a refusal: the variables may be
 * those of a whole runner, and meant for other programs.
 */
export const exporterOf = (given: Given, signal: Signal): Export | null => {
  const option = optionsOf(given, signal);
  const endpoint = option('ENDPOINT');
  if (endpoint.value === '' || isOff(given, signal)) return null;
  const broken = RULES.filter(([key, isRight]) => option(key).value !== '' && !isRight(option(key).value));
  for (const [key, , expected] of broken)
    given.warn(
      `OTLP export is disabled, because ${option(key).name} ${expected}. Set OTEL_SDK_DISABLED=true to silence this warning.`,
    );
  if (broken.length > 0) return null;
  const url = endpoint.isOwn ? endpoint.value : below(endpoint.value, `v1/${signal}`);
  const isJson = /json/i.test(option('PROTOCOL').value);
  const isZipped = /^gzip$/i.test(option('COMPRESSION').value);
  const options = {
    type: isJson ? 'application/json' : 'application/x-protobuf',
    headers: [...pairsOf(option('HEADERS').value), ...(isZipped ? [['content-encoding', 'gzip'] as const] : [])],
    ca: option('CERTIFICATE').value === '' ? null : textIn(option('CERTIFICATE').value),
    timeoutMs: Number(/^[1-9]\d{0,6}$/.exec(option('TIMEOUT').value)?.[0] ?? 10_000),
    passing: [429, 502, 503, 504],
  };
  return async (items, outbox) => {
    const request = requestOf(given, signal, items);
    const bytes = isJson ? Buffer.from(JSON.stringify(request)) : toProtobuf(request);
    if (isPartlyRejected(await outbox.post(url, isZipped ? gzipSync(bytes) : bytes, options)))
      throw new DeliveryError('it rejected part of the data. Check its logs', 'refused');
  };
};
