import { quote } from './words.ts';

const PERCENTAGE = /^(\d{1,6}(?:\.\d{1,9})?)\s*%$/;
const DIGITS = 12;

const rounded = (value: number): number => Number(value.toPrecision(DIGITS));

/** `2.5%` is 0.025; null: not a percentage. */
export const parsePercentage = (text: string): number | null => {
  const found = PERCENTAGE.exec(text);
  return found === null ? null : rounded(Number(found[1]) / 100);
};

/** 0.0144 is `1.44%`. */
export const formatPercentage = (ratio: number): string => `${Number((ratio * 100).toPrecision(4))}%`;

/** A number that was probably meant as a percentage: `0.2` and `20` as `20%`. */
const asPercentage = (given: string): string => {
  const bare = Number(given);
  return `${bare > 0 && bare < 1 ? Number((bare * 100).toPrecision(6)) : bare}%`;
};

/** Without the sign it could be a share or a factor. */
export const increaseProblem = (given: string): string => {
  const intended = given !== '' && Number(given) >= 0 ? `. Did you mean \`${asPercentage(given)}\`?` : '';
  return `Invalid increase ${quote(given)}. Use a percentage such as \`20%\`${intended}`;
};

export const decreaseProblem = (given: string): string => {
  const intended = Number(given) > 0 && Number(given) < 100 ? `. Did you mean \`${asPercentage(given)}\`?` : '';
  return `Invalid decrease ${quote(given)}. Use a percentage below 100%, such as \`10%\`${intended}`;
};

/** A share of requests, strictly between 0 and 1. */
export const isRatio = (value: number): boolean => value > 0 && value < 1;

export const ratioProblem = (given: string): string => {
  const bare = Number(given);
  const intended = given !== '' && bare >= 1 && bare < 100 ? `. Did you mean \`${given}%\`?` : '';
  return `Invalid ratio ${quote(given)}. Use a value above 0 and below 1, such as \`0.02\` or \`2%\`${intended}`;
};

/** The share of requests that must succeed. */
export const objectiveProblem = (given: string): string => {
  if (PERCENTAGE.test(given)) return `SLO ${quote(given)} must be above \`0%\` and below \`100%\``;
  const bare = Number(given);
  const intended = given !== '' && bare > 0 && bare < 100 ? `. Did you mean \`${asPercentage(given)}\`?` : '';
  return `Invalid SLO ${quote(given)}. Use a percentage such as \`99.9%\`${intended}`;
};

/** The failure ratio at which an error budget is used up `burnRate` times as fast as the objective allows. */
export const ceilingOf = (objective: number, burnRate: number): number => rounded(burnRate * (1 - objective));

/** The burn rate that would make every failure a ceiling of 1. */
export const burnRateLimit = (objective: number): number => Number((1 / (1 - objective)).toPrecision(3));
