import { isCredentialName } from '../text/credentials.ts';
import type { ReportError } from '../text/reporter.ts';
import type { Tree } from '../text/tree.ts';
import {
  findHeaderLine,
  type HeaderLine,
  isHeaderName,
  parseHeaderLines,
  withBasicAuthHeader,
} from './header-formats.ts';

export type Header = readonly [name: string, value: string];

// The HTTP client manages these headers itself. A user's value would break requests or allow request smuggling.
const RESERVED_HEADERS = ['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer'];

/**
 * Matches an `Authorization` scheme without a token. `Bearer ${{ secrets.TOKEN }}` expands to this if the secret does
 * not exist.
 */
const AUTH_SCHEME_WITHOUT_TOKEN = /^(?:bearer|basic|token)$/i;

/** Matches an `Authorization` value that no server accepts: in quotes, with its scheme twice, or not in base64. */
const MALFORMED_AUTHORIZATION = /^["']|^bearer\s+bearer\s|^basic\s.*:/i;

/** Matches a header value that is an unexpanded shell variable, as copied from a curl command. */
const SHELL_VARIABLE = /^(?:\w+ +)?\$(?:[A-Z][A-Z_]+|\{\w+\}|\(.*\))$/;

/**
 * Reads the HTTP headers of an input in any supported format. Error messages never quote any part of a line, not even
 * the name, because in a malformed line the secret could be anywhere.
 */
export const readHeadersInput = (tree: Tree, report: ReportError): readonly Header[] | null => {
  if (tree.kind !== 'scalar') return [];
  const lines = withBasicAuthHeader(parseHeaderLines(tree.text));
  const headers: Header[] = [];
  for (const headerLine of lines) {
    const { name, value, line } = headerLine;
    const problem = findHeaderProblem(headerLine, lines);
    if (problem === null) headers.push([name, value]);
    else report(tree.locateOffset(getLineStartOffset(tree.text, line)), `Line ${line} ${problem}`);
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
 * Returns a warning if a header value is in quotes, or is only a placeholder for a secret. The header is still sent,
 * and the resulting 401 alone would not explain the cause.
 */
const findSuspectValueProblem = ({ name, value }: HeaderLine): string | null => {
  const secret = `\`\${{ secrets.NAME }}\``;
  if (/^(["']).*\1$/.test(value)) return ' has a value in quotes, which are sent too. Write `Name: value`';
  if (SHELL_VARIABLE.test(value)) return ` has a shell variable, which is not expanded. Use ${secret}`;
  if (SECRET_PLACEHOLDER.test(value))
    return ` looks like a secret placeholder, which is not substituted. Use ${secret}`;
  if (isCredentialName(name) && /^(?:\w+ +)?<[^<>]+>$/.test(value))
    return ` has a placeholder in angle brackets. Use ${secret} without the brackets`;
  return CREDENTIAL_FILE_KEY.test(name)
    ? ` refers to a file, which is not read. Pass its content, as in \`Authorization: Bearer \${{ secrets.NAME }}\``
    : null;
};

const findHeaderProblem = (header: HeaderLine, allLines: readonly HeaderLine[]): string | null => {
  const { value } = header;
  const name = header.name.toLowerCase();
  if (!isHeaderName(name))
    return 'is not a header. Write one `Name: value` per line, such as `Authorization: Bearer TOKEN`. For basic authentication, write `username:` and `password:` lines';
  if (value === '' || (name === 'authorization' && AUTH_SCHEME_WITHOUT_TOKEN.test(value)))
    return 'has an empty header value. Write `Name: value` on one line, and check that the secret exists';
  if (name === 'authorization' && MALFORMED_AUTHORIZATION.test(value))
    return 'has malformed credentials. Write `Authorization: Bearer TOKEN` without quotes, or `username:` and `password:` lines';
  if (name === 'user' && findHeaderLine(allLines, 'password') !== undefined)
    return 'is not the user for basic authentication. Write `username:` and `password:` lines';
  if (!/^[\t\x20-\x7e\x80-\xff]*$/.test(value)) return 'has a character that is not allowed in a header value';
  if (RESERVED_HEADERS.includes(name)) return `sets \`${name}\`, which is reserved for the HTTP client`;
  return findHeaderLine(allLines, name) === header ? null : 'repeats an earlier header';
};

/** Lists warnings for header values that are valid, but look like a mistake. */
export const listHeaderWarnings = (text: string): readonly string[] => {
  const lines = parseHeaderLines(text);
  const warnings: string[] = [];
  for (const header of lines) {
    const problem = findHeaderProblem(header, lines) === null ? findSuspectValueProblem(header) : null;
    if (problem !== null) warnings.push(`Line ${header.line}${problem}`);
  }
  return warnings;
};
