import type { Ms } from '../util/units.ts';

/**
 * One line of the rollout's log, as the console and reports show it. The text is plain, and its untrusted parts are not
 * escaped yet.
 */
export interface JournalEntry {
  readonly at: Ms;
  /** The heading that the line is grouped under, such as `Prepare`, `Step 2/5: 10%`, `Promote` or `Roll back`. */
  readonly group: string;
  /** `debug` lines appear only with step debug logging or in the CLI's verbose output, and never in a report. */
  readonly level: 'debug' | 'info' | 'warning' | 'error';
  readonly text: string;
  /** Set for a warning that a person should see before the run ends. The action also prints it as an annotation. */
  readonly isUrgent?: true;
}

/** The log that reports include. It is bounded, so that a long rollout cannot fill the runner's memory. */
export interface Journal {
  add(entry: JournalEntry): void;
  /** Returns the oldest and the newest entries. If entries in between were dropped, one line states how many. */
  entries(): readonly JournalEntry[];
}

const MAX_HEAD_ENTRIES = 800;
const MAX_TAIL_ENTRIES = 1_200;
/** The report's log truncates an entry to this many characters. */
const MAX_ENTRY_LENGTH = 20_000;

export const createBoundedRolloutLog = (limits = { first: MAX_HEAD_ENTRIES, last: MAX_TAIL_ENTRIES }): Journal => {
  const first: JournalEntry[] = [];
  const last: JournalEntry[] = [];
  let omitted: { readonly count: number; readonly end: JournalEntry } | null = null;
  return {
    add: (fullEntry) => {
      if (fullEntry.level === 'debug') return;
      const entry =
        fullEntry.text.length > MAX_ENTRY_LENGTH
          ? { ...fullEntry, text: `${fullEntry.text.slice(0, MAX_ENTRY_LENGTH)}…` }
          : fullEntry;
      if (first.length < limits.first) {
        first.push(entry);
        return;
      }
      last.push(entry);
      const droppedEntry = last.length > limits.last ? last.shift() : undefined;
      if (droppedEntry !== undefined) omitted = { count: (omitted?.count ?? 0) + 1, end: droppedEntry };
    },
    entries: () =>
      omitted === null
        ? [...first, ...last]
        : [...first, buildOmittedLinesLogEntry(omitted.count, omitted.end), ...last],
  };
};

const buildOmittedLinesLogEntry = (count: number, { at, group }: JournalEntry): JournalEntry => ({
  at,
  group,
  level: 'info',
  text: `… ${count === 1 ? '1 line' : `${count} lines`} omitted …`,
});

export const HEARTBEAT_INTERVAL_MS: Ms = 60_000;
