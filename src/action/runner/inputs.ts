// For the first bundle, which masks secrets before @actions/core is loaded. The rest uses toolkit.ts.
import type { Inputs } from '../../frontend/invocation.ts';
import type { Environment } from '../../ports/host.ts';
import { command, type Sink } from './workflow-commands.ts';

const PREFIX = 'INPUT_';

/** The runner gives `fail-on-rollback` as `INPUT_FAIL-ON-ROLLBACK`: upper case, spaces become `_`, hyphens stay. */
export const scanInputs = (environment: Environment, names: readonly string[]): Inputs => {
  const given = Object.entries(environment).flatMap(([key, value]): readonly (readonly [string, string])[] => {
    if (!key.startsWith(PREFIX) || key !== key.toUpperCase() || value === undefined || value.trim() === '') return [];
    return [[key.slice(PREFIX.length).toLowerCase(), value.trim()]];
  });
  const known = new Set(names);
  return {
    values: Object.fromEntries(given.filter(([name]) => known.has(name))),
    unknown: given.map(([name]) => name).filter((name) => !known.has(name)),
  };
};

/** Tells the runner to hide these texts from everything that is printed from now on. It masks line by line. */
export const maskSecrets = (secrets: readonly string[], print: Sink): void => {
  const lines = secrets.flatMap((secret) => secret.split(/\r?\n/)).map((line) => line.trim());
  for (const line of new Set(lines)) {
    if (line !== '') print(command('add-mask', line));
  }
};
