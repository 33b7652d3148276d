import { HEARTBEAT_INTERVAL_MS, type JournalEntry } from '../../../base/model/journal.ts';
import type { Rollout } from '../../../base/model/rollout.ts';
import type { RolloutEvent } from '../../../base/model/rollout-events.ts';
import { hasStageFlag } from '../../../base/model/stages.ts';
import type { Ms } from '../../../base/util/units.ts';
import { buildEventLogEntries } from '../machine/describe.ts';
import { buildHeartbeatEntry } from '../machine/describe-waits.ts';
import { isAwaitingEndOfStepData } from '../machine/step-gate.ts';
import { isWaitNoticeable } from '../machine/wait-deadline.ts';

/**
 * The periodic heartbeat log line is delayed by this much if a step is about to end, because the line that ends the
 * step shows the same numbers.
 */
const STEP_END_GRACE_MS: Ms = 5_000;

/**
 * Creates the logger that reports each event's changes, and a heartbeat after a minute without a line. A warning that
 * repeats within a minute, as from a retry or a flapping metric, goes to the debug log.
 */
export const createProgressLogger = (
  log: (entry: JournalEntry) => void,
  startedAt: Ms,
): ((before: Rollout, event: RolloutEvent, after: Rollout, recorded?: Rollout) => void) => {
  let lastShownAt = startedAt;
  let lastTexts: readonly string[] = [];
  let announcedStageSince: Ms | null = null;
  const warnedAt = new Map<string, Ms>();
  const isRepeatedWarning = ({ level, text, at }: JournalEntry): boolean => {
    if (level !== 'warning') return false;
    for (const [warning, since] of warnedAt) if (at - since >= HEARTBEAT_INTERVAL_MS) warnedAt.delete(warning);
    if (warnedAt.has(text)) return true;
    warnedAt.set(text, at);
    return false;
  };
  const writeLogEntry = (entry: JournalEntry): void => {
    if (entry.level !== 'debug') lastShownAt = entry.at;
    log(entry);
  };
  return (before, event, after, recorded) => {
    const entries = buildEventLogEntries(before, event, after, recorded);
    for (const entry of entries) {
      // After a takeover, handling a pending command may already have logged the same lines.
      if (event.kind === 'started' && lastTexts.includes(entry.text)) continue;
      // The reply to a command is never suppressed as a repeat.
      writeLogEntry(event.kind !== 'commanded' && isRepeatedWarning(entry) ? { ...entry, level: 'debug' } : entry);
    }
    if (entries.length > 0) lastTexts = entries.map(({ text }) => text);
    const isStepEnding =
      hasStageFlag(after.stage, 'holdsStep') && isAwaitingEndOfStepData(after) && after.control.waits.length === 0;
    // A step that is held beyond its interval gets one early heartbeat, which says when the hold ends.
    const isNewHold =
      announcedStageSince !== after.stage.since &&
      after.control.waits.some(({ kind }) => kind === 'evidence') &&
      isWaitNoticeable(after, event.now);
    if (isNewHold) announcedStageSince = after.stage.since;
    if (isNewHold || event.now - lastShownAt >= HEARTBEAT_INTERVAL_MS + (isStepEnding ? STEP_END_GRACE_MS : 0))
      writeLogEntry(buildHeartbeatEntry(after, event.now));
  };
};
