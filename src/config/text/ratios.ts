import { quoteUserValue } from './words.ts';

const PERCENTAGE = /^(\d{1,6}(?:\.\d{1,9})?)\s*%$/;
const SIGNIFICANT_DIGITS = 12;

const roundFloatError = (value: number): number => Number(value.toPrecision(SIGNIFICANT_DIGITS));

/** Parses a percentage as a ratio, so `2.5%` becomes 0.025. Returns null if the text is not a percentage. */
export const parsePercentage = (text: string): number | null => {
  const match = PERCENTAGE.exec(text);
  return match === null ? null : roundFloatError(Number(match[1]) / 100);
};

/** Formats a ratio as a percentage, so 0.0144 becomes `1.44%`. */
export const formatPercentage = (ratio: number): string => `${Number((ratio * 100).toPrecision(4))}%`;

/** Guesses the percentage that a bare number was meant to be. Both `0.2` and `20` become `20%`. */
const guessIntendedPercentage = (text: string): string => {
  const number = Number(text);
  return `${number > 0 && number < 1 ? Number((number * 100).toPrecision(6)) : number}%`;
};

/**
 * Builds the error for an invalid `max-increase`. The value needs a `%` sign, because a bare number could be either a
 * fraction or a factor.
 */
export const describeInvalidMaxIncrease = (text: string): string => {
  const suggestion = text !== '' && Number(text) >= 0 ? `. Did you mean \`${guessIntendedPercentage(text)}\`?` : '';
  return `Invalid increase ${quoteUserValue(text)}. Use a percentage such as \`20%\`${suggestion}`;
};

export const describeInvalidMaxDecrease = (text: string): string => {
  const suggestion =
    Number(text) > 0 && Number(text) < 100 ? `. Did you mean \`${guessIntendedPercentage(text)}\`?` : '';
  return `Invalid decrease ${quoteUserValue(text)}. Use a percentage below 100%, such as \`10%\`${suggestion}`;
};

/** Returns true if the value is a valid fraction of requests, strictly between 0 and 1. */
export const isRatio = (value: number): boolean => value > 0 && value < 1;

export const describeInvalidRatio = (text: string): string => {
  const number = Number(text);
  const suggestion = text !== '' && number >= 1 && number < 100 ? `. Did you mean \`${text}%\`?` : '';
  return `Invalid ratio ${quoteUserValue(text)}. Use a value above 0 and below 1, such as \`0.02\` or \`2%\`${suggestion}`;
};

/** Builds the error for an invalid SLO, which is the percentage of requests that must succeed. */
export const describeInvalidSlo = (text: string): string => {
  if (PERCENTAGE.test(text)) return `SLO ${quoteUserValue(text)} must be above \`0%\` and below \`100%\``;
  const number = Number(text);
  const suggestion =
    text !== '' && number > 0 && number < 100 ? `. Did you mean \`${guessIntendedPercentage(text)}\`?` : '';
  return `Invalid SLO ${quoteUserValue(text)}. Use a percentage such as \`99.9%\`${suggestion}`;
};

/** Returns the error rate at which the error budget is used up `burnRate` times as fast as the SLO allows. */
export const computeSloErrorRateCeiling = (objective: number, burnRate: number): number =>
  roundFloatError(burnRate * (1 - objective));

/** Returns the burn rate at which the error rate ceiling for this SLO would reach 100%. */
export const computeMaxBurnRate = (objective: number): number => Number((1 / (1 - objective)).toPrecision(3));
