// Reads and masks inputs in the first bundle, before @actions/core is loaded. The second bundle uses toolkit.ts.
import type { InvocationInputs } from '../../bootstrap/invocation.ts';
import type { EnvironmentVariables } from '../../ports/host.ts';
import { formatWorkflowCommand, type LinePrinter } from './workflow-commands.ts';

const INPUT_VARIABLE_PREFIX = 'INPUT_';

/**
 * The runner passes `fail-on-rollback` as `INPUT_FAIL-ON-ROLLBACK`. The name is in upper case, spaces become `_`, and
 * hyphens stay.
 */
export const readInputsFromEnvironment = (
  environment: EnvironmentVariables,
  names: readonly string[],
): InvocationInputs => {
  const inputEntries = Object.entries(environment).flatMap(([key, value]): readonly (readonly [string, string])[] => {
    if (
      !key.startsWith(INPUT_VARIABLE_PREFIX) ||
      key !== key.toUpperCase() ||
      value === undefined ||
      value.trim() === ''
    )
      return [];
    return [[key.slice(INPUT_VARIABLE_PREFIX.length).toLowerCase(), value.trim()]];
  });
  const knownNames = new Set(names);
  return {
    values: Object.fromEntries(inputEntries.filter(([name]) => knownNames.has(name))),
    unknown: inputEntries.map(([name]) => name).filter((name) => !knownNames.has(name)),
  };
};

/**
 * Makes the runner mask these secrets in all later output. The runner masks line by line, so each line is registered
 * separately.
 */
export const maskSecrets = (secrets: readonly string[], print: LinePrinter): void => {
  const lines = secrets.flatMap((secret) => secret.split(/\r?\n/)).map((line) => line.trim());
  for (const line of new Set(lines)) {
    if (line !== '') print(formatWorkflowCommand('add-mask', line));
  }
};
