import { isCredentialName } from '../text/credentials.ts';
import type { Report, Tree } from '../text/tree.ts';
import { type HeaderLine, headerLines } from './header-forms.ts';

export type Header = readonly [name: string, value: string];

// https://www.rfc-editor.org/rfc/rfc9110#name-tokens
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
// What is left of a form that is not known: the name would carry the mark with it.
const COPIED = /^(?:['"`]|-)/;
// These belong to the connection or to the client; a user's value would break or smuggle requests.
const OWN_HEADERS = ['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer'];

/** What is left of `Bearer ${{ secrets.TOKEN }}` where there is no such secret. */
const SCHEME_ALONE = /^(?:bearer|basic|token)$/i;

/** As the header stood in a command of curl. */
const VARIABLE = /^(?:\w+ +)?\$(?:[A-Z][A-Z_]+|\{\w+\}|\(.*\))$/;

/**
 * The headers of an input, whatever their form. Nothing of a line is quoted in a message, not even the name: where the form is wrong, the secret may
 * stand anywhere.
 */
export const readHeaders = (tree: Tree, report: Report): readonly Header[] | null => {
  if (tree.kind !== 'scalar') return [];
  const lines = headerLines(tree.text);
  const headers: Header[] = [];
  for (const one of lines) {
    const place = tree.at(startOf(tree.text, one.line));
    const header = readHeader(one, (message) => report(place, message));
    if (header === null) continue;
    const first = headers.findIndex(([name]) => name.toLowerCase() === header[0].toLowerCase());
    if (first >= 0) report(place, `line ${one.line} gives a header again that an earlier line has`);
    else headers.push(header);
  }
  return headers.length === lines.length ? headers : null;
};

/** Of the first letter on a line. */
const startOf = (text: string, line: number): number => {
  const lines = text.split('\n');
  const before = lines.slice(0, line - 1).reduce((sum, one) => sum + one.length + 1, 0);
  return before + Math.max(0, (lines[line - 1] ?? '').search(/\S/));
};

/** As Prometheus and its clients are told where a secret lies: https://github.com/pyrra-dev/pyrra/pull/1540 */
const OF_A_FILE = /(?:token|password|credentials)[-_]?(?:file|path)$/i;
/** An expression without its `$` or its braces, and what a log shows of a secret. */
const NO_SECRET = /^(?:\w+ +)?(?:\$?\{*\s*secrets\.\w+\s*\}*|\{\{.*\}\}|\*\*\*)$/;

/** A placeholder is a valid value and is sent, but the 401 that follows would not say why. */
const notTheValue = (name: string, value: string): string | null => {
  const secret = `\`\${{ secrets.NAME }}\``;
  if (VARIABLE.test(value)) return `: no shell fills in the variable here; write ${secret}`;
  if (NO_SECRET.test(value)) return `: this stands for a secret, and nothing fills it in; write ${secret}`;
  if (isCredentialName(name) && /^(?:\w+ +)?<[^<>]+>$/.test(value))
    return `: the angle brackets of a manual only mark the place of the value; write ${secret} without them`;
  return OF_A_FILE.test(name)
    ? `: no file is read here; give what is in it, as \`Authorization: Bearer \${{ secrets.NAME }}\``
    : null;
};

const readHeader = ({ text, line }: HeaderLine, report: (message: string) => void): Header | null => {
  const colon = text.indexOf(':');
  const name = text.slice(0, Math.max(0, colon)).trim();
  const value = text.slice(colon + 1).trim();
  const own = OWN_HEADERS.find((known) => known === name.toLowerCase());
  const problem =
    colon < 0 || !HEADER_NAME.test(name) || COPIED.test(name)
      ? ' is not a header; write `Name: value`'
      : value === '' || (/^authorization$/i.test(name) && SCHEME_ALONE.test(value))
        ? ': the header has no value; does the secret exist?'
        : !/^[\t\x20-\x7e\x80-\xff]*$/.test(value)
          ? ': the value has a character that headers cannot have'
          : own !== undefined
            ? `: \`${own}\` is set by the client`
            : null;
  if (problem !== null) report(`line ${line}${problem}`);
  return problem === null ? [name, value] : null;
};

const nameIn = (line: string): string =>
  line
    .slice(0, Math.max(0, line.indexOf(':')))
    .trim()
    .toLowerCase();

/** Values that look like placeholders, and lines that are valid headers but are read as something else. */
export const headerWarnings = (text: string): readonly string[] => {
  const written = text.split('\n');
  return headerLines(text).flatMap((one) => {
    const header = readHeader(one, () => undefined);
    if (header === null) return [];
    const name = nameIn(written[one.line - 1] ?? '');
    const isRenamed = HEADER_NAME.test(name) && !COPIED.test(name) && name !== header[0].toLowerCase();
    const readAs = /^authorization$/i.test(header[0])
      ? 'credentials for `Authorization`'
      : 'the name of another header';
    const renamed = isRenamed ? ` is read as ${readAs}, not as a header itself; write \`Name: value\`` : null;
    return [renamed, notTheValue(...header)].flatMap((why) => (why === null ? [] : `line ${one.line}${why}`));
  });
};
