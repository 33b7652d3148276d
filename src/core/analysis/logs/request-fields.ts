// Parses the access log formats that have named fields: JSON and logfmt.

import { asRecord, parseJson } from '../../../base/util/shape.ts';
import {
  extractPath,
  isLoggerPrefix,
  METHODS,
  parseDurationWithUnit,
  type RequestLine,
  SECONDS_PER_UNIT,
  STATUS_CLIENT_GAVE_UP,
} from './request-line.ts';

/** A line's values by key. A key is its path in lower case without punctuation, such as `resstatuscode`. */
export type LogFields = ReadonlyMap<string, string>;

const normaliseKey = (key: string): string => key.toLowerCase().replace(/[^a-z\d]/g, '');

/** Only these objects are entered. Others, such as a query or a body, have keys that a client chooses. */
const NESTED_KEY_PATTERN =
  /^(?:http)?(?:req|res|request|response)?$|^(?:http)?(?:req|request)headers$|^(?:url|event|useragent|log|span|client)$/;
/** The objects in which winston, Monolog, `tracing` and others wrap a line's own fields. */
const WRAPPER_KEYS = ['meta', 'context', 'fields', 'extra', 'attributes', 'properties'];
const MAX_DEPTH = 4;

/** Flattens a JSON object into `fields`. The first value of a key wins, and an array stands for its first item. */
const collectFields = (object: unknown, prefix: string, depth: number, fields: Map<string, string>): void => {
  if (depth > MAX_DEPTH) return;
  for (const [name, entry] of Object.entries(asRecord(object))) {
    const key = prefix + normaliseKey(name);
    const value: unknown = Array.isArray(entry) ? entry[0] : entry;
    if (typeof value !== 'object') fields.set(key, fields.get(key) ?? String(value));
    else if (WRAPPER_KEYS.includes(key)) collectFields(value, '', depth + 1, fields);
    else if (NESTED_KEY_PATTERN.test(key)) collectFields(value, key, depth + 1, fields);
  }
};

const LOGFMT_TOKEN_PATTERN = /([^\s="]+)(?:=("(?:[^"\\]|\\.)*"?|\S*))?/g;

/** Returns null if a key is repeated, because an unquoted value from a client may then have added one. */
const parseLogfmtFields = (text: string): LogFields | null => {
  const fields = new Map<string, string>();
  for (const match of text.matchAll(LOGFMT_TOKEN_PATTERN)) {
    const [, name = '', value] = match;
    if (value === undefined) continue;
    const isFirstField = fields.size === 0;
    if (isFirstField && !isLoggerPrefix(text.slice(0, match.index))) return null;
    const key = normaliseKey(name);
    if (fields.has(key)) return null;
    fields.set(key, value.startsWith('"') ? value.slice(1, -1) : value);
  }
  return fields;
};

const MAX_JSON_PREFIX_LENGTH = 200;

/** Returns null for a line that is neither JSON nor logfmt. Rails and zap's console encoder put a prefix first. */
export const parseLogFields = (text: string): LogFields | null => {
  const start = text.slice(0, MAX_JSON_PREFIX_LENGTH).indexOf('{"');
  const isJson = start >= 0 && text.endsWith('}');
  // Any text with a `=` would parse as logfmt, so only a line that names a method is tried.
  if (!isJson) return /method=/i.test(text) ? parseLogfmtFields(text) : null;
  if (!isLoggerPrefix(text.slice(0, start))) return null;
  const fields = new Map<string, string>();
  collectFields(parseJson(text.slice(start)), '', 0, fields);
  return fields;
};

const listKeys = (text: string): readonly string[] => text.split(' ').map(normaliseKey);

// The keys are those of pino-http 11, Fastify 5, Caddy 2, Echo 4, gin-contrib/zap, slog-gin, lograge, Envoy, Traefik,
// Serilog, ECS, OpenTelemetry and Google's `httpRequest`, and the names of nginx's variables.
const STATUS_KEYS = listKeys(
  'res.statusCode http.response.status_code httpRequest.status httpResponse.status response.status response.statusCode res.status response_code DownstreamStatus http.status_code http.status status_code status',
);
const METHOD_KEYS = listKeys(
  'req.method request.method http.request.method httpRequest.requestMethod http.method method',
);
const PATH_KEYS = listKeys(
  'req.originalUrl req.url req.path request.uri request.path url.path url.original httpRequest.path http.path http.target path uri request.url http.url url.full url',
);
const USER_AGENT_KEYS = listKeys(
  'req.headers.user-agent request.headers.user-agent http.request.headers.user-agent request.user-agent httpRequest.userAgent user_agent.original http.user_agent user_agent ua',
);
const CLIENT_KEYS = listKeys(
  'remote_addr remote_ip client.ip client.address req.remoteAddress httpRequest.remoteIp ip',
);
const LOGGER_KEYS = listKeys('logger log.logger logger_name SourceContext span.kind direction');
/** These name a logger in some formats, and the app or an error in others. */
const VAGUE_LOGGER_KEYS = listKeys('name component kind type');
const MESSAGE_KEYS = listKeys('msg message event');

const findField = (fields: LogFields, keys: readonly string[]): string | undefined =>
  fields.get(keys.find((key) => fields.has(key)) ?? '');

export const findLogMessage = (fields: LogFields): string => findField(fields, MESSAGE_KEYS) ?? '';

const METHOD_PATTERN = new RegExp(`^(?:${METHODS})$`, 'i');
const REQUEST_FIELD_PATTERN = new RegExp(`^(?:${METHODS}) (\\S+) HTTP/`);

/**
 * Returns the path of an incoming request. A whole URL is taken for an outgoing call, unless the line names a client
 * or is Google's `httpRequest`.
 */
export const findRequestPath = (fields: LogFields): string | null => {
  // nginx's `$request` is the whole request line.
  const requestTarget = REQUEST_FIELD_PATTERN.exec(fields.get('request') ?? '')?.[1];
  if (requestTarget !== undefined) return extractPath(requestTarget);
  if (!METHOD_PATTERN.test(findField(fields, METHOD_KEYS) ?? '')) return null;
  const googleUrl = fields.get('httprequestrequesturl');
  if (googleUrl !== undefined) return extractPath(googleUrl);
  const target = findField(fields, PATH_KEYS) ?? '';
  return target.startsWith('/') || findField(fields, CLIENT_KEYS) !== undefined ? extractPath(target) : null;
};

const OUTGOING_LOGGER_PATTERN = /client|outgoing|outbound|egress|axios|undici|httpx|urllib|faraday|reverse_proxy/i;
/** Only the first words are tested, because the rest of a message may quote the request. */
const OUTGOING_MESSAGE_PATTERN =
  /^(?:[a-z]{1,20} ){0,2}(?:outgoing|outbound|egress|external|calling|called|sending|fetch|http client|upstream (?:call|request|response|roundtrip))/i;

const namesOutgoingLogger = (fields: LogFields, keys: readonly string[]): boolean =>
  keys.some((key) => OUTGOING_LOGGER_PATTERN.test(fields.get(key) ?? ''));

/**
 * True if a line describes a call that the app made, and not a request that it served. If the line names its client,
 * vague signs do not count: gin-contrib/zap logs a failed request with a message such as "failed to fetch user".
 */
const isOutgoingCall = (fields: LogFields): boolean => {
  const message = findLogMessage(fields);
  // Istio names the cluster of an outgoing call `outbound|PORT|SUBSET|HOST`.
  if (fields.get('upstreamcluster')?.startsWith('outbound|')) return true;
  if (namesOutgoingLogger(fields, LOGGER_KEYS) || /^(?:outgoing|outbound|egress)\b/i.test(message)) return true;
  if (findField(fields, CLIENT_KEYS) !== undefined) return false;
  return namesOutgoingLogger(fields, VAGUE_LOGGER_KEYS) || OUTGOING_MESSAGE_PATTERN.test(message);
};

const DURATION_KEY_PATTERN =
  /^(?:http)?(?:req|res|request|response|event)?(?:duration|latency|elapsed|took|time|timetaken)(?:in)?(?<unit>ns|us|ms|s|millis|milliseconds|sec|secs|seconds|human)?$/;

type Unit = keyof typeof SECONDS_PER_UNIT;

/** Returns the unit of a number whose key does not name one, if the line is from a logger with a fixed unit. */
const findKnownUnit = (fields: LogFields, key: string, value: string): Unit | null => {
  const has = (...keys: readonly string[]): boolean => keys.every((other) => fields.has(other));
  const isWhole = /^\d+$/.test(value);
  switch (key) {
    // pino-http 11 (logger.js) and Fastify 5 (lib/log-controller.js).
    case 'responsetime':
      return has('resstatuscode') ? 'ms' : null;
    // https://www.elastic.co/docs/reference/ecs/ecs-event#field-event-duration
    case 'eventduration':
      return isWhole ? 'ns' : null;
    // nginx's `$request_time`. As a JSON number, it loses its trailing zeros.
    case 'requesttime':
      return /^\d{1,4}(?:\.\d{1,3})?$/.test(value) && NGINX_KEYS.some((other) => has(other)) ? 's' : null;
    // slog-gin 1.21 logs a `slog.Duration`, which slog's JSON handler writes in nanoseconds.
    case 'responselatency':
      return isWhole && has('requestroute', 'msg') ? 'ns' : null;
    // gin-contrib/zap 1.1 and Caddy 2.11 log a `zap.Duration`. Of zap's encoders, only that for seconds has fractions.
    case 'latency':
      return !isWhole && has('query', 'ip', 'useragent') ? 's' : null;
    case 'duration':
      if (fields.get('logger')?.startsWith('http.log.access')) return isWhole ? null : 's';
      // lograge 0.10 logs the duration of an Active Support event, and Envoy its `%DURATION%`.
      return has('controller', 'action') || has('responseflags') ? 'ms' : null;
    default:
      return null;
  }
};

const NGINX_KEYS = listKeys('body_bytes_sent http_user_agent remote_addr request_uri upstream_response_time');

/** Returns the unit of a bare number, from the end of its key or else from its logger. Returns null if it has none. */
const findUnitOfNumber = (fields: LogFields, key: string, value: string, unitInKey?: string): Unit | null => {
  if (unitInKey === undefined) return findKnownUnit(fields, key, value);
  // A field such as `time_ms` is usually a timestamp. Echo's `latency_human` has its unit in the value.
  if (key === `time${unitInKey}` || unitInKey === 'human') return null;
  if (unitInKey.startsWith('m')) return 'ms';
  return unitInKey === 'ns' || unitInKey === 'us' ? unitInKey : 's';
};

const NUMBER_PATTERN = /^\d{1,15}(?:\.\d+)?(?:e-\d+)?$/;
/** No request takes a day. A larger number is a timestamp, as in `event_time_ms`. */
const MAX_DURATION_SECONDS = 24 * 3_600;

/** Returns the duration in seconds, from the first field whose unit is known from its value, key or logger. */
const findDuration = (fields: LogFields): number | null => {
  for (const [key, value] of fields) {
    const match = DURATION_KEY_PATTERN.exec(key);
    if (match === null) continue;
    const seconds = parseDurationWithUnit(value);
    if (seconds !== null) return seconds;
    const unit = NUMBER_PATTERN.test(value) ? findUnitOfNumber(fields, key, value, match.groups?.['unit']) : null;
    if (unit === null) continue;
    const duration = Number(value) * SECONDS_PER_UNIT[unit];
    if (duration <= MAX_DURATION_SECONDS) return duration;
  }
  return null;
};

const findStatus = (fields: LogFields): number | null => {
  // If the client gave up, pino-http logs the status that it would have sent, and Envoy logs 0.
  if (fields.get('msg') === 'request aborted' || (fields.get('responsecode') === '0' && fields.has('responseflags')))
    return STATUS_CLIENT_GAVE_UP;
  const code = STATUS_KEYS.map((key) => fields.get(key) ?? '').find((value) => /^[1-5]\d\d$/.test(value));
  return code === undefined ? null : Number(code);
};

/**
 * Identifies a line's logger by the keys that it uses. An error handler's line has other keys than the access log's
 * line for the same request.
 */
const identifyFormat = (fields: LogFields): string => {
  const statusKeyIndex = STATUS_KEYS.findIndex((key) => fields.has(key));
  const pathKeyIndex = PATH_KEYS.findIndex((key) => fields.has(key));
  // The pattern also matches `time`, which is the line's timestamp.
  const hasDuration = fields.keys().some((key) => key !== 'time' && DURATION_KEY_PATTERN.test(key));
  return `fields ${statusKeyIndex},${pathKeyIndex} ${hasDuration}`;
};

/**
 * Returns the incoming request that a line's fields describe, or null. `startedPath` is the path from an earlier line
 * of the same request, as Fastify logs it.
 */
export const parseFieldsRequest = (fields: LogFields, startedPath: string | null): RequestLine | null => {
  const status = findStatus(fields);
  if (status === null || isOutgoingCall(fields)) return null;
  const path = findRequestPath(fields) ?? startedPath;
  // Fastify's response line has no path. It is still a request if the line that started it was not read.
  const isFastifyResponse = fields.has('reqid') && fields.has('responsetime');
  if (path === null && !isFastifyResponse) return null;
  const userAgent = findField(fields, USER_AGENT_KEYS) ?? null;
  return { format: identifyFormat(fields), status, path, userAgent, seconds: findDuration(fields) };
};
