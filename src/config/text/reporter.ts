// The functions with which the parsers report errors and warnings.

import type { RuleId } from '../../base/findings/catalog/index.ts';
import { type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import type { SourcePosition } from './tree.ts';

/**
 * Records one configuration error, after which parsing continues. If `rule` is omitted, the default from
 * `withDefaultRule` applies.
 */
export type ReportError = (place: SourcePosition, message: string, rule?: RuleId) => void;

export type ReportWarning = (rule: RuleId, message: string) => void;

/** Records an error of any rule. It is for code that runs before there is a reader, or that spans several readers. */
export type ReportIssue = (rule: RuleId, place: SourcePosition, message: string) => void;

/** Returns a `report` function that appends to `issues`. */
export const reportIssuesTo =
  (issues: ConfigFinding[]): ReportIssue =>
  (rule, place, message) => {
    issues.push(createConfigFinding(rule, place, message));
  };

export interface ConfigReporter {
  readonly report: ReportError;
  readonly warn: ReportWarning;
  /**
   * Reports a metric that is valid but would let a bad version pass. This is an error for a release, and only a warning
   * for `command: rollback`.
   */
  readonly reportIneffectiveGate: ReportIssue;
  readonly hasTypeError: (path: string) => boolean;
}

/** Returns a copy of the reporter that uses `rule` for errors reported without a rule id. */
export const withDefaultRule = <Reporter extends ConfigReporter>(rule: RuleId, reporter: Reporter): Reporter => ({
  ...reporter,
  report: (place: SourcePosition, message: string, explicitRule: RuleId = rule) =>
    reporter.report(place, message, explicitRule),
});
