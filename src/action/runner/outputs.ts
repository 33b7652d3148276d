import { setOutput } from '@actions/core';
import type { Outputs } from '../../report/result.ts';

/** Writes the step's outputs to GITHUB_OUTPUT, in the order in which they are documented. */
export const writeOutputs = (outputs: Outputs): void => {
  for (const [name, value] of Object.entries(outputs)) setOutput(name, value);
};
