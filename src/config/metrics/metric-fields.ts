import type { ConfiguredMetric } from '../../base/model/metric-spec.ts';
import type { ProviderKind } from '../../base/model/provider-kind.ts';
import { QUERY_SIGNALS, SIGNALS } from '../../base/model/signals.ts';
import { METRIC_KEYS } from '../inputs/config-file-shape.ts';
import { hasMisspeltKey } from '../reader/entry-keys.ts';
import type { ReportError } from '../text/reporter.ts';
import { findMapEntry, type MapTree, type ScalarTree, type SourcePosition } from '../text/tree.ts';

/** Accessors for the keys of one entry in `metrics`, used while it is parsed. */
export interface MetricFields {
  readonly tree: MapTree;
  /**
   * Returns a key's scalar value. Returns null if the key is unset or has a type error, which is reported separately.
   */
  readonly readScalar: (key: string) => ScalarTree | null;
  readonly readNumber: (key: string) => number | null;
  /** Returns the position at which to report an error about a key. */
  readonly locateKey: (key: string) => SourcePosition;
  readonly report: ReportError;
  /** The metrics provider whose query language the metric uses. Unset for PromQL. */
  readonly provider?: ProviderKind | undefined;
}

export const createMetricFields = (
  tree: MapTree,
  report: ReportError,
  hasTypeError: (path: string) => boolean,
  onTypeError: () => void,
): MetricFields => {
  const scalar = (key: string): ScalarTree | null => {
    const value = findMapEntry(tree, key)?.value;
    if (value === undefined) return null;
    if (value.kind === 'scalar' && !hasTypeError(value.place.path)) return value;
    onTypeError();
    return null;
  };
  return {
    tree,
    readScalar: scalar,
    readNumber: (key) => {
      const value = scalar(key)?.value;
      return typeof value === 'number' ? value : null;
    },
    locateKey: (key) => findMapEntry(tree, key)?.place ?? tree.place,
    report,
  };
};

type MetricKind = ConfiguredMetric['kind'];

const METRIC_KINDS = ['counted', 'latency', 'measured', 'preset'] as const satisfies readonly MetricKind[];
/** The keys whose presence determines the kind of a metric. */
const DEFINING_KEYS: Readonly<Record<MetricKind, readonly string[]>> = {
  counted: ['requests', 'failures'],
  latency: ['histogram'],
  measured: ['query'],
  preset: ['preset'],
};
const ERROR_RATE_LIMIT_KEYS = ['ceiling', 'floor', 'slo', 'burn-rate'];
/** The optional keys that are valid only for certain kinds of metric. Any other optional key is valid for all kinds. */
const OPTION_KEYS_BY_KIND: Readonly<Record<MetricKind, readonly string[]>> = {
  counted: [...ERROR_RATE_LIMIT_KEYS, ...QUERY_SIGNALS],
  latency: [...ERROR_RATE_LIMIT_KEYS, 'bound', 'unit', ...QUERY_SIGNALS],
  measured: [
    'min',
    'max',
    'max-increase',
    'max-decrease',
    'unit',
    'failure-limit',
    'failed-checks',
    'every',
    ...QUERY_SIGNALS,
  ],
  preset: [...ERROR_RATE_LIMIT_KEYS, 'bound', ...SIGNALS],
};
const ALL_DEFINING_KEYS = METRIC_KINDS.flatMap((kind) => DEFINING_KEYS[kind]);

const formatKeysThatDefineMetricKind = (kind: MetricKind): string =>
  DEFINING_KEYS[kind].map((key) => `\`${key}\``).join('/');
/** Formats the defining keys of several metric kinds as a list, such as "`histogram`, `query` or `preset`". */
const formatMetricKindList = (kinds: readonly MetricKind[], conjunction: 'and' | 'or'): string => {
  const names = kinds.map(formatKeysThatDefineMetricKind);
  const last = names.at(-1) ?? '';
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} ${conjunction} ${last}`;
};
const ALL_KINDS_TEXT = formatMetricKindList(METRIC_KINDS, 'or');

/**
 * Determines a metric's kind from its keys. Reports an error and returns null if they match no kind or several. Keys
 * that belong to other kinds are reported as errors.
 */
export const readMetricKind = (tree: MapTree, report: ReportError): MetricKind | null => {
  const matchingKinds = METRIC_KINDS.filter((kind) =>
    DEFINING_KEYS[kind].some((key) => findMapEntry(tree, key) !== null),
  );
  const [kind, ...otherKinds] = matchingKinds;
  if (kind === undefined) {
    if (!hasMisspeltKey(tree, ALL_DEFINING_KEYS, METRIC_KEYS))
      report(
        tree.place,
        `The metric has nothing to measure. Set one of ${ALL_KINDS_TEXT}. \`- preset: auto\` covers error rate and latency`,
      );
    return null;
  }
  if (otherKinds.length > 0) {
    report(
      tree.place,
      `${formatMetricKindList(matchingKinds, 'and')} cannot be combined. Set one of ${ALL_KINDS_TEXT}`,
    );
    return null;
  }
  for (const key of DEFINING_KEYS[kind]) {
    if (findMapEntry(tree, key) === null && !hasMisspeltKey(tree, [key], METRIC_KEYS))
      report(tree.place, `\`${key}\` is missing. An error rate metric needs both \`requests\` and \`failures\``);
  }
  reportKeysInvalidForMetricKind(tree, kind, report);
  return kind;
};

const suggestThresholdKey = (key: string, kind: MetricKind): string => {
  if (kind === 'measured')
    return ['ceiling', 'slo', 'bound'].includes(key) ? '. Use `min` and `max` for its thresholds' : '';
  if (!['min', 'max', 'max-increase', 'max-decrease'].includes(key)) return '';
  const latencyHint = kind === 'counted' ? '' : ', or `bound` for a latency threshold';
  return `, so it is compared with stable and needs no threshold. Use \`ceiling: 1%\` for a maximum error rate${latencyHint}`;
};

const reportKeysInvalidForMetricKind = (tree: MapTree, kind: MetricKind, report: ReportError): void => {
  for (const { key, place } of tree.entries) {
    const acceptingKinds = METRIC_KINDS.filter((candidate) => OPTION_KEYS_BY_KIND[candidate].includes(key));
    if (acceptingKinds.length === 0 || acceptingKinds.includes(kind)) continue;
    report(
      place,
      `\`${key}\` is only valid with ${formatMetricKindList(acceptingKinds, 'or')}. This metric has ${formatKeysThatDefineMetricKind(kind)}${suggestThresholdKey(key, kind)}`,
    );
  }
};
