import { isCredentialName } from '../../config/text/credentials.ts';
import { formatDurationInput } from '../../config/text/durations.ts';
import { toCanonicalJson } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import {
  buildDryRunConfig,
  buildPrometheusHeadersRow,
  buildSkippedMetricRow,
  convertPrometheusAddress,
  convertPrometheusMetric,
  convertSkipTlsVerification,
  type MetricConversion,
  type MetricConversionContext,
  type ThresholdMetric,
  toRunnerReachableUrl,
  validateConvertedMetric,
  withFallbackPreset,
} from '../metrics/prometheus.ts';
import { substituteTemplateVariables } from '../metrics/variables.ts';
import { convertVendorMetric, explainUnsupportedProvider } from '../metrics/vendors.ts';
import {
  CANARY_HASH_PLACEHOLDER,
  type CanaryIdentifiers,
  STABLE_HASH_PLACEHOLDER,
} from '../metrics/version-selectors.ts';
import {
  getFieldKey,
  getRootField,
  getSpecField,
  getSubfield,
  isFieldSet,
  isFieldTrue,
  listChildFields,
  listFieldItems,
  parseDurationOrSeconds,
  parseFiniteNumber,
  readFieldNumber,
  readFieldText,
  type SourceField,
  type SourceObject,
} from '../read/field.ts';
import { ANALYSIS_TEMPLATE_KIND, CLUSTER_ANALYSIS_TEMPLATE_KIND, findReferencedSource } from '../read/sources.ts';
import { buildMissingReferenceRow, type MigrationContext } from '../release.ts';
import {
  applyFieldMappings,
  buildChangedRow,
  buildConvertedRow,
  buildManualStepRow,
  buildUnsupportedRow,
  type ConfigValues,
  type ConversionRow,
  type FieldMappings,
  markRowAsRemark,
} from '../row.ts';
import { ONE_MINUTE_MS } from '../steps.ts';
import { type MetricCondition, parseArgoCondition } from './condition.ts';

/** A metric of an AnalysisTemplate, as one analysis of a Rollout runs it. */
interface ArgoMetric {
  readonly metric: SourceField;
  /** True if a `dryRun` entry matches the metric, so that it is only reported and never fails the analysis. */
  readonly isDry: boolean;
  /** The Rollout's analysis that runs this metric. */
  readonly analysis: SourceField;
  /** Returns a field's text with the analysis arguments substituted. */
  readonly fill: (field: SourceField) => Result<string, string>;
}

const ANALYSIS_FIELD_MAPPINGS: FieldMappings = [
  ['args', buildConvertedRow, 'Substituted into the metrics.'],
  ['dryRun', buildConvertedRow, '`dry-run`'],
  ['startingStep', buildChangedRow, 'Metrics are analysed from the first step.'],
  [
    'measurementRetention analysisRunMetadata',
    buildUnsupportedRow,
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
  return readFieldText(getRootField(rollout), ...keys) || null;
};

const resolveAnalysisArgument = (argument: SourceField, rollout: SourceObject): string | null => {
  const hash = readFieldText(argument, 'valueFrom', 'podTemplateHashValue');
  if (hash !== '') return hash === 'Latest' ? CANARY_HASH_PLACEHOLDER : STABLE_HASH_PLACEHOLDER;
  if (!isFieldSet(getSubfield(argument, 'value')))
    return resolveRolloutFieldRef(rollout, readFieldText(argument, 'valueFrom', 'fieldRef', 'fieldPath'));
  return isCredentialName(readFieldText(argument, 'name')) ? null : readFieldText(argument, 'value');
};

/** An argument that the Rollout sets overrides the AnalysisTemplate's argument of the same name. */
const createArgumentSubstituter = (holders: readonly SourceField[], rollout: SourceObject): ArgoMetric['fill'] => {
  const args = holders
    .flatMap((holder) => listFieldItems(getSubfield(holder, 'args')))
    .filter((arg) => isFieldSet(getSubfield(arg, 'value')) || isFieldSet(getSubfield(arg, 'valueFrom')));
  return (field) =>
    substituteTemplateVariables(readFieldText(field), (name) => {
      const argument = args.find((arg) => `args.${readFieldText(arg, 'name')}` === name);
      return argument === undefined ? null : resolveAnalysisArgument(argument, rollout);
    });
};

/**
 * Accepts only literal text, `.`, `.*`, anchors and alternatives. Any other regex is not evaluated, because a pattern
 * from a file could backtrack forever.
 */
const isSimpleRegex = (pattern: string): boolean => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));

/**
 * The `metricName` of a `dryRun` entry is an unanchored regular expression. Source: argo-rollouts 9f8d111,
 * utils/analysis/helpers.go.
 */
const matchesMetricNamePattern = (pattern: string, name: string): boolean =>
  isSimpleRegex(pattern) &&
  pattern.split('|').some((alternative) => {
    // The pieces between the wildcards must occur in the name in order.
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
  isFieldSet(getSubfield(holder, 'templateName')) ? [holder] : listFieldItems(getSubfield(holder, 'templates'));

/** Collects the metrics of all AnalysisTemplates that an analysis refers to, including nested templates. */
const collectAnalysisMetrics = (
  analysis: SourceField,
  { sources }: MigrationContext,
): { readonly metrics: readonly ArgoMetric[]; readonly rows: readonly ConversionRow[] } => {
  const holders = [analysis];
  const rows: ConversionRow[] = [];
  for (const holder of holders) {
    for (const reference of listTemplateReferences(holder)) {
      const isClusterScoped = isFieldTrue(reference, 'clusterScope');
      const kind = isClusterScoped ? CLUSTER_ANALYSIS_TEMPLATE_KIND : ANALYSIS_TEMPLATE_KIND;
      const namespace = isClusterScoped ? null : analysis.source.namespace;
      const name = readFieldText(reference, 'templateName');
      const template = findReferencedSource(sources, analysis.source, kind, name, namespace);
      if (template === null) {
        rows.push(buildMissingReferenceRow(reference, kind.kind, name));
        continue;
      }
      rows.push(...applyFieldMappings(reference, [['templateName clusterScope', buildConvertedRow, '`metrics`']]));
      // The outer loop also visits the added template, because it may refer to further templates.
      if (!holders.some(({ source }) => source === template)) holders.push(getSpecField(template));
    }
  }
  const fill = createArgumentSubstituter(holders, analysis.source);
  const dryRunEntries = holders.flatMap((holder) => listFieldItems(getSubfield(holder, 'dryRun')));
  const metrics = holders.slice(1).flatMap((holder) => listFieldItems(getSubfield(holder, 'metrics')));
  const matchesMetric = (dryRunEntry: SourceField, metric: SourceField): boolean =>
    matchesMetricNamePattern(readFieldText(dryRunEntry, 'metricName'), readFieldText(metric, 'name'));
  const unmatchedEntries = dryRunEntries.filter(
    (dryRunEntry) => !metrics.some((metric) => matchesMetric(dryRunEntry, metric)),
  );
  return {
    metrics: metrics.map((metric) => ({
      metric,
      analysis,
      fill,
      isDry: dryRunEntries.some((dryRunEntry) => matchesMetric(dryRunEntry, metric)),
    })),
    rows: [
      ...rows,
      ...holders.flatMap((holder) => applyFieldMappings(holder, ANALYSIS_FIELD_MAPPINGS)),
      ...unmatchedEntries.map((dryRunEntry) =>
        buildManualStepRow(
          dryRunEntry,
          `${isSimpleRegex(readFieldText(dryRunEntry, 'metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`,
        ),
      ),
    ],
  };
};

/**
 * Returns a metric's setting with its arguments substituted. Returns an empty string if the setting is missing or has
 * an unknown argument.
 */
const readMetricSetting = ({ metric, fill }: ArgoMetric, ...path: readonly string[]): string => {
  const text = fill(getSubfield(metric, ...path));
  return text.ok ? text.value : '';
};

/** An analysis blocks its step until the last measurement of its slowest metric. */
export const computeAnalysisDuration = (analysis: SourceField, context: MigrationContext): Ms =>
  Math.max(
    0,
    ...collectAnalysisMetrics(analysis, context).metrics.map((argoMetric) => {
      const intervalCount = Math.max(0, (parseFiniteNumber(readMetricSetting(argoMetric, 'count')) ?? 1) - 1);
      return (
        (parseDurationOrSeconds(readMetricSetting(argoMetric, 'initialDelay')) ?? 0) +
        intervalCount * (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) ?? 0)
      );
    }),
  );

const WEB_FIELD_MAPPINGS: FieldMappings = [
  ['method jsonPath', buildConvertedRow, '`query`'],
  ['timeoutSeconds', buildUnsupportedRow, 'The request timeout is not configurable.'],
  ['insecure', buildUnsupportedRow, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];

const SERVICE_URL_PATTERN =
  /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/**
 * Matches a condition that compares with a string or with true, such as `result == "ok"` or `result.healthy == true`.
 */
const EQUALITY_CONDITION_PATTERN = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;

const hasNonEmptyValue = (field: SourceField): boolean =>
  readFieldText(field) !== '' || listChildFields(field).some(hasNonEmptyValue);

/**
 * Returns null unless the value of every URL parameter is one of the Service names, because any other parameter may be
 * an API key.
 */
const convertWebMetricUrl = (sourceUrl: string, { services, byPods }: CanaryIdentifiers): string | null => {
  const [, service = '', port = '80', path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  if (services.includes(service)) return `service://{{namespace}}/{{service}}:${port}${path}`;
  const [base = '', ...search] = sourceUrl.split(/[?&]/);
  const placeholder = byPods ? '{{deployment}}' : '{{service}}';
  const parameters: string[] = [];
  for (const parameter of search) {
    const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(parameter) ?? [];
    if (!services.includes(value)) return null;
    parameters.push(`${key}=${placeholder}`);
  }
  const address = base.includes('HASH_OF') ? null : toRunnerReachableUrl(base);
  if (address === null || parameters.length === 0) return address;
  return `${address}?${parameters.join('&')}`;
};

const convertWebMetricThresholds = (
  argoMetric: ArgoMetric,
  condition: Result<MetricCondition, string>,
): Result<ConfigValues, string> => {
  const root = `$${readMetricSetting(argoMetric, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
  if (condition.ok) return ok({ query: `${root}${condition.value.path}`, ...condition.value.limits });
  const [, path, expectedText] =
    EQUALITY_CONDITION_PATTERN.exec(readMetricSetting(argoMetric, 'successCondition')) ?? [];
  if (path === undefined) return condition;
  const comparison = expectedText === undefined ? '' : ` == "${expectedText}"`;
  return ok({ query: `${root}${path}${comparison}`, min: 1 });
};

/**
 * Converts an Argo Rollouts `web` metric to a `url` metric or a check. Source: argo-rollouts 9f8d111,
 * metricproviders/webmetric/webmetric.go.
 */
const convertArgoWebMetric = (
  argoMetric: ArgoMetric,
  condition: Result<MetricCondition, string>,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { metric } = argoMetric;
  const web = getSubfield(metric, 'provider', 'web');
  if (!['', 'GET'].includes(readFieldText(web, 'method'))) return problem('`url` metrics only support GET');
  if (['headers', 'authentication'].some((key) => hasNonEmptyValue(getSubfield(web, key))))
    return problem(
      'its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`',
    );
  const sourceUrl = readMetricSetting(argoMetric, 'provider', 'web', 'url');
  const [, service = '', , path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  const conditions = applyFieldMappings(metric, [
    ['successCondition failureCondition', buildConvertedRow, 'The threshold.'],
  ]);
  if (conditions.length === 0 && !argoMetric.isDry && conversionContext.names.services.includes(service)) {
    const text =
      'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
    return ok([buildChangedRow(metric, text, { checks: [{ path }] })]);
  }
  if (conditions.length === 0)
    return problem("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
  const url = convertWebMetricUrl(sourceUrl, conversionContext.names);
  const thresholds = convertWebMetricThresholds(argoMetric, condition);
  if (url === null)
    return problem('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
  if (!thresholds.ok) return thresholds;
  const metrics = [
    {
      name: readFieldText(metric, 'name'),
      url,
      ...thresholds.value,
      ...buildMetricTimingConfig(argoMetric),
      ...buildDryRunConfig(argoMetric),
    },
  ];
  const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
  return validateConvertedMetric(
    [
      buildChangedRow(getSubfield(web, 'url'), text, { metrics }),
      ...conditions,
      ...applyFieldMappings(web, WEB_FIELD_MAPPINGS),
    ],
    conversionContext,
  );
};

// The metric fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const METRIC_FIELD_MAPPINGS: FieldMappings = [
  ['name', buildConvertedRow, '`metrics`'],
  ['interval', buildConvertedRow, '`every` for a `query`. Counters are read continuously.'],
  ['count', buildChangedRow, 'The metric is measured for the whole rollout, not a fixed number of times.'],
  [
    'initialDelay',
    buildChangedRow,
    "The metric is analysed from the canary's first requests. Set `ignore-first` if pods need to warm up.",
  ],
  [
    'consecutiveErrorLimit',
    buildChangedRow,
    'Provider errors hold the step, and trigger a rollback after `no-data-timeout` (default 5m).',
  ],
  [
    'inconclusiveLimit consecutiveSuccessLimit',
    buildUnsupportedRow,
    'A measurement either passes or fails, and a step ends after its interval.',
  ],
];

/**
 * If both conditions are set, `successCondition` takes precedence, because Argo Rollouts continues automatically only
 * after a success.
 */
const getPrimaryConditionField = (metric: SourceField): SourceField =>
  getSubfield(metric, readFieldText(metric, 'successCondition') === '' ? 'failureCondition' : 'successCondition');

const mergeMetricConditions = ({ metric, fill }: ArgoMetric): Result<MetricCondition, string> => {
  const conditions: Result<MetricCondition, string>[] = [];
  for (const key of ['successCondition', 'failureCondition']) {
    if (readFieldText(metric, key) === '') continue;
    const text = fill(getSubfield(metric, key));
    conditions.push(text.ok ? parseArgoCondition(text.value, key === 'failureCondition') : text);
  }
  const [first] = conditions;
  if (first === undefined) return problem('it has no condition, so its value never failed an analysis');
  const second = conditions[1] ?? first;
  if (!first.ok) return first;
  if (!second.ok) return second;
  if (first.value.path !== second.value.path) return problem('its conditions refer to two different values');
  const allLimits = [first.value.limits, second.value.limits];
  const mins = allLimits.flatMap(({ min }) => min ?? []);
  const maxes = allLimits.flatMap(({ max }) => max ?? []);
  const limits = {
    ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
    ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
  };
  return ok({ ...first.value, limits });
};

const buildMetricConditionRows = (metric: SourceField, { isGuarded }: MetricCondition): readonly ConversionRow[] => {
  const field = getPrimaryConditionField(metric);
  const rows: ConversionRow[] = [];
  if (isGuarded) {
    rows.push(
      buildChangedRow(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.'),
    );
  } else {
    rows.push(buildConvertedRow(field, 'The threshold.'));
  }
  if (getFieldKey(field) === 'successCondition') {
    const bothConditionsNote =
      'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
    rows.push(...applyFieldMappings(metric, [['failureCondition', buildChangedRow, bothConditionsNote]]));
  }
  return rows;
};

/**
 * The Argo Rollouts controller writes an empty `sigv4: {}` even if it is not configured, so an empty object counts as
 * unset.
 */
const hasChildFields = (field: SourceField): boolean => listChildFields(field).length > 0;

const convertArgoPrometheusProvider = (provider: SourceField, argoMetric: ArgoMetric): readonly ConversionRow[] => {
  const address = readMetricSetting(argoMetric, 'provider', 'prometheus', 'address');
  const rows = [convertPrometheusAddress(getSubfield(provider, 'address'), address)];
  const authentication = getSubfield(provider, 'authentication');
  for (const field of [getSubfield(provider, 'headers'), getSubfield(authentication, 'basicAuth')]) {
    if (hasChildFields(field)) rows.push(buildPrometheusHeadersRow(field));
  }
  const oauth2 = getSubfield(authentication, 'oauth2');
  if (hasChildFields(oauth2)) {
    rows.push(buildManualStepRow(oauth2, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.'));
  }
  const sigv4 = getSubfield(authentication, 'sigv4');
  if (hasChildFields(sigv4)) {
    const text =
      'Converted to `prometheus-login: aws`. Authenticate to AWS in an earlier step, or add `role=ARN` for a role that trusts the repository.';
    rows.push({ ...buildManualStepRow(sigv4, text), inputs: { 'prometheus-login': 'aws' } });
  }
  rows.push(
    ...applyFieldMappings(provider, [
      ['timeout', buildUnsupportedRow, 'The request timeout is not configurable.'],
      ['rangeQuery', buildChangedRow, 'The action polls instant queries instead of running a range query.'],
    ]),
    ...convertSkipTlsVerification(getSubfield(provider, 'insecure')),
  );
  return rows;
};

const VENDOR_FIELD_MAPPINGS: FieldMappings = [
  ['query queries formula apiVersion address profile secretRef', buildConvertedRow, '`store`'],
  ['interval aggregator', buildChangedRow, 'There is one measurement per minute.'],
  ['timeout requestTimeout', buildUnsupportedRow, 'The request timeout is not configurable.'],
];

/**
 * A Datadog metric may have named queries and a formula that combines them. The queries are substituted into the
 * formula.
 */
const resolveProviderQuery = (provider: SourceField): SourceField => {
  const queries = getSubfield(provider, 'queries');
  const [first] = listChildFields(queries);
  if (first === undefined) return getSubfield(provider, 'query');
  return {
    ...queries,
    value: (readFieldText(provider, 'formula') || getFieldKey(first)).replace(
      /\w+/g,
      (name) => readFieldText(queries, name) || name,
    ),
  };
};

const convertMetricByProvider = (
  argoMetric: ArgoMetric,
  provider: SourceField,
  conversionContext: MetricConversionContext,
): MetricConversion => {
  const { metric, fill, isDry } = argoMetric;
  const type = getFieldKey(provider);
  const condition = mergeMetricConditions(argoMetric);
  if (type === 'web') return convertArgoWebMetric(argoMetric, condition, conversionContext);
  const unsupportedReason = type === 'prometheus' ? null : explainUnsupportedProvider(type);
  if (unsupportedReason !== null) return problem(unsupportedReason);
  if (!condition.ok) return condition;
  const field = resolveProviderQuery(provider);
  const query = fill(field);
  if (!query.ok) return query;

  const thresholdMetric: ThresholdMetric = {
    ...condition.value,
    name: readFieldText(metric, 'name'),
    field,
    query: query.value,
    pace: buildMetricTimingConfig(argoMetric),
    isDry,
    isLate: startsAfterFirstWeight(argoMetric.analysis),
  };
  const conditionRows = buildMetricConditionRows(metric, condition.value);
  if (type === 'prometheus') {
    const conversion = convertPrometheusMetric(thresholdMetric, conversionContext);
    return conversion.ok ? ok([...conversion.value, ...conditionRows]) : conversion;
  }
  const address = readMetricSetting(argoMetric, 'provider', type, 'address');
  const sourceProvider = { type, field: provider, address, hasLogin: false };
  const conversion = convertVendorMetric(thresholdMetric, sourceProvider, conversionContext);
  if (!conversion.ok) return conversion;
  return ok([...conversion.value, ...applyFieldMappings(provider, VENDOR_FIELD_MAPPINGS), ...conditionRows]);
};

const buildRowsForArgoMetric = (
  argoMetric: ArgoMetric,
  conversionContext: MetricConversionContext,
): readonly ConversionRow[] => {
  const { metric } = argoMetric;
  const name = readFieldText(metric, 'name');
  const provider = listChildFields(getSubfield(metric, 'provider')).find(isFieldSet);
  if (provider === undefined) return [buildSkippedMetricRow(metric, name, 'it has no `provider`')];

  const rows: ConversionRow[] = [];
  const conversion = convertMetricByProvider(argoMetric, provider, conversionContext);
  if (conversion.ok) {
    rows.push(
      ...conversion.value,
      ...applyFieldMappings(metric, METRIC_FIELD_MAPPINGS),
      ...buildFailureLimitRows(argoMetric),
    );
  } else {
    rows.push(buildSkippedMetricRow(metric, name, conversion.problem));
  }
  if (getFieldKey(provider) === 'prometheus') rows.push(...convertArgoPrometheusProvider(provider, argoMetric));
  return rows;
};

/**
 * Converts all analyses of a Rollout. The analyses in `experiments` are not converted, but they also cause a fallback
 * preset to be added.
 */
export const convertArgoAnalyses = (
  analyses: readonly SourceField[],
  experiments: readonly SourceField[],
  conversionContext: MetricConversionContext,
): readonly ConversionRow[] => {
  const rows: ConversionRow[] = [];
  for (const analysis of analyses) {
    const collected = collectAnalysisMetrics(analysis, conversionContext.world);
    const metricRows = collected.metrics.flatMap((argoMetric) => buildRowsForArgoMetric(argoMetric, conversionContext));
    rows.push(...collected.rows, ...metricRows);
    const hasLimits = metricRows.some(({ config = {} }) => 'metrics' in config);
    if (hasLimits) rows.push(...buildLateAnalysisRows(analysis));
  }
  const [first] = [...analyses, ...experiments];
  return first === undefined ? rows : withFallbackPreset(first, rows);
};

const isBackgroundAnalysis = (analysis: SourceField): boolean =>
  getFieldKey(analysis) === 'analysis' && !analysis.path.includes('steps');

/** True if Argo Rollouts starts this analysis only after the canary has already run at a lower weight without it. */
const startsAfterFirstWeight = (analysis: SourceField): boolean => {
  if (getFieldKey(analysis) !== 'analysis') return false;
  const index = isBackgroundAnalysis(analysis)
    ? (readFieldNumber(analysis, 'startingStep') ?? 0)
    : Number(analysis.path.at(-2));
  const stepsUpToAnalysis = listFieldItems(
    getSubfield(getSpecField(analysis.source), 'strategy', 'canary', 'steps'),
  ).slice(0, index + 1);
  const firstUseIndex = stepsUpToAnalysis.findIndex(
    (step) => toCanonicalJson(getSubfield(step, 'analysis').value ?? null) === toCanonicalJson(analysis.value),
  );
  const weights = stepsUpToAnalysis
    .slice(0, firstUseIndex < 0 ? undefined : firstUseIndex)
    .map((step) => readFieldNumber(step, 'setWeight') || null);
  return new Set(weights.filter((weight) => weight !== null)).size > 1;
};

const buildLateAnalysisRows = (analysis: SourceField): readonly ConversionRow[] => {
  const text =
    'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
  return startsAfterFirstWeight(analysis) ? [markRowAsRemark(buildManualStepRow(analysis, text))] : [];
};

const HOUR_MS = 60 * ONE_MINUTE_MS;

/** Converts Argo's `failureLimit` to `failed-checks` or `failure-limit`, with a note on how the behaviour differs. */
const convertFailureLimit = (argoMetric: ArgoMetric): { readonly config: ConfigValues; readonly note: string } => {
  const readNumberSetting = (key: string): number | null => parseFiniteNumber(readMetricSetting(argoMetric, key));
  const limit = readNumberSetting('failureLimit') ?? 0;
  if (limit < 0) {
    const measurementsPerHour = Math.ceil(
      HOUR_MS / (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) || ONE_MINUTE_MS),
    );
    const count = readNumberSetting('count') ?? 0;
    const checks =
      count > 0 ? Math.max(1, count - (readNumberSetting('consecutiveSuccessLimit') ?? 1) + 1) : measurementsPerHour;
    return {
      config: { 'failed-checks': checks },
      note: `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
    };
  }
  if (limit > 0 && isBackgroundAnalysis(argoMetric.analysis))
    return {
      config: { 'failed-checks': limit + 1 },
      note: 'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
    };
  return {
    config: limit > 0 ? { 'failure-limit': limit } : {},
    note: 'Converted to `failure-limit` for a `query`, which resets at each step. Error rate and latency metrics do not need it.',
  };
};

const buildMetricTimingConfig = (argoMetric: ArgoMetric): ConfigValues => {
  const every = parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval'));
  return {
    ...(every === null ? {} : { every: formatDurationInput(every) }),
    ...convertFailureLimit(argoMetric).config,
  };
};

const buildFailureLimitRows = (argoMetric: ArgoMetric): readonly ConversionRow[] =>
  applyFieldMappings(argoMetric.metric, [['failureLimit', buildChangedRow, convertFailureLimit(argoMetric).note]]);
