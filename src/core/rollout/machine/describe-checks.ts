// Describes the status changes of workflow and Job checks for the log.
import { isJobCheck, type RequestedCheck } from '../../../base/model/checks.ts';
import type { JournalEntry } from '../../../base/model/journal.ts';
import { formatDuration } from '../../../base/util/format.ts';

type CheckUpdate = Pick<JournalEntry, 'text'> & Partial<Pick<JournalEntry, 'level'>>;

/** Returns the words that follow a check's name in the log, or null if its status has not changed. */
export const describeCheckStatusChange = (
  previous: RequestedCheck | undefined,
  check: RequestedCheck,
): CheckUpdate | null => {
  if (previous === undefined) return { text: 'is starting' };
  if (check.endedAt !== null && previous.endedAt === null) return describeCheckEnd(check);
  if (check.endedAt !== null) return null;
  const { why } = check;
  const runUrl = check.run?.url ?? null;
  if (runUrl !== null && previous.run === null)
    return { text: `is running: ${runUrl}${why === null ? '' : ` (${why})`}` };
  if (isJobCheck(check) && check.state === 'started' && previous.state === 'asked') return { text: 'is running' };
  if (why === null || why === previous.why) return null;
  if (check.rateLimitedMs !== previous.rateLimitedMs)
    return {
      text: `is delayed: ${why}. The rollout waits, and this time does not count towards \`within\``,
      level: 'warning',
    };
  if (isJobCheck(check) && check.state === 'asked') return { text: `has not started yet: ${why}`, level: 'warning' };
  if (runUrl === null && !isJobCheck(check)) return { text: `has no run yet: ${why}`, level: 'warning' };
  return check.state === 'unheard'
    ? { text: `has an unknown status: ${why}`, level: 'warning' }
    : { text: `is in progress: ${why}` };
};

const describeCheckEnd = ({ state, why, requestedAt, endedAt }: RequestedCheck): CheckUpdate | null => {
  if (state === 'passed') return { text: `passed after ${formatDuration((endedAt ?? requestedAt) - requestedAt)}` };
  if (state !== 'dropped') return null;
  return why === null
    ? { text: 'was cancelled because its result is no longer needed' }
    : { text: `could not be cancelled: ${why}`, level: 'warning' };
};
