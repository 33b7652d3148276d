// Builds the CLI's flags from the table of inputs, and converts parsed flags back to inputs.
import { existsSync, readFileSync } from 'node:fs';
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { Option } from 'commander';
import type { EnvironmentVariables } from '../../base/ports/host.ts';
import { ok, problem, type Result } from '../../base/util/units.ts';
import type { InputDefinition } from '../../config/inputs/input-definition.ts';
import { INPUT_GROUPS, INPUTS } from '../../config/inputs/inputs.ts';
import { decodeUserFile } from '../bootstrap/files/workspace-file.ts';

export type ParsedOptions = Readonly<Record<string, unknown>>;

/** The inputs that the CLI offers as global flags, with help texts in kubectl's terms. */
const KUBECTL_INPUTS = ['namespace', 'context', 'kubeconfig'];
const FLAG_INPUTS = INPUTS.filter(({ name }) => name !== 'command');

const collectRepeatedFlag = (value: string, previousValues: readonly string[] = []): readonly string[] => [
  ...previousValues,
  value,
];

/** Accepts `-n=shop` as well as `-n shop`, as kubectl does. */
export const stripLeadingEquals = (value: string): string => value.replace(/^=/, '');

export const buildGlobalOptions = (isFullHelp: boolean): readonly Option[] => [
  new Option(
    '-n, --namespace <name>',
    "The namespace. Default: the release workflow's, or else the context's.",
  ).argParser(stripLeadingEquals),
  new Option('--context <name>', 'The kubeconfig context. Default: the current one.'),
  new Option('--kubeconfig <path>', 'The kubeconfig file. Default: $KUBECONFIG, then ~/.kube/config.'),
  new Option('--as <user>', 'The user to impersonate, such as system:serviceaccount:shop:deployer.'),
  new Option('--as-group <group>', 'A group to impersonate. Repeatable.')
    .argParser(collectRepeatedFlag)
    .hideHelp(!isFullHelp),
  new Option('--as-uid <uid>', 'The UID to impersonate.').hideHelp(!isFullHelp),
  new Option('-v, --verbose', 'Also print debug lines and the full report.'),
];

export const toEnvironmentVariableName = (name: string): string =>
  `CANARY_ROLLOUT_${name.toUpperCase().replaceAll('-', '_')}`;

const hasFileFlag = ({ name, secret, type }: InputDefinition): boolean =>
  name !== 'kubeconfig' && (secret || type === 'pem' || type === 'yaml');

const formatInputHelp = ({
  description,
  displayedDefault: fallback,
  actionDefault,
  allowed,
  type,
}: InputDefinition): string => {
  const sentences = [description];
  if (type === 'choice' && allowed !== null) sentences.push(`One of: ${allowed.join(', ')}.`);
  // The CLI's help omits a default that is set in action.yml, because only the GitHub runner applies it.
  if (fallback !== null && actionDefault === null) sentences.push(`Default: ${fallback}.`);
  return sentences.join(' ').replaceAll('`', '');
};

const buildValueOption = (input: InputDefinition): Option => {
  const { name, type } = input;
  const option = new Option(`--${name} ${type === 'boolean' ? '[true|false]' : `<${type}>`}`, formatInputHelp(input));
  // Commander would otherwise treat `--no-data-timeout` as the negation of `--data-timeout`.
  option.negate = false;
  const isRepeatable = name === 'deployment' || ['list', 'headers', 'yaml'].includes(type);
  return isRepeatable ? option.argParser(collectRepeatedFlag) : option;
};

/**
 * For a secret input, the help shows only the file flag and the environment variable, which keep the secret out of the
 * process list.
 */
const buildOptionsForInput = (input: InputDefinition): readonly Option[] => {
  if (!hasFileFlag(input)) return [buildValueOption(input)];
  const help = input.secret
    ? `${formatInputHelp(input)} Or set $${toEnvironmentVariableName(input.name)}.`
    : `Reads --${input.name} from a file.`;
  return [buildValueOption(input).hideHelp(input.secret), new Option(`--${input.name}-file <path>`, help)];
};

const isOptionalFileFlag = (option: Option, { name, secret }: InputDefinition): boolean =>
  !secret && option.name() === `${name}-file`;

/** Builds a flag for every input. The help lists only those in `helpInputs`. */
export const buildAllInputOptions = (helpInputs: readonly string[] | 'all'): readonly Option[] => {
  const options: Option[] = [];
  for (const { title, inputs } of INPUT_GROUPS) {
    for (const input of inputs) {
      if (!FLAG_INPUTS.includes(input) || KUBECTL_INPUTS.includes(input.name)) continue;
      for (const option of buildOptionsForInput(input)) {
        if (helpInputs === 'all') option.helpGroup(`${title}:`);
        else option.hideHelp(option.hidden || !helpInputs.includes(input.name) || isOptionalFileFlag(option, input));
        options.push(option);
      }
    }
  }
  return options;
};

const toCamelCaseOptionKey = (flag: string): string =>
  flag.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());

const stringifyFlagValue = (value: unknown): string | undefined => {
  if (value === undefined) return undefined;
  return Array.isArray(value) ? value.join('\n') : String(value);
};

/**
 * Reads the file that a flag names, or stdin for `-`. Error messages do not include the path, because the user may have
 * passed a secret itself instead of its file's path.
 */
const readFlagFile = (flag: string, path: string): Result<string, string> => {
  try {
    const text = decodeUserFile(readFileSync(path === '-' ? 0 : path));
    if (!text.ok) return problem(`--${flag}: The file ${text.problem}`);
    return text.value.trim() === '' ? problem(`--${flag}: The file is empty`) : text;
  } catch (error) {
    return problem(`--${flag}: Cannot read the file (${(error as NodeJS.ErrnoException).code}). Check its path`);
  }
};

/** A flag overrides the input's environment variable. */
const readFlagOrVariable = (
  { name }: InputDefinition,
  options: ParsedOptions,
  environment: EnvironmentVariables,
): Result<string, string> => {
  const value = stringifyFlagValue(options[toCamelCaseOptionKey(name)]);
  const path = stringifyFlagValue(options[toCamelCaseOptionKey(`${name}-file`)]);
  if (path === undefined) return ok(value ?? environment[toEnvironmentVariableName(name)] ?? '');
  if (value !== undefined) return problem(`--${name} cannot be combined with --${name}-file. Remove one of them`);
  return readFlagFile(`${name}-file`, path);
};

export interface FlagInputs {
  readonly values: Readonly<Record<string, string>>;
  /** The absolute paths of existing files and folders outside the workspace that the flags name. */
  readonly commandLinePaths: readonly string[];
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Paths on the command line are relative to the current directory, but paths in inputs are relative to the workspace.
 */
const toWorkspaceRelativePath = (shellPath: string, workspace: string): string => {
  const path = relative(workspace, resolve(shellPath));
  return path.split(sep)[0] === '..' || isAbsolute(path) ? resolve(shellPath) : path.replaceAll(sep, '/') || '.';
};

const PATH_LIST_INPUTS = ['apply', 'from'];

/**
 * Converts the paths in a flag's value to paths relative to the workspace. Returns null if the input does not take
 * paths. A path that does not exist, such as a glob, stays unchanged, except for the output folder `page`.
 */
const resolveInputPaths = (
  { name, type }: InputDefinition,
  text: string,
  workspace: string,
): readonly string[] | null => {
  // For `--from`, `cluster` is a keyword and `./cluster` is a folder. Both are left as typed, because normalising the
  // path would turn the folder into the keyword.
  if ((type !== 'path' && !PATH_LIST_INPUTS.includes(name)) || (name === 'from' && /^(\.\/)?cluster\/?$/i.test(text)))
    return null;
  return text
    .split('\n')
    .map((path) => (name === 'page' || existsSync(path) ? toWorkspaceRelativePath(path, workspace) : path));
};

const listFlagWarnings = (options: ParsedOptions, environment: EnvironmentVariables): readonly string[] => {
  const knownVariables = FLAG_INPUTS.map(({ name }) => toEnvironmentVariableName(name));
  const exposedSecrets = FLAG_INPUTS.filter(
    (input) => input.secret && hasFileFlag(input) && toCamelCaseOptionKey(input.name) in options,
  );
  return [
    ...exposedSecrets.map(
      ({ name }) =>
        `--${name} is visible in the process list. Use --${name}-file or $${toEnvironmentVariableName(name)}`,
    ),
    ...Object.keys(environment)
      .filter((name) => /^CANARY_ROLLOUT_\w+$/.test(name) && !knownVariables.includes(name))
      .map((name) => `$${name} does not match an input, and is ignored`),
  ];
};

export const readInputsFromFlags = (
  options: ParsedOptions,
  environment: EnvironmentVariables,
  workspace: string,
): FlagInputs => {
  const values: Record<string, string> = {};
  const errors: string[] = [];
  const commandLinePaths: string[] = [];
  for (const input of FLAG_INPUTS) {
    const inputValue = readFlagOrVariable(input, options, environment);
    if (!inputValue.ok) errors.push(inputValue.problem);
    const text = inputValue.ok ? inputValue.value.trim() : '';
    if (text === '') continue;
    const paths = resolveInputPaths(input, text, workspace);
    commandLinePaths.push(...(paths ?? []).filter((path) => isAbsolute(path) && existsSync(path)));
    values[input.name] = paths?.join('\n') ?? text;
  }
  if (options['as'] === undefined && (options['asGroup'] ?? options['asUid']) !== undefined)
    errors.push('--as-group and --as-uid require --as');
  return { values, commandLinePaths, errors, warnings: listFlagWarnings(options, environment) };
};
