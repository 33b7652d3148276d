import type { ReasonCode } from '../model/reason.ts';
import type { RouteAffinity } from '../model/sticky.ts';
import { RULE_CATALOG, type RuleId } from './catalog/index.ts';
import type { FindingDefinition, Severity } from './catalog/rule.ts';
import { toSentence, withoutFullStop } from './sentence.ts';

/** A position in the user's inputs or config file. Line and column start at 1, and are null for a single-line input. */
export interface Position {
  /** The input's name, such as `weights`, or the config file's path relative to the workspace. */
  readonly file: string;
  readonly line: number | null;
  readonly column: number | null;
  /** The key path within the YAML document, such as `metrics[1].max-increase`. It is empty at the top level. */
  readonly path: string;
}

/** The reason why a pre-flight warning predicts a rollback. It is shown in the first line of the `plan` report. */
export type RollbackCause =
  | 'no-users'
  | 'too-little-traffic'
  | 'open-connections'
  | 'pods-do-not-start'
  | 'no-nodes'
  | 'no-series'
  | 'metric'
  | 'check'
  | 'image';

export interface RollbackRisk {
  readonly cause: RollbackCause;
  /** False if the new version or a cluster autoscaler may still prevent the rollback. */
  readonly isCertain: boolean;
}

/** Text for the user to paste, such as a Role or a kubectl command. */
export interface Snippet {
  readonly language: 'yaml' | 'sh';
  readonly text: string;
}

export const toYamlSnippet = (...lines: readonly string[]): Snippet => ({
  language: 'yaml',
  text: lines.join('\n').trimEnd(),
});
export const toShellSnippet = (...lines: readonly string[]): Snippet => ({ language: 'sh', text: lines.join('\n') });

/** An error, warning or note from a pre-flight rule, found before anything in the cluster is changed. */
export interface Finding {
  readonly rule: RuleId;
  readonly severity: Severity;
  readonly code: ReasonCode;
  readonly message: string;
  /** The Kubernetes object or input that the finding is about, such as `Deployment shop/checkout` or `metrics[1]`. */
  readonly where: string;
  /** The position in the inputs or config file. Set only for findings about the configuration. */
  readonly position?: Position;
  /** Instructions for fixing the problem, in one line. If there is a snippet, the last sentence introduces it. */
  readonly advice: string | null;
  readonly snippet?: Snippet;
  /**
   * The value to list in the `allow` input to downgrade this error to a warning, such as `NetworkPolicy/deny-all` or
   * `drift`. Unset if the error cannot be downgraded.
   */
  readonly allow?: string;
  /** The entry of the `allow` input that downgraded this error to a warning. */
  readonly allowedBy?: string;
  /** The entry of the `allow` input that this finding reports as unused. */
  readonly unusedAllowEntry?: string;
  /** Set on a warning if the rollout is expected to be rolled back even when the new version is healthy. */
  readonly failsHealthyRelease?: true;
  /**
   * Set on a warning that predicts a rollback, so that the `plan` report does not call the version ready to release.
   */
  readonly rollbackRisk?: RollbackRisk;
  /**
   * Set if the problem is temporary. With `soon`, the problem will certainly clear up. With `perhaps`, it may clear up,
   * for example once new pods have started.
   */
  readonly expectedRecovery?: 'soon' | 'perhaps';
  /**
   * The objects that send traffic to stable's pods and bypass the weighted route. If there are any, the canary never
   * gets all traffic.
   */
  readonly bypassingObjects?: readonly string[];
  /** Set if the finding is about a route's own session affinity, which the rollout and its analysis must allow for. */
  readonly routeAffinity?: RouteAffinity;
  /** Set if an admission webhook rewrites the released images. These are the images that it would store. */
  readonly admittedImages?: readonly { readonly container: string; readonly image: string }[];
}

export type Advice = Pick<Finding, 'advice' | 'snippet'>;

/** The text of a finding. Optional fields such as `severity` override the defaults from the rule catalog. */
export type FindingDetails = Pick<Finding, 'where' | 'message'> & Partial<Omit<Finding, 'rule'>>;

/** Raises a finding. Findings are shown in the order in which they are reported. */
export type ReportFinding = (rule: RuleId, details: FindingDetails) => void;

/** Creates the finding that a function returns in place of its result. A check calls `report` instead. */
export const createFinding = (rule: RuleId, { where, message, advice = null, ...rest }: FindingDetails): Finding => {
  const { severity, code }: FindingDefinition = RULE_CATALOG[rule];
  return { rule, severity, code, where, message, advice, ...rest };
};

/** Returns a `report` function that appends to `findings`. */
export const reportTo =
  (findings: Finding[]): ReportFinding =>
  (rule, details) => {
    findings.push(createFinding(rule, details));
  };

/** Calls `check`, and returns the findings that it reported. */
export const collectFindings = (check: (report: ReportFinding) => void): readonly Finding[] => {
  const findings: Finding[] = [];
  check(reportTo(findings));
  return findings;
};

export const hasErrors = (findings: readonly Finding[]): boolean =>
  findings.some(({ severity }) => severity === 'error');

/** Appends the rule id in the format that actionlint uses: `message [rule-id]`. */
export const withRuleId = (message: string, rule: string): string => `${message} [${rule}]`;

/** Formats a finding as `message [rule-id] → next step`. */
export const formatFindingLine = ({ message, rule }: Pick<Finding, 'message' | 'rule'>, nextStep: string): string =>
  nextStep === '' ? withRuleId(message, rule) : `${withRuleId(withoutFullStop(message), rule)} → ${nextStep}`;

/** A rollout stores each warning as one text, in which the lines after the first are the snippet. */
export const toStoredWarning = (line: string, snippet: Snippet | undefined): string =>
  snippet === undefined ? line : `${line}\n${snippet.text}`;

export const formatWarningText = (warning: Finding): string =>
  toStoredWarning(formatFindingLine(warning, warning.advice ?? ''), warning.snippet);

/** Formats a pre-flight note as one log line. Advice with a snippet is shown only in the `plan` report. */
export const formatNoteLine = (note: Finding): string =>
  note.advice && note.snippet === undefined ? formatFindingLine(note, note.advice) : note.message;

/** Adds a sentence to a finding's advice. It goes first if the advice ends by introducing a snippet. */
export const withMoreAdvice = (finding: Finding, sentence: string): Finding => {
  const { advice, snippet } = finding;
  if (!advice) return { ...finding, advice: sentence };
  return { ...finding, advice: snippet === undefined ? `${toSentence(advice)} ${sentence}` : `${sentence} ${advice}` };
};
