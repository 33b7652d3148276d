import type { ErrorKind } from '../../rollout/model/pod-diagnostics.ts';

const LONGEST_LINE = 2_000;
const MOST_KINDS = 10;

const COLOURS = /\p{Cc}\[[\d;]{0,20}m/gu;
/** `"level":"error"`, `level=info`, and the numbers of pino and bunyan. */
const NAMED_LEVEL = /(?:^|[\s{,".])(?:level|lvl|severity|levelname|loglevel|level_name|@l)"? ?[:=] ?"?(\w+)/i;
/** `ERROR`, `[error]`, `error:` at the start, and a word between tabs. */
const WORDS = 'trace|debug|info|notice|warn|warning|err|erro|error|fail|severe|crit|critical|alert|emerg|fatal|panic';
const BARE_LEVEL = new RegExp(`\\b(${WORDS.toUpperCase()}|INF|WRN|DBG)\\b|(?:^|[[\\t:])(${WORDS})[\\]\\t:]`);
const BAD_LEVEL = /^(?:err|fail|severe|crit|alert|emerg|fatal|d?panic|[56]0$)/i;
/** klog's `E0102`, and what runtimes print as they die. */
const WITHOUT_LEVEL =
  /^[EF]\d{4} |^fatal error|^Exception in thread|^Unhandled exception| panicked at |(?:Error|Exception)(?::| \[|$)|Fatal error:/;

/** A level outranks the words of the message: `level=info msg="0 ERROR"` is none. Indented lines go on with the one before. */
const isError = (line: string): boolean => {
  const [, word, other] = NAMED_LEVEL.exec(line) ?? BARE_LEVEL.exec(line) ?? [];
  const level = word ?? other;
  return level === undefined ? !/^\s|^[IW]\d{4} /.test(line) && WITHOUT_LEVEL.test(line) : BAD_LEVEL.test(level);
};

/** Of a structured line these fields say what happened; the others say to whom. */
const TELLING = /\b(?:msg|message|event|err|error|exception|@mt?)"? ?[:=] ?"((?:[^"\\]|\\.)*)/gi;

const kindOf = (line: string): string => {
  const told = [...line.matchAll(TELLING)].map(([, text = '']) => text.replaceAll('\\"', '"')).join(' ');
  const text = told || line;
  return (text.startsWith('{') ? text : text.replace(/"[^"]*"|\B'[^']*'/g, '#'))
    .replace(/[\w.@+-]+/g, (word) => (/[\d@]/.test(word) ? '#' : word))
    .replace(/\s+/g, ' ');
};

const errorsIn = (logs: readonly string[]): readonly string[] =>
  logs
    .flatMap((log) => log.split(/\r?\n/).map((line) => line.slice(0, LONGEST_LINE).replace(COLOURS, '')))
    .filter(isError);

/** What the canary's pods logged as errors: the new kinds, then the others, each in the order of their first lines. */
export const errorKinds = (canary: readonly string[], stable: readonly string[]): readonly ErrorKind[] => {
  const known = new Set(errorsIn(stable).map(kindOf));
  return [...Map.groupBy(errorsIn(canary), kindOf)]
    .map(([kind, lines]) => ({
      line: lines[0] ?? '',
      count: lines.length,
      isNew: stable.length === 0 ? null : !known.has(kind),
    }))
    .sort((a, b) => Number(b.isNew) - Number(a.isNew))
    .slice(0, MOST_KINDS);
};
