/** The advice of a finding, split into a sentence and a snippet to paste. Either part may be empty. */
export interface AdviceParts {
  readonly text: string;
  readonly snippet: string;
}

/** Matches a sentence that introduces a snippet: several words that end in a colon. A YAML key does not match. */
const INTRO_SENTENCE_PATTERN = /^[A-Za-z][^:\s]* [^\n]*:$/;

/**
 * Splits advice into text and snippet. Multi-line advice is a snippet to paste, except for an introductory first line.
 */
export const splitAdviceIntoTextAndSnippet = (advice: string): AdviceParts => {
  const trimmed = advice.trim();
  const firstLineEnd = trimmed.indexOf('\n');
  if (firstLineEnd === -1) return { text: trimmed, snippet: '' };
  const firstLine = trimmed.slice(0, firstLineEnd).trim();
  return INTRO_SENTENCE_PATTERN.test(firstLine)
    ? { text: firstLine, snippet: trimmed.slice(firstLineEnd + 1) }
    : { text: '', snippet: trimmed };
};
