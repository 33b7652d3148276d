import type { Finding } from './finding.ts';

/** A finding without `severity` is a warning. */
type SavedFinding = Record<'rule' | 'where' | 'message', string> & { readonly severity?: 'note' };

/** The pre-flight warnings and notes that a rollout saves, for `result` and the report. */
export const savedFindings = (findings: readonly Finding[]): readonly SavedFinding[] =>
  findings.map(({ rule = '', where, message, severity }) => ({
    rule,
    where,
    message,
    ...(severity === 'note' && { severity }),
  }));
