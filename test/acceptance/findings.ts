import { expect } from 'vitest';
import type { Release } from './shop.ts';

/** The rule ids in `result.findings`, in order. */
export const rulesIn = ({ result }: Release): string[] => result.findings.map(({ rule }) => rule);

/** `result.findings` has a finding of this rule and severity. Its place or message contains all of `data`: names and numbers. */
export const expectFinding = (
  { result }: Release,
  rule: string,
  severity: 'error' | 'warning' | 'note',
  ...data: readonly (string | RegExp)[]
): void => {
  const matching = result.findings.filter((one) => {
    const text = `${one.where}: ${one.message}`;
    const hasData = data.every((part) => (typeof part === 'string' ? text.includes(part) : part.test(text)));
    return one.rule === rule && one.severity === severity && hasData;
  });
  const wanted = `${severity} ${rule} with [${data.join(', ')}] in ${JSON.stringify(result.findings, null, 2)}`;
  expect(matching, wanted).not.toEqual([]);
};
