import { knownPart } from '../../analysis/step-traffic.ts';
import type { Ms } from '../../util/units.ts';
import type { Rollout } from '../model/rollout.ts';
import { emptyScrapes, readsArrivals } from './arrivals.ts';

/**
 * Whether the canary's path is empty (V4): null when it is, else what is waited for. Seen in a counted metric, two
 * scrapes without a request; where nothing counts, the path is left alone for `drain`, at least the settle time.
 */
export const isDrained = (rollout: Rollout, now: Ms): string | null => {
  if (now >= drainedAt(rollout)) return null;
  if (rollout.plan.abilities.unit === 'pods')
    return rollout.observation?.canary?.ready === 0 ? null : 'the canary pods to terminate';
  const { counterMs, minWindowMs } = rollout.plan.timings;
  const arrived = emptyScrapes(minWindowMs / 4);
  if (readsArrivals(rollout) && rollout.metrics.some(({ quietScrapes }) => quietScrapes >= arrived)) return null;
  const seen = rollout.metrics.find((metric) => isCounted(rollout, metric.name) && metric.sampledAt !== null);
  const isQuiet = seen !== undefined && seen.noDataSince === null && seen.quietScrapes >= emptyScrapes(counterMs);
  // Pods that were started for the next weight have users at once, and are found some scrapes later: their failures count too.
  return isQuiet && knownPart(rollout, seen, 'canary') === 1 ? null : 'the canary to drain';
};

/** When the drain period ends, whether or not metrics confirm it. The updated stable is analysed during that time too. */
export const drainedAt = ({ stage, traffic, plan: { timings } }: Rollout): Ms => {
  const leftAt = traffic.wanted.canary === 0 ? stage.verifiedAt : null;
  return (leftAt ?? stage.since) + Math.max(timings.drainMs, timings.settleMs);
};

/** Whether the drain was seen rather than waited for. */
export const drainWasSeen = (rollout: Rollout, now: Ms): boolean =>
  now < drainedAt(rollout) && isDrained(rollout, now) === null && !leavesPods(rollout);

/** A rollback by pods stopped waiting for them to terminate. */
const leavesPods = ({ phase, plan, observation }: Rollout): boolean =>
  phase === 'rolling-back' && plan.abilities.unit === 'pods' && (observation?.canaryPods ?? 0) > 0;

const isCounted = (rollout: Rollout, name: string): boolean =>
  rollout.plan.metrics.some((spec) => spec.name === name && spec.kind !== 'measured');
