import { ok, problem, type Result } from '../../base/util/units.ts';

// Parses the Prometheus and OpenMetrics text formats. The parser is hand-written because the npm packages for them are
// unmaintained, lack OpenMetrics support, or have no size limits (docs/decisions, scraping).

/**
 * A sample from a metrics endpoint. Labels are stored in a Map because their names are untrusted, and `__proto__` is a
 * valid one.
 */
export interface ExpositionSample {
  readonly name: string;
  readonly labels: ReadonlyMap<string, string>;
  /** The sample's value, which may be NaN or infinite. */
  readonly value: number;
  /** True if a `# TYPE` line declares the metric a gauge, so its value may fall at any time. Unset otherwise. */
  readonly isGauge?: true;
}

export const MAX_EXPOSITION_SERIES = 20_000;
const MAX_LINE_LENGTH = 16 * 1024;
const MAX_LABELS = 64;

/**
 * Parses Prometheus text format 0.0.4 and OpenMetrics 1.0. Like Prometheus, it rejects the whole response if one line
 * is invalid. The error gives the line's number, never its text. Timestamps, exemplars and comments are ignored, except
 * for `# TYPE` lines of gauges.
 * https://prometheus.io/docs/instrumenting/exposition_formats/
 * https://prometheus.io/docs/specs/om/open_metrics_spec/
 */
export const parsePrometheusExposition = (text: string): Result<readonly ExpositionSample[], string> => {
  const samples: ExpositionSample[] = [];
  const gauges = new Set<string>();
  let lineNumber = 0;
  let hasEnded = false;
  for (const line of iterateLines(text)) {
    lineNumber += 1;
    if (/^[ \t]*$/.test(line)) continue;
    if (hasEnded) return problem(`line ${lineNumber} comes after \`# EOF\``);
    if (/^[ \t]*#/.test(line)) {
      hasEnded = /^# EOF[ \t]*$/.test(line);
      const gaugeName = GAUGE_TYPE_LINE.exec(line)?.[1];
      if (gaugeName !== undefined) gauges.add(gaugeName);
      continue;
    }
    const sample = line.length > MAX_LINE_LENGTH ? null : parseSampleLine(line);
    if (sample === null) return problem(`line ${lineNumber} is not a valid sample in the Prometheus text format`);
    if (samples.length === MAX_EXPOSITION_SERIES) return problem(`it has more than ${MAX_EXPOSITION_SERIES} series`);
    samples.push(gauges.has(sample.name) ? { ...sample, isGauge: true } : sample);
  }
  return ok(samples);
};

const GAUGE_TYPE_LINE = /^[ \t]*#[ \t]+TYPE[ \t]+"?([^\s"]{1,500})"?[ \t]+gauge[ \t]*$/;

/**
 * Yields the lines of a text one at a time. `split` is avoided, because a response made only of line breaks would
 * allocate millions of strings at once.
 */
function* iterateLines(text: string): Generator<string> {
  for (let from = 0; from < text.length;) {
    const to = text.indexOf('\n', from);
    yield text.slice(from, to === -1 ? text.length : to);
    from = to === -1 ? text.length : to + 1;
  }
}

const METRIC_NAME_AND_BRACE = /[ \t]*([a-zA-Z_:][\w:]*)?[ \t]*(\{)?/y;
/** Matches a label, or a lone quoted name, which is how Prometheus 3 writes UTF-8 metric names. */
const LABEL_PAIR = /[ \t]*(?:([a-zA-Z_]\w*)|"((?:[^"\\]|\\.)*)")[ \t]*(?:=[ \t]*"((?:[^"\\]|\\.)*)"[ \t]*)?(,|(?=\}))/y;
const CLOSING_BRACE = /[ \t]*\}/y;
const VALUE_AND_TIMESTAMP = /[ \t]*(\S+)(?:[ \t]+([-+]?[\d.][\d.eE+-]*))?[ \t]*(?:#[ \t].*)?$/y;

const matchAtOffset = (pattern: RegExp, line: string, from: number): RegExpExecArray | null => {
  pattern.lastIndex = from;
  return pattern.exec(line);
};

interface LabelBlock {
  readonly metricName: string | null;
  readonly labels: ReadonlyMap<string, string>;
  readonly endOffset: number;
}

const parseSampleLine = (line: string): ExpositionSample | null => {
  const head = matchAtOffset(METRIC_NAME_AND_BRACE, line, 0);
  if (head === null) return null;
  const [start, bareName = null, brace] = head;
  const block: LabelBlock | null =
    brace === undefined
      ? { metricName: null, labels: new Map(), endOffset: start.length }
      : parseLabelBlock(line, start.length);
  if (block === null || (bareName === null) === (block.metricName === null)) return null;
  const value = parseSampleValue(matchAtOffset(VALUE_AND_TIMESTAMP, line, block.endOffset)?.[1] ?? '');
  return value === null ? null : { name: bareName ?? block.metricName ?? '', labels: block.labels, value };
};

const parseLabelBlock = (line: string, from: number): LabelBlock | null => {
  const labels = new Map<string, string>();
  let metricName: string | null = null;
  let end = from;
  for (let match = matchAtOffset(LABEL_PAIR, line, end); match !== null; match = matchAtOffset(LABEL_PAIR, line, end)) {
    const [matchedText, bareName, quotedName, value] = match;
    const label = bareName ?? unescapeLabelText(quotedName ?? '');
    if (value !== undefined) {
      if (labels.has(label) || labels.size === MAX_LABELS) return null;
      labels.set(label, unescapeLabelText(value));
    } else if (bareName === undefined && metricName === null) metricName = label;
    else return null;
    end += matchedText.length;
  }
  const closingBrace = matchAtOffset(CLOSING_BRACE, line, end);
  return closingBrace === null ? null : { metricName, labels, endOffset: end + closingBrace[0].length };
};

const ESCAPE_SEQUENCES: Readonly<Record<string, string>> = { '\\\\': '\\', '\\"': '"', '\\n': '\n' };

const unescapeLabelText = (text: string): string =>
  text.replace(/\\[\\"n]/g, (escaped) => ESCAPE_SEQUENCES[escaped] ?? escaped);

const parseSampleValue = (text: string): number | null => {
  if (/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)) return Number(text);
  if (/^nan$/i.test(text)) return Number.NaN;
  if (!/^[+-]?inf(inity)?$/i.test(text)) return null;
  return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
};
