/** Shorter values are not treated as secrets, because masking them would make messages unreadable. */
const MIN_SECRET_LENGTH = 4;
/**
 * Any run of this many consecutive characters of a secret is masked wherever it appears, because a match of that length
 * is no coincidence.
 */
const FRAGMENT_LENGTH = 12;

export const MASK = '***';

/**
 * Creates a function that replaces every secret, and every fragment of one, with `***`. Fragments matter because
 * messages may quote part of a value, truncate it or change its case. Each word of a header such as `Bearer abc` also
 * counts as a secret.
 */
export const createSecretRedactor = (secrets: readonly string[]): ((text: string) => string) => {
  const parts = secrets.flatMap((secret) => [secret, ...secret.trim().split(/\s+/)]);
  const candidates = [...new Set(parts)].filter((part) => part.length >= MIN_SECRET_LENGTH && !AUTH_SCHEMES.has(part));
  const shortSecrets = candidates.filter((part) => part.length < FRAGMENT_LENGTH).sort((a, b) => b.length - a.length);
  const redactFragments = createSecretFragmentRedactor(candidates);
  return (text) => {
    let redactedText = redactFragments(text);
    for (const secret of shortSecrets) redactedText = redactedText.replaceAll(secret, MASK);
    return redactedText;
  };
};

/**
 * Creates a redactor that masks only secrets of 12 or more characters, and their fragments. Shorter secrets stay
 * visible, because they may be common words.
 */
export const createSecretFragmentRedactor = (secrets: readonly string[]): ((text: string) => string) => {
  const fragments = new Set(secrets.flatMap((secret) => listSecretFragments(toAsciiLowerCase(secret))));
  return (text) => (fragments.size === 0 ? text : maskSecretFragments(text, fragments));
};

/** The scheme names at the start of an Authorization header, which are not secret. */
const AUTH_SCHEMES: ReadonlySet<string> = new Set(['Basic', 'Bearer', 'Digest', 'basic', 'bearer']);

/** Lower-cases ASCII letters only. Unlike `toLowerCase`, this never changes the length of the text. */
const toAsciiLowerCase = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

const listSecretFragments = (text: string): readonly string[] =>
  Array.from({ length: Math.max(0, text.length - FRAGMENT_LENGTH + 1) }, (_, offset) =>
    text.slice(offset, offset + FRAGMENT_LENGTH),
  );

const maskSecretFragments = (text: string, fragments: ReadonlySet<string>): string => {
  const lowerCaseText = toAsciiLowerCase(text);
  const segments: string[] = [];
  let from = 0;
  let offset = 0;
  while (offset + FRAGMENT_LENGTH <= text.length) {
    if (fragments.has(lowerCaseText.slice(offset, offset + FRAGMENT_LENGTH))) {
      segments.push(text.slice(from, offset), MASK);
      from = offset + FRAGMENT_LENGTH;
      while (from < text.length && fragments.has(lowerCaseText.slice(from - FRAGMENT_LENGTH + 1, from + 1))) from += 1;
      offset = from;
    } else offset += 1;
  }
  return [...segments, text.slice(from)].join('');
};
