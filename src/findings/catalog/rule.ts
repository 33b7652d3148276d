import type { ReasonCode } from '../../rollout/model/reason.ts';

/** An error rejects the rollout. A warning needs attention. A note is information, shown in the report's details. */
export type Severity = 'error' | 'warning' | 'note';

/** One kind of pre-flight finding. Its id is its key in the catalog, and is public: users write it into `allow`. */
export interface Rule {
  /** The worst that it reports. A finding of an error rule may be a warning, where the mistake is not certain. */
  readonly severity: Severity;
  /** The `reason-code` of a release that it rejects. */
  readonly code: ReasonCode;
  /** For docs/reference/rules.md: what it finds and why that matters, then the fix. One to three sentences of Markdown. */
  readonly summary: string;
}

export const error = (code: ReasonCode, summary: string): Rule => ({ severity: 'error', code, summary });
export const warning = (code: ReasonCode, summary: string): Rule => ({ severity: 'warning', code, summary });
export const note = (code: ReasonCode, summary: string): Rule => ({ severity: 'note', code, summary });
