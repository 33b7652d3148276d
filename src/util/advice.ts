/** What to do: a sentence, and what is to be pasted. Each may be ''. */
export interface Advice {
  readonly text: string;
  readonly toPaste: string;
}

/** A sentence that announces what follows: words and a colon, which no line of YAML is. */
const ANNOUNCES = /^[A-Za-z][^:\s]* [^\n]*:$/;

/** Advice of several lines is something to paste, below the sentence that announces it, where it has one. */
export const adviceParts = (advice: string): Advice => {
  const whole = advice.trim();
  const end = whole.indexOf('\n');
  if (end === -1) return { text: whole, toPaste: '' };
  const first = whole.slice(0, end).trim();
  return ANNOUNCES.test(first) ? { text: first, toPaste: whole.slice(end + 1) } : { text: '', toPaste: whole };
};
