import type { AnalysisSpec } from '../../base/model/spec.ts';
import { UPPER_BOUND_MULTIPLES } from '../../core/analysis/verdicts.ts';
import { getInputDefinition, type InputName } from '../inputs/inputs.ts';
import {
  type ConfigReader,
  getScalarInput,
  readBooleanInput,
  readChoiceInput,
  readCountInput,
  readDurationInput,
} from '../reader/fields.ts';
import { quoteUserValue } from '../text/words.ts';

const [MIN_MULTIPLE] = UPPER_BOUND_MULTIPLES;
const MAX_MULTIPLE = 100;

/** Reads the analysis inputs. Invalid values are reported and replaced by defaults. */
export const readAnalysisSpec = (reader: ConfigReader): AnalysisSpec => ({
  sensitivity: readChoiceInput(reader, 'odds'),
  requireEvidence: readMultiplierInput(reader, 'require-evidence'),
  ignoreFirstMs: readDurationInput(reader, 'ignore-first'),
  minRequests: readCountInput(reader, 'min-requests') ?? Number(getInputDefinition('min-requests').defaultValue),
  ...(getScalarInput(reader, 'min-requests') !== null && { isMinRequestsPerStep: true }),
  ...(!readBooleanInput(reader, 'trickle') && { skipsTrickle: true }),
  mode: readChoiceInput(reader, 'mode'),
});

/**
 * Reads a limit on the canary's error rate, given as a multiple of stable's, such as `3` or `3x`. Values below the
 * smallest multiple that the analysis tests are rejected, because no release could ever meet them.
 */
const readMultiplierInput = (reader: ConfigReader, name: InputName): number | null => {
  const tree = getScalarInput(reader, name);
  if (tree === null) return null;
  const text = tree.text.trim();
  const match = /^(\d{1,6}(?:\.\d{1,6})?)x?$/.exec(text);
  const multiple = Number(match?.[1] ?? Number.NaN);
  if (multiple >= MIN_MULTIPLE && multiple <= MAX_MULTIPLE) return multiple;
  const range = `from \`${MIN_MULTIPLE}x\` to \`${MAX_MULTIPLE}x\``;
  reader.report(
    tree.place,
    match === null
      ? `Invalid multiple ${quoteUserValue(text)}. Use a value ${range}. For example, \`3x\` requires evidence that the canary's error rate is below 3 times stable's`
      : `${quoteUserValue(text)} is out of range. Use a value ${range}`,
  );
  return null;
};
