// Reads the action's inputs and masks its secrets at start-up, before @actions/core is loaded. Code that is loaded
// later uses toolkit.ts instead.

import type { EnvironmentVariables } from '../../../base/ports/host.ts';
import type { InvocationInputs } from '../../bootstrap/invocation.ts';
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
  const values: Record<string, string> = {};
  const unknown: string[] = [];
  for (const [key, rawValue] of Object.entries(environment)) {
    const value = rawValue?.trim() ?? '';
    if (!key.startsWith(INPUT_VARIABLE_PREFIX) || key !== key.toUpperCase() || value === '') continue;
    const name = key.slice(INPUT_VARIABLE_PREFIX.length).toLowerCase();
    if (names.includes(name)) values[name] = value;
    else unknown.push(name);
  }
  return { values, unknown };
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
