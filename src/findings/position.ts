// Findings about the configuration, which have a position in it.
import type { RuleId } from './catalog/index.ts';
import { type Finding, finding, type Position, withRuleId } from './finding.ts';

export type ConfigFinding = Finding & { readonly rule: RuleId; readonly at: Position };

export const hasPosition = (found: Finding): found is ConfigFinding => found.at !== undefined;

/** `.github/canary.yml:14:9`, or the input's name. */
export const positionText = ({ file, line, column }: Position): string =>
  [file, ...(line === null ? [] : [line, ...(column === null ? [] : [column])])].join(':');

export const findingAt = (rule: RuleId, at: Position, message: string): ConfigFinding => ({
  ...finding(rule, positionText(at), message),
  rule,
  at,
});

/** The position of an input as a whole, or of one that is missing. */
export const atInput = (name: string): Position => ({ file: name, line: null, column: null, path: '' });

export const asWarning = (error: Finding): Finding => ({ ...error, severity: 'warning' });

// A line break or an escape sequence in a message would start a line of its own, which the runner may read as a command.
const CONTROL = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

/**
 * `.github/canary.yml:14:9: message [rule-id]` on one line, or `message [rule-id]` without a position. `::` at the start of a
 * line is the caller's concern: a path or an input's name stands there.
 */
export const renderFinding = ({ at, message, rule }: Finding): string =>
  withRuleId(at === undefined ? message : `${positionText(at)}: ${message}`.replace(CONTROL, ' '), rule);
