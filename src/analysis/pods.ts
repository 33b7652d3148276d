import type { PlannedAnalysis } from '../rollout/model/plan.ts';
import type { PodHealth } from '../rollout/model/pod-health.ts';
import type { PodsState, Troubles, Watched } from '../rollout/model/pods-state.ts';
import { formatCount } from '../util/format.ts';
import type { Arm, Ms } from '../util/units.ts';
import { addTick, type EvidenceSettings, NO_EVIDENCE, oddsOf } from './evidence.ts';
import { TOLERANCE } from './overdispersion-estimate.ts';
import { formatOdds } from './verdict-text.ts';

const SETTINGS: EvidenceSettings = { steps: 1, tolerance: TOLERANCE, phi: 1, ceiling: null, floor: null };
/** Only the parts of the arms matter, and that no arm has more failures than requests. */
const EXPOSURE = 1e6;
/** So many restarts of one pod are a crash loop. With most of the traffic the canary could have a dozen before evidence says so. */
const LOOP = 3;

const NO_TROUBLES: Troubles = { pods: [], restarts: 0, unready: 0, end: '' };

export const NO_PODS: PodsState = {
  at: 0,
  isDue: false,
  stable: NO_TROUBLES,
  canary: NO_TROUBLES,
  evidence: NO_EVIDENCE,
};

const countOf = ({ restarts, unready }: Troubles): number => restarts + unready;

/** A pod counts from when it was first seen ready: many restart while they wait for a sidecar or a database. */
const withObservation = (before: Troubles, seen: readonly PodHealth[]): Troubles => {
  const known = new Map(before.pods.map((pod) => [pod.name, pod]));
  const pods: Watched[] = [];
  let { restarts, unready, end } = before;
  for (const { ends, ...pod } of seen) {
    const last = known.get(pod.name);
    if (last === undefined) {
      if (pod.isReady) pods.push({ ...pod, restarted: 0, isDown: false });
      continue;
    }
    // Containers that end together are one event.
    const rises = pod.restarts.map((count, index) => count - (last.restarts[index] ?? count));
    const more = Math.max(0, ...rises);
    const fell = more === 0 && last.isReady && (!pod.isReady || pod.changed !== last.changed);
    // A crash shows as a pod that is not ready first, and as a restart later.
    unready += Number(fell) - Number(more > 0 && last.isDown);
    restarts += more;
    if (more > 0) end = ends[rises.indexOf(more)] ?? '';
    pods.push({
      ...pod,
      restarted: last.restarted + more,
      isDown: !pod.isReady && more === 0 && (fell || last.isDown),
    });
  }
  return { pods, restarts, unready, end };
};

/**
 * Folds one look at both arms' pods. Some troubles come by the pod and some by the request, so the canary is allowed the
 * larger of its two parts; `share` is that of the traffic, 0 to 1.
 */
export const foldPods = (
  state: PodsState,
  seen: Readonly<Record<Arm, readonly PodHealth[]>>,
  share: number,
  at: Ms,
): PodsState => {
  const [stable, canary] = [withObservation(state.stable, seen.stable), withObservation(state.canary, seen.canary)];
  const [mine, theirs] = [state.canary.pods.length, state.stable.pods.length];
  const part = Math.max(share, mine / Math.max(1, mine + theirs));
  const subject = { requests: part * EXPOSURE, failures: countOf(canary) - countOf(state.canary) };
  const reference = { requests: (1 - part) * EXPOSURE, failures: countOf(stable) - countOf(state.stable) };
  const isNews = subject.failures + reference.failures > 0;
  const evidence = isNews
    ? addTick(state.evidence, { step: 0, subject, reference, frozen: null }, SETTINGS)
    : state.evidence;
  return { at, isDue: false, stable, canary, evidence };
};

const times = (count: number): string => (count === 1 ? 'once' : `${formatCount(count)} times`);

const troublesText = ({ restarts, unready, end }: Troubles): string =>
  [
    ...(restarts === 0 ? [] : [`restarted ${times(restarts)}${end === '' ? '' : ` (last: ${end})`}`]),
    ...(unready === 0 ? [] : [`became unready ${times(unready)}`]),
  ].join(' and ') || 'stayed up';

/** `canary pods restarted 3 times (last: OOMKilled), stable pods stayed up`; null: nothing happened to the canary's. */
export const podsText = ({ canary, stable }: PodsState): string | null =>
  countOf(canary) === 0 ? null : `canary pods ${troublesText(canary)}, stable pods ${troublesText(stable)}`;

/** Why the canary's pods speak against it; null while they do not. */
export const podsVerdict = (
  state: PodsState,
  { rollbackOdds, minFailures }: Pick<PlannedAnalysis, 'rollbackOdds' | 'minFailures'>,
): string | null => {
  if (countOf(state.canary) < minFailures) return null;
  const looping =
    state.stable.restarts === 0 ? state.canary.pods.find(({ restarted }) => restarted >= LOOP) : undefined;
  if (looping !== undefined) return `${podsText(state)}. Pod ${looping.name} is in a crash loop`;
  const odds = oddsOf(state.evidence, SETTINGS);
  return odds < rollbackOdds
    ? null
    : `${podsText(state)}. Evidence score ${formatOdds(odds)}; rollback threshold ${rollbackOdds}`;
};
