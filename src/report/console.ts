import type { JournalEntry } from '../base/model/journal.ts';
import { revealInvisibleCharacters, truncateWithEllipsis } from './escape.ts';
import { formatClockTime } from './numbers.ts';

const MAX_LINE_LENGTH = 2_000;
const MAX_LINES_PER_ENTRY = 50;
const LEVEL_PREFIXES: Readonly<Record<JournalEntry['level'], string>> = {
  debug: '',
  info: '',
  warning: 'Warning: ',
  error: 'Error: ',
};

/**
 * Formats a log entry as time, level and message, so that it is readable without colour. Any further lines are indented
 * below the first.
 */
export const formatJournalEntryLines = (entry: JournalEntry): readonly string[] => {
  const [first = '', ...rest] = revealInvisibleCharacters(entry.text)
    .trimEnd()
    .split('\n')
    .slice(0, MAX_LINES_PER_ENTRY);
  const time = formatClockTime(entry.at);
  return [
    `${time}  ${LEVEL_PREFIXES[entry.level]}${truncateWithEllipsis(first, MAX_LINE_LENGTH)}`,
    ...rest.map((line) => `${' '.repeat(time.length)}  | ${truncateWithEllipsis(line, MAX_LINE_LENGTH)}`),
  ];
};
