// The request that one line of an access log describes, and the parts that all formats share.

export interface RequestLine {
  /** Identifies the logger. Two loggers of one container can both log a request. */
  readonly format: string;
  readonly status: number;
  /** The path without its query string, or null if the log does not show it. It is untrusted, and may hold secrets. */
  readonly path: string | null;
  /** Null if the format has no user agent. */
  readonly userAgent: string | null;
  /** Null if the line has no duration, or if its unit is not certain. */
  readonly seconds: number | null;
}

/** nginx's status for a request whose client gave up. Other servers' ways to log that are converted to it. */
export const STATUS_CLIENT_GAVE_UP = 499;

export const isFailureStatus = (status: number): boolean => status >= STATUS_CLIENT_GAVE_UP;

export const METHODS = 'GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS|QUERY|PROPFIND|REPORT';

const MAX_PATH_LENGTH = 500;

/** Returns the path of a request target or URL, or null if it has none. */
export const extractPath = (target: string): string | null =>
  /^(?:https?:\/\/[^/?#]*(?=\/))?(\/[^?#]*)/.exec(target.slice(0, MAX_PATH_LENGTH))?.[1] ?? null;

export const SECONDS_PER_UNIT = { ns: 1e-9, us: 1e-6, µs: 1e-6, μs: 1e-6, ms: 1e-3, s: 1 } as const;

/** Returns the seconds of a duration such as `12 ms`, Google's `0.012s` or Go's `1m2.5s`, or null without a unit. */
export const parseDurationWithUnit = (text: string): number | null => {
  const [, minutes = '0', amount, unit] = /^(?:(\d{1,4})m)?(\d{1,15}(?:\.\d{1,20})?) ?([nuµμm]?s)$/.exec(text) ?? [];
  if (amount === undefined) return null;
  return 60 * Number(minutes) + Number(amount) * SECONDS_PER_UNIT[unit as keyof typeof SECONDS_PER_UNIT];
};

/** Matches a word with a digit or a dot, a word without letters, a log level, or a common logger or host name. */
const PREFIX_WORD_PATTERN =
  /[\d.]|^[^a-z]*$|\b(?:trace|debug|info|notice|warn|warning|error|werkzeug|access|http|web|localhost|unix|unknown)\b/i;

/**
 * True for the text that a server or a logger puts before a request: hosts, addresses, a time, a level and a logger's
 * name. A sentence is rejected, because the app may be quoting a user. The first word may be anything, and `I,` is the
 * level INFO of Ruby's logger.
 */
export const isLoggerPrefix = (prefix: string): boolean =>
  prefix.split(' ').every((word, index) => index === 0 || word === 'I,' || PREFIX_WORD_PATTERN.test(word));
