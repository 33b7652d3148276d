// Reads `metrics`, with the thresholds of each: `min`, `max`, `max-increase`, `ceiling`, `slo`.
import { constantOf } from '../../promql/arithmetic.ts';
import { isOperator, parseQuery } from '../../promql/expression.ts';
import { PODS } from '../../rollout/model/pod-health.ts';
import { SIGNALS } from '../../rollout/model/signals.ts';
import type { AskedMetric, CountedSpec, MeasuredSpec } from '../../rollout/model/spec.ts';
import type { Ms } from '../../util/units.ts';
import { atEndpoint, isOfEndpoint, readEndpoint, readEndpointQuery, withQuery } from '../endpoints/metric.ts';
import { keyInstead, type Listed } from '../hints/input-aliases.ts';
import { unitOfBound } from '../hints/numbers.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { formatDuration, parseDuration } from '../text/durations.ts';
import {
  burnRateLimit,
  ceilingOf,
  decreaseProblem,
  formatPercentage,
  increaseProblem,
  isRatio,
  objectiveProblem,
  parsePercentage,
  ratioProblem,
} from '../text/ratios.ts';
import {
  entryOf,
  type MapTree,
  type Place,
  piecesOf,
  type Report,
  type Reports,
  type Tree,
  type Warn,
} from '../text/tree.ts';
import { below, listed, quote, suggestion } from '../text/words.ts';
import { asVendorMetric, isForVendor, readVendorQuery } from '../vendors/queries.ts';
import type { ProviderRead } from '../vendors/vendor.ts';
import { conversionsOf, reportAmbiguousUnit, unitWarnings } from './limit-units.ts';
import { fieldsOf, kindOf, type MetricFields } from './metric-fields.ts';
import { corrections, normalisedQuery } from './normalise-query.ts';
import { isOfPods, reportPodsKeys } from './pods-preset.ts';
import { withQueryChecks } from './query-checks.ts';
import { type PromqlUse, promqlProblems } from './syntax.ts';

/** Other names of what a preset is for, and of what it finds. */
const WORDS: Readonly<Record<string, string>> = {
  'ingress-nginx': 'nginx',
  'nginx-ingress': 'nginx',
  opentelemetry: 'otel',
  otlp: 'otel',
  'spring-boot': 'http',
  micrometer: 'http',
  grpc: 'http',
  spring: 'http',
  springboot: 'http',
  rack: 'frameworks',
  rails: 'frameworks',
  django: 'frameworks',
  flask: 'frameworks',
  starlette: 'frameworks',
  echo: 'frameworks',
  gin: 'frameworks',
  axum: 'frameworks',
  ktor: 'frameworks',
};

/** The preset that a user names, in its own spelling. */
const presetNamed = (text: string): string => {
  const lower = text.trim().toLowerCase();
  return Object.hasOwn(WORDS, lower) ? (WORDS[lower] ?? lower) : lower;
};

const EVERY_DEFAULT_MS = 10_000;
const SHORTEST_EVERY_MS = 1_000;
const LIMITS = ['min', 'max', 'max-increase', 'max-decrease'];

type Limits = Pick<
  MeasuredSpec,
  'min' | 'max' | 'maxIncrease' | 'maxDecrease' | 'failureLimit' | 'failedChecks' | 'everyMs'
>;

/** Reads a query's thresholds. Invalid values are reported and replaced by defaults. */
const readMeasuredLimits = (fields: MetricFields): Limits => {
  const { tree, number, report } = fields;
  const [min, max] = [number('min'), number('max')];
  if (!LIMITS.some((key) => entryOf(tree, key) !== null))
    report(
      tree.place,
      `A \`query\` metric needs a threshold. Set at least one of ${listed(LIMITS)}${limitWithin(fields.scalar('query')?.text ?? '')}`,
    );
  reportAmbiguousUnit(fields, ['min', 'max']);
  if (min !== null && max !== null && min > max)
    report(tree.place, `\`min\` (${min}) is greater than \`max\` (${max})`);
  if (entryOf(tree, 'failure-limit') !== null && entryOf(tree, 'failed-checks') !== null)
    report(
      fields.placeOf('failed-checks'),
      '`failure-limit` and `failed-checks` cannot be combined. After a failed measurement, the first lets the rollout advance and the second holds it. Remove one',
    );
  return {
    min,
    max,
    maxIncrease: readIncrease(fields),
    ...readDecrease(fields),
    failureLimit: number('failure-limit') ?? 0,
    failedChecks: number('failed-checks'),
    everyMs: readEvery(fields),
  };
};

/** An alert's comparison describes failure, a condition's describes success. Only the user knows which this is. */
const limitWithin = (query: string): string => {
  const whole = parseQuery(query) ?? undefined;
  const limit = isOperator(whole, '>', '>=', '<', '<=') ? constantOf(whole?.args[1]) : null;
  if (limit === null) return '';
  const [alert, condition] = isOperator(whole, '>', '>=') ? ['max', 'min'] : ['min', 'max'];
  return `. Remove the comparison from the query. Set \`${alert}: ${limit}\` if it describes a failure, as in an alert, or \`${condition}: ${limit}\` if it describes success`;
};

const readEvery = ({ scalar, report }: MetricFields): number => {
  const tree = scalar('every');
  const every = tree === null ? null : parseDuration(tree.text, SHORTEST_EVERY_MS);
  if (tree !== null && every?.ok === false) report(tree.place, every.problem);
  return every?.ok === true ? every.value : EVERY_DEFAULT_MS;
};

/** `20%` is 0.2. */
const readIncrease = ({ scalar, report }: MetricFields): number | null => {
  const tree = scalar('max-increase');
  if (tree === null) return null;
  const increase = parsePercentage(tree.text.trim());
  if (increase === null) report(tree.place, increaseProblem(tree.text.trim()));
  return increase;
};

/** A decrease of 100% or more could never fail. */
const readDecrease = ({ scalar, report }: MetricFields): Pick<MeasuredSpec, 'maxDecrease'> => {
  const tree = scalar('max-decrease');
  if (tree === null) return {};
  const maxDecrease = parsePercentage(tree.text.trim());
  if (maxDecrease !== null && maxDecrease < 1) return { maxDecrease };
  report(tree.place, decreaseProblem(tree.text.trim()));
  return {};
};

/** What burns the budget of 30 days in 50 hours: https://sre.google/workbook/alerting-on-slos/ */
const BURN_RATE_DEFAULT = 14.4;

type EvidenceLimits = Pick<CountedSpec, 'ceiling' | 'floor' | 'slo'>;

/**
 * Absolute thresholds on the error rate, in addition to the comparison with stable. Invalid values are reported and
 * become null.
 */
const readEvidenceLimits = (fields: MetricFields): EvidenceLimits => {
  const slo = readSlo(fields);
  const given = readRatio(fields, 'ceiling');
  const floor = readRatio(fields, 'floor');
  const isGiven = (key: string): boolean => entryOf(fields.tree, key) !== null;
  if (isGiven('slo') && isGiven('ceiling'))
    fields.report(
      fields.placeOf('ceiling'),
      '`slo` and `ceiling` cannot be combined, because `slo` sets the ceiling. Remove one',
    );
  if (isGiven('burn-rate') && !isGiven('slo')) fields.report(fields.placeOf('burn-rate'), '`burn-rate` requires `slo`');
  const ceiling = slo === null ? given : ceilingOf(slo.objective, slo.burnRate);
  reportBelow(fields, ceiling, floor, slo === null ? 'ceiling' : 'slo');
  return { ceiling, floor, slo };
};

const reportBelow = (fields: MetricFields, ceiling: number | null, floor: number | null, name: string): void => {
  if (ceiling === null || floor === null || floor < ceiling) return;
  const [low, high] = [formatPercentage(floor), formatPercentage(ceiling)];
  const of = name === 'slo' ? 'the ceiling derived from `slo`' : '`ceiling`';
  fields.report(fields.placeOf('floor'), `\`floor\` (${low}) must be below ${of} (${high})`);
};

/** A number or a percentage, above 0 and below 1. */
const readRatio = ({ scalar, report }: MetricFields, key: string): number | null => {
  const tree = scalar(key);
  if (tree === null) return null;
  const text = tree.text.trim();
  const isText = typeof tree.value === 'string';
  const value = isText ? parsePercentage(text) : Number(tree.value);
  if (value !== null && isRatio(value)) return value;
  const quoted = isText && text !== '' && isRatio(Number(text));
  report(
    tree.place,
    quoted ? `Expected a number, got the string ${quote(text)}. Remove the quotes` : ratioProblem(text),
  );
  return null;
};

const readSlo = ({ scalar, number, placeOf, report }: MetricFields): EvidenceLimits['slo'] => {
  const tree = scalar('slo');
  const burnRate = number('burn-rate') ?? BURN_RATE_DEFAULT;
  if (tree === null) return null;
  const objective = parsePercentage(tree.text.trim());
  if (objective === null || !isRatio(objective)) {
    report(tree.place, objectiveProblem(tree.text.trim()));
    return null;
  }
  const ceiling = ceilingOf(objective, burnRate);
  if (isRatio(ceiling)) return { objective, burnRate };
  report(
    placeOf('slo'),
    `An SLO of ${quote(tree.text)} with a \`burn-rate\` of ${burnRate} gives a ceiling of ${formatPercentage(ceiling)}, which no error rate can exceed. Set \`burn-rate\` below ${burnRateLimit(objective)}`,
  );
  return null;
};

const LONGEST_NAME = 80;
const LONGEST_UNIT = 16;
const AUTO = 'auto';

/** A metric that is measured less often than a weight is held may let a weight pass unmeasured. */
export const warnOfRare = (metrics: readonly AskedMetric[], intervalMs: Ms, warn: Reports['warn']): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.everyMs <= intervalMs) continue;
    const [every, interval] = [formatDuration(metric.everyMs), formatDuration(intervalMs)];
    warn(
      'metric-interval-too-long',
      `Metric ${quote(metric.name)} is measured every \`${every}\`, but a step lasts only \`${interval}\``,
    );
  }
};

/** The metrics of a list, or null after reporting every mistake. `presets`: the names that `preset` takes. */
export const readMetrics = (
  tree: Tree,
  presets: readonly string[],
  reports: Reports,
  store: ProviderRead | null = null,
): readonly AskedMetric[] | null => {
  if (tree.kind !== 'list') return null;
  const metrics: AskedMetric[] = [];
  const names = new Map<string, Place>();
  for (const item of tree.items) {
    if (item.kind !== 'map' || reportRule(item, reports.report)) continue;
    const metric = readMetric(
      item,
      { names, presets, store: isForVendor(item) && !isOfEndpoint(item) ? store : null },
      reports,
    );
    if (metric !== null) metrics.push(metric);
  }
  return metrics.length === tree.items.length ? metrics : null;
};

/** A whole rule of Prometheus is one mistake, whatever its keys: https://prometheus.io/docs/prometheus/latest/configuration/alerting_rules/ */
const reportRule = (tree: MapTree, report: Report): boolean => {
  const isRule = ['alert', 'expr', 'labels'].every((key) => entryOf(tree, key) !== null);
  if (isRule)
    report(
      tree.place,
      'This is an alerting rule. Rename `alert` to `name` and `expr` to `query`, move the threshold to `min` or `max`, and remove `for`, `labels` and `annotations`',
    );
  return isRule;
};

/** Unknown keys of a map, by the keys that it may have. */
export const reportKeys = (tree: MapTree, of: Listed, known: readonly string[], report: Report): void => {
  for (const { key, place } of tree.entries) {
    if (!known.includes(key))
      report(
        place,
        `Unknown key ${quote(key)} in \`${tree.place.path}\`${keyInstead(key, of) ?? suggestion(key, known)}`,
      );
  }
};

interface Known {
  /** The names so far, and where. */
  readonly names: Map<string, Place>;
  readonly presets: readonly string[];
  readonly store: ProviderRead | null;
}

const readMetric = (tree: MapTree, known: Known, reports: Reports): AskedMetric | null => {
  let sound = true;
  const report: Report = (place, message) => {
    sound = false;
    reports.report(place, message);
  };
  const fields = fieldsOf(tree, report, reports.broken, () => {
    sound = false;
  });
  reportKeys(tree, 'metric', METRIC_KEYS, report);
  const kind = kindOf(withQuery(tree), report);
  const endpoint = readEndpoint(fields);
  const name = readName(fields, known.names);
  const metric =
    kind === null
      ? null
      : metricOf(kind, { name: name ?? '', ...commonOf(fields, reports) }, { ...fields, store: known.store?.kind });
  if (metric?.kind === 'preset') reportPreset(fields, known.presets);
  if (isOfPods(metric)) reportPodsKeys(fields);
  if (!sound || name === null || metric === null) return null;
  const isPromql = endpoint === null && known.store === null;
  const warn: Warn = (rule, text) => reports.warn(rule, `Metric ${quote(name)}: ${text}`);
  for (const text of isPromql ? corrections(fields) : []) warn('query-normalised', text);
  for (const warning of metric.kind === 'preset' ? [] : unitWarnings(fields)) warn(...warning);
  if (endpoint !== null) return atEndpoint(metric, endpoint, fields, reports);
  if (known.store !== null) return asVendorMetric(metric, known.store, reports.warn);
  return withQueryChecks(metric, fields, reports);
};

type Common = Pick<AskedMetric, 'name' | 'onNoData' | 'dryRun' | 'replicaLabels'>;

const commonOf = ({ tree, scalar, report }: MetricFields, { broken }: Reports): Omit<Common, 'name'> => {
  const labels = entryOf(tree, 'replica-labels')?.value;
  const noData = scalar('on-no-data')?.text;
  const isSound = labels !== undefined && !broken(labels.place.path);
  return {
    onNoData: noData === 'fail' || noData === 'ignore' ? noData : 'wait',
    dryRun: scalar('dry-run')?.value === true,
    replicaLabels: isSound ? readReplicaLabels(labels, report) : REPLICA_LABELS_DEFAULT,
  };
};

/** The result is only usable if no error was reported. */
const metricOf = (kind: AskedMetric['kind'], common: Common, fields: MetricFields): AskedMetric => {
  const query = (key: string, use: PromqlUse): string => {
    if (isOfEndpoint(fields.tree)) return readEndpointQuery(fields, key);
    return fields.store === undefined ? readQuery(fields, key, use) : readVendorQuery(fields, key, fields.store);
  };
  switch (kind) {
    case 'counted': {
      const selectors = { requests: query('requests', 'counter'), failures: query('failures', 'counter') };
      return { kind, ...common, ...selectors, ...readEvidenceLimits(fields) };
    }
    case 'latency': {
      const histogram = query('histogram', 'histogram');
      reportBoundless(fields);
      reportAmbiguousUnit(fields, ['bound']);
      const bound = fields.number('bound');
      return { kind, ...common, histogram, bound, unit: readUnit(fields), ...readEvidenceLimits(fields) };
    }
    case 'measured':
      return {
        kind,
        ...common,
        query: query('query', 'expression'),
        unit: readUnit(fields),
        ...readMeasuredLimits(fields),
        ...conversionsOf(fields),
      };
    case 'preset': {
      const preset = presetNamed(fields.scalar('preset')?.text ?? '');
      const off = SIGNALS.filter((signal) => fields.scalar(signal)?.value === false);
      return {
        kind,
        ...common,
        preset,
        bound: fields.number('bound'),
        ...unitOfBound(fields.tree),
        ...(off.length > 0 && { off }),
        ...readEvidenceLimits(fields),
      };
    }
  }
};

/** A preset has a name already; every other metric is given one. */
const readName = ({ tree, scalar, report }: MetricFields, names: Map<string, Place>): string | null => {
  const given = scalar('name');
  if (given === null && entryOf(tree, 'name') !== null) return null;
  const source = given ?? scalar('preset');
  if (source === null) {
    if (entryOf(tree, 'preset') === null)
      report({ ...tree.place, path: below(tree.place.path, 'name') }, '`name` is missing');
    return null;
  }
  const name = source.text.trim();
  const first = names.get(name);
  if (given !== null && name === '') report(given.place, 'The name is empty');
  else if (name.length > LONGEST_NAME || /\p{Cc}/u.test(name))
    report(source.place, `The name must be one line of at most ${LONGEST_NAME} characters`);
  else if (first !== undefined)
    report(
      source.place,
      `Duplicate metric name ${quote(name)}, first used by ${quote(first.path)}${given === null ? '. Set a different `name` on this metric' : ''}`,
    );
  else {
    names.set(name, tree.place);
    return name;
  }
  return null;
};

const reportPreset = ({ scalar, report }: MetricFields, presets: readonly string[]): void => {
  const given = scalar('preset');
  const name = given?.text.trim() ?? '';
  const known = [AUTO, ...presets, PODS];
  if (given === null || known.includes(presetNamed(name))) return;
  const wrong = name === '' ? '`preset` is empty' : `Unknown preset ${quote(name)}`;
  const near = suggestion(name, known);
  report(given.place, `${wrong}${near}${near.endsWith('?') ? '' : '. Use `auto` to detect the preset'}`);
};

/** Without `bound`, there is no single share of slow requests for a threshold to apply to. */
const reportBoundless = ({ tree, report }: MetricFields): void => {
  if (entryOf(tree, 'bound') !== null) return;
  for (const key of ['ceiling', 'floor', 'slo']) {
    const entry = entryOf(tree, key);
    if (entry !== null)
      report(
        entry.place,
        `\`${key}\` requires \`bound\` here, because it applies to the share of requests slower than \`bound\``,
      );
  }
};

const readUnit = ({ scalar, report }: MetricFields): string | null => {
  const unit = scalar('unit');
  if (unit !== null && (unit.text.length > LONGEST_UNIT || /\p{Cc}/u.test(unit.text)))
    report(unit.place, `The unit must be one line of at most ${LONGEST_UNIT} characters`);
  return unit === null || unit.text.trim() === '' ? null : unit.text.trim();
};

const readQuery = ({ scalar, report }: MetricFields, key: string, use: PromqlUse): string => {
  const given = scalar(key);
  if (given === null) return '';
  const query = normalisedQuery(given.text, use);
  for (const { offset, message } of promqlProblems(query, use)) {
    const place = given.at(offset);
    // Where escapes or folding hide the place in the file, the place in the query is what helps.
    const hidden = offset > 0 && place.line === given.place.line && place.column === given.place.column;
    report(place, hidden ? `${message} (character ${offset + 1} of the query)` : message);
  }
  return query.trim();
};

/** `failure-limit` resets at each step, so it can never be exceeded if no step has more measurements than that. */
export const warnOfTolerance = (metrics: readonly AskedMetric[], longestMs: Ms, warn: Warn): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.dryRun) continue;
    const most = Math.floor(longestMs / metric.everyMs) + 1;
    if (metric.failureLimit < most) continue;
    warn(
      'failure-limit-unreachable',
      `Metric ${quote(metric.name)} may never fail. \`failure-limit: ${metric.failureLimit}\` resets at each step, and a \`${formatDuration(longestMs)}\` step only has time for ${most === 1 ? 'one measurement' : `${most} measurements`}. Use \`failed-checks: ${metric.failureLimit + 1}\` instead, which holds the step while a measurement fails`,
    );
  }
};

/** The replica labels of Prometheus Operator, Thanos and Mimir. */
const REPLICA_LABELS_DEFAULT: CountedSpec['replicaLabels'] = ['prometheus_replica', 'replica'];

// https://prometheus.io/docs/concepts/data_model/#metric-names-and-labels
const LABEL = /^[a-zA-Z_][a-zA-Z0-9_]*$/;
/** Without them series of different things would be taken for one. */
const DISTINGUISHES_SERIES = ['__name__', 'namespace', 'pod', 'container', 'instance', 'le'];

/** Unique label names; an empty list is valid. Invalid names are reported and omitted. */
const readReplicaLabels = (tree: Tree, report: Report): readonly string[] => {
  const labels = piecesOf(tree).flatMap(({ text, place }) => {
    const wrong = labelProblem(text);
    if (wrong !== null) report(place, wrong);
    return wrong === null ? [text] : [];
  });
  return [...new Set(labels)];
};

const labelProblem = (label: string): string | null => {
  if (label === '') return 'A label is missing between two commas';
  if (!LABEL.test(label)) return `Invalid label name ${quote(label)}`;
  return DISTINGUISHES_SERIES.includes(label)
    ? `${quote(label)} identifies series that must be counted separately. List only labels that differ between Prometheus replicas`
    : null;
};
