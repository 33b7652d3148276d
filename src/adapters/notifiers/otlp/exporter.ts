/**
 * Exports OTLP over HTTP, configured by the standard OTEL_* variables. See specification/protocol/exporter.md at
 * 00ada59 in https://github.com/open-telemetry/opentelemetry-specification
 */

import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import type { ReleaseFacts } from '../../../base/model/notification.ts';
import type { NotificationOutbox, NotificationTargetContext } from '../../../base/ports/notification-target.ts';
import { decodePercentEncoding } from '../../../base/util/percent-encoding.ts';
import { asRecord, parseJsonObject } from '../../../base/util/shape.ts';
import type { Ms } from '../../../base/util/units.ts';
import { toSafeSingleLine } from '../../../report/escape.ts';
import { appendUrlPath } from '../shared/address.ts';
import { DeliveryError } from '../shared/outbox.ts';
import { toProtobuf } from './protobuf.ts';

export const OTLP_ADVICE =
  'Check OTEL_EXPORTER_OTLP_HEADERS, and that OTEL_EXPORTER_OTLP_ENDPOINT accepts OTLP over HTTP';

export type OtlpAttributes = Readonly<Record<string, string | number | null | undefined>>;

/** Converts attributes to OTLP's key-value list. Attributes without a value are omitted. */
export const toOtlpAttributes = (attributes: OtlpAttributes): readonly object[] =>
  Object.entries(attributes).flatMap(([key, value]): readonly object[] => {
    if (typeof value === 'string') return [{ key, value: { stringValue: toSafeSingleLine(value, 1_000) } }];
    return Number.isFinite(value) ? [{ key, value: { doubleValue: value } }] : [];
  });

/**
 * Builds the OpenTelemetry attributes that identify the Deployment. They go on spans and data points, not on the OTLP
 * resource. The resource describes the runner, and a collector may set the same keys there to the runner pod's values.
 */
export const buildDeploymentAttributes = (facts: ReleaseFacts): OtlpAttributes => ({
  'k8s.namespace.name': facts.namespace,
  'k8s.deployment.name': facts.deployment,
  'k8s.cluster.name': facts.cluster,
  'deployment.environment.name': facts.environment,
});

export const toUnixNanos = (at: Ms): string => String(BigInt(Math.round(at)) * 1_000_000n);

const parseKeyValuePairs = (text = ''): readonly (readonly [string, string])[] =>
  text
    .split(',')
    .filter((pair) => pair.trim() !== '')
    .map((pair) => {
      const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
      return [name.trim(), decodePercentEncoding(value.trim())];
    });

type OtlpSignal = 'traces' | 'metrics';
/**
 * Reads an OTLP option from the signal's own variable, such as OTEL_EXPORTER_OTLP_TRACES_ENDPOINT, or else from the
 * common variable.
 */
type OptionReader = (key: string) => { readonly name: string; readonly value: string; readonly isOwn: boolean };

const createOtlpOptionReader =
  ({ env }: NotificationTargetContext, signal: OtlpSignal): OptionReader =>
  (key) => {
    const signalVariable = `OTEL_EXPORTER_OTLP_${signal.toUpperCase()}_${key}`;
    const isOwn = (env[signalVariable]?.trim() ?? '') !== '';
    const name = isOwn ? signalVariable : `OTEL_EXPORTER_OTLP_${key}`;
    return { name, value: env[name]?.trim() ?? '', isOwn };
  };

const tryReadTextFile = (path: string): string | null => {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return null;
  }
};

const isValidHttpHeader = ([name, value]: readonly [string, string]): boolean =>
  /^[\w.-]+$/.test(name) && /^[ -~]*$/.test(value);

const OPTION_VALIDATORS: readonly (readonly [key: string, isRight: (value: string) => boolean, expected: string])[] = [
  [
    'ENDPOINT',
    (url) => /^https?:\/\//i.test(url) && URL.canParse(url),
    'must be an address such as `https://collector:4318`',
  ],
  [
    'PROTOCOL',
    (protocol) => /^http\/(?:protobuf|json)$/i.test(protocol),
    'must be `http/protobuf` or `http/json`, with the port for HTTP, usually 4318',
  ],
  ['HEADERS', (text) => parseKeyValuePairs(text).every(isValidHttpHeader), 'must be `name=value`, separated by commas'],
  ['CERTIFICATE', (path) => tryReadTextFile(path) !== null, 'must name a readable file'],
  [
    'CLIENT_KEY',
    () => false,
    'is not supported. Authenticate with a header, or export to a collector next to the runner',
  ],
];

const isOtlpExportDisabled = ({ env }: NotificationTargetContext, signal: OtlpSignal): boolean =>
  /^true$/i.test(env['OTEL_SDK_DISABLED']?.trim() ?? '') ||
  !/\botlp\b/i.test(env[`OTEL_${signal.toUpperCase()}_EXPORTER`]?.trim() || 'otlp');

const buildOtlpExportRequest = (
  { env }: NotificationTargetContext,
  signal: OtlpSignal,
  items: readonly object[],
): object => {
  const resourceAttributes = Object.fromEntries(
    parseKeyValuePairs(env['OTEL_RESOURCE_ATTRIBUTES']).filter(([name]) => name !== ''),
  );
  const service = env['OTEL_SERVICE_NAME'] || resourceAttributes['service.name'] || 'canary-rollout';
  const [resource, scope] = [
    { attributes: toOtlpAttributes({ ...resourceAttributes, 'service.name': service }) },
    { name: 'canary-rollout' },
  ];
  return signal === 'traces'
    ? { resourceSpans: [{ resource, scopeSpans: [{ scope, spans: items }] }] }
    : { resourceMetrics: [{ resource, scopeMetrics: [{ scope, metrics: items }] }] };
};

/**
 * True if an OTLP response has a `partial_success` that reports rejected data. In the Protobuf encoding,
 * `partial_success` is field 1, followed by its length in one or two bytes. Its first field is the number of rejected
 * items, which is omitted if it is 0.
 */
const isExportPartlyRejected = (responseBody: string): boolean => {
  const { rejectedSpans, rejectedDataPoints } = asRecord(parseJsonObject(responseBody)['partialSuccess']);
  const count = responseBody.charCodeAt(responseBody.charCodeAt(1) < 128 ? 2 : 3);
  return Number(rejectedSpans ?? rejectedDataPoints) > 0 || (responseBody.startsWith('\n') && count === 8);
};

export type OtlpExporter = (items: readonly object[], outbox: NotificationOutbox) => Promise<void>;

/**
 * Creates the exporter for OTLP traces or metrics. Returns null if no endpoint is set, or if the export is disabled.
 * OpenTelemetry's default endpoint is never assumed.
 *
 * An invalid OTEL_* variable only disables the export with a warning, because it may be meant for other programs on the
 * runner.
 */
export const createOtlpExporter = (context: NotificationTargetContext, signal: OtlpSignal): OtlpExporter | null => {
  const readOption = createOtlpOptionReader(context, signal);
  const endpoint = readOption('ENDPOINT');
  if (endpoint.value === '' || isOtlpExportDisabled(context, signal)) return null;
  const invalidOptions = OPTION_VALIDATORS.filter(
    ([key, isValid]) => readOption(key).value !== '' && !isValid(readOption(key).value),
  );
  for (const [key, , expected] of invalidOptions)
    context.warn(
      `OTLP export is disabled, because ${readOption(key).name} ${expected}. Set OTEL_SDK_DISABLED=true to silence this warning.`,
    );
  if (invalidOptions.length > 0) return null;
  const url = endpoint.isOwn ? endpoint.value : appendUrlPath(endpoint.value, `v1/${signal}`);
  const isJson = /json/i.test(readOption('PROTOCOL').value);
  const isGzipped = /^gzip$/i.test(readOption('COMPRESSION').value);
  const headers = [...parseKeyValuePairs(readOption('HEADERS').value)];
  if (isGzipped) headers.push(['content-encoding', 'gzip']);
  const options = {
    type: isJson ? 'application/json' : 'application/x-protobuf',
    headers,
    ca: readOption('CERTIFICATE').value === '' ? null : tryReadTextFile(readOption('CERTIFICATE').value),
    timeoutMs: Number(/^[1-9]\d{0,6}$/.exec(readOption('TIMEOUT').value)?.[0] ?? 10_000),
    retryableStatuses: [429, 502, 503, 504],
  };
  return async (items, outbox) => {
    const request = buildOtlpExportRequest(context, signal, items);
    const bytes = isJson ? Buffer.from(JSON.stringify(request)) : toProtobuf(request);
    if (isExportPartlyRejected(await outbox.post(url, isGzipped ? gzipSync(bytes) : bytes, options)))
      throw new DeliveryError('it rejected part of the data. Check its logs', 'refused');
  };
};
