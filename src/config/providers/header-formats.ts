// Converts the formats in which users paste HTTP headers to `Name: value` lines.

import { stripSurroundingQuotes } from '../text/quotes.ts';

export interface HeaderLine {
  /** The header as `Name: value`, or the original line if it could not be parsed as a header. */
  readonly text: string;
  /** The line number within the input, starting at 1. */
  readonly line: number;
}

const HEADER_NAME_PATTERN = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const NAME_COLON_VALUE = new RegExp(`^(?:-\\s+)?["']?(${HEADER_NAME_PATTERN})["']?\\s*:\\s*(.+)$`, 's');
/**
 * Matches `Name=value`. The name must be `authorization` or contain a hyphen, because a bare token may also contain
 * `=`.
 */
const NAME_EQUALS_VALUE = /^(authorization|[a-z]+(?:-[a-z]+)+)\s*=\s*([^=].*)$/is;
/** Matches curl's `-H` option. Its value is either quoted or extends to the next option. */
const CURL_HEADER_OPTION = /(?:^|\s)(?:-H|--header)(?:\s+|=)?(?:"([^"]*)"|'([^']*)'|((?:(?!\s-{1,2}\w).)+))/g;
const buildYamlKeyRegex = (word: string): RegExp => new RegExp(`^(?:-\\s+)?["']?${word}["']?\\s*:\\s*(.+)$`, 'i');
const [NAME_KEY, VALUE_KEY] = [buildYamlKeyRegex('(?:name|key)'), buildYamlKeyRegex('value')];
const [USER_KEY, PASSWORD_KEY] = [buildYamlKeyRegex('user(?:name)?'), buildYamlKeyRegex('password')];
const [TYPE_KEY, CREDENTIALS_KEY] = [buildYamlKeyRegex('type'), buildYamlKeyRegex('credentials')];
/** Matches a parent key such as `headers:`, which users copy along with the headers from a chart or config file. */
const PARENT_KEY_LINE = /^(?:(?:http|custom|extra)?_?headers|basic_?auth):$/i;
/**
 * Matches a line with curl's `-u USER:PASSWORD`. Without `-u`, the line only matches if the user is a number, as in
 * Grafana Cloud, because any other `USER:PASSWORD` could be a header.
 */
const USER_PASSWORD_LINE = /^(?:(?:-u|--user)[\s=]+["']?([^\s"':]+:[^\s"']+)["']?|(\d+:[^\s:]+))$/;
/** Matches `-u USER:PASSWORD` among other curl options. */
const CURL_USER_OPTION = /(?:^|\s)(?:-u|--user)[\s=]+(?:"([^":]+:[^"]+)"|'([^':]+:[^']+)'|([^\s"':]+:\S+))/;
/** Matches the `bearer_token` key from the configuration of Prometheus, Thanos and their Helm charts. */
const TOKEN_KEY = /^bearer_?token$/i;
/** Matches an `Authorization` value without the header name, such as `Bearer abc`. */
const BARE_AUTH_VALUE = /^(?:bearer|basic)\s+\S+$/i;

/**
 * Parses pasted HTTP headers into `Name: value` lines. Secret masking and the HTTP client share this parser, so that no
 * header is sent without being masked.
 *
 * It accepts `Name: value` lines (also quoted or as a list), curl options, JSON and a bare `Bearer TOKEN`. It also
 * accepts OpenTelemetry's `Name=value`, Argo Rollouts' `key:` (or `name:`) and `value:`, and Prometheus's `username:`
 * and `password:`.
 */
export const parseHeaderLines = (text: string): readonly HeaderLine[] => {
  const json = parseJsonHeaders(text.trim());
  if (json !== null) return json.map((header) => ({ text: header, line: 1 }));
  const lines = text.split('\n').map((rawLine, index) => ({ text: rawLine.trim(), line: index + 1 }));
  const contentLines = flattenNestedHeaderYaml(lines.filter(({ text: line }) => line !== '' && !line.startsWith('# ')));
  return contentLines.flatMap(({ text: lineText, line }, index) => {
    const [previousLine, nextLine] = [contentLines[index - 1]?.text ?? '', contentLines[index + 1]?.text ?? ''];
    return parseHeadersThatMaySpanLines(lineText, previousLine, nextLine).map((header) => ({ text: header, line }));
  });
};

/**
 * Parses the headers that start on a line. A `username:` and `password:` pair, or a `name:` and `value:` pair, spans
 * two lines and is returned for the first of them.
 */
const parseHeadersThatMaySpanLines = (line: string, previousLine: string, nextLine: string): readonly string[] => {
  const [user, password] = [USER_KEY.exec(line)?.[1], PASSWORD_KEY.exec(nextLine)?.[1]];
  if (user !== undefined && password !== undefined)
    return [formatBasicAuthHeader(`${stripSurroundingQuotes(user)}:${stripSurroundingQuotes(password)}`)];
  if (PASSWORD_KEY.test(line) && USER_KEY.test(previousLine)) return [];

  const [name, value] = [NAME_KEY.exec(line)?.[1], VALUE_KEY.exec(nextLine)?.[1]];
  if (name !== undefined && value !== undefined)
    return [`${stripSurroundingQuotes(name)}: ${stripSurroundingQuotes(value)}`];
  if (VALUE_KEY.test(line) && NAME_KEY.test(previousLine)) return [];

  return parseHeadersInLine(line.replace(/^-\s+/, ''));
};

/**
 * Removes parent keys such as `headers:`, and turns Prometheus's `authorization:` block, with its `type` and
 * `credentials`, into one header: https://prometheus.io/docs/prometheus/latest/configuration/configuration/#http_config
 */
const flattenNestedHeaderYaml = (lines: readonly HeaderLine[]): readonly HeaderLine[] => {
  const findKeyValue = (key: RegExp): string | undefined => lines.map(({ text }) => key.exec(text)?.[1]).find(Boolean);
  const credentials = lines.some(({ text }) => text === 'authorization:') ? findKeyValue(CREDENTIALS_KEY) : undefined;
  const flattenedLines: HeaderLine[] = [];
  for (const [index, { text, line }] of lines.entries()) {
    if (PARENT_KEY_LINE.test(text) && index < lines.length - 1) continue;
    if (credentials !== undefined && (TYPE_KEY.test(text) || CREDENTIALS_KEY.test(text))) continue;
    if (credentials !== undefined && text === 'authorization:') {
      const scheme = stripSurroundingQuotes(findKeyValue(TYPE_KEY) ?? 'Bearer');
      flattenedLines.push({ text: `Authorization: ${scheme} ${stripSurroundingQuotes(credentials)}`, line });
    } else {
      flattenedLines.push({ text, line });
    }
  }
  return flattenedLines;
};

const formatBasicAuthHeader = (pair: string): string =>
  `Authorization: Basic ${Buffer.from(pair, 'utf8').toString('base64')}`;

const parseHeadersInLine = (line: string): readonly string[] => {
  const [, option, pair = option] = USER_PASSWORD_LINE.exec(stripSurroundingQuotes(line)) ?? [];
  if (pair !== undefined) return [formatBasicAuthHeader(pair)];
  const options = [...line.matchAll(CURL_HEADER_OPTION)].map(
    ([, doubleQuoted, singleQuoted, unquotedValue]) => doubleQuoted ?? singleQuoted ?? unquotedValue ?? '',
  );
  if (options.length === 0) return splitHeaderAssignments(stripSurroundingQuotes(line)).map(normaliseHeaderLine);
  const headers = options.map(normaliseHeaderLine);
  const login = CURL_USER_OPTION.exec(line.replace(CURL_HEADER_OPTION, ''))?.slice(1).find(Boolean);
  // An explicit `Authorization` header takes precedence over the header that `-u` would generate, as it does in curl:
  // https://curl.se/docs/manpage.html#-H
  const hasAuthorizationHeader = headers.some((header) => /^authorization:/i.test(header));
  return login === undefined || hasAuthorizationHeader ? headers : [formatBasicAuthHeader(login), ...headers];
};

/** Splits a header list in the format of KEDA and OpenTelemetry, such as `A-B=1,C-D=2`. */
const splitHeaderAssignments = (line: string): readonly string[] => {
  const parts = line.split(',');
  return parts.every((part) => NAME_EQUALS_VALUE.test(part.trim())) ? parts : [line];
};

const normaliseHeaderLine = (text: string): string => {
  if (BARE_AUTH_VALUE.test(text.trim())) return `Authorization: ${text.trim()}`;
  const [, name, value] = NAME_EQUALS_VALUE.exec(text.trim()) ?? NAME_COLON_VALUE.exec(text.trim()) ?? [];
  if (name === undefined || value === undefined) return text;
  if (TOKEN_KEY.test(name)) return `Authorization: Bearer ${stripSurroundingQuotes(value).replace(/^bearer\s+/i, '')}`;
  // Base64 never contains `:`, so Basic credentials with a `:` still have to be encoded.
  const unencodedCredentials = /^authorization$/i.test(name)
    ? /^basic\s+(\S+:\S+)$/i.exec(stripSurroundingQuotes(value))?.[1]
    : undefined;
  // Removes the duplicate in `Bearer Bearer TOKEN`, which occurs when the secret already includes the scheme.
  return unencodedCredentials === undefined
    ? `${name}: ${stripSurroundingQuotes(value).replace(/^bearer\s+(?=bearer\s)/i, '')}`
    : formatBasicAuthHeader(unencodedCredentials);
};

/**
 * Parses headers from a JSON object, or from an array of strings or objects. Returns null if the text is not such JSON.
 */
const parseJsonHeaders = (text: string): readonly string[] | null => {
  if (!/^[{[]/.test(text)) return null;
  try {
    return convertJsonToHeaders(JSON.parse(text));
  } catch {
    return null;
  }
};

const convertJsonToHeaders = (value: unknown): readonly string[] | null => {
  if (typeof value === 'string') return [normaliseHeaderLine(value)];
  if (typeof value !== 'object' || value === null) return null;
  if (Array.isArray(value)) {
    const headerLists = value.map(convertJsonToHeaders);
    return headerLists.every((headers) => headers !== null) ? headerLists.flat() : null;
  }
  const fields = Object.entries(value);
  if (!fields.every(([, fieldValue]) => ['string', 'number'].includes(typeof fieldValue))) return null;
  const {
    key: keyField,
    name = keyField,
    value: headerValue,
  } = Object.fromEntries(fields.map(([key, fieldValue]) => [key.toLowerCase(), String(fieldValue)]));
  return fields.length === 2 && name !== undefined && headerValue !== undefined
    ? [`${name}: ${headerValue}`]
    : fields.map(([key, fieldValue]) => `${key}: ${fieldValue}`);
};
