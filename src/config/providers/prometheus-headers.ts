import { isCredentialName } from '../text/credentials.ts';
import { stripSurroundingQuotes } from '../text/quotes.ts';
import type { ReportError, Tree } from '../text/tree.ts';

interface HeaderLine {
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
 * Matches curl's `-u USER:PASSWORD`. It also matches a bare `USER:PASSWORD` if the user is a number, as in Grafana
 * Cloud, because that is unlikely to be a header name.
 */
const USER_PASSWORD_LINE = /^(?:(?:-u|--user)[\s=]+["']?([^\s"':]+:[^\s"']+)["']?|(\d+:[^\s:]+))$/;
/** Matches `-u USER:PASSWORD` among other curl options. */
const CURL_USER_OPTION = /(?:^|\s)(?:-u|--user)[\s=]+(?:"([^":]+:[^"]+)"|'([^':]+:[^']+)'|([^\s"':]+:\S+))/;
/** Matches the `bearer_token` key from the configuration of Prometheus, Thanos and their Helm charts. */
const TOKEN_KEY = /^bearer_?token$/i;
/** Matches an `Authorization` value without the header name, such as `Bearer abc`. */
const BARE_AUTH_VALUE = /^(?:bearer|basic)\s+\S+$/i;

/**
 * Parses headers in common formats: `Name: value` lines, quoted or as a list; OpenTelemetry's `Name=value`; curl
 * options; Argo Rollouts' `key:` (or `name:`) and `value:`; Prometheus's `username:` and `password:`; a scheme
 * followed by a token; and JSON. Masking and the HTTP client share this parser, so that nothing is sent without being
 * masked.
 */
export const parseHeaderLines = (text: string): readonly HeaderLine[] => {
  const json = parseJsonHeaders(text.trim());
  if (json !== null) return json.map((header) => ({ text: header, line: 1 }));
  const lines = text.split('\n').map((rawLine, index) => ({ text: rawLine.trim(), line: index + 1 }));
  const contentLines = flattenParentKeys(lines.filter(({ text: line }) => line !== '' && !line.startsWith('# ')));
  return contentLines.flatMap(({ text: lineText, line }, index) => {
    const [previousLine, nextLine] = [contentLines[index - 1]?.text ?? '', contentLines[index + 1]?.text ?? ''];
    return parseHeadersWithAdjacentLines(lineText, previousLine, nextLine).map((header) => ({ text: header, line }));
  });
};

/**
 * Parses the headers that start on a line. A `username:` or `name:` line is joined with the next line, which then has
 * no header of its own.
 */
const parseHeadersWithAdjacentLines = (line: string, previousLine: string, nextLine: string): readonly string[] => {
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
const flattenParentKeys = (lines: readonly HeaderLine[]): readonly HeaderLine[] => {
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
  // A duplicate `Bearer` is removed, which occurs when the secret already includes the scheme.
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

export type Header = readonly [name: string, value: string];

// An HTTP header name must be a token, as defined in https://www.rfc-editor.org/rfc/rfc9110#name-tokens
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
// Matches a leading quote or dash left over from an unrecognised format, which would otherwise become part of the
// header name.
const LEFTOVER_SYNTAX = /^(?:['"`]|-)/;
// The HTTP client manages these headers itself. A user's value would break requests or allow request smuggling.
const RESERVED_HEADERS = ['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer'];

/**
 * Matches a scheme without a token, which is the result of `Bearer ${{ secrets.TOKEN }}` if the secret does not exist.
 */
const AUTH_SCHEME_WITHOUT_TOKEN = /^(?:bearer|basic|token)$/i;

/** Matches a header value that is an unexpanded shell variable, as copied from a curl command. */
const SHELL_VARIABLE = /^(?:\w+ +)?\$(?:[A-Z][A-Z_]+|\{\w+\}|\(.*\))$/;

/**
 * Reads the HTTP headers of an input in any supported format. Error messages never quote any part of a line, not even
 * the name, because in a malformed line the secret could be anywhere.
 */
export const readHeadersInput = (tree: Tree, report: ReportError): readonly Header[] | null => {
  if (tree.kind !== 'scalar') return [];
  const lines = parseHeaderLines(tree.text);
  const headers: Header[] = [];
  for (const headerLine of lines) {
    const place = tree.at(getLineStartOffset(tree.text, headerLine.line));
    const header = readHeaderLine(headerLine, (message) => report(place, message));
    if (header === null) continue;
    const duplicateIndex = headers.findIndex(([name]) => name.toLowerCase() === header[0].toLowerCase());
    if (duplicateIndex >= 0) report(place, `Line ${headerLine.line} repeats an earlier header`);
    else headers.push(header);
  }
  return headers.length === lines.length ? headers : null;
};

/** Returns the offset of the first non-space character on a line. */
const getLineStartOffset = (text: string, line: number): number => {
  const lines = text.split('\n');
  const lineOffset = lines.slice(0, line - 1).reduce((sum, rawLine) => sum + rawLine.length + 1, 0);
  return lineOffset + Math.max(0, (lines[line - 1] ?? '').search(/\S/));
};

/**
 * Matches keys such as `bearer_token_file`, with which Prometheus and its clients refer to a file that holds the
 * secret: https://github.com/pyrra-dev/pyrra/pull/1540
 */
const CREDENTIAL_FILE_KEY = /(?:token|password|credentials)[-_]?(?:file|path)$/i;
/** Matches a secret expression that lacks its `$` or its braces, or the `***` that a log shows for a masked secret. */
const SECRET_PLACEHOLDER = /^(?:\w+ +)?(?:\$?\{*\s*secrets\.\w+\s*\}*|\{\{.*\}\}|\*\*\*)$/;

/**
 * Warns about a header value that is only a placeholder for a secret. It is valid and is sent, but the resulting 401
 * would not explain the cause.
 */
const findHeaderPlaceholderProblem = (name: string, value: string): string | null => {
  const secret = `\`\${{ secrets.NAME }}\``;
  if (SHELL_VARIABLE.test(value)) return ` has a shell variable, which is not expanded. Use ${secret}`;
  if (SECRET_PLACEHOLDER.test(value))
    return ` looks like a secret placeholder, which is not substituted. Use ${secret}`;
  if (isCredentialName(name) && /^(?:\w+ +)?<[^<>]+>$/.test(value))
    return ` has a placeholder in angle brackets. Use ${secret} without the brackets`;
  return CREDENTIAL_FILE_KEY.test(name)
    ? ` refers to a file, which is not read. Pass its content, as in \`Authorization: Bearer \${{ secrets.NAME }}\``
    : null;
};

const readHeaderLine = ({ text, line }: HeaderLine, report: (message: string) => void): Header | null => {
  const colonIndex = text.indexOf(':');
  const name = text.slice(0, Math.max(0, colonIndex)).trim();
  const value = text.slice(colonIndex + 1).trim();
  const reject = (reason: string): null => {
    report(`Line ${line} ${reason}`);
    return null;
  };
  if (colonIndex < 0 || !HEADER_NAME.test(name) || LEFTOVER_SYNTAX.test(name))
    return reject('is not a header. Use `Name: value`');
  if (value === '' || (/^authorization$/i.test(name) && AUTH_SCHEME_WITHOUT_TOKEN.test(value)))
    return reject('has an empty header value. Check that the secret exists');
  if (!/^[\t\x20-\x7e\x80-\xff]*$/.test(value)) return reject('has a character that is not allowed in a header value');
  if (RESERVED_HEADERS.includes(name.toLowerCase()))
    return reject(`sets \`${name.toLowerCase()}\`, which is reserved for the HTTP client`);
  return [name, value];
};

const extractHeaderName = (line: string): string =>
  line
    .slice(0, Math.max(0, line.indexOf(':')))
    .trim()
    .toLowerCase();

/**
 * Lists warnings for header values that look like placeholders, and for lines that are valid headers but are
 * interpreted as another format.
 */
export const listHeaderWarnings = (text: string): readonly string[] => {
  const rawLines = text.split('\n');
  const warnings: string[] = [];
  for (const headerLine of parseHeaderLines(text)) {
    const header = readHeaderLine(headerLine, () => undefined);
    if (header === null) continue;
    const name = extractHeaderName(rawLines[headerLine.line - 1] ?? '');
    const isRenamed = HEADER_NAME.test(name) && !LEFTOVER_SYNTAX.test(name) && name !== header[0].toLowerCase();
    const readAs = /^authorization$/i.test(header[0])
      ? 'credentials for `Authorization`'
      : 'the name of another header';
    if (isRenamed) warnings.push(`Line ${headerLine.line} is read as ${readAs}, not as a header. Use \`Name: value\``);
    const placeholderProblem = findHeaderPlaceholderProblem(...header);
    if (placeholderProblem !== null) warnings.push(`Line ${headerLine.line}${placeholderProblem}`);
  }
  return warnings;
};
