import type { Finding } from './finding.ts';

/** A finding as it is saved in the rollout state. If `severity` is unset, it is a warning. */
export type SavedFinding = Record<'rule' | 'where' | 'message', string> & { readonly severity?: 'note' };

/** Reduces pre-flight warnings and notes to the fields that a rollout saves for the `result` output and the report. */
export const toSavedFindings = (findings: readonly Finding[]): readonly SavedFinding[] =>
  findings.map(({ rule = '', where, message, severity }) => ({
    rule,
    where,
    message,
    ...(severity === 'note' && { severity }),
  }));
