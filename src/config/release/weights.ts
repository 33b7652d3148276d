// Parses and formats traffic weights, as written in `weights`, `steps` and `until`.

import { ALL_TRAFFIC, type BasisPoints, ok, problem, type Result } from '../../base/util/units.ts';
import type { ReportError } from '../text/reporter.ts';
import type { TextPart } from '../text/tree.ts';
import { quoteUserValue } from '../text/words.ts';

const WEIGHT_SYNTAX = /^(\d{1,6})(?:\.(\d+))?\s*%?$/;

/** Formats a weight in basis points as users write it in the inputs, such as `5` or `12.5`. */
export const formatWeightInput = (weight: BasisPoints): string => String(weight / 100);

/**
 * Parses a weight from 0 to 100 with at most one decimal and an optional `%`. Weight 0 is allowed for a step in which
 * only testers reach the canary.
 */
export const parseWeightInput = (text: string): Result<BasisPoints, string> => {
  if (text === '') return problem('A weight is missing between two commas');
  const match = WEIGHT_SYNTAX.exec(text);
  if (/^-\d/.test(text)) return problem(`Weight ${quoteUserValue(text)} must be above 0 and at most 100`);
  if (match === null)
    return problem(`Invalid weight ${quoteUserValue(text)}. Use percentages such as \`5, 10, 20, 50, 80\``);
  const decimals = (match[2] ?? '').replace(/0+$/, '');
  const weight = Math.round(Number.parseFloat(text) * 100);
  if (decimals.length > 1)
    return problem(
      `Weight ${quoteUserValue(text)} has more than one decimal place${suggestPercentageForRatio(weight)}`,
    );
  if (weight > ALL_TRAFFIC) return problem(`Weight ${quoteUserValue(text)} must be above 0 and at most 100`);
  return ok(weight);
};

/** Suggests the percentage for a weight that looks like a ratio, such as `25` for `0.25`. */
const suggestPercentageForRatio = (weight: BasisPoints): string =>
  weight < 100 ? `. Weights are percentages. Did you mean \`${weight}\`?` : '';

/** Returns an error unless the weights strictly increase. A step that lowers or repeats the weight is a mistake. */
export const findWeightOrderProblem = (weights: readonly BasisPoints[]): string | null => {
  const isIncreasing = weights.every((weight, index) => weight > (weights[index - 1] ?? -1));
  if (isIncreasing) return null;
  const weightsText = weights.map(formatWeightInput).join(', ');
  const sorted = [...new Set(weights)].sort((a, b) => a - b);
  return `Weights must increase, but are ${quoteUserValue(weightsText)}. Did you mean ${quoteUserValue(sorted.map(formatWeightInput).join(', '))}?`;
};

/** Parses a list of weights. Reports every error, and returns null if there is any. */
export const readWeightList = (
  parts: readonly TextPart[],
  place: TextPart['place'],
  report: ReportError,
): readonly BasisPoints[] | null => {
  if (parts.length === 0) {
    report(place, 'At least one weight is required, such as `5, 10, 20, 50, 80`');
    return null;
  }
  const weights: BasisPoints[] = [];
  for (const part of parts) {
    const weight = parseWeightInput(part.text);
    if (weight.ok) weights.push(weight.value);
    else report(part.place, weight.problem);
  }
  const orderError = findWeightOrderProblem(weights);
  if (orderError !== null) report(place, orderError);
  return orderError === null && weights.length === parts.length ? weights : null;
};
