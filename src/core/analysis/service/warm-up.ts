// New pods are slow at first because of empty caches, lazy connections and JIT compilation. This file tracks how far
// they have warmed up.
import type { OpenReading, WarmUp } from '../../../base/model/metric.ts';
import type { ScrapeReading } from '../../../base/model/readings.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { Ms } from '../../../base/util/units.ts';
import { getVersionUnderTest } from '../counting/metric-state.ts';

/** Every pod gets this long to warm up. After that, a severe slowdown can fail the analysis. */
const MIN_WARM_UP_MS: Ms = 30_000;
/** After this time any slowdown can fail the analysis, unless the service is known to need longer. */
const DEFAULT_WARM_UP_MS: Ms = 120_000;
/** The longest warm-up that a measurement can grant. It is below the default time for which a weight may be held. */
const MAX_WARM_UP_MS: Ms = 240_000;
/** A pod may take this multiple of the warm-up that the last promoted release needed. */
const WARM_UP_MARGIN = 2;
/** Each pod also needs this many requests to warm up, however long they take to arrive. */
const WARM_UP_REQUESTS_PER_POD = 20;
/** Limits the size of the saved state. Further pods are treated as if the series did not name them. */
const MAX_TRACKED_PODS = 200;

const classifyWarmUp = (ageMs: Ms, requestsPerPod: number, measuredMs: Ms | undefined): OpenReading['warmUpPhase'] => {
  if (ageMs < MIN_WARM_UP_MS || requestsPerPod < WARM_UP_REQUESTS_PER_POD) return 'cold';
  if (measuredMs === undefined) return ageMs < DEFAULT_WARM_UP_MS ? 'started' : 'warm';
  if (ageMs < Math.min(MAX_WARM_UP_MS, WARM_UP_MARGIN * measuredMs)) return 'started';
  return ageMs < DEFAULT_WARM_UP_MS ? 'overdue' : 'warm';
};

/**
 * Labels each new scrape of the version under test with how far its pod had warmed up. A router's series do not name
 * the pod. The whole version then counts as cold whenever it gets more ready pods.
 */
export const trackPodWarmUp = (
  rollout: Rollout,
  before: WarmUp | undefined,
  readings: readonly ScrapeReading[],
  now: Ms,
): { readonly warmUp: WarmUp; readonly labelled: readonly Omit<OpenReading, 'stepIndex'>[] } => {
  const { target, serviceProfile } = rollout.plan;
  const subject = getVersionUnderTest(rollout);
  const measuredMs = subject === 'canary' ? serviceProfile?.warmUpMs : undefined;
  const podPrefix = `${subject === 'canary' ? target.canaryDeployment : target.deployment}-`;
  const readyPods = Math.max(1, rollout.observation?.[subject]?.ready ?? before?.readyPods ?? 1);
  const hasNewPods = before === undefined || readyPods > before.readyPods;
  const version = hasNewPods ? { since: now, requests: 0 } : { since: before.since, requests: before.requests };
  const byPod = new Map(Object.entries(before?.progressByPod ?? {}));

  const labelled = readings.map((reading): Omit<OpenReading, 'stepIndex'> => {
    const { pod, from, to, requests } = reading;
    const versionWarmth = classifyWarmUp(from - version.since, version.requests / readyPods, measuredMs);
    if (to > version.since) version.requests += requests;
    if (pod === null || !pod.startsWith(podPrefix) || (!byPod.has(pod) && byPod.size >= MAX_TRACKED_PODS))
      return { ...reading, warmUpPhase: versionWarmth };
    // A pod's warm-up begins with its first user, and not with its first scrape.
    const served = byPod.get(pod) ?? { since: from, requests: 0 };
    if (requests > 0) byPod.set(pod, { since: served.since, requests: served.requests + requests });
    return { ...reading, warmUpPhase: classifyWarmUp(from - served.since, served.requests, measuredMs) };
  });
  return { warmUp: { ...version, readyPods, progressByPod: Object.fromEntries(byPod) }, labelled };
};
