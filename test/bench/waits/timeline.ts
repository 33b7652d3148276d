import type { Rollout } from '../../../src/base/model/rollout.ts';
import { findStageDefinition } from '../../../src/core/rollout/machine/stage.ts';
import { plantDefect } from '../../explore/plant.ts';

/** The rollout's state after one iteration of the reconcile loop. */
export interface ReconcileSnapshot {
  readonly at: number;
  readonly rollout: Rollout;
}

export interface StageTiming {
  readonly stage: string;
  readonly at: number;
  readonly ms: number;
  /** The milliseconds spent waiting, by reason. */
  readonly waits: ReadonlyMap<string, number>;
}

const HOOK_NAME = 'canary-rollout.turn';
type GlobalWithHook = Record<symbol, ((rollout: Rollout) => void) | undefined>;

/** Creates a copy of the sources whose reconcile loop calls a hook on every iteration. */
export const injectReconcileHook = (): ReturnType<typeof plantDefect> =>
  plantDefect({
    name: 'turns',
    file: 'src/core/rollout/reconciler/reconcile.ts',
    find: '      yield rollout;',
    put: `      (globalThis as Record<symbol, any>)[Symbol.for('${HOOK_NAME}')](rollout);\n      yield rollout;`,
  });

export const recordReconcileSnapshots = (): readonly ReconcileSnapshot[] => {
  const snapshots: ReconcileSnapshot[] = [];
  (globalThis as GlobalWithHook)[Symbol.for(HOOK_NAME)] = (rollout) => void snapshots.push({ at: Date.now(), rollout });
  return snapshots;
};

const formatStageName = ({ phase, stage, step }: Rollout): string =>
  `${phase}/${stage.name}${phase === 'progressing' ? ` ${step + 1}` : ''}`;

/** Describes what the stage is waiting for, without pod names and counts, so that equal waits can be grouped. */
const describeWaitReason = ({ at, rollout }: ReconcileSnapshot): string =>
  (findStageDefinition(rollout)?.waitingFor(rollout, at) ?? 'nothing')
    .replace(/: pod .*/, '')
    .replaceAll(/\b\d+ /g, '');

/** Sums a release's time by stage. Each snapshot lasts until the next one. */
export const buildStageTimeline = (
  snapshots: readonly ReconcileSnapshot[],
  startedAt: number,
  endedAt: number,
): readonly StageTiming[] => {
  const rolloutStartedAt = snapshots[0]?.at ?? endedAt;
  const timings: StageTiming[] = [
    { stage: 'before the rollout', at: startedAt, ms: rolloutStartedAt - startedAt, waits: new Map() },
  ];
  for (const [index, snapshot] of snapshots.entries()) {
    const [stage, waitReason] = [formatStageName(snapshot.rollout), describeWaitReason(snapshot)];
    const ms = (snapshots[index + 1]?.at ?? endedAt) - snapshot.at;
    const last = timings.at(-1);
    const isSameStage = last !== undefined && last.stage === stage;
    const timing = isSameStage ? last : { stage, at: snapshot.at, ms: 0, waits: new Map<string, number>() };
    const waits = new Map(timing.waits).set(waitReason, (timing.waits.get(waitReason) ?? 0) + ms);
    timings.splice(isSameStage ? -1 : timings.length, 1, { ...timing, ms: timing.ms + ms, waits });
  }
  return timings;
};
