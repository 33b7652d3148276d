import type { ReasonCode } from '../../model/reason.ts';

/** An error rejects the rollout. A warning needs attention. A note is information, shown in the report's details. */
export type Severity = 'error' | 'warning' | 'note';

/**
 * The definition of a pre-flight rule. Its id is its key in the catalog, and is public API because users list it in
 * `allow`.
 */
export interface FindingDefinition {
  /**
   * The rule's default severity, which a finding may override. For example, an error rule may report a warning if the
   * mistake is not certain.
   */
  readonly severity: Severity;
  /** The `reason-code` output when this rule rejects a release. */
  readonly code: ReasonCode;
  /**
   * The rule's description in docs/reference/rules.md, as one to three Markdown sentences. It states the problem and
   * why it matters, and then the fix.
   */
  readonly summary: string;
}

export const defineErrorRule = (code: ReasonCode, summary: string): FindingDefinition => ({
  severity: 'error',
  code,
  summary,
});
export const defineWarningRule = (code: ReasonCode, summary: string): FindingDefinition => ({
  severity: 'warning',
  code,
  summary,
});
export const defineNoteRule = (code: ReasonCode, summary: string): FindingDefinition => ({
  severity: 'note',
  code,
  summary,
});
