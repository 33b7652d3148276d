import { describe, expect, test } from 'vitest';
import { parseCommitStatus } from '../../../../src/adapters/github/status.ts';
import { isRollingBackOrNoOpDescription, parseFailedStatus } from '../../../../src/adapters/github/status-text.ts';
import { formatCommitStatusDescription } from '../../../../src/report/headline.ts';
import { ALL_NOTIFICATION_FIXTURES } from '../notifiers/fixtures.ts';

const classifyStatusDescription = (description: string): string => {
  const { text } = parseCommitStatus({ description });
  return isRollingBackOrNoOpDescription(text) ? 'interim' : parseFailedStatus(text);
};

test('a commit status that is cut to 140 characters still says that nothing was analysed', () => {
  const description = formatCommitStatusDescription(
    {
      kind: 'unchanged',
      reason: { code: 'already-running', text: `Stable already runs ${'long '.repeat(30)}`, metric: null },
      subject: { namespace: 'shop', deployment: 'c'.repeat(63), images: [] },
      findings: [],
      noCanaryCause: 'already-deployed',
    },
    0,
  );

  expect(description.length).toBeLessThanOrEqual(140);
  expect(description).toContain('… · not analysed');
});

describe('parsing of commit status descriptions', () => {
  test.each([
    ['checkout: 1.4.2 rolled back at 20 % after 2 min 58 s: too many failed requests (errors)', 'rolled-back'],
    ['checkout: 1.4.2 aborted at 20 % after 2 min 5 s: the workflow run was cancelled', 'aborted'],
    ['checkout: nothing was touched: 3 mistakes in the configuration', 'rejected'],
    ['checkout: rolling 1.4.2 back: too many failed requests (errors)', 'interim'],
    ['checkout: going back to 1.4.1: octocat asked for it', 'interim'],
    ['checkout: nothing to do: stable already runs checkout:1.4.2', 'interim'],
  ])('recognises a commit status in the older wording of commit 8f64e29: %s', (description, expected) => {
    expect(classifyStatusDescription(description)).toBe(expected);
  });

  test.each([
    ['rolled-back-counted', 'rolled-back'],
    ['aborted-by-cancel', 'aborted'],
    ['rejected-by-config', 'rejected'],
    ['command-refused', 'rejected'],
    ['rolling-back', 'interim'],
    ['undoing-at-deploy', 'interim'],
    ['unchanged', 'interim'],
  ])('recognises a commit status in the current wording: %s', (name, expected) => {
    const fixture = ALL_NOTIFICATION_FIXTURES[name];

    expect(fixture && classifyStatusDescription(formatCommitStatusDescription(fixture.situation, fixture.now))).toBe(
      expected,
    );
  });
});
