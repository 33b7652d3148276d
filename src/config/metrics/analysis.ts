import { MULTIPLES } from '../../analysis/evidence.ts';
import type { AnalysisSpec } from '../../rollout/model/spec.ts';
import { MODES, ODDS } from '../inputs/inputs.ts';
import { choiceOf, durationOf, type Reading, scalarOf } from '../text/fields.ts';
import { quote } from '../text/words.ts';

const DEFAULT_MIN_REQUESTS = 20;
const [MIN_MULTIPLE] = MULTIPLES;
const MAX_MULTIPLE = 100;

/** Reads the analysis inputs. Invalid values are reported and replaced by defaults. */
export const readAnalysis = (reader: Reading): AnalysisSpec => ({
  odds: choiceOf(reader, 'odds', ODDS, 'balanced'),
  requireEvidence: readMultiplierInput(reader, 'require-evidence'),
  ignoreFirstMs: durationOf(reader, 'ignore-first', 0, 0),
  minRequests: countOf(reader, 'min-requests', DEFAULT_MIN_REQUESTS),
  ...(scalarOf(reader, 'min-requests') !== null && { isPerStep: true }),
  mode: choiceOf(reader, 'mode', MODES, 'decide'),
});

/**
 * Reads a multiplier such as `3` or `3x`. Values below the smallest multiple that the analysis tests are rejected,
 * because they could never be proven and would block every release.
 */
const readMultiplierInput = (reader: Reading, name: string): number | null => {
  const tree = scalarOf(reader, name);
  if (tree === null) return null;
  const text = tree.text.trim();
  const match = /^(\d{1,6}(?:\.\d{1,6})?)x?$/.exec(text);
  const multiple = Number(match?.[1] ?? Number.NaN);
  if (multiple >= MIN_MULTIPLE && multiple <= MAX_MULTIPLE) return multiple;
  const range = `from \`${MIN_MULTIPLE}x\` to \`${MAX_MULTIPLE}x\``;
  reader.report(
    tree.place,
    match === null
      ? `Invalid multiple ${quote(text)}. Use a value ${range}. For example, \`3x\` requires evidence that the canary's error rate is below 3 times stable's`
      : `${quote(text)} is out of range. Use a value ${range}`,
  );
  return null;
};

export const countOf = (reader: Reading, name: string, fallback: number): number => {
  const tree = scalarOf(reader, name);
  if (tree === null) return fallback;
  const text = tree.text.trim();
  const count = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (count < 1) reader.report(tree.place, `Expected an integer of at least 1, got ${quote(text)}`);
  return count < 1 ? fallback : count;
};
