// Parses the arguments of `helm upgrade` as Helm's flag library does: https://github.com/spf13/pflag#command-line-flag-syntax
import { ok, problem, type Result } from '../../../base/util/units.ts';

export interface HelmFlag {
  /** The flag's long name, including its dashes. */
  readonly name: string;
  /** The flag's value, or null for a boolean flag without `=`. */
  readonly value: string | null;
}

export interface ParsedArguments {
  readonly flags: readonly HelmFlag[];
  readonly operands: readonly string[];
}

/** Matches the flags whose value may be the next argument, according to `helm upgrade --help` in 3.19.0 and 4.2.0. */
const FLAG_WITH_VALUE =
  /^--(?:values|set(?:-\w+)?|namespace|timeout|version|repo|username|password|(?:ca|cert|key)-file|keyring|description|history-max|labels|output|post-renderer(?:-args)?|burst-limit|qps|registry-config|repository-(?:cache|config)|content-cache|server-side|colou?r|kubeconfig|kube-(?!insecure)[\w-]+)$/;

const LONG_NAMES: Readonly<Record<string, string>> = {
  f: '--values',
  h: '--help',
  i: '--install',
  l: '--labels',
  n: '--namespace',
  o: '--output',
};

export const helmFlagTakesValue = (name: string): boolean => FLAG_WITH_VALUE.test(name);

const parseLongFlag = (word: string): Result<readonly HelmFlag[], string> => {
  const [, name, value = null] = /^(--[a-z][a-z-]*)(?:=(.*))?$/s.exec(word) ?? [];
  return name === undefined ? problem('A word that starts with `--` is not a flag') : ok([{ name, value }]);
};

/** One argument can contain several short flags and the value of the last one, as in `-inshop`. */
const parseShortFlags = (word: string): Result<readonly HelmFlag[], string> => {
  const flags: HelmFlag[] = [];
  for (let index = 1; index < word.length; index += 1) {
    const name = LONG_NAMES[word.charAt(index)];
    if (name === undefined) return problem('A word that starts with `-` is not a flag of `helm upgrade`');
    const rest = word.slice(index + 1);
    if (rest.length > 1 && rest.startsWith('=')) return ok([...flags, { name, value: rest.slice(1) }]);
    if (helmFlagTakesValue(name)) return ok([...flags, { name, value: rest === '' ? null : rest }]);
    flags.push({ name, value: null });
  }
  return ok(flags);
};

/** Error messages never quote a flag's value, which may be a secret. */
export const parseHelmArguments = (words: readonly string[]): Result<ParsedArguments, string> => {
  const flags: HelmFlag[] = [];
  const operands: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      operands.push(...rest.splice(0));
      continue;
    }
    if (!word.startsWith('-') || word === '-') {
      operands.push(word);
      continue;
    }
    const parsed = word.startsWith('--') ? parseLongFlag(word) : parseShortFlags(word);
    if (!parsed.ok) return parsed;
    for (const flag of parsed.value) {
      const value = flag.value === null && helmFlagTakesValue(flag.name) ? rest.shift() : flag.value;
      if (value === undefined) return problem(`\`${flag.name}\` is the last word, and has no value`);
      flags.push({ name: flag.name, value });
    }
  }
  // Empty operands are dropped. They come from variables that expand to nothing, which a shell would drop too.
  return ok({ flags, operands: operands.filter((operand) => operand !== '') });
};

/**
 * Formats each flag as a single `--name=value` argument, so that Helm cannot mistake a flag for a value or a value for
 * a flag.
 */
export const formatHelmFlags = (flags: readonly HelmFlag[]): readonly string[] =>
  flags.map(({ name, value }) => (value === null ? name : `${name}=${value}`));

export const selectHelmFlags = (flags: readonly HelmFlag[], names: readonly string[]): readonly HelmFlag[] =>
  flags.filter(({ name }) => names.includes(name));

export const omitHelmFlags = (flags: readonly HelmFlag[], names: readonly string[]): readonly HelmFlag[] =>
  flags.filter(({ name }) => !names.includes(name));

/** These flags configure Helm itself, so every subcommand accepts them. */
export const HELM_GLOBAL_FLAGS: readonly string[] = [
  '--burst-limit',
  '--qps',
  '--registry-config',
  '--repository-cache',
  '--repository-config',
  '--content-cache',
];
