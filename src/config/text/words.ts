import { findClosestName } from '../../base/util/name-suggestions.ts';

export { findClosestName };

const MAX_QUOTED_LENGTH = 80;
const CONTROL_CHARACTERS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

/**
 * Formats a user's value for a message: on one line, truncated and in backticks. Each report format escapes the result
 * itself.
 */
export const quoteUserValue = (text: string): string => {
  const line = text.trim().replace(CONTROL_CHARACTERS, ' ');
  return `\`${line.length > MAX_QUOTED_LENGTH ? `${line.slice(0, MAX_QUOTED_LENGTH)}…` : line}\``;
};

/**
 * Converts an environment variable's name to the workflow expression that reads it, such as `env.TAG`. `GITHUB_*` and
 * `RUNNER_*` variables are empty in the `env` context, so `GITHUB_SHA` becomes `github.sha` and `RUNNER_OS` becomes
 * `runner.os`.
 */
const toWorkflowExpression = (name: string): string =>
  /^(?:GITHUB|RUNNER)_/.test(name) ? name.toLowerCase().replace('_', '.') : `env.${name}`;

/**
 * Matches variables in the syntax of Azure Pipelines, make, PowerShell and cmd. A lowercase `$(name)` is a shell
 * command and does not match: https://github.com/microsoft/azure-pipelines-tasks/pull/10643
 */
const NON_POSIX_VARIABLE = /\$\(([A-Z][\w.]*|[a-z]+[A-Z]\w*)\)|\$env:(\w+)|%([A-Z_]{3,})%/;

const translateNonPosixVariable = (name: string): string => {
  if (/^Build\.Build(?:Id|Number)$/i.test(name)) return 'github.run_number';
  return /^Build\.SourceVersion$/i.test(name) ? 'github.sha' : toWorkflowExpression(name.replaceAll('.', '_'));
};

/** Describes an unexpanded variable or expression in the text. Returns null if there is none. */
export const describeUnexpandedVariable = (text: string): string | null => {
  if (text.includes('${{'))
    return 'GitHub does not evaluate expressions in the config file. Set this value as an input or flag';
  if (/\{\{.*\}\}/.test(text))
    return `\`{{ … }}\` is not evaluated. Workflow expressions start with \`$\`, as in \`\${{ … }}\``;
  const [variable, ...names] = NON_POSIX_VARIABLE.exec(text) ?? [];
  if (variable !== undefined)
    return `${quoteUserValue(variable)} is not expanded here. In a workflow, use \`\${{ ${translateNonPosixVariable(names.join(''))} }}\``;
  if (text.includes('$('))
    return 'Inputs do not go through a shell, so `$(…)` is not run. Run it beforehand, and pass its output';
  const name = /\$\{?([A-Za-z_]\w*)/.exec(text)?.[1];
  return name === undefined
    ? null
    : `The shell variable \`$${name}\` is not expanded here. In a workflow, use \`\${{ ${toWorkflowExpression(name)} }}\``;
};

/** Formats names as a comma-separated list, each in backticks. */
export const formatBacktickList = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/**
 * Returns a sentence to append to an error message. It suggests the closest valid name, or lists all valid names if
 * none is close.
 */
export const suggestClosestName = (name: string, validNames: readonly string[]): string => {
  const closestName = findClosestName(name, validNames);
  return closestName === null
    ? `. Valid values: ${formatBacktickList(validNames)}`
    : `. Did you mean \`${closestName}\`?`;
};

/** Like `suggestClosestName`, but for the names of inputs, which are too many to list. */
export const suggestInputName = (name: string, validNames: readonly string[]): string => {
  if (/^dry[-_]?run$/i.test(name)) return '. Use the `plan` command to run all checks without changing anything';
  const nameWithoutUrl = name.replace(/[-_]url$/i, '');
  if (validNames.includes(nameWithoutUrl)) return suggestClosestName(nameWithoutUrl, validNames);
  return findClosestName(name, validNames) === null
    ? ". Use a name from docs/reference/inputs.md, or convert another tool's configuration with the `migrate` command"
    : suggestClosestName(name, validNames);
};

/** Appends a key or index to a key path. For example, `metrics[1]` and `max` give `metrics[1].max`. */
export const appendKeyPath = (path: string, key: string | number): string => {
  if (typeof key === 'number') return `${path}[${key}]`;
  const name = key.replace(CONTROL_CHARACTERS, ' ').slice(0, MAX_QUOTED_LENGTH);
  return path === '' ? name : `${path}.${name}`;
};
