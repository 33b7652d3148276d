import { getInput, setSecret } from '@actions/core';

/** By input name, trimmed. An input that is empty or absent is left out. */
export const readInputs = (names: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(names.map((name) => [name, getInput(name)]).filter(([, value]) => value !== ''));

/** The runner masks each value as a whole and line by line (actions/runner 258d6c8, ActionCommandManager.cs). */
export const mask = (secrets: readonly string[]): void => {
  for (const secret of new Set(secrets.map((one) => one.trim()))) if (secret !== '') setSecret(secret);
};
