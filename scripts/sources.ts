import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const REPOSITORY_ROOT = join(import.meta.dirname, '..');

/** Lists the repository's files that match these globs, sorted and with forward slashes on every system. */
export const listRepositoryFiles = (...patterns: readonly string[]): readonly string[] =>
  patterns
    .flatMap((pattern) => globSync(pattern, { cwd: REPOSITORY_ROOT }))
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => !file.includes('node_modules/'))
    .sort();

export const readRepositoryFile = (file: string): string =>
  readFileSync(join(REPOSITORY_ROOT, file), 'utf8').replaceAll('\r\n', '\n');

// Matches comments, strings, template literals and regular expressions, each by its first character. A slash begins a
// regular expression only after a character that cannot end a value.
const NON_CODE_TOKEN =
  /\/\/[^\n]*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`|(?<=[(,=:[!&|?{};>]\s*|return\s+)\/(?![/*])(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n])+\/[a-z]*/g;

const isComment = (token: string): boolean => token.startsWith('//') || token.startsWith('/*');

// The `${}` expressions of a template literal are code, so they are kept.
const extractTemplateExpressions = (template: string): string =>
  [...template.matchAll(/\$\{([^}]*)\}/g)].map((match) => match[1]).join(' ; ');

/** Removes the comments from source text. Strings are kept, so that imports can still be read. */
export const stripSourceComments = (text: string): string =>
  text.replace(NON_CODE_TOKEN, (token) => (isComment(token) ? ' ' : token));

/** Removes comments, strings and regular expressions from source text, because the words in them are not code. */
export const stripCommentsAndLiterals = (text: string): string =>
  text.replace(NON_CODE_TOKEN, (token) => {
    if (isComment(token)) return ' ';
    return token.startsWith('`') ? ` ${extractTemplateExpressions(token)} ` : "''";
  });

/**
 * Lists every module that source text imports: static and type imports, re-exports, side-effect imports and dynamic
 * imports.
 */
export const listImportSpecifiers = (text: string): readonly string[] => {
  const source = stripSourceComments(text);
  const patterns = [
    /\b(?:import|export)\s(?:[^'"`;=()]*?\sfrom\s*)?['"]([^'"]+)['"]/g,
    /\bimport\s*\(\s*['"]([^'"]+)['"]/g,
  ];
  return patterns.flatMap((pattern) => [...source.matchAll(pattern)].flatMap((match) => match[1] ?? []));
};
