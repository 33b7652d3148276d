import type { Finding } from './finding.ts';

/** What a rollout saves of its pre-flight warnings, for `result`. */
export const savedFindings = (warnings: readonly Finding[]): readonly Record<'rule' | 'where' | 'message', string>[] =>
  warnings.map(({ rule = '', where, message }) => ({ rule, where, message }));
