// Finds the error events in a container's log. An error message and its stack trace are one event.
import type { Ms } from '../../../base/util/units.ts';

const MAX_LINE_LENGTH = 2_000;

export const ANSI_COLOUR_CODES = /\p{Cc}\[[\d;]{0,20}m/gu;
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
/** Errors have the numbers 50 and 60 in pino and bunyan, and 400 to 600 in Monolog. */
const ERROR_LEVEL_PATTERN = /^(?:err|fail|severe|crit|alert|emerg|fatal|d?panic|(?:[56]0|[456]00|550)$)/i;
/** Matches the prefix of klog and glog, whose first letter is the level. */
const KLOG_PREFIX_PATTERN = /^([IWEF])\d{4} /;
/** Matches a line that names an exception or a crash, as language runtimes print it without a log level. */
const EXCEPTION_PATTERN =
  /^fatal error|^Exception in thread|^Unhandled exception| panicked at | panic recovered|(?:Error|Exception)(?::| \[|$)|Fatal error:/;
/** Go's server prints a panic with the package `log`, which gets the level INFO: https://pkg.go.dev/log/slog#SetDefault */
const GO_SERVER_PANIC_PATTERN = /http2?: panic serving /;
const PYTHON_TRACEBACK_PATTERN = /^(?:Traceback| {2}\+ Exception Group Traceback) \(most recent call last\):/;
/** Matches the lines with which Java and Python join an exception to its cause. */
const CAUSE_PATTERN = /^Caused by: |^During handling of the above exception|^The above exception was the direct cause/;
/** A stack trace is written at once, so a line that comes this much later does not belong to it. */
const MAX_TRACE_GAP_MS: Ms = 1_000;

/**
 * The kubelet's prefix for `timestamps=true`, in the node's time zone (k8s.io/cri-client 0.36.1, `logWriter.write` in
 * pkg/logs/logs.go).
 */
const TIMESTAMP_PATTERN = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d{9})(Z|[+-]\d\d:\d\d) /;

export interface LogLine {
  /** When the line was written, by the node's clock and with fractions of a millisecond. It is 0 if unknown. */
  readonly at: Ms;
  readonly text: string;
}

export interface ErrorEvent extends LogLine {
  /** The number of lines in the event. `text` has only its message and its exception. */
  readonly lineCount: number;
}

/** Cuts a long line, and appends its level field, because a JSON logger may write the level after the message. */
const shortenLogLine = (text: string): string =>
  text.length <= MAX_LINE_LENGTH
    ? text
    : `${text.slice(0, MAX_LINE_LENGTH)}${LEVEL_FIELD_PATTERN.exec(text)?.[0] ?? ''}`;

export const splitOffTimestamp = (line: string): LogLine => {
  const match = TIMESTAMP_PATTERN.exec(line);
  if (match === null) return { at: 0, text: line };
  const [prefix, seconds, fraction, zone] = match;
  const at = Date.parse(`${seconds}${zone}`) + Number(fraction) * 1_000;
  return { at: Number.isNaN(at) ? 0 : Math.max(0, at), text: line.slice(prefix.length) };
};

export const parseLogLines = (log: string): readonly LogLine[] => {
  const lines = log.split(/\r?\n/);
  if (lines.at(-1) === '') lines.pop();
  return lines
    .map(splitOffTimestamp)
    .map(({ at, text }) => ({ at, text: shortenLogLine(text).replace(ANSI_COLOUR_CODES, '') }));
};

type LineKind = 'error' | 'below-error' | 'traceback' | 'exception' | 'cause' | 'indented' | 'blank' | 'plain';

/** Returns a line's level as it is written, such as `error`, `WARN` or `50`. A level field wins over a bare word. */
const findLogLevel = (text: string): string | undefined => {
  const [, firstCapture, secondCapture] = LEVEL_FIELD_PATTERN.exec(text) ?? BARE_LEVEL_PATTERN.exec(text) ?? [];
  return firstCapture ?? secondCapture;
};

/**
 * Says whether a line is a message with a level, part of a stack trace, or plain text. The level takes precedence over
 * the message, so `level=info msg="0 ERROR"` is not an error.
 */
const classifyLogLine = (text: string): LineKind => {
  if (text.trim() === '') return 'blank';
  if (PYTHON_TRACEBACK_PATTERN.test(text)) return 'traceback';
  if (CAUSE_PATTERN.test(text)) return 'cause';
  if (/^\s/.test(text)) return 'indented';
  if (GO_SERVER_PANIC_PATTERN.test(text)) return 'error';
  const [, klogLevel] = KLOG_PREFIX_PATTERN.exec(text) ?? [];
  if (klogLevel !== undefined) return 'EF'.includes(klogLevel) ? 'error' : 'below-error';
  const level = findLogLevel(text);
  if (level !== undefined) return ERROR_LEVEL_PATTERN.test(level) ? 'error' : 'below-error';
  return EXCEPTION_PATTERN.test(text) ? 'exception' : 'plain';
};

/** A log message, together with the lines that follow it, such as a stack trace. */
interface LogRecord {
  readonly firstLine: LogLine;
  readonly isError: boolean;
  lines: number;
  lastAt: Ms;
  exception: string | null;
  /**
   * The part of a stack trace that may come next. A `trace` may follow a message with a log level. Python prints the
   * `exception` after its frames. After that, there is `nothing` but frames and causes.
   */
  expects: 'trace' | 'exception' | 'nothing';
}

const startLogRecord = (line: LogLine, kind: LineKind): LogRecord => {
  const isError = kind === 'error' || kind === 'exception' || kind === 'traceback';
  const record: LogRecord = {
    firstLine: line,
    isError,
    lines: 1,
    lastAt: line.at,
    exception: null,
    expects: 'nothing',
  };
  if (kind === 'error' || kind === 'below-error') record.expects = 'trace';
  if (kind === 'traceback') record.expects = 'exception';
  return record;
};

/**
 * A stack trace below a warning belongs to that warning, and is no error. The logger writes both at once. A later trace
 * comes from the runtime, which prints uncaught exceptions without a level.
 */
const MAX_GAP_BELOW_WARNING_MS: Ms = 2;

/** True if a line is part of the record's stack trace, and not the start of another message. */
const doesLineContinueRecord = (record: LogRecord, { at }: LogLine, kind: LineKind): boolean => {
  if (at - record.lastAt > MAX_TRACE_GAP_MS) return false;
  if (kind === 'indented' || kind === 'blank' || kind === 'cause') return true;
  if (record.expects === 'exception') return kind === 'exception' || kind === 'plain';
  const startsTrace = kind === 'exception' || kind === 'traceback';
  if (record.expects === 'nothing' || !startsTrace) return false;
  return record.isError || at - record.lastAt <= MAX_GAP_BELOW_WARNING_MS;
};

/** Adds a line of a stack trace to its record, and notes which part of the trace may follow. */
const addLineToRecord = (record: LogRecord, { at, text }: LogLine, kind: LineKind): void => {
  record.lines += 1;
  record.lastAt = at;
  if (kind === 'traceback') record.expects = 'exception';
  // Java's `Caused by:` names the exception in the same line. Python's sentence is followed by another traceback.
  else if (kind === 'cause') record.expects = text.startsWith('Caused by') ? 'nothing' : 'trace';
  else if (kind === 'exception' || kind === 'plain') {
    // A plain line only gets here after Python's frames, where it is an exception such as `KeyboardInterrupt`.
    record.exception = text;
    record.expects = 'nothing';
  }
};

/**
 * Returns the log's errors, each with its stack trace as one event. An event's text is its first line and the exception
 * that follows it, as in `ERROR Payment failed … ValueError: no card`.
 */
export const findErrorEvents = (lines: readonly LogLine[]): readonly ErrorEvent[] => {
  const records: LogRecord[] = [];
  for (const line of lines) {
    const kind = classifyLogLine(line.text);
    const record = records.at(-1);
    if (record !== undefined && doesLineContinueRecord(record, line, kind)) addLineToRecord(record, line, kind);
    else records.push(startLogRecord(line, kind));
  }
  return records
    .filter(({ isError }) => isError)
    .map(({ firstLine, exception, lines }) => ({
      at: firstLine.at,
      text: exception === null ? firstLine.text : `${firstLine.text} … ${exception}`,
      lineCount: lines,
    }));
};
