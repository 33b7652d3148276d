/** Matches text enclosed in the quotes that shells, YAML, Markdown or word processors use. */
const QUOTED_TEXT = /^(?:"([^"]*)"|'([^']*)'|`([^`]*)`|“([^“”]*)”|‘([^‘’]*)’)$/;

/**
 * Removes quotes that enclose a whole input value. They survive inside a YAML block scalar and in the result of a
 * workflow expression. Removing them is safe, because no valid value is enclosed in quotes.
 */
export const stripSurroundingQuotes = (text: string): string => {
  const match = QUOTED_TEXT.exec(text.trim());
  return match === null ? text : (match.slice(1).find((inner) => inner !== undefined) ?? '').trim();
};
