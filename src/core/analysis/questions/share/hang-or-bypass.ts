// A canary can have fewer responses than its weight should yield for two reasons. A request that hangs is nobody's, so
// it is missing from the service's total. A request that bypasses the route is stable's. Each score here is a
// log-likelihood ratio. A score of hangs against a bypass is positive for hangs, and negative for a bypass.

import type { Doubt } from '../../../../base/model/recheck.ts';
import { sumBy } from '../../../../base/util/sums.ts';
import type { Ms } from '../../../../base/util/units.ts';
import { UNANSWERED } from '../../counting/service-counts.ts';
import { countDueResponses, type ServiceRate, type ShareWindow } from './share-counts.ts';

/** Returns the canary's share of the responses, if it gets or answers only `part` of what its weight should send. */
type ShareModel = (weight: number, part: number) => number;

const withHangs: ShareModel = (weight, answered) => (weight * answered) / (weight * answered + 1 - weight);
const withBypass: ShareModel = (weight, routed) => weight * routed;

const PERCENTS = Array.from({ length: 100 }, (_, index) => (index + 1) / 100);

/** Returns the binomial log-likelihood of the responses' split between the versions, at the best of these parts. */
const fitModel = (windows: readonly ShareWindow[], model: ShareModel, parts: readonly number[]): number => {
  const computeLogLikelihood = (part: number): number =>
    sumBy(windows, ({ weight, canary, stable }) => {
      const share = model(weight, part);
      return canary * Math.log(share) + stable * Math.log(1 - share);
    });
  return Math.max(...parts.map(computeLogLikelihood));
};

/** Scores that the canary has less than `minPart` of its responses, by a generalised likelihood ratio test. */
export const scoreShortfall = (windows: readonly ShareWindow[], minPart: number): number => {
  const healthyParts = PERCENTS.filter((part) => part >= minPart);
  return fitModel(windows, withHangs, PERCENTS) - fitModel(windows, withHangs, healthyParts);
};

/**
 * Scores hangs against a bypass by how the canary's share rises with its weight, whatever the request rate does. At a
 * high weight, the two give the canary very different shares of the responses.
 */
export const scoreHangsByShare = (windows: readonly ShareWindow[]): number =>
  fitModel(windows, withHangs, PERCENTS) - fitModel(windows, withBypass, PERCENTS);

/** The responses of both versions in a period, and the requests that they would be if the canary's shortfall hangs. */
export interface ServiceTotal {
  readonly durationMs: Ms;
  readonly responses: number;
  readonly requests: number;
}

/**
 * Returns a window's total. At a weight of 50%, 100 responses of stable and 60 of the canary are 160 responses to 200
 * requests. Each response of the canary stands for at most `hangsPerResponse` requests that hang.
 */
export const toServiceTotal = (window: ShareWindow, hangsPerResponse = Infinity): ServiceTotal => {
  const { ms, canary, stable } = window;
  const missing = Math.max(0, countDueResponses(window) - canary);
  // A canary without any response may hang too, so it gets the limit for one.
  const maxHangs = hangsPerResponse * Math.max(1, canary);
  return { durationMs: ms, responses: canary + stable, requests: canary + stable + Math.min(missing, maxHangs) };
};

/** At weight 0, the responses per millisecond return to the rate of requests if the canary is the cause. */
export const toHangDoubt = ({ responses, requests, durationMs }: ServiceTotal): Doubt => ({
  ...UNANSWERED,
  degradedLevel: responses / durationMs,
  healthyLevel: requests / durationMs,
});

/**
 * Scores hangs against a bypass by the service's totals. With a bypass, the rate of responses is constant. With hangs,
 * the rate of requests is, and each period answers only a share of them. This is the Poisson likelihood ratio of the
 * two, each at its best-fitting rate, at which the rates cancel out. A drifting rate (`dispersion`) weakens it.
 */
export const scoreHangsByTotals = (totals: readonly ServiceTotal[], withoutCanary: ServiceRate | null): number => {
  const before = withoutCanary === null ? [] : [{ ...withoutCanary, responses: withoutCanary.requests }];
  const periods = [...before, ...totals].filter(({ responses }) => responses > 0);
  const getAnsweredShare = ({ responses, requests }: ServiceTotal): number => responses / requests;

  const totalMs = sumBy(periods, ({ durationMs }) => durationMs);
  const meanAnsweredShare = sumBy(periods, (period) => period.durationMs * getAnsweredShare(period)) / totalMs;
  const logOdds = sumBy(periods, (period) => period.responses * Math.log(getAnsweredShare(period) / meanAnsweredShare));
  return logOdds / (withoutCanary?.dispersion ?? 1);
};
