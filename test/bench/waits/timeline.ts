import type { Rollout } from '../../../src/model/rollout.ts';
import { findStageDefinition } from '../../../src/rollout/machine/stage.ts';
import { plant } from '../../explore/plant.ts';

/** A rollout as it was after an event. */
export interface Turn {
  readonly at: number;
  readonly rollout: Rollout;
}

export interface Spent {
  readonly stage: string;
  readonly at: number;
  readonly ms: number;
  /** What was waited for, and how long. */
  readonly waits: ReadonlyMap<string, number>;
}

const HOOK = 'canary-rollout.turn';
type Hooked = Record<symbol, ((rollout: Rollout) => void) | undefined>;

/** The sources, with a place in the loop that tells each turn. */
export const plantHook = (): ReturnType<typeof plant> =>
  plant({
    name: 'turns',
    file: 'src/rollout/reconciler/reconcile.ts',
    find: '      yield rollout;',
    put: `      (globalThis as Record<symbol, any>)[Symbol.for('${HOOK}')](rollout);\n      yield rollout;`,
  });

export const recordTurns = (): readonly Turn[] => {
  const turns: Turn[] = [];
  (globalThis as Hooked)[Symbol.for(HOOK)] = (rollout) => void turns.push({ at: Date.now(), rollout });
  return turns;
};

const nameOf = ({ phase, stage, step }: Rollout): string =>
  `${phase}/${stage.name}${phase === 'progressing' ? ` ${step + 1}` : ''}`;

/** Without what differs from pod to pod. */
const waitOf = ({ at, rollout }: Turn): string =>
  (findStageDefinition(rollout)?.waitingFor(rollout, at) ?? 'nothing')
    .replace(/: pod .*/, '')
    .replaceAll(/\b\d+ /g, '');

/** Where a release spent its time: a turn lasts until the next. */
export const timelineOf = (turns: readonly Turn[], startedAt: number, endedAt: number): readonly Spent[] => {
  const begun = turns[0]?.at ?? endedAt;
  const spent: Spent[] = [{ stage: 'before the rollout', at: startedAt, ms: begun - startedAt, waits: new Map() }];
  for (const [index, turn] of turns.entries()) {
    const [stage, why] = [nameOf(turn.rollout), waitOf(turn)];
    const ms = (turns[index + 1]?.at ?? endedAt) - turn.at;
    const last = spent.at(-1);
    const isSame = last !== undefined && last.stage === stage;
    const before = isSame ? last : { stage, at: turn.at, ms: 0, waits: new Map<string, number>() };
    const waits = new Map(before.waits).set(why, (before.waits.get(why) ?? 0) + ms);
    spent.splice(isSame ? -1 : spent.length, 1, { ...before, ms: before.ms + ms, waits });
  }
  return spent;
};
