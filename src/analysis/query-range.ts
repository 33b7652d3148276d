// A range such as `[5m]` reaches back to what is not analysed: a canary before this one, stable before its update, or an
// incident that the canary was not there for.

import { type Expression, parseQuery } from '../promql/expression.ts';
import { comparesRanges, isAmount, isAverage, isCounted, type Ranged, rangedIn } from '../promql/ranges.ts';
import type { Rollout } from '../rollout/model/rollout.ts';
import type { Cut, Sample } from '../rollout/model/sample.ts';
import { isRelative, type MeasuredSpec } from '../rollout/model/spec.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../util/units.ts';
import { subjectOf } from './metric-state.ts';

const expressionOf = ({ query, store, endpoint }: MeasuredSpec): Expression | null =>
  store === undefined && endpoint === undefined ? parseQuery(query) : null;

/** From when on an arm's series count; null: as far back as the query says. */
const countsSince = (
  rollout: Rollout,
  spec: MeasuredSpec,
  arm: Arm,
  expression: Expression | null,
  ranged: readonly Ranged[],
): Ms | null => {
  if (comparesRanges(expression)) return null;
  if (arm === 'canary') return rollout.startedAt;
  if (subjectOf(rollout) === 'stable') return ranged.every(isCounted) ? rollout.stage.since : null;
  return isRelative(spec) && isAverage(expression, ranged) ? rollout.startedAt : null;
};

/** An arm's query with ranges that end where what is judged began, placeholders and all; null: none reaches further. */
export const cutOf = (rollout: Rollout, spec: MeasuredSpec, arm: Arm, now: Ms): Cut | null => {
  const expression = expressionOf(spec);
  const ranged = rangedIn(expression).filter(({ ms }) => ms > 0);
  const at = countsSince(rollout, spec, arm, expression, ranged);
  if (at === null) return null;
  const seconds = Math.max(1, Math.floor((now - at) / 1_000));
  const longer = ranged.filter(({ ms }) => ms >= (seconds + 1) * 1_000);
  if (longer.length === 0) return null;
  const query = longer.reduceRight(
    (text, { at: [from, to] }) => `${text.slice(0, from)}${seconds}s${text.slice(to)}`,
    spec.query,
  );
  const earlier = longer.map(({ selector, ms }) => `${selector}[${Math.floor(ms / 1_000) - seconds}s]`);
  return { query, at, earlier: [...new Set(earlier)] };
};

/**
 * Whether a rate or an increase is below `min` only because the version has had traffic for a part of the range, or the updated
 * stable only a part of the traffic. `isCut`: the value is that of the cut query.
 */
export const makesUpMin = (rollout: Rollout, spec: MeasuredSpec, value: number, isCut: boolean, now: Ms): boolean => {
  if (spec.min === null || value <= 0 || value >= spec.min) return false;
  const expression = expressionOf(spec);
  const ranged = rangedIn(expression);
  if (ranged.length === 0 || !isAmount(expression)) return false;
  const shortest = Math.min(...ranged.map(({ ms }) => ms));
  if (subjectOf(rollout) === 'canary')
    return ranged.every(({ of }) => of === 'rate') && value >= spec.min * filledByCanary(rollout, shortest, isCut, now);
  const isRate = ranged.every(({ of }) => of === 'irate' || (of === 'rate' && isCut));
  const ofRange = isRate ? 1 : filled(now - rollout.stage.since, shortest);
  const ofTraffic = 1 - rollout.traffic.wanted.canary / ALL_TRAFFIC;
  return value >= spec.min * ofRange * ofTraffic;
};

const filled = (elapsed: Ms, range: Ms): number => (range === 0 ? 1 : Math.min(1, elapsed / range));

/** `rate` divides by the whole range, and sees nothing before the first scrape of a new pod or after the last. */
const filledByCanary = ({ traffic, plan, startedAt }: Rollout, range: Ms, isCut: boolean, now: Ms): number => {
  const elapsed = now - (traffic.firstAt ?? startedAt);
  const scraped = Math.max(elapsed / 2, elapsed - plan.timings.minWindowMs / 2);
  return filled(scraped, isCut ? Math.min(range, now - startedAt) : range);
};

/** The answer to the cut query, where there was something to leave out. */
export const withoutEarlier = (sample: Sample | undefined): Sample | undefined =>
  sample?.kind === 'value' ? (sample.cut ?? sample) : sample;
