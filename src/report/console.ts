import type { Entry } from '../rollout/model/journal.ts';
import { cut, visible } from './escape.ts';
import { clockTime } from './numbers.ts';

const MAX_LINE_LENGTH = 2_000;
const MAX_LINES_PER_ENTRY = 50;
const LEVEL_PREFIXES: Readonly<Record<Entry['level'], string>> = {
  debug: '',
  info: '',
  warning: 'Warning: ',
  error: 'Error: ',
};

/**
 * Formats a journal entry as time, level and message, so that it is readable without colour. Any further lines are
 * indented below the first.
 */
export const consoleLines = (entry: Entry): readonly string[] => {
  const [first = '', ...rest] = visible(entry.text).trimEnd().split('\n').slice(0, MAX_LINES_PER_ENTRY);
  const time = clockTime(entry.at);
  return [
    `${time}  ${LEVEL_PREFIXES[entry.level]}${cut(first, MAX_LINE_LENGTH)}`,
    ...rest.map((line) => `${' '.repeat(time.length)}  | ${cut(line, MAX_LINE_LENGTH)}`),
  ];
};
