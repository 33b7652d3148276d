import type { LogErrorGroup } from '../../model/pod-diagnostics.ts';

const MAX_LINE_LENGTH = 2_000;
const MAX_ERROR_GROUPS = 10;

const ANSI_COLOUR_CODES = /\p{Cc}\[[\d;]{0,20}m/gu;
/**
 * Matches a log level field such as `"level":"error"` or `level=info`, including the numeric levels of pino and bunyan.
 */
const LEVEL_FIELD_PATTERN = /(?:^|[\s{,".])(?:level|lvl|severity|levelname|loglevel|level_name|@l)"? ?[:=] ?"?(\w+)/i;
/**
 * The log levels that are recognised without a field name: as `ERROR`, `[error]`, a leading `error:`, or a word between
 * tabs.
 */
const LEVEL_NAMES =
  'trace|debug|info|notice|warn|warning|err|erro|error|fail|severe|crit|critical|alert|emerg|fatal|panic';
const BARE_LEVEL_PATTERN = new RegExp(
  `\\b(${LEVEL_NAMES.toUpperCase()}|INF|WRN|DBG)\\b|(?:^|[[\\t:])(${LEVEL_NAMES})[\\]\\t:]`,
);
const ERROR_LEVEL_PATTERN = /^(?:err|fail|severe|crit|alert|emerg|fatal|d?panic|[56]0$)/i;
/** Matches error lines without a log level, such as klog's `E0102` and the crash messages of language runtimes. */
const UNLEVELLED_ERROR_PATTERN =
  /^[EF]\d{4} |^fatal error|^Exception in thread|^Unhandled exception| panicked at |(?:Error|Exception)(?::| \[|$)|Fatal error:/;

/**
 * The log level takes precedence over the message, so `level=info msg="0 ERROR"` is not an error. An indented line
 * without a level continues the previous line.
 */
const isErrorLogLine = (line: string): boolean => {
  const [, firstCapture, secondCapture] = LEVEL_FIELD_PATTERN.exec(line) ?? BARE_LEVEL_PATTERN.exec(line) ?? [];
  const level = firstCapture ?? secondCapture;
  return level === undefined
    ? !/^\s|^[IW]\d{4} /.test(line) && UNLEVELLED_ERROR_PATTERN.test(line)
    : ERROR_LEVEL_PATTERN.test(level);
};

/** Matches the fields of a structured log line that describe the event. The other fields only give its context. */
const MESSAGE_FIELD_PATTERN = /\b(?:msg|message|event|err|error|exception|@mt?)"? ?[:=] ?"((?:[^"\\]|\\.)*)/gi;

const fingerprintLogLine = (line: string): string => {
  const messages = [...line.matchAll(MESSAGE_FIELD_PATTERN)]
    .map(([, text = '']) => text.replaceAll('\\"', '"'))
    .join(' ');
  const text = messages || line;
  return (text.startsWith('{') ? text : text.replace(/"[^"]*"|\B'[^']*'/g, '#'))
    .replace(/[\w.@+-]+/g, (word) => (/[\d@]/.test(word) ? '#' : word))
    .replace(/\s+/g, ' ');
};

const listErrorLogLines = (logs: readonly string[]): readonly string[] =>
  logs
    .flatMap((log) => log.split(/\r?\n/).map((line) => line.slice(0, MAX_LINE_LENGTH).replace(ANSI_COLOUR_CODES, '')))
    .filter(isErrorLogLine);

/**
 * Groups the canary's error log lines by fingerprint. Errors that stable does not log come first, and otherwise the
 * order of first occurrence is kept.
 */
export const groupCanaryLogErrors = (
  canary: readonly string[],
  stable: readonly string[],
): readonly LogErrorGroup[] => {
  const stableFingerprints = new Set(listErrorLogLines(stable).map(fingerprintLogLine));
  return [...Map.groupBy(listErrorLogLines(canary), fingerprintLogLine)]
    .map(([fingerprint, lines]) => ({
      line: lines[0] ?? '',
      count: lines.length,
      isNew: stable.length === 0 ? null : !stableFingerprints.has(fingerprint),
    }))
    .sort((a, b) => Number(b.isNew) - Number(a.isNew))
    .slice(0, MAX_ERROR_GROUPS);
};
