import { setOutput } from '@actions/core';
import type { ActionOutputs } from '../../../report/result.ts';

/** Writes the step's outputs to GITHUB_OUTPUT, in the order in which they are documented. */
export const writeOutputs = (outputs: ActionOutputs): void => {
  for (const [name, value] of Object.entries(outputs)) setOutput(name, value);
};
