import { MULTIPLES } from '../../analysis/evidence.ts';
import type { AnalysisSpec } from '../../rollout/model/spec.ts';
import { MODES, ODDS } from '../inputs/inputs.ts';
import { choiceOf, durationOf, type Reading, scalarOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const MIN_REQUESTS_DEFAULT = 20;
const [SMALLEST_MULTIPLE] = MULTIPLES;
const LARGEST_MULTIPLE = 100;

/** Reads the analysis inputs. Invalid values are reported and replaced by defaults. */
export const readAnalysis = (reading: Reading): AnalysisSpec => ({
  odds: choiceOf(reading, 'odds', ODDS, 'balanced'),
  requireEvidence: multipleOf(reading, 'require-evidence'),
  ignoreFirstMs: durationOf(reading, 'ignore-first', 0, 0),
  minRequests: countOf(reading, 'min-requests', MIN_REQUESTS_DEFAULT),
  ...(scalarOf(reading, 'min-requests') !== null && { isPerStep: true }),
  mode: choiceOf(reading, 'mode', MODES, 'decide'),
});

/** `3` or `3x`. What cannot be shown by any evidence would hold every release to its end. */
const multipleOf = (reading: Reading, name: string): number | null => {
  const tree = scalarOf(reading, name);
  if (tree === null) return null;
  const text = tree.text.trim();
  const found = /^(\d{1,6}(?:\.\d{1,6})?)x?$/.exec(text);
  const multiple = Number(found?.[1] ?? Number.NaN);
  if (multiple >= SMALLEST_MULTIPLE && multiple <= LARGEST_MULTIPLE) return multiple;
  const range = `from \`${SMALLEST_MULTIPLE}x\` to \`${LARGEST_MULTIPLE}x\``;
  reading.report(
    tree.place,
    found === null
      ? `Invalid multiple ${quote(text)}. Use a value ${range}. For example, \`3x\` requires evidence that the canary's error rate is below 3 times stable's`
      : `${quote(text)} is out of range. Use a value ${range}`,
  );
  return null;
};

export const countOf = (reading: Reading, name: string, fallback: number): number => {
  const tree = scalarOf(reading, name);
  if (tree === null) return fallback;
  const text = tree.text.trim();
  const count = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (count < 1) reading.report(tree.place, `Expected an integer of at least 1, got ${quote(text)}`);
  return count < 1 ? fallback : count;
};
