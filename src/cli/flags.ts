// Turns the input table into flags, and parsed flags back into inputs.
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { Option } from 'commander';
import type { InputDefinition } from '../config/inputs/input-definition.ts';
import { INPUT_GROUPS, INPUTS } from '../config/inputs/inputs.ts';
import { fileText } from '../frontend/files/workspace-file.ts';
import type { Environment } from '../ports/host.ts';
import { ok, problem, type Result } from '../util/units.ts';

export type Parsed = Readonly<Record<string, unknown>>;

/** They are global, and described in kubectl's terms. */
const KUBECTL_INPUTS = ['namespace', 'context', 'kubeconfig'];
const FLAG_INPUTS = INPUTS.filter(({ name }) => name !== 'command');

const collect = (value: string, earlier: readonly string[] = []): readonly string[] => [...earlier, value];

/** kubectl also accepts `-n=shop`. */
export const withoutEquals = (value: string): string => value.replace(/^=/, '');

export const globalOptions = (): readonly Option[] => [
  new Option('-n, --namespace <name>', "The namespace. Default: the context's.").argParser(withoutEquals),
  new Option('--context <name>', 'The kubeconfig context. Default: the current one.'),
  new Option('--kubeconfig <path>', 'The kubeconfig file. Default: $KUBECONFIG, then ~/.kube/config.'),
  new Option('--as <user>', 'The user to impersonate, such as system:serviceaccount:shop:deployer.'),
  new Option('--as-group <group>', 'A group to impersonate. Repeatable.').argParser(collect),
  new Option('--as-uid <uid>', 'The UID to impersonate.'),
  new Option('-v, --verbose', 'Also print debug lines and the full report.'),
];

export const variableOf = (name: string): string => `CANARY_ROLLOUT_${name.toUpperCase().replaceAll('-', '_')}`;

const hasFileFlag = ({ name, secret, type }: InputDefinition): boolean =>
  name !== 'kubeconfig' && (secret || type === 'pem' || type === 'yaml');

const helpOf = ({ description, default: fallback, actionDefault, allowed, type }: InputDefinition): string =>
  [
    description,
    type === 'choice' && allowed !== null ? `One of: ${allowed.join(', ')}.` : null,
    // Only the runner fills in an `actionDefault`.
    fallback === null || actionDefault !== null ? null : `Default: ${fallback}.`,
  ]
    .filter((part) => part !== null)
    .join(' ')
    .replaceAll('`', '');

const valueOption = (input: InputDefinition): Option => {
  const { name, type } = input;
  const option = new Option(`--${name} ${type === 'boolean' ? '[true|false]' : `<${type}>`}`, helpOf(input));
  // Commander takes `--no-data-timeout` for the negation of `--data-timeout`.
  option.negate = false;
  return ['list', 'headers', 'yaml'].includes(type) ? option.argParser(collect) : option;
};

/** A secret's help shows only the ways that keep it out of the process list. */
const optionsOf = (input: InputDefinition): readonly Option[] => {
  if (!hasFileFlag(input)) return [valueOption(input)];
  const help = input.secret
    ? `${helpOf(input)} Or set $${variableOf(input.name)}.`
    : `Reads --${input.name} from a file.`;
  return [valueOption(input).hideHelp(input.secret), new Option(`--${input.name}-file <path>`, help)];
};

/** A flag for every input. Help lists only those that are `shown`. */
export const inputOptions = (shown: readonly string[] | 'all'): readonly Option[] =>
  INPUT_GROUPS.flatMap(({ title, inputs }) =>
    inputs
      .filter((input) => FLAG_INPUTS.includes(input) && !KUBECTL_INPUTS.includes(input.name))
      .flatMap((input) =>
        optionsOf(input).map((option) =>
          shown === 'all'
            ? option.helpGroup(`${title}:`)
            : option.hideHelp(option.hidden || !shown.includes(input.name)),
        ),
      ),
  );

const keyOf = (flag: string): string => flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

const textOf = (value: unknown): string | undefined =>
  value === undefined ? undefined : Array.isArray(value) ? value.join('\n') : String(value);

/** The path is not quoted: it may be the secret itself. */
const readFlagFile = (flag: string, path: string): Result<string, string> => {
  try {
    const text = fileText(readFileSync(path === '-' ? 0 : path));
    if (!text.ok) return problem(`--${flag}: The file ${text.problem}`);
    return text.value.trim() === '' ? problem(`--${flag}: The file is empty`) : text;
  } catch (error) {
    return problem(`--${flag}: Cannot read the file (${(error as NodeJS.ErrnoException).code}). Check its path`);
  }
};

/** A flag overrides the environment. */
const givenValue = ({ name }: InputDefinition, parsed: Parsed, environment: Environment): Result<string, string> => {
  const [value, path] = [textOf(parsed[keyOf(name)]), textOf(parsed[keyOf(`${name}-file`)])];
  if (path === undefined) return ok(value ?? environment[variableOf(name)] ?? '');
  if (value !== undefined) return problem(`--${name} cannot be combined with --${name}-file. Remove one of them`);
  return readFlagFile(`${name}-file`, path);
};

export interface Flags {
  readonly values: Readonly<Record<string, string>>;
  /** Paths outside the workspace. */
  readonly namedPaths: readonly string[];
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

/** A shell's paths start at the current directory, and inputs' paths at the workspace. */
const inWorkspace = (given: string, workspace: string): string => {
  const path = relative(workspace, resolve(given));
  return path.split(sep)[0] === '..' || isAbsolute(path) ? resolve(given) : path.replaceAll(sep, '/') || '.';
};

const PATH_LISTS = ['apply', 'from'];

/** null: the input has no paths. A value that names no file, such as a glob, is left as it is. */
const pathsOf = ({ name, type }: InputDefinition, text: string, workspace: string): readonly string[] | null => {
  // `--from cluster` is a keyword, and `--from ./cluster` a folder.
  if ((type !== 'path' && !PATH_LISTS.includes(name)) || (name === 'from' && /^(\.\/)?cluster\/?$/i.test(text)))
    return null;
  return text.split('\n').map((one) => (name === 'page' || existsSync(one) ? inWorkspace(one, workspace) : one));
};

const warningsOf = (parsed: Parsed, environment: Environment): readonly string[] => {
  const known = FLAG_INPUTS.map(({ name }) => variableOf(name));
  const exposed = FLAG_INPUTS.filter((one) => one.secret && hasFileFlag(one) && keyOf(one.name) in parsed);
  return [
    ...exposed.map(
      ({ name }) => `--${name} is visible in the process list. Use --${name}-file or $${variableOf(name)}`,
    ),
    ...Object.keys(environment)
      .filter((name) => /^CANARY_ROLLOUT_\w+$/.test(name) && !known.includes(name))
      .map((name) => `$${name} does not match an input, and is ignored`),
  ];
};

export const readFlags = (parsed: Parsed, environment: Environment, workspace: string): Flags => {
  const values: Record<string, string> = {};
  const [errors, namedPaths]: [string[], string[]] = [[], []];
  for (const input of FLAG_INPUTS) {
    const given = givenValue(input, parsed, environment);
    if (!given.ok) errors.push(given.problem);
    const text = given.ok ? given.value.trim() : '';
    if (text === '') continue;
    const paths = pathsOf(input, text, workspace);
    namedPaths.push(...(paths ?? []).filter((path) => isAbsolute(path) && existsSync(path)));
    values[input.name] = paths?.join('\n') ?? text;
  }
  if (parsed['as'] === undefined && (parsed['asGroup'] ?? parsed['asUid']) !== undefined)
    errors.push('--as-group and --as-uid require --as');
  return { values, namedPaths, errors, warnings: warningsOf(parsed, environment) };
};
