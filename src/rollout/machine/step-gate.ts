import { knownPart } from '../../analysis/step-traffic.ts';
import { formatCount, formatDuration, formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC, type BasisPoints, type Ms } from '../../util/units.ts';
import { countsCohort, hasMatch } from '../model/cohort.ts';
import type { PlannedStep } from '../model/plan.ts';
import type { Reason } from '../model/reason.ts';
import type { MetricState, Rollout, Wait } from '../model/rollout.ts';
import type { MetricSpec } from '../model/spec.ts';
import { hasDataOfWeight, isSettlingStill, settledAt, unreported } from './lateness.ts';
import { loadUnanalysed } from './phases/load.ts';
import { baselineWaits, silentCanary } from './switch-gate.ts';

// Whether the metrics allow the next step, and what the step waits for.

/** The canary gets copies of requests, and no user waits for what it answers. */
const isMirrored = (step: PlannedStep | undefined): boolean => (step?.mirror ?? 0) > 0;

/** A first step that no user meets by chance: there is no evidence to wait for. */
export const isUnmet = ({ phase, plan, step }: Rollout): boolean =>
  phase === 'progressing' && plan.steps[step]?.weight === 0 && !isMirrored(plan.steps[step]);

/** The metrics that may decide, with their settings. */
const deciding = (rollout: Rollout): readonly (readonly [MetricSpec, MetricState])[] =>
  rollout.plan.judgement.mode === 'dry-run' || (isUnmet(rollout) && !countsCohort(rollout))
    ? []
    : rollout.plan.metrics.flatMap((spec) => {
        const state = rollout.metrics.find(({ name }) => name === spec.name);
        return state === undefined || spec.dryRun ? [] : [[spec, state] as const];
      });

/**
 * A counted metric that has seen nobody on stable where there must have been requests by now, in words: a store takes some
 * scrapes to find new pods, and none of them counted is no sign that they are well.
 */
export const uncountedStable = (rollout: Rollout): string | null => {
  const asked = 1 - rollout.traffic.wanted.canary / ALL_TRAFFIC;
  const uncounted = deciding(rollout).find(
    ([
      { kind, onNoData },
      {
        step: { canary, stable },
      },
    ]) => {
      const due = (canary.requests + stable.requests) * asked;
      return kind !== 'measured' && onNoData !== 'ignore' && stable.requests === 0 && due >= ENOUGH_REQUESTS;
    },
  );
  return uncounted === undefined ? null : `${uncounted[0].name}: no stable requests counted yet`;
};

type BakeWait = Extract<Wait, { metric: string }>;

/** What keeps the weight where it is when the step's time is up. Sampling goes on. */
export const bakeWaits = (rollout: Rollout): readonly BakeWait[] => [
  ...baselineWaits(rollout),
  ...metricWaits(rollout),
];

const metricWaits = (rollout: Rollout): readonly BakeWait[] =>
  deciding(rollout).flatMap(([spec, state]): readonly BakeWait[] => {
    if (countsCohort(rollout)) return [];
    if (state.noDataSince !== null) {
      if (spec.onNoData === 'ignore') return [];
      const why = `${spec.name}: ${state.noDataWhy ?? 'no data'}`;
      return [{ kind: 'no-data', metric: spec.name, since: state.noDataSince, why }];
    }
    const late = state.verdict.kind === 'held' ? null : unreported(rollout, spec, state);
    if (late !== null) return [{ kind: 'evidence', metric: spec.name, why: late }];
    if (state.verdict.kind === 'pass' || state.verdict.kind === 'ignored') return [];
    // Insufficient data may be ignored. A suspicious metric may not.
    const isPending = state.verdict.kind === 'pending';
    if (spec.onNoData === 'ignore' && isPending && intervalOver(rollout) && wasAsked(rollout, state)) return [];
    return [{ kind: 'evidence', metric: spec.name, why: `${spec.name}: ${state.verdict.explanation}` }];
  });

/** It was asked for what this step showed, and there was too little. */
const wasAsked = ({ stage }: Rollout, { sampledAt }: MetricState): boolean =>
  sampledAt !== null && stage.verifiedAt !== null && sampledAt > stage.verifiedAt;

/**
 * Whether a counted metric was last seen before the clock ran out. The end of an interval is analysed like the rest of it,
 * not in the next one.
 */
export const missesEnd = (rollout: Rollout, { sampledAt, noDataSince }: MetricState): boolean =>
  rollout.stage.name === 'bake' &&
  intervalOver(rollout) &&
  noDataSince === null &&
  (sampledAt ?? 0) < rollout.stage.countedUntil;

export const endUnseen = (rollout: Rollout): boolean =>
  deciding(rollout).some(
    ([spec, state]) => (spec.kind !== 'measured' && missesEnd(rollout, state)) || isSettlingStill(rollout, spec, state),
  );

/** The data for this stage that a provider with time buckets still lacks, as text. */
export const unreportedByProvider = (rollout: Rollout): string | null =>
  deciding(rollout).flatMap(([spec, state]) => unreported(rollout, spec, state) ?? [])[0] ?? null;

/** Missing data is asked for again in this time at the latest. */
const QUERY_AGAIN_MS: Ms = 5_000;

/** Every metric was asked for since this stage began, with an answer or without. */
export const polledSince = (rollout: Rollout, now: Ms): boolean =>
  deciding(rollout).every(
    ([, { sampledAt, noDataSince }]) =>
      (sampledAt ?? 0) > rollout.stage.since ||
      (noDataSince !== null && now - rollout.stage.since >= rollout.plan.timings.minWindowMs + QUERY_AGAIN_MS),
  );

/**
 * Whether the canary was ever analysed under traffic: on some requests or, at low traffic, for an interval. An early
 * `promote` skips steps but not the analysis, because at 100% there is no stable traffic to compare with.
 */
export const wasAnalysed = (rollout: Rollout): boolean => {
  const { step, stage, plan } = rollout;
  if (step > plan.steps.findIndex(({ weight }) => weight > 0)) return true;
  if (isUnmet(rollout) || loadUnanalysed(rollout) !== null) return false;
  if (stage.name !== 'bake' || isSuspected(rollout)) return false;
  if (deciding(rollout).some(([spec, state]) => spec.onNoData !== 'ignore' && !hasDataOfWeight(rollout, spec, state)))
    return false;
  const scrapedAt = (stage.verifiedAt ?? stage.since) + plan.timings.counterMs;
  return deciding(rollout).every(
    ([{ kind, onNoData }, { sampledAt, share }]) =>
      onNoData === 'ignore' ||
      (sampledAt !== null &&
        sampledAt > scrapedAt &&
        (kind === 'measured' || share.canary >= ENOUGH_REQUESTS || intervalOver(rollout))),
  );
};

const isHeld = ({ metrics }: Rollout, metric: string): boolean =>
  metrics.some(({ name, verdict }) => name === metric && verdict.kind === 'held');

/** Waits on suspicion alone, which hold whatever would raise the weight next. */
export const suspicions = (rollout: Rollout): readonly BakeWait[] =>
  bakeWaits(rollout).filter(({ kind, metric }) => kind === 'evidence' && isHeld(rollout, metric));

/** A metric that decides holds the weight on suspicion. */
export const isSuspected = (rollout: Rollout): boolean =>
  deciding(rollout).some(([, { verdict, noDataSince }]) => verdict.kind === 'held' && noDataSince === null);

/**
 * Waits that stop the clock. A suspicious metric or insufficient data matters only when the time is up: most suspicions fade
 * before, and a good release is not held by them (bench/judgement).
 */
export const clockStands = (rollout: Rollout): boolean =>
  rollout.paused !== null || bakeWaits(rollout).some(({ kind }) => kind === 'no-data');

/** The verdict against the release, if there is one now: a failed metric, missing data for too long, traffic that does not fit. */
export const badVerdict = (rollout: Rollout, now: Ms): Reason | null => {
  for (const [spec, state] of deciding(rollout)) {
    if (state.verdict.kind === 'failed') {
      const { explanation, cause } = state.verdict;
      const code = cause === 'no-users' ? 'metric-no-data' : 'metric-failed';
      return { code, metric: spec.name, text: `${spec.name}: ${explanation}`, ...(cause && { cause }) };
    }
  }
  if (rollout.phase !== 'progressing' || rollout.stage.name !== 'bake') return null;
  return silentCanary(rollout) ?? missingData(rollout, now) ?? (intervalOver(rollout) ? wrongShare(rollout) : null);
};

const intervalOver = (rollout: Rollout): boolean => {
  const step = rollout.plan.steps[rollout.step];
  return step !== undefined && rollout.stage.heldMs >= step.intervalMs;
};

/** From when a metric could have been analysed: the time is up, and the first query, which the step waits for, was due. */
export const analysableAt = (rollout: Rollout): Ms => {
  const { stage, plan } = rollout;
  return Math.max(stage.countedUntil, (stage.verifiedAt ?? stage.since) + plan.timings.minWindowMs, settledAt(rollout));
};

const missingData = (rollout: Rollout, now: Ms): Reason | null => {
  const { noDataMs } = rollout.plan.timings;
  for (const wait of bakeWaits(rollout)) {
    if (wait.kind === 'no-data') {
      const spec = rollout.plan.metrics.find(({ name }) => name === wait.metric);
      const patience = spec?.onNoData === 'fail' ? rollout.plan.timings.minWindowMs : noDataMs;
      if (now - wait.since >= patience)
        return withCauses(rollout, couldNotAnalyse(wait.metric, wait.why, now - wait.since));
    }
    // The clock ran out and there is still too little to judge by: the same patience, counted from then. A suspicion is no
    // lack of data: it has an end of its own.
    const since = analysableAt(rollout);
    if (wait.kind === 'evidence' && !isHeld(rollout, wait.metric) && intervalOver(rollout) && now - since >= noDataMs) {
      return couldNotAnalyse(wait.metric, wait.why, now - since);
    }
  }
  return null;
};

const couldNotAnalyse = (metric: string, why: string, waited: Ms): Reason => ({
  code: 'metric-no-data',
  metric,
  text: `Canary analysis had no usable data for ${formatDuration(waited)} (${why})`,
});

/** A preset's selectors are known to be right, so a canary without any series has one of few causes. */
const withCauses = (rollout: Rollout, reason: Reason): Reason => {
  const [spec, state] = deciding(rollout).find(([{ name }]) => name === reason.metric) ?? [];
  const isPreset = spec !== undefined && spec.kind !== 'measured' && spec.signals !== undefined;
  if (!isPreset || state === undefined || state.total.canary.requests > 0 || state.step.stable.requests === 0)
    return reason;
  const causes =
    'Either the canary receives no traffic, does not respond or is not scraped, or its metrics were renamed';
  return {
    ...reason,
    text: `${reason.text}. Stable served ${formatCount(state.step.stable.requests)} requests in that time. ${causes}`,
  };
};

// The share of the traffic that was counted, and whether it fits the weight.

/** As many requests show a fault that matters, and as many that were due make their absence mean something. */
const ENOUGH_REQUESTS = 20;

/** The first counted metric is where the share of traffic is seen. */
const countingOf = ({ plan, metrics }: Rollout): MetricState | undefined => {
  const counted = plan.metrics.find(({ kind }) => kind !== 'measured');
  return metrics.find(({ name }) => name === counted?.name);
};

/**
 * Of requests a second: on short steps one arm may have been counted a scrape longer than the other, and would seem to have
 * more of the traffic. null: one of them was not counted yet.
 */
const shareOfCanary = ({ share, shareMs }: MetricState): number | null => {
  // A state that was saved without times.
  if (shareMs === undefined) return share.canary / (share.canary + share.stable);
  if (shareMs.canary === 0 || shareMs.stable === 0) return null;
  const [canary, stable] = [share.canary / shareMs.canary, share.stable / shareMs.stable];
  return canary / (canary + stable);
};

export const observedShare = (
  rollout: Rollout,
): {
  readonly share: BasisPoints;
  readonly canary: number;
  readonly requests: number;
  readonly scrapes: number;
} | null => {
  const state = countingOf(rollout);
  if (state === undefined) return null;
  const requests = state.share.canary + state.share.stable;
  const ofCanary = shareOfCanary(state);
  if (requests === 0 || state.shareScrapes === 0 || ofCanary === null) return null;
  const { canary } = state.share;
  const share = Math.round(ofCanary * ALL_TRAFFIC);
  return { share, canary, requests, scrapes: state.shareScrapes };
};

/**
 * The least share that the counts allow. By requests a second it is too high where one answer spans the time before the canary
 * grew; by plain counts where stable was counted for less long; by both where pods of stable are not in the store.
 */
const leastShare = (rollout: Rollout, state: MetricState): number => {
  const { canary, stable } = state.share;
  const share = Math.min(canary / (canary + stable), shareOfCanary(state) ?? 1);
  return share / (share + (1 - share) / knownPart(rollout, state, 'stable'));
};

/** One client that keeps its connection to the canary: so many requests a second, within these bounds of the share. */
const STICKY_CLIENT = { rps: 2, least: 0.08, most: 0.4 } as const;

const rpsOf = ({ share, shareMs }: MetricState): number =>
  (1000 * (share.canary + share.stable)) / Math.max(1, shareMs?.canary ?? 0, shareMs?.stable ?? 0);

const stickyShare = (state: MetricState): number =>
  Math.min(STICKY_CLIENT.most, Math.max(STICKY_CLIENT.least, STICKY_CLIENT.rps / rpsOf(state)));

/**
 * V3. More than asked, or nothing where at least 20 requests were due, means that the weight is not in force. Less is
 * only reported: traffic may reach stable outside the route. The tolerance is three points or four standard errors, and
 * one and a half scrapes by which the arms' samples can lie apart.
 */
const wrongShare = (rollout: Rollout): Reason | null => {
  const [seen, state] = [observedShare(rollout), countingOf(rollout)];
  const { steps, abilities, target } = rollout.plan;
  if ((steps[rollout.step]?.mirror ?? 0) > 0 || countsCohort(rollout) || state === undefined) return null;
  // Testers whom the canary's pods answer come beside the share.
  if (seen === null || abilities.unit === 'pods' || (target.preview?.own === null && !hasMatch(target))) return null;
  const spec = rollout.plan.metrics.find(({ name }) => name === state.name);
  const isPreset = spec?.kind !== 'measured' && spec?.signals !== undefined;
  // Worker processes that take turns behind a metrics port give no share.
  if (isPreset && state.isPartial === true) return null;
  const asked = rollout.traffic.wanted.canary / ALL_TRAFFIC;
  // With `sticky`, the router draws clients and not requests. There are few if all of them are busy.
  const isSticky = target.sticky !== undefined;
  const draws = isSticky ? Math.min(seen.requests, rpsOf(state) / STICKY_CLIENT.rps) : seen.requests;
  const error = Math.sqrt((asked * (1 - asked)) / draws);
  const least = isPreset || isSticky ? stickyShare(state) : 0.03;
  const tolerance = Math.max(least, 4 * error) + (1.5 * asked * (1 - asked)) / seen.scrapes;
  const unconfirmed = (text: string): Reason => ({ code: 'weight-not-confirmed', metric: null, text });
  if (leastShare(rollout, state) > asked + tolerance) {
    return unconfirmed(
      `The canary weight is ${formatWeight(rollout.traffic.wanted.canary)}, but the canary received ${formatWeight(seen.share)} of ${formatCount(seen.requests)} requests`,
    );
  }
  // A preset has a signal of its own for this, which names the other causes.
  if (!isPreset && seen.canary === 0 && !isSticky && asked * seen.requests >= ENOUGH_REQUESTS) {
    return unconfirmed(
      `The canary weight is ${formatWeight(rollout.traffic.wanted.canary)}, but the canary received none of ${formatCount(seen.requests)} requests`,
    );
  }
  return null;
};
