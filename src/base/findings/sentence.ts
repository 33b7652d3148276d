/**
 * Matches the first letter of an ordinary word. A first word with a hyphen, dot, slash or digit is an identifier, and
 * must not be capitalised.
 */
const FIRST_LETTER_OF_PLAIN_WORD = /^[a-z](?=[a-z']*[ ,])/;

/**
 * Capitalises a message fragment from a router, a preset or the API client, and adds a full stop. Multi-line text ends
 * in a snippet, so it gets no full stop.
 */
export const toSentence = (clause: string): string => {
  const text = clause.replace(FIRST_LETTER_OF_PLAIN_WORD, (letter) => letter.toUpperCase());
  return /[.?!]$|\n/.test(text) ? text : `${text}.`;
};
