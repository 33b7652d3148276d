/** Shorter values are no secrets, and replacing them would make messages unreadable. */
const SHORTEST_SECRET = 4;
/** So many characters of a secret in a row are no accident, wherever it was cut. */
const PIECE = 12;

const HIDDEN = '***';

/**
 * Replaces every secret in a text by `***`, and every piece of one: messages quote parts, cut long values and correct
 * capitals. Of a header such as `Bearer abc` the parts are secrets too.
 */
export const redactor = (secrets: readonly string[]): ((text: string) => string) => {
  const parts = secrets.flatMap((secret) => [secret, ...secret.trim().split(/\s+/)]);
  const known = [...new Set(parts)].filter((part) => part.length >= SHORTEST_SECRET && !SCHEMES.has(part));
  const short = known.filter((part) => part.length < PIECE).sort((a, b) => b.length - a.length);
  const hidePieces = pieceRedactor(known);
  return (text) => short.reduce((rest, secret) => rest.replaceAll(secret, HIDDEN), hidePieces(text));
};

/** The same for long secrets only: a short one may be a word that everybody uses. */
export const pieceRedactor = (secrets: readonly string[]): ((text: string) => string) => {
  const pieces = new Set(secrets.flatMap((secret) => piecesOf(lower(secret))));
  return (text) => (pieces.size === 0 ? text : withoutPieces(text, pieces));
};

/** What a header value begins with: words that say nothing. */
const SCHEMES: ReadonlySet<string> = new Set(['Basic', 'Bearer', 'Digest', 'basic', 'bearer']);

/** Unlike `toLowerCase`, this never changes the length. */
const lower = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

const piecesOf = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - PIECE + 1) }, (_, at) => text.slice(at, at + PIECE));

const withoutPieces = (text: string, pieces: ReadonlySet<string>): string => {
  const plain = lower(text);
  const kept: string[] = [];
  let from = 0;
  let at = 0;
  while (at + PIECE <= text.length) {
    if (pieces.has(plain.slice(at, at + PIECE))) {
      kept.push(text.slice(from, at), HIDDEN);
      from = at + PIECE;
      while (from < text.length && pieces.has(plain.slice(from - PIECE + 1, from + 1))) from += 1;
      at = from;
    } else at += 1;
  }
  return [...kept, text.slice(from)].join('');
};
