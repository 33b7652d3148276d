import { PODS } from '../../rollout/model/pod-health.ts';
import { SIGNALS } from '../../rollout/model/signals.ts';
import type { AskedMetric, CountedSpec } from '../../rollout/model/spec.ts';
import type { Ms } from '../../util/units.ts';
import { atEndpoint, isOfEndpoint, readEndpoint, readEndpointQuery, withQuery } from '../endpoints/metric.ts';
import { keyInstead, type Listed } from '../hints/input-aliases.ts';
import { unitOfBound } from '../hints/numbers.ts';
import { presetNamed } from '../hints/preset-names.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { formatDuration } from '../text/durations.ts';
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
import { below, quote, suggestion } from '../text/words.ts';
import { asVendorMetric, isForVendor, readVendorQuery } from '../vendors/queries.ts';
import type { ProviderRead } from '../vendors/vendor.ts';
import { conversionsOf, reportAmbiguousUnit, unitWarnings } from './limit-units.ts';
import { fieldsOf, kindOf, type MetricFields } from './metric-fields.ts';
import { corrections, normalisedQuery } from './normalise-query.ts';
import { isOfPods, reportPodsKeys } from './pods-preset.ts';
import { withQueryChecks } from './query-checks.ts';
import { type PromqlUse, promqlProblems } from './syntax.ts';
import { readEvidenceLimits, readMeasuredLimits } from './thresholds.ts';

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
      `metric ${quote(metric.name)} is measured every \`${every}\`, but a weight is held for \`${interval}\` only`,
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
      'this is an alerting rule; write `alert` as `name`, `expr` as `query` and its comparison as `min` or `max`, and leave out `for`, `labels` and `annotations`',
    );
  return isRule;
};

/** Unknown keys of a map, by the keys that it may have. */
export const reportKeys = (tree: MapTree, of: Listed, known: readonly string[], report: Report): void => {
  for (const { key, place } of tree.entries) {
    if (!known.includes(key))
      report(
        place,
        `unknown key ${quote(key)} in \`${tree.place.path}\`${keyInstead(key, of) ?? suggestion(key, known)}`,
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
  const warn: Warn = (rule, text) => reports.warn(rule, `metric ${quote(name)}: ${text}`);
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

/** What is wrong in it is reported: it is of use only where nothing was. */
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
  if (given !== null && name === '') report(given.place, 'the name is empty');
  else if (name.length > LONGEST_NAME || /\p{Cc}/u.test(name))
    report(source.place, `a name is one line of at most ${LONGEST_NAME} characters`);
  else if (first !== undefined)
    report(
      source.place,
      `two metrics are named ${quote(name)}; the first is ${quote(first.path)}${given === null ? '; give this one a `name`' : ''}`,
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
  const wrong = name === '' ? 'no preset is named' : `unknown preset ${quote(name)}`;
  const near = suggestion(name, known);
  report(given.place, `${wrong}${near}${near.endsWith('?') ? '' : '; `auto` finds the one that fits'}`);
};

/** Without a bound there is no single share of slow requests that a limit could be about. */
const reportBoundless = ({ tree, report }: MetricFields): void => {
  if (entryOf(tree, 'bound') !== null) return;
  for (const key of ['ceiling', 'floor', 'slo']) {
    const entry = entryOf(tree, key);
    if (entry !== null)
      report(entry.place, `\`${key}\` needs \`bound\` here: it is about the requests that take longer than that`);
  }
};

const readUnit = ({ scalar, report }: MetricFields): string | null => {
  const unit = scalar('unit');
  if (unit !== null && (unit.text.length > LONGEST_UNIT || /\p{Cc}/u.test(unit.text)))
    report(unit.place, `a unit is one line of at most ${LONGEST_UNIT} characters`);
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

/** `failure-limit` counts anew in each step: where no step has more measurements than that, the worst version passes. */
export const warnOfTolerance = (metrics: readonly AskedMetric[], longestMs: Ms, warn: Warn): void => {
  for (const metric of metrics) {
    if (metric.kind !== 'measured' || metric.store !== undefined || metric.dryRun) continue;
    const most = Math.floor(longestMs / metric.everyMs) + 1;
    if (metric.failureLimit < most) continue;
    warn(
      'failure-limit-unreachable',
      `metric ${quote(metric.name)} may let every version pass: \`failure-limit: ${metric.failureLimit}\` counts anew in each step, and one of \`${formatDuration(longestMs)}\` has time for ${most === 1 ? 'one measurement' : `${most} measurements`}; write \`failed-checks: ${metric.failureLimit + 1}\` in its place, with which no step ends while one is bad`,
    );
  }
};

/** What Prometheus Operator, Thanos and Mimir call the store that scraped a series. */
const REPLICA_LABELS_DEFAULT: CountedSpec['replicaLabels'] = ['prometheus_replica', 'replica'];

// https://prometheus.io/docs/concepts/data_model/#metric-names-and-labels
const LABEL = /^[a-zA-Z_][a-zA-Z0-9_]*$/;
/** Without them series of different things would be taken for one. */
const DISTINGUISHES_SERIES = ['__name__', 'namespace', 'pod', 'container', 'instance', 'le'];

/** Names of labels, each once; none at all is an answer. What is wrong is reported and left out. */
const readReplicaLabels = (tree: Tree, report: Report): readonly string[] => {
  const labels = piecesOf(tree).flatMap(({ text, place }) => {
    const wrong = labelProblem(text);
    if (wrong !== null) report(place, wrong);
    return wrong === null ? [text] : [];
  });
  return [...new Set(labels)];
};

const labelProblem = (label: string): string | null => {
  if (label === '') return 'a label is missing between two commas';
  if (!LABEL.test(label)) return `${quote(label)} is not the name of a label`;
  return DISTINGUISHES_SERIES.includes(label)
    ? `${quote(label)} tells series apart that must be counted each; name what differs between stores only`
    : null;
};
