/** Matches text enclosed in the quotes that shells, YAML, Markdown or word processors use. */
const QUOTED_TEXT = /^(?:"([^"]*)"|'([^']*)'|`([^`]*)`|“([^“”]*)”|‘([^‘’]*)’)$/;

/**
 * Removes quotes that enclose a whole value. Inside a YAML block scalar or an expression's result, quotes stay part of
 * the value, but no valid input value has them.
 */
export const stripSurroundingQuotes = (text: string): string => {
  const match = QUOTED_TEXT.exec(text.trim());
  return match === null ? text : (match.slice(1).find((inner) => inner !== undefined) ?? '').trim();
};
