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

/** A metric of a template, as one analysis of a Rollout runs it. */
interface Measuring {
  readonly metric: Field;
  readonly isDry: boolean;
  /** The analysis that runs it. */
  readonly analysis: Field;
  /** The text of a field with the arguments put in. */
  readonly fill: (field: Field) => Result<string, string>;
}

const OF_ANALYSIS: Fates = [
  ['args', carried, 'Substituted into the metrics.'],
  ['dryRun', carried, '`dry-run`'],
  ['startingStep', changed, 'Metrics are analysed from the first step.'],
  ['measurementRetention analysisRunMetadata', lost, 'There is no AnalysisRun. Measurements appear in the report.'],
];

/** `metadata.labels['app']`, `spec.template.spec.containers[0].name` */
const fieldOf = (rollout: Source, path: string): string | null => {
  if (path === 'metadata.namespace') return '{{namespace}}';
  if (path === 'status.currentPodHash') return CANARY_HASH;
  // The rest of the status is that of one release, and the environment of pods may hold secrets.
  if (/^status\.|\benv\b/.test(path)) return null;
  const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(
    ([, quoted, key = '']) => quoted ?? numberIn(key) ?? key,
  );
  return textAt(wholeOf(rollout), ...keys) || null;
};

const argumentOf = (argument: Field, rollout: Source): string | null => {
  const hash = textAt(argument, 'valueFrom', 'podTemplateHashValue');
  if (hash !== '') return hash === 'Latest' ? CANARY_HASH : STABLE_HASH;
  if (!isGiven(at(argument, 'value'))) return fieldOf(rollout, textAt(argument, 'valueFrom', 'fieldRef', 'fieldPath'));
  return isCredentialName(textAt(argument, 'name')) ? null : textAt(argument, 'value');
};

/** The Rollout's own argument wins over a template's. */
const fillOf = (holders: readonly Field[], rollout: Source): Measuring['fill'] => {
  const all = holders
    .flatMap((one) => itemsOf(at(one, 'args')))
    .filter((one) => isGiven(at(one, 'value')) || isGiven(at(one, 'valueFrom')));
  return (field) =>
    filled(textAt(field), (name) => {
      const argument = all.find((one) => `args.${textAt(one, 'name')}` === name);
      return argument === undefined ? null : argumentOf(argument, rollout);
    });
};

/** Letters, `.`, `.*`, anchors and alternatives. Any other pattern is not run: one from a file could take forever. */
const isPlain = (pattern: string): boolean => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));

/** `metricName` is an unanchored regular expression: argo-rollouts 9f8d111, utils/analysis/helpers.go. */
const isNamedBy = (pattern: string, name: string): boolean =>
  isPlain(pattern) &&
  pattern.split('|').some((alternative) => {
    const end = alternative.split('.*').reduce((from, piece) => {
      const search = Object.assign(new RegExp(piece, 'g'), { lastIndex: from });
      return search.test(name) ? search.lastIndex : Number.POSITIVE_INFINITY;
    }, 0);
    return end <= name.length;
  });

/** The metrics of all templates that an analysis names, and of those that they name. */
const readAnalysis = (
  analysis: Field,
  { sources }: World,
): { readonly metrics: readonly Measuring[]; readonly rows: readonly Row[] } => {
  const holders = [analysis];
  const rows: Row[] = [];
  for (const holder of holders) {
    // Older versions name one template, in the analysis itself.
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
  const fill = fillOf(holders, analysis.source);
  const dry = holders.flatMap((one) => itemsOf(at(one, 'dryRun')));
  const all = holders.slice(1).flatMap((one) => itemsOf(at(one, 'metrics')));
  const fits = (one: Field, metric: Field): boolean => isNamedBy(textAt(one, 'metricName'), textAt(metric, 'name'));
  const unmet = dry.filter((one) => !all.some((metric) => fits(one, metric)));
  return {
    metrics: all.map((metric) => ({ metric, analysis, fill, isDry: dry.some((one) => fits(one, metric)) })),
    rows: [
      ...rows,
      ...holders.flatMap((one) => fatesIn(one, OF_ANALYSIS)),
      ...unmet.map((one) =>
        byHand(
          one,
          `${isPlain(textAt(one, 'metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`,
        ),
      ),
    ],
  };
};

/** '': it has none, or an argument of it is unknown. */
const settingOf = ({ metric, fill }: Measuring, ...path: readonly string[]): string => {
  const text = fill(at(metric, ...path));
  return text.ok ? text.value : '';
};

/** How long an analysis holds up its step: until the last measurement of its slowest metric. */
export const lengthOf = (analysis: Field, world: World): Ms =>
  Math.max(
    0,
    ...readAnalysis(analysis, world).metrics.map((one) => {
      const waits = Math.max(0, (numberIn(settingOf(one, 'count')) ?? 1) - 1);
      return (durationIn(settingOf(one, 'initialDelay')) ?? 0) + waits * (durationIn(settingOf(one, 'interval')) ?? 0);
    }),
  );

const OF_WEB: Fates = [
  ['method jsonPath', carried, '`query`'],
  ['timeoutSeconds', lost, 'The request timeout is not configurable.'],
  ['insecure', lost, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];

const OF_A_SERVICE =
  /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/** `result == "ok"`, `result.healthy == true` */
const VERDICT = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;

const holdsSomething = (field: Field): boolean => textAt(field) !== '' || partsOf(field).some(holdsSomething);

/** A parameter is printed only where its value is the name of a version: any other may be a key. */
const urlOf = (written: string, { services, byPods }: Names): string | null => {
  const [, service = '', port = '80', path = '/'] = OF_A_SERVICE.exec(written) ?? [];
  if (services.includes(service)) return `service://{{namespace}}/{{service}}:${port}${path}`;
  const [base = '', ...search] = written.split(/[?&]/);
  const parameters = search.map((one) => {
    const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(one) ?? [];
    return services.includes(value) ? `${key}={{${byPods ? 'deployment' : 'service'}}}` : null;
  });
  const address = base.includes('HASH_OF') ? null : reachable(base);
  return address === null || parameters.includes(null)
    ? null
    : [address, parameters.join('&')].filter(Boolean).join('?');
};

const thresholdsOf = (measuring: Measuring, condition: Result<Condition, string>): Result<Keys, string> => {
  const root = `$${settingOf(measuring, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
  if (condition.ok) return ok({ query: `${root}${condition.value.path}`, ...condition.value.limits });
  const [, path, word] = VERDICT.exec(settingOf(measuring, 'successCondition')) ?? [];
  return path === undefined
    ? condition
    : ok({ query: `${root}${path}${word === undefined ? '' : ` == "${word}"`}`, min: 1 });
};

/** argo-rollouts 9f8d111, metricproviders/webmetric/webmetric.go */
const webMetric = (
  measuring: Measuring,
  condition: Result<Condition, string>,
  pace: Keys,
  analysisInput: AnalysisInput,
): Translated => {
  const { metric } = measuring;
  const web = at(metric, 'provider', 'web');
  if (!['', 'GET'].includes(textAt(web, 'method'))) return problem('`url` metrics only support GET');
  if (['headers', 'authentication'].some((key) => holdsSomething(at(web, key))))
    return problem(
      'its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`',
    );
  const written = settingOf(measuring, 'provider', 'web', 'url');
  const [, service = '', , path = '/'] = OF_A_SERVICE.exec(written) ?? [];
  const conditions = fatesIn(metric, [['successCondition failureCondition', carried, 'The threshold.']]);
  if (conditions.length === 0 && !measuring.isDry && analysisInput.names.services.includes(service)) {
    const text =
      'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
    return ok([changed(metric, text, { checks: [{ path }] })]);
  }
  if (conditions.length === 0)
    return problem("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
  const [url, judged] = [urlOf(written, analysisInput.names), thresholdsOf(measuring, condition)];
  if (url === null)
    return problem('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
  if (!judged.ok) return judged;
  const metrics = [{ name: textAt(metric, 'name'), url, ...judged.value, ...pace, ...dryKeys(measuring) }];
  const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
  return accepted([changed(at(web, 'url'), text, { metrics }), ...conditions, ...fatesIn(web, OF_WEB)], analysisInput);
};

// The fields: argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const OF_METRIC: Fates = [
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

/** With both, only what succeeded went on by itself. */
const conditionField = (metric: Field): Field =>
  at(metric, textAt(metric, 'successCondition') === '' ? 'failureCondition' : 'successCondition');

const conditionOf = ({ metric, fill }: Measuring): Result<Condition, string> => {
  const all = ['successCondition', 'failureCondition']
    .filter((key) => textAt(metric, key) !== '')
    .map((key) => {
      const text = fill(at(metric, key));
      return text.ok ? readCondition(text.value, key === 'failureCondition') : text;
    });
  const [first = problem('it has no condition, so its value never failed an analysis'), second = first] = all;
  if (!first.ok) return first;
  if (!second.ok) return second;
  if (first.value.path !== second.value.path) return problem('its conditions refer to two different values');
  const both = [first.value.limits, second.value.limits];
  const [mins, maxes] = [both.flatMap(({ min }) => min ?? []), both.flatMap(({ max }) => max ?? [])];
  const limits = {
    ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
    ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
  };
  return ok({ ...first.value, limits });
};

const conditionRows = (metric: Field, { isGuarded }: Condition): readonly Row[] => {
  const field = conditionField(metric);
  const both =
    'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
  return [
    isGuarded
      ? changed(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.')
      : carried(field, 'The threshold.'),
    ...(keyOf(field) === 'successCondition' ? fatesIn(metric, [['failureCondition', changed, both]]) : []),
  ];
};

/** The controller writes `sigv4: {}` where there is none. */
const isSet = (field: Field): boolean => partsOf(field).length > 0;

const prometheusRows = (provider: Field, measuring: Measuring): readonly Row[] => {
  const login = at(provider, 'authentication');
  return [
    addressRow(at(provider, 'address'), settingOf(measuring, 'provider', 'prometheus', 'address')),
    ...[at(provider, 'headers'), at(login, 'basicAuth')].filter(isSet).map(headersRow),
    ...[at(login, 'oauth2')]
      .filter(isSet)
      .map((one) => byHand(one, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.')),
    ...[at(login, 'sigv4')].filter(isSet).map((one) => ({
      ...byHand(
        one,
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

const OF_STORE: Fates = [
  ['query queries formula apiVersion address profile secretRef', carried, '`store`'],
  ['interval aggregator', changed, 'There is one measurement per minute.'],
  ['timeout requestTimeout', lost, 'The request timeout is not configurable.'],
];

/** Datadog may have named queries, and a formula of them. */
const queryOf = (provider: Field): Field => {
  const queries = at(provider, 'queries');
  const [first] = partsOf(queries);
  if (first === undefined) return at(provider, 'query');
  return {
    ...queries,
    value: (textAt(provider, 'formula') || keyOf(first)).replace(/\w+/g, (name) => textAt(queries, name) || name),
  };
};

const metricOf = (
  limited: Limited,
  provider: Field,
  measuring: Measuring,
  analysisInput: AnalysisInput,
): Translated => {
  const type = keyOf(provider);
  if (type === 'prometheus') return prometheusMetric(limited, analysisInput);
  const address = settingOf(measuring, 'provider', type, 'address');
  const made = vendorMetric(limited, { type, field: provider, address, hasLogin: false }, analysisInput);
  return made.ok ? ok([...made.value, ...fatesIn(provider, OF_STORE)]) : made;
};

const translated = (measuring: Measuring, provider: Field, analysisInput: AnalysisInput): Translated => {
  const { metric, fill, isDry } = measuring;
  if (keyOf(provider) === 'web') return webMetric(measuring, conditionOf(measuring), paceOf(measuring), analysisInput);
  const why = keyOf(provider) === 'prometheus' ? null : whyNotOf(keyOf(provider));
  if (why !== null) return problem(why);
  const field = queryOf(provider);
  const [condition, query] = [conditionOf(measuring), fill(field)];
  if (!condition.ok) return condition;
  if (!query.ok) return query;
  const limited = {
    ...condition.value,
    name: textAt(metric, 'name'),
    field,
    query: query.value,
    pace: paceOf(measuring),
    isDry,
    isLate: isLate(measuring.analysis),
  };
  const made = metricOf(limited, provider, measuring, analysisInput);
  return made.ok ? ok([...made.value, ...conditionRows(metric, condition.value)]) : made;
};

const rowsOf = (measuring: Measuring, analysisInput: AnalysisInput): readonly Row[] => {
  const { metric } = measuring;
  const provider = partsOf(at(metric, 'provider')).find(isGiven);
  const made =
    provider === undefined ? problem('it has no `provider`') : translated(measuring, provider, analysisInput);
  return [
    ...(made.ok
      ? [...made.value, ...fatesIn(metric, OF_METRIC), ...toleranceRows(measuring)]
      : [leftOut(metric, textAt(metric, 'name'), made.problem)]),
    ...(provider !== undefined && keyOf(provider) === 'prometheus' ? prometheusRows(provider, measuring) : []),
  ];
};

/** Converts all analyses of a Rollout. `experiments` also analysed it, but are not converted. */
export const metricRows = (
  analyses: readonly Field[],
  experiments: readonly Field[],
  analysisInput: AnalysisInput,
): readonly Row[] => {
  const rows = analyses.flatMap((analysis) => {
    const read = readAnalysis(analysis, analysisInput.world);
    const made = read.metrics.flatMap((one) => rowsOf(one, analysisInput));
    const hasLimits = made.some(({ config = {} }) => 'metrics' in config);
    return [...read.rows, ...made, ...(hasLimits ? lateRows(analysis) : [])];
  });
  const [first] = [...analyses, ...experiments];
  return first === undefined ? rows : withFallbackPreset(first, rows);
};

// When an analysis of a Rollout runs, and how many bad measurements it tolerates.
// argo-rollouts 9f8d111, analysis/analysis.go (`assessMetricStatus`).

const isBackground = (analysis: Field): boolean => keyOf(analysis) === 'analysis' && !analysis.path.includes('steps');

/** Whether Argo ran it only after the canary had had a smaller share without it. */
const isLate = (analysis: Field): boolean => {
  if (keyOf(analysis) !== 'analysis') return false;
  const index = isBackground(analysis) ? (numberAt(analysis, 'startingStep') ?? 0) : Number(analysis.path.at(-2));
  const before = itemsOf(at(specOf(analysis.source), 'strategy', 'canary', 'steps')).slice(0, index + 1);
  const first = before.findIndex((step) => canonical(at(step, 'analysis').value ?? null) === canonical(analysis.value));
  const weights = before.slice(0, first < 0 ? undefined : first).map((step) => numberAt(step, 'setWeight') || null);
  return new Set(weights.filter((weight) => weight !== null)).size > 1;
};

const lateRows = (analysis: Field): readonly Row[] => {
  const text =
    'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
  return isLate(analysis) ? [remark(byHand(analysis, text))] : [];
};

const HOUR = 60 * MINUTE;

/**
 * The keys for the number of failed measurements that trigger a rollback, and how they differ from Argo's
 * `failureLimit`.
 */
const toleranceOf = (measuring: Measuring): readonly [Keys, string] => {
  const numberOf = (key: string): number | null => numberIn(settingOf(measuring, key));
  const limit = numberOf('failureLimit') ?? 0;
  if (limit < 0) {
    const inAnHour = Math.ceil(HOUR / (durationIn(settingOf(measuring, 'interval')) || MINUTE));
    const count = numberOf('count') ?? 0;
    const checks = count > 0 ? Math.max(1, count - (numberOf('consecutiveSuccessLimit') ?? 1) + 1) : inAnHour;
    return [
      { 'failed-checks': checks },
      `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
    ];
  }
  if (limit > 0 && isBackground(measuring.analysis))
    return [
      { 'failed-checks': limit + 1 },
      'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
    ];
  return [
    limit > 0 ? { 'failure-limit': limit } : {},
    'Converted to `failure-limit` for a `query`, which resets at each step. Error rate and latency metrics do not need it.',
  ];
};

const paceOf = (measuring: Measuring): Keys => {
  const every = durationIn(settingOf(measuring, 'interval'));
  return { ...(every === null ? {} : { every: formatDuration(every) }), ...toleranceOf(measuring)[0] };
};

const toleranceRows = (measuring: Measuring): readonly Row[] =>
  fatesIn(measuring.metric, [['failureLimit', changed, toleranceOf(measuring)[1]]]);
