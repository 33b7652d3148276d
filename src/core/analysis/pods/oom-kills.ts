// A container that is OOM-killed in the canary and not in stable fails the rollout at once. Other restarts often have
// an outside cause, and must first be compared statistically.

import type { PodHealth } from '../../../base/model/pod-health.ts';
import { MAX_OOM_KILLED_CONTAINERS, type OomKill, type PodsState } from '../../../base/model/pods-state.ts';
import type { Ms, VersionRole } from '../../../base/util/units.ts';

/**
 * An OOM kill in stable excuses the canary for this long. The window is much longer than a rollout, so that an app
 * which runs out of memory every few hours is not rolled back when the next kill happens to hit the canary.
 */
const STABLE_OOM_WINDOW_MS: Ms = 24 * 3_600_000;

/** The times that tell this rollout's OOM kills from those of an earlier release. */
export interface OomKillPeriod {
  readonly startedAt: Ms;
  /**
   * When the first step began, or null before that. An existing canary Deployment can have pods of an earlier release
   * until then.
   */
  readonly firstStepAt: Ms | null;
}

/** Kubernetes timestamps have whole seconds. */
const truncateToSecond = (at: Ms): Ms => Math.floor(at / 1000) * 1000;

const keepFirstKillPerContainer = (kills: readonly OomKill[]): OomKill[] =>
  kills
    .filter(({ container }, index) => kills.findIndex((kill) => kill.container === container) === index)
    .slice(0, MAX_OOM_KILLED_CONTAINERS);

/**
 * Adds the OOM kills that a poll shows. They are saved, because a pod's status keeps only its last termination. A
 * canary pod that is older than the rollout may run an earlier release, so only its kills since the first step count.
 */
export const recordOomKills = (
  state: PodsState,
  podsByVersion: Readonly<Record<VersionRole, readonly PodHealth[]>>,
  { startedAt, firstStepAt }: OomKillPeriod,
): PodsState => {
  const stable = [...(state.oomKills?.stable ?? [])];
  for (const { oomKills } of podsByVersion.stable)
    stable.push(...oomKills.filter(({ at }) => at >= startedAt - STABLE_OOM_WINDOW_MS));
  const canary = [...(state.oomKills?.canary ?? [])];
  for (const { oomKills, createdAt } of podsByVersion.canary) {
    const isPodOfThisRollout = createdAt >= truncateToSecond(startedAt);
    if (isPodOfThisRollout) canary.push(...oomKills);
    else if (firstStepAt !== null) canary.push(...oomKills.filter(({ at }) => at >= truncateToSecond(firstStepAt)));
  }
  if (stable.length + canary.length === 0) return state;
  return {
    ...state,
    oomKills: { stable: keepFirstKillPerContainer(stable), canary: keepFirstKillPerContainer(canary) },
  };
};

/**
 * Returns an OOM kill of a canary container that had none in stable, or null. Containers are compared by name, so a
 * sidecar that always runs out of memory neither blames nor excuses the app.
 */
export const findCanaryOnlyOomKill = ({ oomKills }: PodsState): OomKill | null =>
  oomKills?.canary.find(({ container }) => !oomKills.stable.some((kill) => kill.container === container)) ?? null;

export const describeOomKill = ({ pod, container, memoryLimit }: OomKill): string => {
  const limitText = memoryLimit === null ? 'no memory limit' : `memory limit ${memoryLimit}`;
  return `container ${container} of canary pod ${pod} was OOMKilled (${limitText}). Stable's pods show no OOM kill of that container in the last 24 hours`;
};
