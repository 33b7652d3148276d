// Splits a headers input into headers. It takes `Name: value` lines, a JSON object, and curl's `-H` options.

import { isRecord } from '../../base/util/shape.ts';

export interface HeaderLine {
  /** The text before the first colon, which may not be a valid name. It is empty if there is no colon. */
  readonly name: string;
  readonly value: string;
  /** The line number within the input, starting at 1. */
  readonly line: number;
}

/** An HTTP header name is a token: https://www.rfc-editor.org/rfc/rfc9110#name-tokens */
const HTTP_TOKEN = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;

/**
 * These names are valid tokens, but come from another format: a quoted line, a list item or an option, a numeric user
 * before its password, or Prometheus's key `bearer_token`. As a header, the credential would not reach `Authorization`.
 */
const NAME_FROM_OTHER_FORMAT = /^['`-]|^\d+$|^bearer_?token$/i;

export const isHeaderName = (name: string): boolean => HTTP_TOKEN.test(name) && !NAME_FROM_OTHER_FORMAT.test(name);

const CURL_HEADER_OPTION = /(?:^|\s)(?:-H|--header)\s*(?:"([^"]*)"|'([^']*)'|([^\s"'=][^\s"']*))/g;

/** Secret masking and the HTTP client share this parser, so that no header is sent without being masked. */
export const parseHeaderLines = (text: string): readonly HeaderLine[] =>
  parseJsonHeaders(text.trim()) ??
  text.split('\n').flatMap((rawLine, index) => parseHeadersInLine(rawLine.trim(), index + 1));

const parseHeadersInLine = (text: string, line: number): readonly HeaderLine[] => {
  if (text === '' || text.startsWith('# ')) return [];
  const options = [...text.matchAll(CURL_HEADER_OPTION)].map(([, ...forms]) => forms.join(''));
  // A line with other words stays whole and is rejected, because dropping an option such as `-u` would change it.
  const hasOnlyOptions = options.length > 0 && /^\s*\\?$/.test(text.replace(CURL_HEADER_OPTION, ''));
  return (hasOnlyOptions ? options : [text]).map((header) => {
    const colonIndex = header.indexOf(':');
    return { name: header.slice(0, Math.max(0, colonIndex)).trim(), value: header.slice(colonIndex + 1).trim(), line };
  });
};

/** Returns null unless the text is a JSON object whose values are strings or numbers. */
const parseJsonHeaders = (text: string): readonly HeaderLine[] | null => {
  try {
    const content: unknown = JSON.parse(text);
    if (!isRecord(content)) return null;
    const members = Object.entries(content);
    if (!members.every(([, value]) => typeof value === 'string' || typeof value === 'number')) return null;
    return members.map(([name, value]) => ({ name, value: String(value).trim(), line: 1 }));
  } catch {
    return null;
  }
};

export const findHeaderLine = (lines: readonly HeaderLine[], lowerCaseName: string): HeaderLine | undefined =>
  lines.find(({ name }) => name.toLowerCase() === lowerCaseName);

/** Replaces a `username:` and a `password:` line, in either order, with an `Authorization` header. */
export const withBasicAuthHeader = (lines: readonly HeaderLine[]): readonly HeaderLine[] => {
  const [user, password] = [findHeaderLine(lines, 'username'), findHeaderLine(lines, 'password')];
  if (!user?.value || !password?.value) return lines;
  const value = `Basic ${Buffer.from(`${user.value}:${password.value}`, 'utf8').toString('base64')}`;
  return lines
    .filter((line) => line !== password)
    .map((line) => (line === user ? { ...line, name: 'Authorization', value } : line));
};
