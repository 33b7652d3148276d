import { isCredentialName } from '../../config/text/credentials.ts';
import { formatDuration } from '../../config/text/durations.ts';
import { canonical } from '../../util/shape.ts';
import { type Ms, ok, problem, type Result } from '../../util/units.ts';
import { MINUTE } from '../course.ts';
import { CANARY_HASH, type Names, STABLE_HASH } from '../metrics/arms.ts';
import {
  type AnalysisInput,
  accepted,
  addressRow,
  dryKeys,
  headersRow,
  type Limited,
  leftOut,
  prometheusMetric,
  reachable,
  type Translated,
  UNVERIFIED,
  withFallbackPreset,
} from '../metrics/prometheus.ts';
import { filled } from '../metrics/variables.ts';
import { vendorMetric, whyNotOf } from '../metrics/vendors.ts';
import {
  at,
  durationIn,
  type Field,
  isGiven,
  isOn,
  itemsOf,
  keyOf,
  numberAt,
  numberIn,
  partsOf,
  type Source,
  specOf,
  textAt,
  wholeOf,
} from '../read/field.ts';
import { ANALYSIS_TEMPLATE, CLUSTER_TEMPLATE, named } from '../read/sources.ts';
import { notRead, type World } from '../release.ts';
import { byHand, carried, changed, type Fates, fatesIn, type Keys, lost, type Row, remark } from '../row.ts';
import { type Condition, readCondition } from './condition.ts';

/** A metric of an AnalysisTemplate, as one analysis of a Rollout runs it. */
interface ArgoMetric {
  readonly metric: Field;
  /** True if a `dryRun` entry matches the metric, so that it is only reported and never fails the analysis. */
  readonly isDry: boolean;
  /** The Rollout's analysis that runs this metric. */
  readonly analysis: Field;
  /** Returns a field's text with the analysis arguments substituted. */
  readonly fill: (field: Field) => Result<string, string>;
}

const ANALYSIS_FIELD_MAPPINGS: Fates = [
  ['args', carried, 'Substituted into the metrics.'],
  ['dryRun', carried, '`dry-run`'],
  ['startingStep', changed, 'Metrics are analysed from the first step.'],
  ['measurementRetention analysisRunMetadata', lost, 'There is no AnalysisRun. Measurements appear in the report.'],
];

/**
 * Resolves an argument's `fieldRef` path in the Rollout, such as `metadata.labels['app']` or
 * `spec.template.spec.containers[0].name`.
 */
const resolveRolloutFieldRef = (rollout: Source, path: string): string | null => {
  if (path === 'metadata.namespace') return '{{namespace}}';
  if (path === 'status.currentPodHash') return CANARY_HASH;
  // Other status fields are specific to one release, and a pod's `env` may hold secrets, so neither is resolved.
  if (/^status\.|\benv\b/.test(path)) return null;
  const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(
    ([, quotedKey, key = '']) => quotedKey ?? numberIn(key) ?? key,
  );
  return textAt(wholeOf(rollout), ...keys) || null;
};

const resolveAnalysisArgument = (argument: Field, rollout: Source): string | null => {
  const hash = textAt(argument, 'valueFrom', 'podTemplateHashValue');
  if (hash !== '') return hash === 'Latest' ? CANARY_HASH : STABLE_HASH;
  if (!isGiven(at(argument, 'value')))
    return resolveRolloutFieldRef(rollout, textAt(argument, 'valueFrom', 'fieldRef', 'fieldPath'));
  return isCredentialName(textAt(argument, 'name')) ? null : textAt(argument, 'value');
};

/** An argument that the Rollout sets overrides the AnalysisTemplate's argument of the same name. */
const createArgumentSubstituter = (holders: readonly Field[], rollout: Source): ArgoMetric['fill'] => {
  const args = holders
    .flatMap((holder) => itemsOf(at(holder, 'args')))
    .filter((arg) => isGiven(at(arg, 'value')) || isGiven(at(arg, 'valueFrom')));
  return (field) =>
    filled(textAt(field), (name) => {
      const argument = args.find((arg) => `args.${textAt(arg, 'name')}` === name);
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
    const end = alternative.split('.*').reduce((from, piece) => {
      const search = Object.assign(new RegExp(piece, 'g'), { lastIndex: from });
      return search.test(name) ? search.lastIndex : Number.POSITIVE_INFINITY;
    }, 0);
    return end <= name.length;
  });

/** Collects the metrics of all AnalysisTemplates that an analysis refers to, including nested templates. */
const collectAnalysisMetrics = (
  analysis: Field,
  { sources }: World,
): { readonly metrics: readonly ArgoMetric[]; readonly rows: readonly Row[] } => {
  const holders = [analysis];
  const rows: Row[] = [];
  for (const holder of holders) {
    // Older versions of Argo Rollouts have a single `templateName` directly in the analysis.
    for (const reference of isGiven(at(holder, 'templateName')) ? [holder] : itemsOf(at(holder, 'templates'))) {
      const [kind, name] = [
        isOn(reference, 'clusterScope') ? CLUSTER_TEMPLATE : ANALYSIS_TEMPLATE,
        textAt(reference, 'templateName'),
      ];
      const template = named(sources, analysis.source, kind, name, kind === CLUSTER_TEMPLATE ? null : undefined);
      if (template === null) rows.push(notRead(reference, kind.kind, name));
      else rows.push(...fatesIn(reference, [['templateName clusterScope', carried, '`metrics`']]));
      if (template !== null && !holders.some(({ source }) => source === template)) holders.push(specOf(template));
    }
  }
  const fill = createArgumentSubstituter(holders, analysis.source);
  const dryRunEntries = holders.flatMap((holder) => itemsOf(at(holder, 'dryRun')));
  const metrics = holders.slice(1).flatMap((holder) => itemsOf(at(holder, 'metrics')));
  const matchesMetric = (dryRunEntry: Field, metric: Field): boolean =>
    matchesMetricNamePattern(textAt(dryRunEntry, 'metricName'), textAt(metric, 'name'));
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
      ...holders.flatMap((holder) => fatesIn(holder, ANALYSIS_FIELD_MAPPINGS)),
      ...unmatchedEntries.map((dryRunEntry) =>
        byHand(
          dryRunEntry,
          `${isSimpleRegex(textAt(dryRunEntry, 'metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`,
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
  const text = fill(at(metric, ...path));
  return text.ok ? text.value : '';
};

/** An analysis blocks its step until the last measurement of its slowest metric. */
export const lengthOf = (analysis: Field, context: World): Ms =>
  Math.max(
    0,
    ...collectAnalysisMetrics(analysis, context).metrics.map((argoMetric) => {
      const intervalCount = Math.max(0, (numberIn(readMetricSetting(argoMetric, 'count')) ?? 1) - 1);
      return (
        (durationIn(readMetricSetting(argoMetric, 'initialDelay')) ?? 0) +
        intervalCount * (durationIn(readMetricSetting(argoMetric, 'interval')) ?? 0)
      );
    }),
  );

const WEB_FIELD_MAPPINGS: Fates = [
  ['method jsonPath', carried, '`query`'],
  ['timeoutSeconds', lost, 'The request timeout is not configurable.'],
  ['insecure', lost, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];

const SERVICE_URL_PATTERN =
  /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/**
 * Matches a condition that compares with a string or with true, such as `result == "ok"` or `result.healthy == true`.
 */
const EQUALITY_CONDITION_PATTERN = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;

const hasNonEmptyValue = (field: Field): boolean => textAt(field) !== '' || partsOf(field).some(hasNonEmptyValue);

/**
 * Returns null unless the value of every URL parameter is one of the Service names, because any other parameter may be
 * an API key.
 */
const convertWebMetricUrl = (sourceUrl: string, { services, byPods }: Names): string | null => {
  const [, service = '', port = '80', path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  if (services.includes(service)) return `service://{{namespace}}/{{service}}:${port}${path}`;
  const [base = '', ...search] = sourceUrl.split(/[?&]/);
  const parameters = search.map((parameter) => {
    const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(parameter) ?? [];
    return services.includes(value) ? `${key}={{${byPods ? 'deployment' : 'service'}}}` : null;
  });
  const address = base.includes('HASH_OF') ? null : reachable(base);
  return address === null || parameters.includes(null)
    ? null
    : [address, parameters.join('&')].filter(Boolean).join('?');
};

const convertWebMetricThresholds = (
  argoMetric: ArgoMetric,
  condition: Result<Condition, string>,
): Result<Keys, string> => {
  const root = `$${readMetricSetting(argoMetric, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
  if (condition.ok) return ok({ query: `${root}${condition.value.path}`, ...condition.value.limits });
  const [, path, expectedText] =
    EQUALITY_CONDITION_PATTERN.exec(readMetricSetting(argoMetric, 'successCondition')) ?? [];
  return path === undefined
    ? condition
    : ok({ query: `${root}${path}${expectedText === undefined ? '' : ` == "${expectedText}"`}`, min: 1 });
};

/**
 * Converts an Argo Rollouts `web` metric to a `url` metric or a check. Source: argo-rollouts 9f8d111,
 * metricproviders/webmetric/webmetric.go.
 */
const convertArgoWebMetric = (
  argoMetric: ArgoMetric,
  condition: Result<Condition, string>,
  timingConfig: Keys,
  conversionContext: AnalysisInput,
): Translated => {
  const { metric } = argoMetric;
  const web = at(metric, 'provider', 'web');
  if (!['', 'GET'].includes(textAt(web, 'method'))) return problem('`url` metrics only support GET');
  if (['headers', 'authentication'].some((key) => hasNonEmptyValue(at(web, key))))
    return problem(
      'its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`',
    );
  const sourceUrl = readMetricSetting(argoMetric, 'provider', 'web', 'url');
  const [, service = '', , path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
  const conditions = fatesIn(metric, [['successCondition failureCondition', carried, 'The threshold.']]);
  if (conditions.length === 0 && !argoMetric.isDry && conversionContext.names.services.includes(service)) {
    const text =
      'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
    return ok([changed(metric, text, { checks: [{ path }] })]);
  }
  if (conditions.length === 0)
    return problem("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
  const [url, thresholds] = [
    convertWebMetricUrl(sourceUrl, conversionContext.names),
    convertWebMetricThresholds(argoMetric, condition),
  ];
  if (url === null)
    return problem('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
  if (!thresholds.ok) return thresholds;
  const metrics = [{ name: textAt(metric, 'name'), url, ...thresholds.value, ...timingConfig, ...dryKeys(argoMetric) }];
  const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
  return accepted(
    [changed(at(web, 'url'), text, { metrics }), ...conditions, ...fatesIn(web, WEB_FIELD_MAPPINGS)],
    conversionContext,
  );
};

// The metric fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const METRIC_FIELD_MAPPINGS: Fates = [
  ['name', carried, '`metrics`'],
  ['interval', carried, '`every` for a `query`. Counters are read continuously.'],
  ['count', changed, 'The metric is measured for the whole rollout, not a fixed number of times.'],
  [
    'initialDelay',
    changed,
    "The metric is analysed from the canary's first requests. Set `ignore-first` if pods need to warm up.",
  ],
  [
    'consecutiveErrorLimit',
    changed,
    'Provider errors hold the step, and trigger a rollback after `no-data-timeout` (default 5m).',
  ],
  [
    'inconclusiveLimit consecutiveSuccessLimit',
    lost,
    'A measurement either passes or fails, and a step ends after its interval.',
  ],
];

/**
 * If both conditions are set, `successCondition` takes precedence, because Argo Rollouts continues automatically only
 * after a success.
 */
const getPrimaryConditionField = (metric: Field): Field =>
  at(metric, textAt(metric, 'successCondition') === '' ? 'failureCondition' : 'successCondition');

const mergeMetricConditions = ({ metric, fill }: ArgoMetric): Result<Condition, string> => {
  const conditions = ['successCondition', 'failureCondition']
    .filter((key) => textAt(metric, key) !== '')
    .map((key) => {
      const text = fill(at(metric, key));
      return text.ok ? readCondition(text.value, key === 'failureCondition') : text;
    });
  const [first = problem('it has no condition, so its value never failed an analysis'), second = first] = conditions;
  if (!first.ok) return first;
  if (!second.ok) return second;
  if (first.value.path !== second.value.path) return problem('its conditions refer to two different values');
  const allLimits = [first.value.limits, second.value.limits];
  const [mins, maxes] = [allLimits.flatMap(({ min }) => min ?? []), allLimits.flatMap(({ max }) => max ?? [])];
  const limits = {
    ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
    ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
  };
  return ok({ ...first.value, limits });
};

const buildMetricConditionRows = (metric: Field, { isGuarded }: Condition): readonly Row[] => {
  const field = getPrimaryConditionField(metric);
  const bothConditionsNote =
    'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
  return [
    isGuarded
      ? changed(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.')
      : carried(field, 'The threshold.'),
    ...(keyOf(field) === 'successCondition'
      ? fatesIn(metric, [['failureCondition', changed, bothConditionsNote]])
      : []),
  ];
};

/**
 * The Argo Rollouts controller writes an empty `sigv4: {}` even if it is not configured, so an empty object counts as
 * unset.
 */
const hasChildFields = (field: Field): boolean => partsOf(field).length > 0;

const convertArgoPrometheusProvider = (provider: Field, argoMetric: ArgoMetric): readonly Row[] => {
  const authentication = at(provider, 'authentication');
  return [
    addressRow(at(provider, 'address'), readMetricSetting(argoMetric, 'provider', 'prometheus', 'address')),
    ...[at(provider, 'headers'), at(authentication, 'basicAuth')].filter(hasChildFields).map(headersRow),
    ...[at(authentication, 'oauth2')]
      .filter(hasChildFields)
      .map((authField) =>
        byHand(authField, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.'),
      ),
    ...[at(authentication, 'sigv4')].filter(hasChildFields).map((authField) => ({
      ...byHand(
        authField,
        'Converted to `prometheus-login: aws`. Authenticate to AWS in an earlier step, or add `role=ARN` for a role that trusts the repository.',
      ),
      inputs: { 'prometheus-login': 'aws' },
    })),
    ...fatesIn(provider, [
      ['timeout', lost, 'The request timeout is not configurable.'],
      ['rangeQuery', changed, 'The action polls instant queries instead of running a range query.'],
      isOn(provider, 'insecure') ? ['insecure', byHand, UNVERIFIED] : ['insecure', carried, 'Disabled.'],
    ]),
  ];
};

const VENDOR_FIELD_MAPPINGS: Fates = [
  ['query queries formula apiVersion address profile secretRef', carried, '`store`'],
  ['interval aggregator', changed, 'There is one measurement per minute.'],
  ['timeout requestTimeout', lost, 'The request timeout is not configurable.'],
];

/**
 * A Datadog metric may have named queries and a formula that combines them. The queries are substituted into the
 * formula.
 */
const resolveProviderQuery = (provider: Field): Field => {
  const queries = at(provider, 'queries');
  const [first] = partsOf(queries);
  if (first === undefined) return at(provider, 'query');
  return {
    ...queries,
    value: (textAt(provider, 'formula') || keyOf(first)).replace(/\w+/g, (name) => textAt(queries, name) || name),
  };
};

const convertMetricQuery = (
  thresholdMetric: Limited,
  provider: Field,
  argoMetric: ArgoMetric,
  conversionContext: AnalysisInput,
): Translated => {
  const type = keyOf(provider);
  if (type === 'prometheus') return prometheusMetric(thresholdMetric, conversionContext);
  const address = readMetricSetting(argoMetric, 'provider', type, 'address');
  const conversion = vendorMetric(
    thresholdMetric,
    { type, field: provider, address, hasLogin: false },
    conversionContext,
  );
  return conversion.ok ? ok([...conversion.value, ...fatesIn(provider, VENDOR_FIELD_MAPPINGS)]) : conversion;
};

const convertMetricByProvider = (
  argoMetric: ArgoMetric,
  provider: Field,
  conversionContext: AnalysisInput,
): Translated => {
  const { metric, fill, isDry } = argoMetric;
  if (keyOf(provider) === 'web')
    return convertArgoWebMetric(
      argoMetric,
      mergeMetricConditions(argoMetric),
      buildMetricTimingConfig(argoMetric),
      conversionContext,
    );
  const why = keyOf(provider) === 'prometheus' ? null : whyNotOf(keyOf(provider));
  if (why !== null) return problem(why);
  const field = resolveProviderQuery(provider);
  const [condition, query] = [mergeMetricConditions(argoMetric), fill(field)];
  if (!condition.ok) return condition;
  if (!query.ok) return query;
  const thresholdMetric = {
    ...condition.value,
    name: textAt(metric, 'name'),
    field,
    query: query.value,
    pace: buildMetricTimingConfig(argoMetric),
    isDry,
    isLate: startsAfterFirstWeight(argoMetric.analysis),
  };
  const conversion = convertMetricQuery(thresholdMetric, provider, argoMetric, conversionContext);
  return conversion.ok ? ok([...conversion.value, ...buildMetricConditionRows(metric, condition.value)]) : conversion;
};

const buildRowsForArgoMetric = (argoMetric: ArgoMetric, conversionContext: AnalysisInput): readonly Row[] => {
  const { metric } = argoMetric;
  const provider = partsOf(at(metric, 'provider')).find(isGiven);
  const conversion =
    provider === undefined
      ? problem('it has no `provider`')
      : convertMetricByProvider(argoMetric, provider, conversionContext);
  return [
    ...(conversion.ok
      ? [...conversion.value, ...fatesIn(metric, METRIC_FIELD_MAPPINGS), ...buildFailureLimitRows(argoMetric)]
      : [leftOut(metric, textAt(metric, 'name'), conversion.problem)]),
    ...(provider !== undefined && keyOf(provider) === 'prometheus'
      ? convertArgoPrometheusProvider(provider, argoMetric)
      : []),
  ];
};

/**
 * Converts all analyses of a Rollout. The analyses in `experiments` are not converted, but they also cause a fallback
 * preset to be added.
 */
export const metricRows = (
  analyses: readonly Field[],
  experiments: readonly Field[],
  conversionContext: AnalysisInput,
): readonly Row[] => {
  const rows = analyses.flatMap((analysis) => {
    const collected = collectAnalysisMetrics(analysis, conversionContext.world);
    const metricRows = collected.metrics.flatMap((argoMetric) => buildRowsForArgoMetric(argoMetric, conversionContext));
    const hasLimits = metricRows.some(({ config = {} }) => 'metrics' in config);
    return [...collected.rows, ...metricRows, ...(hasLimits ? buildLateAnalysisRows(analysis) : [])];
  });
  const [first] = [...analyses, ...experiments];
  return first === undefined ? rows : withFallbackPreset(first, rows);
};

// The functions below convert the timing and the failure limits of a Rollout's analyses. Source: argo-rollouts 9f8d111,
// analysis/analysis.go (`assessMetricStatus`).

const isBackgroundAnalysis = (analysis: Field): boolean =>
  keyOf(analysis) === 'analysis' && !analysis.path.includes('steps');

/** True if Argo Rollouts starts this analysis only after the canary has already run at a lower weight without it. */
const startsAfterFirstWeight = (analysis: Field): boolean => {
  if (keyOf(analysis) !== 'analysis') return false;
  const index = isBackgroundAnalysis(analysis)
    ? (numberAt(analysis, 'startingStep') ?? 0)
    : Number(analysis.path.at(-2));
  const stepsUpToAnalysis = itemsOf(at(specOf(analysis.source), 'strategy', 'canary', 'steps')).slice(0, index + 1);
  const firstUseIndex = stepsUpToAnalysis.findIndex(
    (step) => canonical(at(step, 'analysis').value ?? null) === canonical(analysis.value),
  );
  const weights = stepsUpToAnalysis
    .slice(0, firstUseIndex < 0 ? undefined : firstUseIndex)
    .map((step) => numberAt(step, 'setWeight') || null);
  return new Set(weights.filter((weight) => weight !== null)).size > 1;
};

const buildLateAnalysisRows = (analysis: Field): readonly Row[] => {
  const text =
    'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
  return startsAfterFirstWeight(analysis) ? [remark(byHand(analysis, text))] : [];
};

const HOUR_MS = 60 * MINUTE;

/** Converts Argo's `failureLimit` to `failed-checks` or `failure-limit`, with a note on how the behaviour differs. */
const convertFailureLimit = (argoMetric: ArgoMetric): readonly [Keys, string] => {
  const readNumberSetting = (key: string): number | null => numberIn(readMetricSetting(argoMetric, key));
  const limit = readNumberSetting('failureLimit') ?? 0;
  if (limit < 0) {
    const measurementsPerHour = Math.ceil(HOUR_MS / (durationIn(readMetricSetting(argoMetric, 'interval')) || MINUTE));
    const count = readNumberSetting('count') ?? 0;
    const checks =
      count > 0 ? Math.max(1, count - (readNumberSetting('consecutiveSuccessLimit') ?? 1) + 1) : measurementsPerHour;
    return [
      { 'failed-checks': checks },
      `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
    ];
  }
  if (limit > 0 && isBackgroundAnalysis(argoMetric.analysis))
    return [
      { 'failed-checks': limit + 1 },
      'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
    ];
  return [
    limit > 0 ? { 'failure-limit': limit } : {},
    'Converted to `failure-limit` for a `query`, which resets at each step. Error rate and latency metrics do not need it.',
  ];
};

const buildMetricTimingConfig = (argoMetric: ArgoMetric): Keys => {
  const every = durationIn(readMetricSetting(argoMetric, 'interval'));
  return { ...(every === null ? {} : { every: formatDuration(every) }), ...convertFailureLimit(argoMetric)[0] };
};

const buildFailureLimitRows = (argoMetric: ArgoMetric): readonly Row[] =>
  fatesIn(argoMetric.metric, [['failureLimit', changed, convertFailureLimit(argoMetric)[1]]]);
