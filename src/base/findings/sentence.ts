/**
 * Matches the first letter of an ordinary word. A first word with a hyphen, dot, slash or digit is an identifier, and
 * must not be capitalised.
 */
const FIRST_LETTER_OF_PLAIN_WORD = /^[a-z](?=[a-z']*[ ,])/;

/** Capitalises a message fragment from a router, a preset or the API client, and adds a full stop. */
export const toSentence = (clause: string): string => {
  const text = clause.replace(FIRST_LETTER_OF_PLAIN_WORD, (letter) => letter.toUpperCase());
  return /[.?!]$/.test(text) ? text : `${text}.`;
};

/** Lets a sentence, which may come from another program, be part of a longer one. */
export const withoutFullStop = (text: string): string => text.replace(/\.$/, '');
