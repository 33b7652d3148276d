import { UPPER_BOUND_MULTIPLES } from '../../analysis/evidence.ts';
import type { AnalysisSpec } from '../../model/spec.ts';
import { MODE_CHOICES, ODDS_CHOICES } from '../inputs/inputs.ts';
import { type ConfigReader, getScalarInput, readChoiceInput, readDurationInput } from '../text/fields.ts';
import { quoteUserValue } from '../text/words.ts';

const DEFAULT_MIN_REQUESTS = 20;
const [MIN_MULTIPLE] = UPPER_BOUND_MULTIPLES;
const MAX_MULTIPLE = 100;

/** Reads the analysis inputs. Invalid values are reported and replaced by defaults. */
export const readAnalysisSpec = (reader: ConfigReader): AnalysisSpec => ({
  odds: readChoiceInput(reader, 'odds', ODDS_CHOICES, 'balanced'),
  requireEvidence: readMultiplierInput(reader, 'require-evidence'),
  ignoreFirstMs: readDurationInput(reader, 'ignore-first', 0, 0),
  minRequests: readCountInput(reader, 'min-requests', DEFAULT_MIN_REQUESTS),
  ...(getScalarInput(reader, 'min-requests') !== null && { isPerStep: true }),
  mode: readChoiceInput(reader, 'mode', MODE_CHOICES, 'decide'),
});

/**
 * Reads a multiplier such as `3` or `3x`. Values below the smallest multiple that the analysis tests are rejected,
 * because they could never be proven and would block every release.
 */
const readMultiplierInput = (reader: ConfigReader, name: string): number | null => {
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

export const readCountInput = (reader: ConfigReader, name: string, fallback: number): number => {
  const tree = getScalarInput(reader, name);
  if (tree === null) return fallback;
  const text = tree.text.trim();
  const count = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (count < 1) reader.report(tree.place, `Expected an integer of at least 1, got ${quoteUserValue(text)}`);
  return count < 1 ? fallback : count;
};
