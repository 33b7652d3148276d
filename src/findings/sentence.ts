/** A first word with a hyphen, dot, slash or digit is a name, and keeps its case. */
const PLAIN_WORD = /^[a-z](?=[a-z']*[ ,])/;

/** A clause from a router, a preset or the API client as a sentence. Text that ends in a snippet gets no full stop. */
export const sentence = (clause: string): string => {
  const text = clause.replace(PLAIN_WORD, (letter) => letter.toUpperCase());
  return /[.?!]$|\n/.test(text) ? text : `${text}.`;
};
