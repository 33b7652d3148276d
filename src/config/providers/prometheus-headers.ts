import { isCredentialName } from '../text/credentials.ts';
import type { ReportError } from '../text/reporter.ts';
import type { Tree } from '../text/tree.ts';
import { type HeaderLine, parseHeaderLines } from './header-formats.ts';

export type Header = readonly [name: string, value: string];

// An HTTP header name must be a token, as defined in https://www.rfc-editor.org/rfc/rfc9110#name-tokens
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
// Matches a quote or dash at the start of a header line, left over from a pasted format that was not recognised.
// Without this check, the character would become part of the header name.
const LEFTOVER_SYNTAX = /^(?:['"`]|-)/;
// The HTTP client manages these headers itself. A user's value would break requests or allow request smuggling.
const RESERVED_HEADERS = ['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer'];

/**
 * Matches an `Authorization` scheme without a token. `Bearer ${{ secrets.TOKEN }}` expands to this if the secret does
 * not exist.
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
    const place = tree.locateOffset(getLineStartOffset(tree.text, headerLine.line));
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
 * Returns a warning if a header value is only a placeholder for a secret. The header is still sent, and the resulting
 * 401 alone would not explain the cause.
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
 * Lists warnings for header values that look like placeholders. Also warns about lines such as `username: admin`, which
 * look like a header but are read as credentials or as the name of another header.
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
