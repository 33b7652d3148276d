// Splits a command line as a POSIX shell does, without running one.
import type { Environment } from '../../ports/host.ts';
import { ok, problem, type Result } from '../../util/units.ts';

export interface Words {
  readonly words: readonly string[];
  /** Variables that are not set. */
  readonly unset: readonly string[];
  /** The values of the variables that were expanded, by name. */
  readonly variables: Readonly<Record<string, string>>;
}

const TOKEN =
  /(?<space>(?:\s|\\\r?\n)+)|'(?<single>[^']*)'|"(?<double>(?:[^"\\]|\\.)*)"|\\(?<escaped>.)|(?<bare>[^\s'"\\]+)/sy;
const IN_WORD =
  /\\(?<escaped>[$`"\\\n])|\$(?:(?<name>[A-Za-z_]\w*)|\{(?<braced>\w+)(?::-(?<fallback>[^}$`]*))?\})|\$[({]|`/g;

/** `${NAME:+words}`, which adds a flag only if a variable is set. Not inside single quotes. */
const CONDITIONAL = /'[^']*'|\\.|\$\{(\w+):\+((?:\$\{\w+\}|[^}])*)\}/gs;

/** `$NAME`, `${NAME}` and `${NAME:-default}` are expanded, and a value is never split. The problem quotes no value. */
export const splitWords = (given: string, environment: Environment): Result<Words, string> => {
  const line = given.replace(CONDITIONAL, (whole: string, name?: string, text = '') =>
    name === undefined ? whole : environment[name] ? text : '',
  );
  const [words, unset, unsupported]: [string[], string[], string[]] = [[], [], []];
  const variables: Record<string, string> = {};
  const expand = (text: string): string =>
    text.replace(IN_WORD, (whole: string, escaped?: string, bare?: string, braced?: string, fallback?: string) => {
      const name = bare ?? braced;
      if (escaped !== undefined) return escaped === '\n' ? '' : escaped;
      if (name === undefined) unsupported.push(whole === '`' ? 'a backtick' : `\`${whole}\``);
      else if (fallback === undefined && environment[name] === undefined) unset.push(name);
      const value = environment[name ?? ''];
      if (name !== undefined && value) variables[name] = value;
      return value || (fallback ?? '');
    });
  const tokens = new RegExp(TOKEN);
  let word: string | null = null;
  while (tokens.lastIndex < line.length) {
    const token = tokens.exec(line)?.groups;
    if (token === undefined) return problem('A quote is not closed');
    const { space, single, double, escaped, bare = '' } = token;
    const operator = /&&|[|;<>&]/.exec(bare)?.[0];
    if (operator !== undefined) unsupported.push(`\`${operator}\``);
    if (word === null && bare.startsWith('#')) tokens.lastIndex += line.slice(tokens.lastIndex).search(/\n|$/);
    else if (space === undefined) word = (word ?? '') + (single ?? escaped ?? expand(double ?? bare));
    else if (word !== null && space.replaceAll(/\\\r?\n/g, '') !== '') {
      words.push(word);
      word = null;
    }
  }
  if (unsupported.length > 0) return problem(`Helm runs without a shell, so ${unsupported[0]} does not work here`);
  return ok({ words: word === null ? words : [...words, word], unset, variables });
};
