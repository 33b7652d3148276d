// The requests of a step from which its observed share of the traffic is computed.
import type { Reading } from '../rollout/model/readings.ts';
import type { MetricState } from '../rollout/model/rollout.ts';
import type { Arm, Ms } from '../util/units.ts';
import { tallyOf } from './counting.ts';
import type { Gap } from './increments.ts';
import { NONE_UNSHARED } from './metric-state.ts';

const NO_TIME: Readonly<Record<Arm, Ms>> = { stable: 0, canary: 0 };

/** For how long the pods of an arm were counted, on average. */
const coveredMs = (shared: readonly Reading[], pods: number): Ms => {
  const spans = new Map<string | null, readonly [from: Ms, to: Ms]>();
  for (const { pod, from, to } of shared) {
    const [first, last] = spans.get(pod) ?? [from, to];
    spans.set(pod, [Math.min(first, from), Math.max(last, to)]);
  }
  return [...spans.values()].reduce((all, [from, to]) => all + to - from, 0) / Math.max(1, pods);
};

/** A share is of requests that were counted on both arms over the same time: what one of them lacks is waited for, or left out. */
export const withShare = (metric: MetricState, gaps: readonly Gap[]): MetricState => {
  const { share, shareScrapes, shareMs, unshared } = metric;
  const { ms = NO_TIME } = unshared;
  if (gaps.includes('lost')) return { ...metric, unshared: NONE_UNSHARED };
  if (gaps.includes('open')) return metric;
  return {
    ...metric,
    share: { stable: share.stable + unshared.stable, canary: share.canary + unshared.canary },
    shareScrapes: shareScrapes + unshared.scrapes,
    shareMs: shareMs && { stable: shareMs.stable + ms.stable, canary: shareMs.canary + ms.canary },
    unshared: NONE_UNSHARED,
  };
};

/** Pods are scraped each in its own moment: what counts is how often one of them was, not how many moments there are. */
export const withShared = (
  { unshared, quietScrapes }: MetricState,
  arm: Arm,
  shared: readonly Reading[],
  pods: number,
  counts: readonly number[],
): Pick<MetricState, 'unshared' | 'quietScrapes'> => {
  const { requests } = tallyOf(shared);
  const { ms = NO_TIME } = unshared;
  const counted = {
    ...unshared,
    [arm]: unshared[arm] + requests,
    ms: { ...ms, [arm]: ms[arm] + coveredMs(shared, pods) },
  };
  if (arm === 'stable' || shared.length === 0) return { unshared: counted, quietScrapes };
  return {
    unshared: { ...counted, scrapes: unshared.scrapes + Math.max(...counts) },
    quietScrapes: requests > 0 ? 0 : quietScrapes + Math.min(...counts),
  };
};
