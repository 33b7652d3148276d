const MAX_SHORT_MESSAGE_LENGTH = 100;
/** A shorter first clause, such as `Error`, says less than a longer one that is cut at a word. */
const MIN_SHORT_MESSAGE_LENGTH = 20;

const POD_OR_CONTAINER_PREFIX = /(?<=^|: )(?:pod|container) [a-z0-9.-]+: /g;
const SENTENCE_END = /\. (?=[A-Z])/g;
const CLAUSE_END = /[.:;] | \(/g;

/** A message that is only a little too long is kept, because the whole would then follow with hardly anything new. */
export const isLongMessage = (message: string): boolean => message.length > 1.2 * MAX_SHORT_MESSAGE_LENGTH;

const isOutsideBracketsAndQuotes = (text: string): boolean => {
  const count = (character: string): number => text.split(character).length - 1;
  return count('(') === count(')') && count('`') % 2 === 0 && count('"') % 2 === 0;
};

/**
 * Shortens a long error to its leading clauses, which state what happened. The names of pods, containers and `images`
 * go first, because they would leave no room for the cause. A short message is returned unchanged.
 */
export const shortenMessage = (message: string, images: readonly string[] = []): string => {
  if (!isLongMessage(message)) return message;
  let text = message.replace(POD_OR_CONTAINER_PREFIX, '');
  for (const image of images) text = text.replace(`: ${image} `, ': the image ');
  if (text.length <= MAX_SHORT_MESSAGE_LENGTH) return text;

  const start = text.slice(0, MAX_SHORT_MESSAGE_LENGTH);
  const findLongestPart = (end: RegExp): string =>
    [...start.matchAll(end)].map(({ index }) => start.slice(0, index)).findLast(isOutsideBracketsAndQuotes) ?? '';
  // The first clause of a later sentence may be only a label, such as `Share of all requests`.
  const sentences = findLongestPart(SENTENCE_END);
  const longest = sentences.length >= MIN_SHORT_MESSAGE_LENGTH ? sentences : findLongestPart(CLAUSE_END);
  return longest.length >= MIN_SHORT_MESSAGE_LENGTH ? longest : `${start.replace(/ \S{0,30}$/, '').toWellFormed()}…`;
};

/**
 * Truncates a text to `limit` UTF-16 code units, without splitting a surrogate pair. The final `…` also lets the secret
 * masker recognise a secret that was cut.
 */
export const truncateWithEllipsis = (text: string, limit: number): string => {
  if (text.length <= limit) return text;
  const end = limit - 1;
  const lastCodeUnit = text.charCodeAt(end - 1);
  const splitsSurrogatePair = lastCodeUnit >= 0xd800 && lastCodeUnit <= 0xdbff;
  return `${text.slice(0, splitsSurrogatePair ? end - 1 : end)}…`;
};
