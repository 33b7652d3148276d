import { expect } from 'vitest';
import type { ReleaseRun } from './shop.ts';

/** Returns the rule ids in `result.findings`, in order. */
export const listFindingRuleIds = ({ result }: ReleaseRun): string[] => result.findings.map(({ rule }) => rule);

/**
 * Asserts that `result.findings` has a finding with this rule and severity, whose location or message contains all of
 * `data`.
 */
export const expectFinding = (
  { result }: ReleaseRun,
  rule: string,
  severity: 'error' | 'warning' | 'note',
  ...data: readonly (string | RegExp)[]
): void => {
  const matching = result.findings.filter((finding) => {
    const text = `${finding.where}: ${finding.message}`;
    const hasData = data.every((part) => (typeof part === 'string' ? text.includes(part) : part.test(text)));
    return finding.rule === rule && finding.severity === severity && hasData;
  });
  const failureMessage = `${severity} ${rule} with [${data.join(', ')}] in ${JSON.stringify(result.findings, null, 2)}`;
  expect(matching, failureMessage).not.toEqual([]);
};
