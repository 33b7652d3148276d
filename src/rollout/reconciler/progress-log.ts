import type { Ms } from '../../util/units.ts';
import { describe, heartbeat } from '../machine/describe.ts';
import { endUnseen } from '../machine/step-gate.ts';
import type { Entry } from '../model/journal.ts';
import type { Event, Rollout } from '../model/rollout.ts';

export const HEARTBEAT_MS: Ms = 60_000;
/** A step that is about to end logs the same numbers, so its heartbeat waits this long. */
const STEP_END_MS: Ms = 5_000;

/**
 * Logs what each event changed, and a heartbeat after a minute without a line. A warning that repeats within a minute (a
 * retry, a flapping metric) goes to the debug log.
 */
export const progressLog = (
  log: (entry: Entry) => void,
  startedAt: Ms,
): ((before: Rollout, event: Event, after: Rollout) => void) => {
  let shown = { at: startedAt, text: '' };
  const warnedAt = new Map<string, Ms>();
  const isRepeated = ({ level, text, at }: Entry): boolean => {
    if (level !== 'warning') return false;
    for (const [old, since] of warnedAt) if (at - since >= HEARTBEAT_MS) warnedAt.delete(old);
    if (warnedAt.has(text)) return true;
    warnedAt.set(text, at);
    return false;
  };
  const write = (entry: Entry): void => {
    if (entry.level !== 'debug') shown = entry;
    log(entry);
  };
  return (before, event, after) => {
    // Every command gets its reply.
    for (const entry of describe(before, event, after)) {
      // A command that was pending at a takeover has already logged the stage that the run starts in.
      if (event.kind === 'started' && entry.text === shown.text) continue;
      // Every command gets its reply.
      write(event.kind !== 'commanded' && isRepeated(entry) ? { ...entry, level: 'debug' } : entry);
    }
    const isStepEnding = after.stage.name === 'bake' && endUnseen(after) && after.waits.length === 0;
    if (event.now - shown.at >= HEARTBEAT_MS + (isStepEnding ? STEP_END_MS : 0)) write(heartbeat(after, event.now));
  };
};
