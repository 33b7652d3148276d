// Runs `init` and `migrate`, and takes the metrics and the steps that they write.
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';
import { openInitRepository } from '../../../cli/init-repository.ts';
import type { YamlMap } from '../../../contract/examples.ts';
import type { Exporter } from '../../../sandbox/app/scenario.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildFlaggerObject,
  getMigratedConfig,
  getMigratedInputs,
  migrateFromObjects,
} from '../../../unit/migrate/fixtures.ts';
import { type Fault, listFaults, type Row } from '../row.ts';

/** These inputs name the source's objects, addresses and credentials, for which the sandbox has its own. */
const REPLACED_INPUTS = /^(command|config|kubeconfig|image|namespace|deployment|service|route|prometheus|watchdog.*)$/;

const toInputs = (values: YamlMap): Row['inputs'] => {
  const entries = Object.entries(values)
    .filter(([name]) => !REPLACED_INPUTS.test(name))
    .map(([name, value]) => [name, typeof value === 'object' ? stringify(value) : String(value)]);
  return Object.fromEntries(entries);
};

/** `preset` only decides the app's router and the bad versions. The release uses the file that `init` writes. */
const buildInitRow = (name: string, preset: string, exporter: Exporter): Row => {
  const row = { name: `init: ${name}`, inputs: { metrics: `- preset: ${preset}` }, app: { exporter } };
  return {
    ...row,
    discoverInputs: async (sandbox) => {
      const { init, read } = openInitRepository(sandbox, {});
      const { code, output } = await init({ deployment: 'checkout' }, { withoutMetrics: false });
      expect(code, output).toBe(0);
      const inputs = toInputs(parse(read('canary.yml')));
      expect(listFaults({ name, inputs }), inputs.metrics).toEqual(listFaults(row));
      return inputs;
    },
  };
};

export const listInitRows = (): readonly Row[] => [
  buildInitRow('an app with request metrics', 'http', 'pods'),
  buildInitRow('an app without metrics', 'logs', 'none'),
];

/** `extraFaults` are those that the source stops, so that a row fails if `migrate` drops a metric. */
const buildMigratedRow = (name: string, extraFaults: readonly Fault[], ...objects: readonly object[]): Row => {
  const migration = migrateFromObjects(...objects);
  const inputs = toInputs({ ...getMigratedConfig(migration), ...getMigratedInputs(migration) });
  return { name: `migrate: ${name}`, inputs, extraFaults };
};

const PROMETHEUS = 'http://prometheus.monitoring:9090';
const FLAGGER_STEPS = { interval: '1m', threshold: 5, stepWeight: 10, maxWeight: 50 };
const FLAGGER_PODS = 'namespace="{{ namespace }}", pod=~"{{ target }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"';
const ARGO_PODS = 'namespace="shop", pod=~"web-{{args.hash}}-.*"';
const ARGO_TIMING = { interval: '1m', count: 3, failureLimit: 2 };
const ARGO_ANALYSIS = {
  templates: [{ templateName: 'web' }],
  args: [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }],
};
const ARGO_STEP_ANALYSIS = { steps: [20, 50].flatMap((setWeight) => [{ setWeight }, { analysis: ARGO_ANALYSIS }]) };
const ARGO_BACKGROUND_ANALYSIS = {
  analysis: ARGO_ANALYSIS,
  steps: [20, 50].flatMap((setWeight) => [{ setWeight }, { pause: { duration: '2m' } }]),
};

const buildSuccessRatio = (pods: string, range: string): string =>
  `sum(rate(http_requests_total{${pods}, code!~"5.*"}[${range}])) / sum(rate(http_requests_total{${pods}}[${range}]))`;
const buildP99 = (pods: string, range: string): string =>
  `histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{${pods}}[${range}])) by (le))`;

const buildMetricTemplate = (name: string, query: string): object =>
  buildFlaggerObject('MetricTemplate', { provider: { type: 'prometheus', address: PROMETHEUS }, query }, name);

const buildArgoObjects = (strategy: object, metrics: readonly object[]): readonly object[] => [
  buildArgoRolloutFixture({ ...ARGO_ISTIO_ROUTING, ...strategy }),
  buildArgoObject('AnalysisTemplate', { args: [{ name: 'hash' }], metrics }),
];

const buildArgoPrometheusMetrics = (timing: object): readonly object[] =>
  [
    ['success-rate', 'result[0] >= 0.95', buildSuccessRatio(ARGO_PODS, '5m')],
    ['latency', 'result[0] <= 0.5', buildP99(ARGO_PODS, '5m')],
  ].map(([name, successCondition, query]) => ({
    ...{ name, successCondition, ...timing },
    provider: { prometheus: { address: PROMETHEUS, query } },
  }));

export const listMigratedRows = (): readonly Row[] => [
  buildMigratedRow(
    "Flagger's built-in metrics",
    ['errors', 'latency'],
    buildFlaggerCanaryFixture({
      ...FLAGGER_STEPS,
      metrics: [
        { name: 'request-success-rate', thresholdRange: { min: 99 }, interval: '1m' },
        { name: 'request-duration', thresholdRange: { max: 500 }, interval: '1m' },
      ],
    }),
  ),
  buildMigratedRow(
    "Flagger's metric templates",
    ['errors', 'latency'],
    buildFlaggerCanaryFixture({
      ...FLAGGER_STEPS,
      metrics: [
        { name: 'error-rate', templateRef: { name: 'error-rate' }, thresholdRange: { max: 1 }, interval: '1m' },
        { name: 'latency', templateRef: { name: 'latency' }, thresholdRange: { max: 0.5 }, interval: '1m' },
      ],
    }),
    buildMetricTemplate('error-rate', `100 - ${buildSuccessRatio(FLAGGER_PODS, '{{ interval }}')} * 100`),
    buildMetricTemplate('latency', buildP99(FLAGGER_PODS, '{{ interval }}')),
  ),
  buildMigratedRow(
    "Argo's analysis steps",
    ['errors', 'latency'],
    ...buildArgoObjects(ARGO_STEP_ANALYSIS, buildArgoPrometheusMetrics(ARGO_TIMING)),
  ),
  buildMigratedRow(
    "Argo's background analysis",
    ['errors', 'latency'],
    ...buildArgoObjects(ARGO_BACKGROUND_ANALYSIS, buildArgoPrometheusMetrics({ interval: '1m', failureLimit: 2 })),
  ),
  buildMigratedRow(
    "Argo's analysis steps with Datadog",
    ['latency'],
    ...buildArgoObjects(ARGO_STEP_ANALYSIS, [
      {
        ...{ name: 'latency', successCondition: 'result <= 500', ...ARGO_TIMING },
        provider: { datadog: { interval: '5m', query: 'p99:shop.duration{kube_namespace:shop,kube_deployment:web}' } },
      },
    ]),
  ),
];
