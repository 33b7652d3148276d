import type { Rollout } from '../rollout.ts';
import type { Cut, Sample } from '../sample.ts';
import type { MeasuredSpec } from '../spec.ts';
import { placeholdersIn } from '../text/placeholders.ts';
import { promqlDurationMs } from '../text/promql-duration.ts';
import { ALL_TRAFFIC, type Arm, type Ms } from '../units.ts';
import { QUOTED, unquoted } from './asking.ts';
import { subjectOf } from './metric-state.ts';

// A range such as `[5m]` reaches back to what is not judged: a canary before this one, stable before its update, or an
// incident that the canary was not there for.

const OF_A_VERSION = ['pods', 'deployment', 'service', 'arm'];

const SELECTOR = String.raw`[\w:]*\s*\{(?:${QUOTED.source}|[^{}"'\x60#])*\}`;
/** Texts are matched too, so that nothing in them is taken for a selector. */
const RANGED = new RegExp(
  String.raw`${QUOTED.source}|(?<![\w:])(?:(?<of>\w+)\s*\(\s*)?(?<selector>${SELECTOR})\s*\[\s*(?<range>(?:\d+(?:ms|[smhdwy]))+)\s*\]`,
  'dg',
);
/** Subqueries, `offset` and `@` look back by themselves, whatever the range. */
const LOOKS_BACK = /\[[^\]]*:|\boffset\b|@/;

interface Ranged {
  /** The function that it is given to. */
  readonly of: string;
  readonly selector: string;
  readonly ms: Ms;
  /** Where the duration stands in the query. */
  readonly at: readonly [from: number, to: number];
}

/** The selectors of one version that have a range of their own. */
const rangedIn = (query: string): readonly Ranged[] =>
  LOOKS_BACK.test(unquoted(query))
    ? []
    : [...query.matchAll(RANGED)].flatMap(({ groups: { of = '', selector = '', range = '' } = {}, indices }) => {
        const at = indices?.groups?.['range'];
        const isOfVersion = placeholdersIn(selector).some(({ name }) => OF_A_VERSION.includes(name));
        return at !== undefined && isOfVersion ? [{ of, selector, ms: promqlDurationMs(range) ?? 0, at }] : [];
      });

const rangedOf = ({ query, store, endpoint }: MeasuredSpec): readonly Ranged[] =>
  store === undefined && endpoint === undefined ? rangedIn(query) : [];

/** Pods that are ending still show their gauges, but count nothing any more. */
const isCounted = ({ of }: Ranged): boolean => ['rate', 'irate', 'increase'].includes(of);

/** Whether a shorter range gives the same number, but for chance. A peak or a sum would be less, and a good canary look worse. */
const isAverage = (query: string, ranged: readonly Ranged[]): boolean => {
  const isShare = /\/|\bhistogram_quantile\b/.test(unquoted(query));
  return ranged.every(({ of }) => ['rate', 'avg_over_time'].includes(of) || (of === 'increase' && isShare));
};

/** From when on an arm's series count; null: as far back as the query says. */
const countsSince = (rollout: Rollout, spec: MeasuredSpec, arm: Arm, ranged: readonly Ranged[]): Ms | null => {
  if (arm === 'canary') return rollout.startedAt;
  if (subjectOf(rollout) === 'stable') return ranged.every(isCounted) ? rollout.stage.since : null;
  return spec.maxIncrease !== null && isAverage(spec.query, ranged) ? rollout.startedAt : null;
};

/** An arm's query with ranges that end where what is judged began, placeholders and all; null: none reaches further. */
export const cutOf = (rollout: Rollout, spec: MeasuredSpec, arm: Arm, now: Ms): Cut | null => {
  const ranged = rangedOf(spec);
  const at = countsSince(rollout, spec, arm, ranged);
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

/** What grows with the requests that are counted: sums of rates or increases, and their multiples. */
const isAmount = (query: string, ranged: readonly Ranged[]): boolean =>
  ranged.length > 0 && ranged.every(isCounted) && !/[-+/%^]|\bhistogram_\w+\s*\(|\bbool\b/.test(unquoted(query));

/**
 * Whether an amount of the updated stable would reach `min` with all traffic and a whole range: it has had a part of the one,
 * for a part of the other. `isCut`: the value is that of the cut query.
 */
export const makesUpMin = (rollout: Rollout, spec: MeasuredSpec, value: number, isCut: boolean, now: Ms): boolean => {
  // A window is whole however short it is.
  const ranged = rangedOf({ ...spec, query: spec.query.replaceAll(/\{\{\s*window\s*\}\}/g, '1s') });
  if (spec.min === null || subjectOf(rollout) !== 'stable' || !isAmount(spec.query, ranged)) return false;
  const isRate = ranged.every(({ of }) => of === 'irate' || (of === 'rate' && isCut));
  const ofRange = isRate ? 1 : Math.min(1, (now - rollout.stage.since) / Math.min(...ranged.map(({ ms }) => ms)));
  const ofTraffic = 1 - rollout.traffic.wanted.canary / ALL_TRAFFIC;
  return value > 0 && value >= spec.min * ofRange * ofTraffic;
};

/** The answer to the cut query, where there was something to leave out. */
export const withoutEarlier = (sample: Sample | undefined): Sample | undefined =>
  sample?.kind === 'value' ? (sample.cut ?? sample) : sample;
