// Collects the metrics of a Rollout's AnalysisTemplates, and substitutes the analysis arguments into them.

import type { Result } from '../../base/util/units.ts';
import { isCredentialName } from '../../config/text/credentials.ts';
import { substituteTemplateVariables } from '../metrics/variables.ts';
import { CANARY_HASH_PLACEHOLDER, STABLE_HASH_PLACEHOLDER } from '../metrics/version-selectors.ts';
import { getRootField, getSpecField, parseFiniteNumber, type SourceField, type SourceObject } from '../read/field.ts';
import { ANALYSIS_TEMPLATE_KIND, CLUSTER_ANALYSIS_TEMPLATE_KIND, findReferencedSource } from '../read/sources.ts';
import { buildMissingReferenceRow, type MigrationContext } from '../release.ts';
import { applyFieldMappings, type FieldMappings, Row } from '../row.ts';

/** A metric of an Argo AnalysisTemplate, together with the Rollout's analysis that runs it. */
export interface ArgoMetric {
  readonly metric: SourceField;
  /** True if a `dryRun` entry matches the metric, so that it is only reported and never fails the analysis. */
  readonly isDryRun: boolean;
  /** The Rollout's analysis that runs this metric. */
  readonly analysis: SourceField;
  readonly substituteArguments: (field: SourceField) => Result<string, string>;
}

const ANALYSIS_FIELD_MAPPINGS: FieldMappings = [
  ['args', Row.converted, 'Substituted into the metrics.'],
  ['dryRun', Row.converted, '`dry-run`'],
  ['startingStep', Row.changed, 'Metrics are analysed from the first step.'],
  [
    'measurementRetention analysisRunMetadata',
    Row.unsupported,
    'There is no AnalysisRun. Measurements appear in the report.',
  ],
];

/**
 * Resolves an argument's `fieldRef` path in the Rollout, such as `metadata.labels['app']` or
 * `spec.template.spec.containers[0].name`.
 */
const resolveRolloutFieldRef = (rollout: SourceObject, path: string): string | null => {
  if (path === 'metadata.namespace') return '{{namespace}}';
  if (path === 'status.currentPodHash') return CANARY_HASH_PLACEHOLDER;
  // Other status fields are specific to one release, and a pod's `env` may hold secrets, so neither is resolved.
  if (/^status\.|\benv\b/.test(path)) return null;
  const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(
    ([, quotedKey, key = '']) => quotedKey ?? parseFiniteNumber(key) ?? key,
  );
  return getRootField(rollout).text(...keys) || null;
};

const resolveAnalysisArgument = (argument: SourceField, rollout: SourceObject): string | null => {
  const hash = argument.text('valueFrom', 'podTemplateHashValue');
  if (hash !== '') return hash === 'Latest' ? CANARY_HASH_PLACEHOLDER : STABLE_HASH_PLACEHOLDER;
  if (!argument.isSet('value'))
    return resolveRolloutFieldRef(rollout, argument.text('valueFrom', 'fieldRef', 'fieldPath'));
  return isCredentialName(argument.text('name')) ? null : argument.text('value');
};

/** An argument that the Rollout sets overrides the AnalysisTemplate's argument of the same name. */
const createArgumentSubstituter = (
  holders: readonly SourceField[],
  rollout: SourceObject,
): ArgoMetric['substituteArguments'] => {
  const args = holders
    .flatMap((holder) => holder.items('args'))
    .filter((arg) => arg.isSet('value') || arg.isSet('valueFrom'));
  return (field) =>
    substituteTemplateVariables(field.text(), (name) => {
      const argument = args.find((arg) => `args.${arg.text('name')}` === name);
      return argument === undefined ? null : resolveAnalysisArgument(argument, rollout);
    });
};

/**
 * True if a regex has only literal text, `.`, `.*`, anchors and alternatives. Other patterns from a user's file are not
 * evaluated, because they could backtrack forever.
 */
const isSimpleRegex = (pattern: string): boolean => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));

/**
 * The `metricName` of a `dryRun` entry is an unanchored regular expression. Source: argo-rollouts 9f8d111,
 * utils/analysis/helpers.go.
 */
const matchesMetricNamePattern = (pattern: string, name: string): boolean =>
  isSimpleRegex(pattern) &&
  pattern.split('|').some((alternative) => {
    // The parts of the pattern between its `.*` wildcards must occur in the metric's name in the same order.
    let position = 0;
    for (const piece of alternative.split('.*')) {
      const pieceRegex = new RegExp(piece, 'g');
      pieceRegex.lastIndex = position;
      if (!pieceRegex.test(name)) return false;
      position = pieceRegex.lastIndex;
    }
    return true;
  });

/** Older versions of Argo Rollouts have a single `templateName` directly in the analysis. */
const listTemplateReferences = (holder: SourceField): readonly SourceField[] =>
  holder.isSet('templateName') ? [holder] : holder.items('templates');

/** Collects the metrics of all AnalysisTemplates that an analysis refers to, including nested templates. */
export const collectAnalysisMetrics = (
  analysis: SourceField,
  { sources }: MigrationContext,
): { readonly metrics: readonly ArgoMetric[]; readonly rows: readonly Row[] } => {
  const holders = [analysis];
  const rows: Row[] = [];
  for (const holder of holders) {
    for (const reference of listTemplateReferences(holder)) {
      const isClusterScoped = reference.isTrue('clusterScope');
      const kind = isClusterScoped ? CLUSTER_ANALYSIS_TEMPLATE_KIND : ANALYSIS_TEMPLATE_KIND;
      const namespace = isClusterScoped ? null : analysis.source.namespace;
      const name = reference.text('templateName');
      const template = findReferencedSource(sources, analysis.source, kind, name, namespace);
      if (template === null) {
        rows.push(buildMissingReferenceRow(reference, kind.kind, name));
        continue;
      }
      rows.push(...applyFieldMappings(reference, [['templateName clusterScope', Row.converted, '`metrics`']]));
      // The outer loop also visits the added template, because it may refer to further templates.
      if (!holders.some(({ source }) => source === template)) holders.push(getSpecField(template));
    }
  }
  const substituteArguments = createArgumentSubstituter(holders, analysis.source);
  const dryRunEntries = holders.flatMap((holder) => holder.items('dryRun'));
  const metrics = holders.slice(1).flatMap((holder) => holder.items('metrics'));
  const matchesMetric = (dryRunEntry: SourceField, metric: SourceField): boolean =>
    matchesMetricNamePattern(dryRunEntry.text('metricName'), metric.text('name'));
  const unmatchedEntries = dryRunEntries.filter(
    (dryRunEntry) => !metrics.some((metric) => matchesMetric(dryRunEntry, metric)),
  );
  return {
    metrics: metrics.map((metric) => ({
      metric,
      analysis,
      substituteArguments,
      isDryRun: dryRunEntries.some((dryRunEntry) => matchesMetric(dryRunEntry, metric)),
    })),
    rows: [
      ...rows,
      ...holders.flatMap((holder) => applyFieldMappings(holder, ANALYSIS_FIELD_MAPPINGS)),
      ...unmatchedEntries.map((dryRunEntry) =>
        Row.manual(
          dryRunEntry,
          `${isSimpleRegex(dryRunEntry.text('metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`,
        ),
      ),
    ],
  };
};

/**
 * Returns a field of an Argo AnalysisTemplate metric, with its arguments substituted. Returns an empty string if the
 * field is missing or uses an unknown argument.
 */
export const readMetricSetting = ({ metric, substituteArguments }: ArgoMetric, ...path: readonly string[]): string => {
  const text = substituteArguments(metric.get(...path));
  return text.ok ? text.value : '';
};
