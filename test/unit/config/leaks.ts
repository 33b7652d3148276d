import fc from 'fast-check';

/** So many characters of a credential in a row are no accident. */
const PIECE = 12;

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
const random = (length: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...LETTERS), minLength: length, maxLength: length + 12 });

/** As they are made today: random, with a form of their own or without, and with what people put into passwords. */
const anyForm = fc.oneof(
  random(32),
  random(32).map((text) => `ghs_${text}`),
  random(60).map((text) => `eyJhbGciOiJSUzI1NiJ9.${text}.${text.slice(0, 30)}`),
  fc
    .tuple(random(24), fc.constantFrom('@', '/', '#', '?', '%', ':', '+', '=', '!', '$', '&', '%2F'))
    .map(([text, mark]) => `${text}${mark}${text.split('').reverse().join('')}`),
);

/** Made simpler it would be a word, which may be shown. */
export const anyCredential: fc.Arbitrary<string> = fc.noShrink(anyForm);

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** What people, editors and shells do to a value on its way into an input. */
const MANGLES: Readonly<Record<string, (text: string, name: string) => string>> = {
  'as it is': (text) => text,
  'in base64': base64,
  'in base64, folded': (text) => base64(text).replace(/.{76}/g, '$&\n'),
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

export const anyMangle = fc.constantFrom(...Object.keys(MANGLES));
export const mangled = (how: string, text: string, name: string): string => MANGLES[how]?.(text, name) ?? text;

const piecesOf = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - PIECE + 1) }, (_, at) => text.slice(at, at + PIECE).toLowerCase());

/** In base64 a text looks different at each of three offsets; the ends depend on what stands around it. */
const encodedForms = (text: string): readonly string[] =>
  [0, 1, 2].map((offset) => base64(`${' '.repeat(offset)}${text}`).slice(4, -4));

/** Finds the first piece of a credential in a text: as it is, percent-encoded or in base64. */
export const leakFinder = (credentials: readonly string[]): ((text: string) => string | null) => {
  const forms = credentials.flatMap((text) => [text, encodeURIComponent(text), ...encodedForms(text)]);
  const pieces = new Set(forms.flatMap(piecesOf));
  return (text) => {
    const plain = text.toLowerCase();
    for (let at = 0; at + PIECE <= plain.length; at += 1)
      if (pieces.has(plain.slice(at, at + PIECE))) return text.slice(Math.max(0, at - 40), at + PIECE + 40);
    return null;
  };
};
