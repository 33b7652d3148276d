// Describes the errors of the `yaml` package in plain words. The package's own messages can quote the manifest, which
// may contain secrets.
import type { ErrorCode, YAMLError } from 'yaml';

export const UNCLOSED_BRACKET = 'a `[` or `{` is not closed';
export const UNKNOWN_ALIAS =
  'a value that starts with `*` is an alias, but this object has no such anchor. Use the value itself, in quotes if it starts with `*`';
export const MISALIGNED = 'the indentation does not match the lines before it';
const UNEXPECTED = 'unexpected text. Check the indentation, and put values with special characters in quotes';
export const BAD_TAG = 'a value starts with `!`, but is not a YAML tag. Put it in quotes';
export const BAD_ANCHOR = 'a value starts with `&`, but is not a valid anchor. Put it in quotes';
const CONFLICT_MARKERS =
  'the file has merge conflict markers (`<<<<<<<` to `>>>>>>>`). Resolve the conflict and commit again';
const NO_COLON = 'a line has no `key:`, or is not aligned with the lines around it';

const DESCRIPTIONS: Partial<Record<ErrorCode, string>> = {
  ALIAS_PROPS: 'an alias cannot have an anchor or a tag',
  BAD_ALIAS: BAD_ANCHOR,
  BAD_DIRECTIVE: 'a line starts with `%`, but is not a valid directive',
  BAD_DQ_ESCAPE: 'a value in double quotes has an unknown `\\` escape. Use single quotes, or write `\\\\`',
  BAD_INDENT: MISALIGNED,
  BAD_SCALAR_START: 'a value starts with a reserved character. Put it in quotes',
  BLOCK_IN_FLOW: 'a value in `[ ]` or `{ }` has a `- ` or a second `: `. Put it in quotes, or add the missing comma',
  KEY_OVER_1024_CHARS: 'a key is longer than 1,024 characters',
  MULTILINE_IMPLICIT_KEY: NO_COLON,
  MULTIPLE_ANCHORS: BAD_ANCHOR,
  MULTIPLE_TAGS: BAD_TAG,
  TAG_RESOLVE_FAILED: BAD_TAG,
};

/** Some error codes of the `yaml` package cover several mistakes, which only the error message distinguishes. */
const DESCRIPTIONS_BY_MESSAGE: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/^Missing closing/, 'a quote is not closed'],
  [/^Flow (?:map|sequence) .*end with/, UNCLOSED_BRACKET],
  [/^Missing , /, 'a comma is missing in `[ ]` or `{ }`'],
  [/^Implicit map keys need/, NO_COLON],
  [/^Sequence item without/, MISALIGNED],
];

const hasConflictMarkers = (text: string): boolean => /^<{7} /m.test(text) && /^>{7} /m.test(text);

const getLineAtOffset = (text: string, offset: number): string =>
  text.slice(text.lastIndexOf('\n', offset) + 1).split('\n', 1)[0] ?? '';

/** Recognises mistakes that are common in hand-written YAML. Returns null for any other error. */
export const explainCommonYamlMistake = (code: string, text: string, offset: number): string | null => {
  if (hasConflictMarkers(text)) return CONFLICT_MARKERS;
  if (code === 'TAB_AS_INDENT') return 'tabs cannot be used for indentation. Use spaces';
  if (code !== 'BLOCK_AS_IMPLICIT_KEY') return null;
  const line = getLineAtOffset(text, offset);
  if (/:\s.*:(?:\s|$)/.test(line)) return 'the line has a second `: `. Put the value in quotes';
  if (/^\s*-\w/.test(line)) return 'a list item needs a space after the dash';
  return 'this key has a value, but the next key is indented under it. Align both keys';
};

/**
 * Explains a YAML syntax error that comes from merge conflict markers or an unrendered `{{ }}` template, or returns
 * null. The generic advice for syntax errors would be misleading in these cases.
 */
export const explainMergeConflictOrTemplate = (text: string, offset: number): string | null => {
  if (hasConflictMarkers(text)) return CONFLICT_MARKERS;
  const line = getLineAtOffset(text, offset);
  if (!line.includes('{{') || !line.includes('}}')) return null;
  return 'the line has `{{ }}`. Render the template first, for example with `helm template`, or put the value in quotes';
};

export const describeYamlSyntaxError = ({ code, message, pos }: YAMLError, text: string): string =>
  explainCommonYamlMistake(code, text, pos[0]) ??
  DESCRIPTIONS_BY_MESSAGE.find(([pattern]) => pattern.test(message))?.[1] ??
  DESCRIPTIONS[code] ??
  UNEXPECTED;

export interface PasteMistake {
  readonly line: number;
  readonly column: number;
  readonly message: string;
}

export const NO_BREAK_SPACE = 'the line has a no-break space (U+00A0). Replace it with a normal space';

/**
 * Finds a Markdown fence or a no-break space in a text that was rejected. A block scalar may contain both, so a line
 * counts only if it is not indented, or is the one with the error. Lines start at `firstLine`.
 */
export const findPasteMistake = (text: string, errorLine: number, firstLine = 1): PasteMistake | null => {
  for (const [index, lineText] of text.split('\n').entries()) {
    const line = firstLine + index;
    if (lineText.startsWith(' ') && line !== errorLine) continue;
    if (/^\s*(?:```|~~~)/.test(lineText))
      return { line, column: 1, message: 'the line is a Markdown code fence. Remove the opening and the closing one' };
    if (/^[ -]*(?:\w[\w./-]*:?)?\u00a0/.test(lineText))
      return { line, column: lineText.indexOf('\u00a0') + 1, message: NO_BREAK_SPACE };
  }
  return null;
};
