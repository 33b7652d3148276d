// Holds the types and helpers that the conversions for all metrics providers share.
import { ok, problem, type Result } from '../../base/util/units.ts';
import { validateGeneratedConfig } from '../print/check.ts';
import { mergeConversionRowsIntoConfig } from '../print/merge-rows.ts';
import type { SourceField } from '../read/field.ts';
import type { MigrationContext } from '../release.ts';
import { type ConfigValues, Row } from '../row.ts';
import { convertAddress } from './connection.ts';
import type { CanaryIdentifiers } from './version-selectors.ts';

export type ThresholdRange = { readonly min?: number; readonly max?: number };

export const formatPercentSetting = (percent: number): string => `${Number(percent.toFixed(6))}%`;

/** The report rows of a converted metric, or the reason why it cannot be converted. */
export type MetricConversion = Result<readonly Row[], string>;

/** A metric with one value that is checked against thresholds, as in Flagger and Argo Rollouts. */
export interface ThresholdMetric {
  readonly name: string;
  readonly queryField: SourceField;
  /** The query, with the controller's template variables substituted. */
  readonly query: string;
  readonly limits: ThresholdRange;
  /**
   * The metric's interval and failure limit. They are dropped if the metric is converted to `requests` and `failures`
   * counters.
   */
  readonly timingConfig: ConfigValues;
  readonly isDryRun: boolean;
  /** The range of the original query, such as `1m`, which the `{{window}}` placeholder has replaced. */
  readonly queryWindow?: string;
  /**
   * Whether all series must be within the thresholds, or any one is enough. Unset if the original controller reads a
   * single series.
   */
  readonly series?: 'all' | 'any';
  /** True if the original controller applied the thresholds only after the canary's first weight. */
  readonly appliesAfterFirstWeight?: boolean;
}

export interface MetricConversionContext {
  readonly migrationContext: MigrationContext;
  readonly names: CanaryIdentifiers;
}

export const COMPARED_WITH_STABLE_NOTE =
  'The canary is compared with stable, so it can be rolled back below your threshold, which is kept as `ceiling`.';

export const buildDryRunConfig = ({ isDryRun }: Pick<ThresholdMetric, 'isDryRun'>): ConfigValues =>
  isDryRun ? { 'dry-run': true } : {};

/** Validates one converted metric on its own, so that an invalid metric does not discard the others. */
export const validateConvertedMetric = (
  rows: readonly Row[],
  { migrationContext, names }: MetricConversionContext,
): MetricConversion => {
  const { config, inputs } = mergeConversionRowsIntoConfig(rows);
  const baseConfig = { deployment: names.deployment, prometheus: 'https://example.com' };
  const [issue] = validateGeneratedConfig({ ...baseConfig, ...config }, inputs, migrationContext.catalog).issues;
  return issue === undefined ? ok(rows) : problem(issue.message);
};

export const NARROWED_TO_CANARY_NOTE =
  "The query measured stable or both versions. The threshold now applies to the canary alone, so check that it suits the canary's share of traffic.";

export const SHARED_VALUE_NOTE =
  'The query selects no version, so its threshold applies to one value for the whole service. A problem that the canary did not cause also rolls the release back. If the app exports these series, select by `{{pods}}` to measure the canary alone.';

export const buildSkippedMetricRow = (field: SourceField, name: string, why: string): Row =>
  Row.manual(field, `The metric \`${name}\` is not converted, because ${why}.`);

/**
 * Adds `preset: auto` if no metric or check could be converted, so that a release does not lose its analysis. `address`
 * is the Prometheus URL to use if none is configured yet.
 */
export const withFallbackMetricsPreset = (field: SourceField, rows: readonly Row[], address = ''): readonly Row[] => {
  const { config, inputs } = mergeConversionRowsIntoConfig(rows);
  if ('metrics' in config || 'checks' in config) return rows;
  const text =
    'No metrics could be converted. `preset: auto` is used instead, which analyses standard error rate and latency metrics.';
  const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
  const fallbackRows = [Row.manual(field, text, { metrics: [{ preset: 'auto' }] })];
  if (!hasAddress) fallbackRows.push(convertAddress(field, address));
  return [...rows, ...fallbackRows.map(Row.remark)];
};
