import { isCredentialName } from '../text/credentials.ts';
import { unquoted } from '../text/quotes.ts';
import type { Report, Tree } from '../text/tree.ts';

interface HeaderLine {
  /** `Name: value`, or the line as it stands where it is none. */
  readonly text: string;
  /** Of the input, from 1. */
  readonly line: number;
}

const NAME = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const PAIR = new RegExp(`^(?:-\\s+)?["']?(${NAME})["']?\\s*:\\s*(.+)$`, 's');
/** A token may have a `=` in it too: only what looks like the name of a header is one. */
const ASSIGNED = /^(authorization|[a-z]+(?:-[a-z]+)+)\s*=\s*([^=].*)$/is;
/** Of curl, each of them with its quotes, or up to the next option. */
const OPTION = /(?:^|\s)(?:-H|--header)(?:\s+|=)?(?:"([^"]*)"|'([^']*)'|((?:(?!\s-{1,2}\w).)+))/g;
const KEY = (word: string): RegExp => new RegExp(`^(?:-\\s+)?["']?${word}["']?\\s*:\\s*(.+)$`, 'i');
const [NAME_KEY, VALUE_KEY] = [KEY('(?:name|key)'), KEY('value')];
const [USER_KEY, PASSWORD_KEY] = [KEY('user(?:name)?'), KEY('password')];
const [TYPE_KEY, CREDENTIALS_KEY] = [KEY('type'), KEY('credentials')];
/** The key that they stand below in a chart, a template or a configuration, copied with them. */
const HEADING = /^(?:(?:http|custom|extra)?_?headers|basic_?auth):$/i;
/** `-u USER:PASSWORD` of curl; and alone, where the user is a number, as in Grafana Cloud, and so no header's name. */
const LOGIN = /^(?:(?:-u|--user)[\s=]+["']?([^\s"':]+:[^\s"']+)["']?|(\d+:[^\s:]+))$/;
/** The same among other options of curl. */
const USER_OPTION = /(?:^|\s)(?:-u|--user)[\s=]+(?:"([^":]+:[^"]+)"|'([^':]+:[^']+)'|([^\s"':]+:\S+))/;
/** As Prometheus, Thanos and their charts are configured. */
const TOKEN_KEY = /^bearer_?token$/i;
/** A scheme of credentials without the header that has them. */
const CREDENTIALS = /^(?:bearer|basic)\s+\S+$/i;

/**
 * Parses headers in common formats: `Name: value` lines, quoted or as a list; OpenTelemetry's `Name=value`; curl
 * options; Argo Rollouts' `key:` (or `name:`) and `value:`; Prometheus's `username:` and `password:`; a scheme
 * followed by a token; and JSON. Masking and the HTTP client share this parser, so that nothing is sent without being
 * masked.
 */
export const headerLines = (text: string): readonly HeaderLine[] => {
  const json = fromJson(text.trim());
  if (json !== null) return json.map((one) => ({ text: one, line: 1 }));
  const lines = text.split('\n').map((one, index) => ({ text: one.trim(), line: index + 1 }));
  const written = withoutHeadings(lines.filter(({ text: line }) => line !== '' && !line.startsWith('# ')));
  return written.flatMap((one, index): readonly HeaderLine[] => {
    const [before, after] = [written[index - 1]?.text ?? '', written[index + 1]?.text ?? ''];
    const [user, password] = [USER_KEY.exec(one.text)?.[1], PASSWORD_KEY.exec(after)?.[1]];
    if (user !== undefined && password !== undefined)
      return [{ ...one, text: loginHeader(`${unquoted(user)}:${unquoted(password)}`) }];
    if (PASSWORD_KEY.test(one.text) && USER_KEY.test(before)) return [];
    const value = NAME_KEY.test(one.text) ? VALUE_KEY.exec(after)?.[1] : undefined;
    if (value !== undefined) {
      const name = unquoted(NAME_KEY.exec(one.text)?.[1] ?? '');
      return [{ ...one, text: `${name}: ${unquoted(value)}` }];
    }
    if (VALUE_KEY.test(one.text) && NAME_KEY.test(before)) return [];
    return inLine(one.text.replace(/^-\s+/, '')).map((header) => ({ ...one, text: header }));
  });
};

/** `authorization:` has its `type` and `credentials` below it: https://prometheus.io/docs/prometheus/latest/configuration/configuration/#http_config */
const withoutHeadings = (lines: readonly HeaderLine[]): readonly HeaderLine[] => {
  const below = (key: RegExp): string | undefined => lines.map(({ text }) => key.exec(text)?.[1]).find(Boolean);
  const credentials = lines.some(({ text }) => text === 'authorization:') ? below(CREDENTIALS_KEY) : undefined;
  return lines.flatMap((one, index) => {
    if (HEADING.test(one.text) && index < lines.length - 1) return [];
    if (credentials === undefined) return [one];
    if (one.text === 'authorization:')
      return [{ ...one, text: `Authorization: ${unquoted(below(TYPE_KEY) ?? 'Bearer')} ${unquoted(credentials)}` }];
    return TYPE_KEY.test(one.text) || CREDENTIALS_KEY.test(one.text) ? [] : [one];
  });
};

const loginHeader = (pair: string): string => `Authorization: Basic ${Buffer.from(pair, 'utf8').toString('base64')}`;

const inLine = (line: string): readonly string[] => {
  const [, option, pair = option] = LOGIN.exec(unquoted(line)) ?? [];
  if (pair !== undefined) return [loginHeader(pair)];
  const options = [...line.matchAll(OPTION)].map(([, double, single, bare]) => double ?? single ?? bare ?? '');
  if (options.length === 0) return assignedIn(unquoted(line)).map(asHeader);
  const headers = options.map(asHeader);
  const login = USER_OPTION.exec(line.replace(OPTION, ''))?.slice(1).find(Boolean);
  // For curl too, a header that is given outranks the one that it would make: https://curl.se/docs/manpage.html#-H
  const isOutranked = headers.some((header) => /^authorization:/i.test(header));
  return login === undefined || isOutranked ? headers : [loginHeader(login), ...headers];
};

/** `A-B=1,C-D=2` of KEDA and OpenTelemetry. */
const assignedIn = (line: string): readonly string[] => {
  const parts = line.split(',');
  return parts.every((part) => ASSIGNED.test(part.trim())) ? parts : [line];
};

const asHeader = (text: string): string => {
  if (CREDENTIALS.test(text.trim())) return `Authorization: ${text.trim()}`;
  const [, name, value] = ASSIGNED.exec(text.trim()) ?? PAIR.exec(text.trim()) ?? [];
  if (name === undefined || value === undefined) return text;
  if (TOKEN_KEY.test(name)) return `Authorization: Bearer ${unquoted(value).replace(/^bearer\s+/i, '')}`;
  // In base64 there is no `:`.
  const plain = /^authorization$/i.test(name) ? /^basic\s+(\S+:\S+)$/i.exec(unquoted(value))?.[1] : undefined;
  // The secret has the scheme in it already.
  return plain === undefined
    ? `${name}: ${unquoted(value).replace(/^bearer\s+(?=bearer\s)/i, '')}`
    : loginHeader(plain);
};

/** A map, or a list of texts or of maps. null: no JSON, or none that could be headers. */
const fromJson = (text: string): readonly string[] | null => {
  if (!/^[{[]/.test(text)) return null;
  try {
    return headersOf(JSON.parse(text));
  } catch {
    return null;
  }
};

const headersOf = (value: unknown): readonly string[] | null => {
  if (typeof value === 'string') return [asHeader(value)];
  if (typeof value !== 'object' || value === null) return null;
  if (Array.isArray(value)) {
    const all = value.map(headersOf);
    return all.every((one) => one !== null) ? all.flat() : null;
  }
  const fields = Object.entries(value);
  if (!fields.every(([, one]) => ['string', 'number'].includes(typeof one))) return null;
  const {
    key: called,
    name = called,
    value: its,
  } = Object.fromEntries(fields.map(([key, one]) => [key.toLowerCase(), String(one)]));
  return fields.length === 2 && name !== undefined && its !== undefined
    ? [`${name}: ${its}`]
    : fields.map(([key, one]) => `${key}: ${one}`);
};

export type Header = readonly [name: string, value: string];

// https://www.rfc-editor.org/rfc/rfc9110#name-tokens
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
// Syntax left over from an unrecognised format, which would end up in the header name.
const COPIED = /^(?:['"`]|-)/;
// These belong to the connection or to the client; a user's value would break or smuggle requests.
const OWN_HEADERS = ['host', 'connection', 'content-length', 'transfer-encoding', 'upgrade', 'te', 'trailer'];

/** What remains of `Bearer ${{ secrets.TOKEN }}` if the secret does not exist. */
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
    if (first >= 0) report(place, `Line ${one.line} repeats an earlier header`);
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
  if (VARIABLE.test(value)) return ` has a shell variable, which is not expanded. Use ${secret}`;
  if (NO_SECRET.test(value)) return ` looks like a secret placeholder, which is not substituted. Use ${secret}`;
  if (isCredentialName(name) && /^(?:\w+ +)?<[^<>]+>$/.test(value))
    return ` has a placeholder in angle brackets. Use ${secret} without the brackets`;
  return OF_A_FILE.test(name)
    ? ` refers to a file, which is not read. Pass its content, as in \`Authorization: Bearer \${{ secrets.NAME }}\``
    : null;
};

const readHeader = ({ text, line }: HeaderLine, report: (message: string) => void): Header | null => {
  const colon = text.indexOf(':');
  const name = text.slice(0, Math.max(0, colon)).trim();
  const value = text.slice(colon + 1).trim();
  const own = OWN_HEADERS.find((known) => known === name.toLowerCase());
  const problem =
    colon < 0 || !HEADER_NAME.test(name) || COPIED.test(name)
      ? ' is not a header. Use `Name: value`'
      : value === '' || (/^authorization$/i.test(name) && SCHEME_ALONE.test(value))
        ? ' has an empty header value. Check that the secret exists'
        : !/^[\t\x20-\x7e\x80-\xff]*$/.test(value)
          ? ' has a character that is not allowed in a header value'
          : own !== undefined
            ? ` sets \`${own}\`, which is reserved for the HTTP client`
            : null;
  if (problem !== null) report(`Line ${line}${problem}`);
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
    const renamed = isRenamed ? ` is read as ${readAs}, not as a header. Use \`Name: value\`` : null;
    return [renamed, notTheValue(...header)].flatMap((why) => (why === null ? [] : `Line ${one.line}${why}`));
  });
};
