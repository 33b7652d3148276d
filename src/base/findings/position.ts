// Creates and formats findings that point to a position in the inputs or the config file.
import type { RuleId } from './catalog/index.ts';
import { createFinding, type Finding, type Position, withRuleId } from './finding.ts';

export type ConfigFinding = Finding & { readonly rule: RuleId; readonly position: Position };

export const hasConfigPosition = (candidate: Finding): candidate is ConfigFinding => candidate.position !== undefined;

/** Formats a position as `.github/canary.yml:14:9`, or as just the input's name if it has no line. */
export const formatConfigPosition = ({ file, line, column }: Position): string => {
  if (line === null) return file;
  return column === null ? `${file}:${line}` : `${file}:${line}:${column}`;
};

export const createConfigFinding = (rule: RuleId, position: Position, message: string): ConfigFinding => ({
  ...createFinding(rule, { where: formatConfigPosition(position), message }),
  rule,
  position,
});

/** Returns a position without line or column, for a finding about a whole input or a missing input. */
export const buildWholeInputPosition = (name: string): Position => ({ file: name, line: null, column: null, path: '' });

/** Downgrades an error finding to a warning. Returns a warning or note unchanged. */
export const downgradeToWarning = (finding: Finding): Finding =>
  finding.severity === 'error' ? { ...finding, severity: 'warning' } : finding;

// Matches control characters in a message. A line break could start a new log line, which the GitHub runner may
// interpret as a workflow command.
const CONTROL_CHARACTERS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu;

/**
 * Formats a finding as `.github/canary.yml:14:9: message [rule-id]`, or as `message [rule-id]` if it has no position.
 * The caller must escape a leading `::` in the path or input name, because it would start a workflow command.
 */
export const formatFindingWithPosition = ({ position, message, rule }: Finding): string =>
  withRuleId(
    position === undefined ? message : `${formatConfigPosition(position)}: ${message}`.replace(CONTROL_CHARACTERS, ' '),
    rule,
  );
