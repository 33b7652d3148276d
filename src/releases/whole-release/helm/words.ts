// Splits a command line into arguments as a POSIX shell does, without running a shell.
import type { EnvironmentVariables } from '../../../base/ports/host.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

export interface ShellWords {
  readonly words: readonly string[];
  /** The variables that the command line references but that are not set. */
  readonly unsetVariables: readonly string[];
  readonly expandedVariables: Readonly<Record<string, string>>;
}

const SHELL_TOKEN =
  /(?<space>(?:\s|\\\r?\n)+)|'(?<single>[^']*)'|"(?<double>(?:[^"\\]|\\.)*)"|\\(?<escaped>.)|(?<bare>[^\s'"\\]+)/sy;
const ESCAPE_OR_EXPANSION =
  /\\(?<escaped>[$`"\\\n])|\$(?:(?<name>[A-Za-z_]\w*)|\{(?<braced>\w+)(?::-(?<fallback>[^}$`]*))?\})|\$[({]|`/g;

/**
 * Matches `${NAME:+words}`, which adds a flag only if a variable is set. Single-quoted text is matched too, so that it
 * can be skipped.
 */
const CONDITIONAL_EXPANSION = /'[^']*'|\\.|\$\{(\w+):\+((?:\$\{\w+\}|[^}])*)\}/gs;

/**
 * Expands `$NAME`, `${NAME}` and `${NAME:-default}`, and never splits an expanded value into several arguments. Error
 * messages never quote a value.
 */
export const splitShellWords = (commandLine: string, environment: EnvironmentVariables): Result<ShellWords, string> => {
  const line = commandLine.replace(CONDITIONAL_EXPANSION, (match: string, name?: string, text = '') => {
    if (name === undefined) return match;
    return environment[name] ? text : '';
  });
  const words: string[] = [];
  const unsetVariables: string[] = [];
  const unsupported: string[] = [];
  const expandedVariables: Record<string, string> = {};
  const expandShellVariables = (text: string): string =>
    text.replace(
      ESCAPE_OR_EXPANSION,
      (match: string, escaped?: string, bare?: string, braced?: string, fallback?: string) => {
        const name = bare ?? braced;
        if (escaped !== undefined) return escaped === '\n' ? '' : escaped;
        if (name === undefined) {
          unsupported.push(match === '`' ? 'a backtick' : `\`${match}\``);
          return '';
        }
        const value = environment[name];
        if (value === undefined && fallback === undefined) unsetVariables.push(name);
        if (value) expandedVariables[name] = value;
        return value || (fallback ?? '');
      },
    );
  const tokens = new RegExp(SHELL_TOKEN);
  let word: string | null = null;
  while (tokens.lastIndex < line.length) {
    const token = tokens.exec(line)?.groups;
    if (token === undefined) return problem('A quote is not closed');
    const { space, single, double, escaped, bare = '' } = token;
    const operator = /&&|[|;<>&]/.exec(bare)?.[0];
    if (operator !== undefined) unsupported.push(`\`${operator}\``);
    if (word === null && bare.startsWith('#')) tokens.lastIndex += line.slice(tokens.lastIndex).search(/\n|$/);
    else if (space === undefined) word = (word ?? '') + (single ?? escaped ?? expandShellVariables(double ?? bare));
    else if (word !== null && space.replaceAll(/\\\r?\n/g, '') !== '') {
      words.push(word);
      word = null;
    }
  }
  if (unsupported.length > 0) return problem(`Helm runs without a shell, so ${unsupported[0]} does not work here`);
  if (word !== null) words.push(word);
  return ok({ words, unsetVariables, expandedVariables });
};
