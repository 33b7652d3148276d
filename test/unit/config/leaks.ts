import * as fc from 'fast-check';

/** This many consecutive characters of a credential in a message count as a leak, not a coincidence. */
const MIN_LEAK_LENGTH = 12;

const ALPHANUMERICS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
const anyAlphanumericString = (length: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...ALPHANUMERICS), minLength: length, maxLength: length + 12 });

/** Generates realistic credentials: random strings, GitHub tokens, JWTs, and passwords with special characters. */
const anyCredentialFormat = fc.oneof(
  anyAlphanumericString(32),
  anyAlphanumericString(32).map((text) => `ghs_${text}`),
  anyAlphanumericString(60).map((text) => `eyJhbGciOiJSUzI1NiJ9.${text}.${text.slice(0, 30)}`),
  fc
    .tuple(anyAlphanumericString(24), fc.constantFrom('@', '/', '#', '?', '%', ':', '+', '=', '!', '$', '&', '%2F'))
    .map(([text, symbol]) => `${text}${symbol}${text.split('').reverse().join('')}`),
);

/** Shrinking is off, because a shrunk credential looks like an ordinary word, which a message may quote. */
export const anyCredential: fc.Arbitrary<string> = fc.noShrink(anyCredentialFormat);

const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

/** Ways in which people, editors and shells mangle a value before it reaches an input. */
const MANGLINGS: Readonly<Record<string, (text: string, name: string) => string>> = {
  'as it is': (text) => text,
  'in base64': toBase64,
  'in base64, folded': (text) => toBase64(text).replace(/.{76}/g, '$&\n'),
  'in single quotes': (text) => `'${text}'`,
  'in double quotes': (text) => `"${text}"`,
  'with `\\n` written out': (text) => text.replaceAll('\n', '\\n'),
  'without line breaks': (text) => text.replaceAll('\n', ''),
  'with spaces for line breaks': (text) => text.replaceAll('\n', ' '),
  'with CRLF': (text) => text.replaceAll('\n', '\r\n'),
  doubled: (text) => `${text}${text}`,
  'doubled on two lines': (text) => `${text}\n${text}`,
  'cut at the end': (text) => text.slice(0, Math.ceil(text.length * 0.8)),
  'cut at the beginning': (text) => text.slice(Math.floor(text.length * 0.2)),
  'behind its name and `=`': (text, name) => `${name}=${text}`,
  'behind its name and `:`': (text, name) => `${name}: ${text}`,
  'as a JSON string': (text) => JSON.stringify(text),
  'as a JSON object': (text, name) => JSON.stringify({ [name]: text }),
  'as a YAML list': (text) => text.replace(/^/gm, '- '),
  'percent-encoded': encodeURIComponent,
  'with a space behind each comma': (text) => text.replaceAll(',', ', '),
};

export const anyMangling = fc.constantFrom(...Object.keys(MANGLINGS));
export const applyMangling = (mangling: string, text: string, name: string): string =>
  MANGLINGS[mangling]?.(text, name) ?? text;

const listLeakSubstrings = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - MIN_LEAK_LENGTH + 1) }, (_, start) =>
    text.slice(start, start + MIN_LEAK_LENGTH).toLowerCase(),
  );

/**
 * Returns the base64 encoding of a text at each of the three byte offsets. The ends are cut, because they depend on the
 * surrounding bytes.
 */
const listBase64Encodings = (text: string): readonly string[] =>
  [0, 1, 2].map((offset) => toBase64(`${' '.repeat(offset)}${text}`).slice(4, -4));

/**
 * Creates a function that finds the first fragment of a credential in a text, whether plain, percent-encoded or in
 * base64.
 */
export const createLeakFinder = (credentials: readonly string[]): ((text: string) => string | null) => {
  const forms = credentials.flatMap((text) => [text, encodeURIComponent(text), ...listBase64Encodings(text)]);
  const substrings = new Set(forms.flatMap(listLeakSubstrings));
  return (text) => {
    const lowerCaseText = text.toLowerCase();
    for (let start = 0; start + MIN_LEAK_LENGTH <= lowerCaseText.length; start += 1)
      if (substrings.has(lowerCaseText.slice(start, start + MIN_LEAK_LENGTH)))
        return text.slice(Math.max(0, start - 40), start + MIN_LEAK_LENGTH + 40);
    return null;
  };
};
