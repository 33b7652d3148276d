import { isTerminalPhase, type Rollout } from '../../../../src/base/model/rollout.ts';
import { findWaitDeadline, isWaitNoticeable, type WaitDeadline } from '../../../../src/core/rollout/status.ts';
import type { WalkTraceEntry } from './walk.ts';

/** Some waits end at the first sample or poll after their deadline. */
const MAX_DELAY_MS = 11_000;

const isHalting = ({ phase, stage }: Rollout): boolean => phase === 'halted' || stage.name === 'keep-canary';

const getWaitKey = ({ control, stage }: Rollout): string =>
  JSON.stringify([control.waits.map(({ kind }) => kind), stage.verifiedAt, stage.write, stage.problemCode]);

/** Lists the waits of a simulated rollout that have no deadline, outlast it, or end otherwise than announced. */
export const listBrokenDeadlines = (trace: readonly WalkTraceEntry[]): readonly string[] => {
  const violations = new Set<string>();
  let announced: WaitDeadline | null = null;
  for (const { before, after, event } of trace) {
    if (after === before) continue;
    const expect = (holds: boolean, invariant: string): void => {
      if (!holds) violations.add(`${invariant} (${before.stage.name}, ${announced?.outcome})`);
    };
    if (event.kind === 'started') announced = null;
    const hasEnded =
      isTerminalPhase(after.phase) || after.stage.name !== before.stage.name || after.step !== before.step;
    const startsRollback = before.phase !== 'rolling-back' && after.phase === 'rolling-back';
    if (announced !== null && event.now >= announced.at) {
      expect(event.now <= announced.at + MAX_DELAY_MS, 'a wait ends by its deadline');
      if (announced.outcome !== 'decides') {
        expect(startsRollback === (announced.outcome === 'rolls back'), 'it rolls back as announced');
        expect(isHalting(after) === (announced.outcome === 'halts'), 'it halts as announced');
      }
    } else if (event.kind === 'woke' && announced !== null) {
      expect(!startsRollback && after.phase !== 'halted', 'no timer ends a rollout before the deadline');
    }
    const isWaiting = !hasEnded && (after.control.waits.length > 0 || isWaitNoticeable(after, event.now));
    // A deadline is announced once, and must hold until the reasons for the wait change.
    if (!isWaiting) announced = null;
    else if (announced === null || getWaitKey(before) !== getWaitKey(after))
      announced = findWaitDeadline(after, event.now);
    expect(!isWaiting || announced !== null, 'a wait has a deadline');
  }
  return [...violations];
};
