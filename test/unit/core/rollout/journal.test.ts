import { describe, expect, test } from 'vitest';
import { createBoundedRolloutLog, type JournalEntry } from '../../../../src/base/model/journal.ts';

const buildEntry = (at: number, text = String(at)): JournalEntry => ({ at, group: `g${at}`, level: 'info', text });
const LIMITS = { first: 2, last: 3 };

const listTextsAfterAdding = (count: number): readonly string[] => {
  const journal = createBoundedRolloutLog(LIMITS);
  for (let at = 0; at < count; at += 1) journal.add(buildEntry(at));
  return journal.entries().map(({ text }) => text);
};

describe('the event log of a run', () => {
  test('keeps every entry of a short event log', () => {
    expect(listTextsAfterAdding(0)).toEqual([]);
    expect(listTextsAfterAdding(5)).toEqual(['0', '1', '2', '3', '4']);
  });

  test('keeps the first and last entries of a long event log, and counts the omitted ones', () => {
    expect(listTextsAfterAdding(6)).toEqual(['0', '1', expect.stringMatching(/\b1 line\b/), '3', '4', '5']);
    expect(listTextsAfterAdding(1_000)).toEqual([
      '0',
      '1',
      expect.stringMatching(/\b995 lines\b/),
      '997',
      '998',
      '999',
    ]);
  });

  test('gives the omission notice the time and group of the last omitted entry', () => {
    const journal = createBoundedRolloutLog(LIMITS);
    for (let at = 0; at < 7; at += 1) journal.add(buildEntry(at));

    expect(journal.entries()[2]).toMatchObject({ at: 3, group: 'g3', level: 'info' });
  });

  test('limits both the number of log entries and the length of each', () => {
    const journal = createBoundedRolloutLog();
    for (let at = 0; at < 10_000; at += 1) journal.add(buildEntry(at, 'x'.repeat(30_000)));

    expect(journal.entries()).toHaveLength(2_001);
    expect(Math.max(...journal.entries().map(({ text }) => text.length))).toBe(20_001);
  });

  test('returns a snapshot of the entries that does not grow afterwards', () => {
    const journal = createBoundedRolloutLog(LIMITS);
    journal.add(buildEntry(0));
    const before = journal.entries();
    journal.add(buildEntry(1));

    expect(before).toHaveLength(1);
  });
});
