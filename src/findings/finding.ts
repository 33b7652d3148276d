import type { ReasonCode } from '../rollout/model/reason.ts';
import { adviceParts } from '../util/advice.ts';
import { RULES, type RuleId } from './catalog/index.ts';
import type { Rule, Severity } from './catalog/rule.ts';

/** A place in the user's configuration. Line and column start at 1; null where the text has no lines (a single input). */
export interface Position {
  /** The input (`weights`), or the config file's path relative to the workspace. */
  readonly file: string;
  readonly line: number | null;
  readonly column: number | null;
  /** Where in the document: `metrics[1].max-increase`; '' at the top. */
  readonly path: string;
}

/** Why a warning expects a rollback. The first line of a plan names it. */
export type RollbackCause =
  | 'too-little-traffic'
  | 'pods-do-not-start'
  | 'no-nodes'
  | 'no-series'
  | 'metric'
  | 'check'
  | 'image';

export interface RollbackRisk {
  readonly cause: RollbackCause;
  /** false: the new version, or a cluster autoscaler, may still prevent it. */
  readonly isCertain: boolean;
}

/** What a rule found before the first write. */
export interface Finding {
  readonly rule: RuleId;
  readonly severity: Severity;
  readonly code: ReasonCode;
  readonly message: string;
  /** The object or input it is about: `Deployment shop/checkout`, `metrics[1]`. */
  readonly where: string;
  /** Only for findings about the configuration. */
  readonly at?: Position;
  /** What to do, or what to paste (a Role, a snippet). */
  readonly advice: string | null;
  /** What `allow` names to turn this error into a warning: `NetworkPolicy/deny-all`, `drift`. Absent: it cannot be allowed. */
  readonly allow?: string;
  /** The entry of `allow` that has turned this error into a warning. */
  readonly allowedBy?: string;
  /** A warning by which the rollout is expected to be rolled back, whatever the new version does. */
  readonly cannotSucceed?: true;
  /** Set on a warning that predicts a rollback, so that a plan does not say that the version can be released. */
  readonly rollbackRisk?: RollbackRisk;
  /** The problem is transient: `soon` certainly, `perhaps` if the pods are new. */
  readonly passes?: 'soon' | 'perhaps';
  /** Objects that bypass the route to stable's pods. With any of them, the canary never has all traffic. */
  readonly beside?: readonly string[];
}

/** Severity and reason code are the rule's, unless `more` has others. */
export const finding = (
  rule: RuleId,
  where: string,
  message: string,
  advice: string | null = null,
  more: Partial<Omit<Finding, 'rule' | 'where' | 'message' | 'advice'>> = {},
): Finding => {
  const { severity, code }: Rule = RULES[rule];
  return { rule, severity, code, where, message, advice, ...more };
};

export const hasErrors = (findings: readonly Finding[]): boolean =>
  findings.some(({ severity }) => severity === 'error');

/** `message [rule-id]`, as actionlint prints it. */
export const withRuleId = (message: string, rule: string): string => `${message} [${rule}]`;

/** `message [rule-id] → next`. */
export const findingLine = ({ message, rule }: Pick<Finding, 'message' | 'rule'>, next: string): string =>
  next === '' ? withRuleId(message, rule) : `${withRuleId(message.replace(/\.$/, ''), rule)} → ${next}`;

/** What a rollout keeps of a warning: what to do in the same line, and in lines of its own what is to be pasted. */
export const warningText = (found: Finding): string => {
  const { text, toPaste } = adviceParts(found.advice ?? '');
  return `${findingLine(found, text)}${toPaste === '' ? '' : `\n${toPaste}`}`;
};
