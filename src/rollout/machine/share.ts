// The share of the traffic that was counted, and whether it fits the weight.

import { knownPart } from '../../analysis/step-traffic.ts';
import { formatWeight } from '../../util/format.ts';
import { ALL_TRAFFIC, type BasisPoints } from '../../util/units.ts';
import { countsCohort, hasMatch } from '../model/cohort.ts';
import type { Reason } from '../model/reason.ts';
import type { MetricState, Rollout } from '../model/rollout.ts';

/** As many requests show a fault that matters, and as many that were due make their absence mean something. */
export const ENOUGH_REQUESTS = 20;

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

const stickyShare = ({ share, shareMs }: MetricState): number => {
  const rps = (1000 * (share.canary + share.stable)) / Math.max(1, shareMs?.canary ?? 0, shareMs?.stable ?? 0);
  return Math.min(STICKY_CLIENT.most, Math.max(STICKY_CLIENT.least, STICKY_CLIENT.rps / rps));
};

/**
 * V3. More than asked, or nothing where at least 20 requests were due, means that the weight is not in force. Less is
 * only reported: traffic may reach stable outside the route. The tolerance is three points or four standard errors, and
 * one and a half scrapes by which the arms' samples can lie apart.
 */
export const wrongShare = (rollout: Rollout): Reason | null => {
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
  const error = Math.sqrt((asked * (1 - asked)) / seen.requests);
  const least = isPreset ? stickyShare(state) : 0.03;
  const tolerance = Math.max(least, 4 * error) + (1.5 * asked * (1 - asked)) / seen.scrapes;
  const unconfirmed = (text: string): Reason => ({ code: 'weight-not-confirmed', metric: null, text });
  if (leastShare(rollout, state) > asked + tolerance) {
    return unconfirmed(
      `${formatWeight(rollout.traffic.wanted.canary)} asked, but ${formatWeight(seen.share)} of ${seen.requests} requests reached the canary`,
    );
  }
  // A preset has a signal of its own for this, which names the other causes.
  if (!isPreset && seen.canary === 0 && asked * seen.requests >= ENOUGH_REQUESTS) {
    return unconfirmed(
      `${formatWeight(rollout.traffic.wanted.canary)} asked, but none of ${seen.requests} requests reached the canary`,
    );
  }
  return null;
};
