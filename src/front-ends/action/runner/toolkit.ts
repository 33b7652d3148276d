import { getInput, setSecret } from '@actions/core';

/** Returns the trimmed value of each action input, by name. Empty and missing inputs are omitted. */
export const readActionInputs = (names: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(names.map((name) => [name, getInput(name)]).filter(([, value]) => value !== ''));

/**
 * The runner masks each value as a whole and line by line (source: actions/runner 258d6c8, ActionCommandManager.cs).
 */
export const registerSecrets = (secrets: readonly string[]): void => {
  for (const secret of new Set(secrets.map((secretText) => secretText.trim()))) if (secret !== '') setSecret(secret);
};
