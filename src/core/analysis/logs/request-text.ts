// Parses the access log formats that are plain text. Each pattern is anchored or bounded, so it runs in linear time.

import {
  extractPath,
  isLoggerPrefix,
  METHODS,
  parseDurationWithUnit,
  type RequestLine,
  STATUS_CLIENT_GAVE_UP,
} from './request-line.ts';

/** The request must begin within this many characters. */
const MAX_PREFIX_LENGTH = 400;
const REQUEST_START_PATTERN = new RegExp(`(?:^| )"(?:${METHODS}) `);
/** A target has no spaces, so nothing in it can pass for the status. */
const QUOTED_REQUEST_PATTERN = /^"[A-Z]+ (\S+) HTTP\/\d(?:\.\d)?" (?:from \S+ - )?([1-5]\d\d|0)(?= |$)/;
/**
 * Some servers do not escape the user's name, or a malformed request (Werkzeug 3.1, `log_request` in serving.py). If a
 * line seems to have a second status, a client may have written the first.
 */
const SECOND_STATUS_PATTERN = / HTTP\/\d(?:\.\d)?" \d{3}\b|" \d{3} -$/;

/**
 * The end of the prefix in the common and combined format: identity, user and time. Sources: Apache 2.4 (`LogFormat`
 * in Debian's apache2.conf), gunicorn 27 (glogging.py), morgan 1.12 (index.js) and Puma 5.6 (commonlogger.rb). Django
 * and Envoy print only the time.
 */
const COMMON_PREFIX_PATTERN = /(?:(?:^| )\S{1,100} \S{1,100} |^)\[[^[\]]{0,20}\d\d:\d\d:\d\d[^[\]]{0,40}\]$/;
/** uvicorn 0.59 prints the client's address and a dash (`LOGGING_CONFIG` in config.py). */
const UVICORN_PREFIX_PATTERN = /(?:^| )(?:\S{1,60}:\d{1,5})? -$/;
/** Envoy's fields after the status: flags, Istio's details, two sizes, the duration in ms, and the upstream's time. */
const ENVOY_FIELDS_PATTERN = /^ (?:-|[A-Z,]+) (?:\S+ \S+ "[^"]*" )?\d+ \d+ (\d+) (?:\d+|-) "/;
/** Puma and Rack end with the size, and the seconds with four decimals (Puma 5.6, `FORMAT` in commonlogger.rb). */
const PUMA_FIELDS_PATTERN = /^ (?:\d+|-) (\d+\.\d{4})$/;
/** nginx's `$request_time` is in seconds with three decimals: https://nginx.org/en/docs/http/ngx_http_log_module.html */
const NGINX_TIME_PATTERN = / (?:rt|request_time)[=:](\d{1,6}\.\d{3})(?= |$)/;
const DURATION_PATTERN = /[ =(]((?:\d{1,4}m)?\d{1,15}(?:\.\d{1,20})? ?[nuµμm]?s)(?=[ )]|$)/;
/** The closing quote is optional, so that an unclosed field is scanned only once. */
const QUOTED_FIELD_PATTERN = /"(?:[^"\\]|\\.)*"?/g;

/**
 * Returns the duration in seconds from the fields after the status, or null if they have none. A number without a unit
 * is used only in Puma's and nginx's known forms. Any other could be Apache's microseconds, seconds, or a size.
 */
const findTrailingDuration = (fields: string): number | null => {
  const unquoted = fields.replace(QUOTED_FIELD_PATTERN, '""');
  const seconds = PUMA_FIELDS_PATTERN.exec(fields)?.[1] ?? NGINX_TIME_PATTERN.exec(unquoted)?.[1];
  return seconds === undefined ? parseDurationWithUnit(DURATION_PATTERN.exec(unquoted)?.[1] ?? '') : Number(seconds);
};

/**
 * True if the text before a quoted request is that of a server's access log. A client library such as urllib3 quotes
 * its requests too, but after the URL of the server.
 */
const isServerPrefix = (prefix: string, request: string): boolean => {
  const end = COMMON_PREFIX_PATTERN.exec(prefix) ?? UVICORN_PREFIX_PATTERN.exec(prefix);
  if (end !== null) return isLoggerPrefix(prefix.slice(0, end.index));
  // chi 5 names the client after the request (middleware/logger.go).
  return request.includes('" from ') && isLoggerPrefix(prefix);
};

/**
 * The user agent's place among the quoted fields after the status. The combined format has it after the referrer, and
 * Envoy as the fourth from the end:
 * https://www.envoyproxy.io/docs/envoy/latest/configuration/observability/access_log/usage
 */
const USER_AGENT_INDEX = { combined: 1, envoy: -4 } as const;
const MAX_QUOTED_FIELDS = 9;

/** Parses the formats that quote the request line, as in `10.0.0.1 - - [TIME] "GET /cart HTTP/1.1" 200 512`. */
const parseQuotedRequest = (text: string): RequestLine | null => {
  const start = REQUEST_START_PATTERN.exec(text.slice(0, MAX_PREFIX_LENGTH))?.index;
  if (start === undefined) return null;
  const rest = text.slice(start).trimStart();
  const [request, target = '', code] = QUOTED_REQUEST_PATTERN.exec(rest) ?? [];
  if (request === undefined || !isServerPrefix(text.slice(0, start), request)) return null;
  const fields = rest.slice(request.length);
  if (SECOND_STATUS_PATTERN.test(fields)) return null;

  const envoyMs = ENVOY_FIELDS_PATTERN.exec(fields)?.[1];
  const isEnvoy = envoyMs !== undefined;
  // Only Envoy logs the status 0, if it sent no response.
  if (code === '0' && !isEnvoy) return null;
  const quotedFields = fields.match(QUOTED_FIELD_PATTERN) ?? [];
  const quotedUserAgent = quotedFields.at(isEnvoy ? USER_AGENT_INDEX.envoy : USER_AGENT_INDEX.combined);
  return {
    // The number of quoted fields tells two loggers apart.
    format: `quoted ${Math.min(quotedFields.length, MAX_QUOTED_FIELDS)}`,
    status: code === '0' ? STATUS_CLIENT_GAVE_UP : Number(code),
    path: extractPath(target),
    userAgent: quotedUserAgent?.slice(1, -1) ?? null,
    seconds: isEnvoy ? Number(envoyMs) / 1_000 : findTrailingDuration(fields),
  };
};

const UNQUOTED_FORMATS = {
  /** The formats `dev`, `tiny` and `short` of morgan 1.12 (index.js). */
  morgan: new RegExp(
    `^(?:\\S+ \\S+ (?=\\S+ \\S+ HTTP))?(?:${METHODS}) (?<target>/\\S*) (?:HTTP/\\S+ )?(?<code>[1-5]\\d\\d) (?:\\S+ - )?(?<duration>[\\d.]+ ms)(?: - \\S+)?$`,
  ),
  /** Gin 1.13 (`defaultLogFormatter` in logger.go). */
  gin: /^\[GIN\] [^|]+\| (?<code>[1-5]\d\d) \| +(?<duration>[^ |]+) \|[^|]+\| +[A-Z]+ +"(?<target>[^"]*)/,
  /**
   * php-fpm 8.2's default, and the example in its www.conf, which adds the script, milliseconds, memory and CPU. The
   * path is not escaped, so the status is read from the line's end.
   */
  fpm: /^\S+ - \S* \d\d\/\w{3}\/\d{4}:[\d:]{8} [+-]\d{4} "[A-Z]+ (?<target>.*)" (?<code>[1-5]\d\d)(?: [^ "]+ (?<ms>[\d.]+) \d+ [\d.]+%)?$/,
} as const;

/** Returns the request that a line of plain text describes, or null if it has none of the known formats. */
export const parseTextRequest = (text: string): RequestLine | null => {
  for (const [format, pattern] of Object.entries(UNQUOTED_FORMATS)) {
    const { target = '', code, ms, duration = '' } = pattern.exec(text)?.groups ?? {};
    if (code === undefined) continue;
    // php-fpm logs bare milliseconds or nothing, and the others a duration with its unit.
    const seconds = parseDurationWithUnit(ms === undefined ? duration : `${ms}ms`);
    return { format, status: Number(code), path: extractPath(target), userAgent: null, seconds };
  }
  return parseQuotedRequest(text);
};
