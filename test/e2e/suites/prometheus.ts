import { type ActionInputs, formatLogTail } from '../harness/action.ts';
import { readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import { expectClusterRestored, expectRunStatus, openCase, runActionOnStack } from '../harness/case.ts';
import { buildAppDeployment, buildAppHttpRoute, buildHttpService, buildImageRef } from '../harness/objects.ts';
import { buildShortReleaseInputs, type SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const NAMESPACE = 'metrics';
const POD_MATCHERS = 'namespace="{{namespace}}", pod=~"{{pods}}"';

interface PrometheusCase {
  readonly description: string;
  readonly metrics: string;
  readonly prometheus?: string;
  readonly status: 'planned' | 'rejected';
  readonly reasonCode: string;
  /** Patterns that the report or the log must match. */
  readonly expectedPatterns: readonly RegExp[];
  /** True if the short form runs the case too. The conformance suite covers the others' distinctions. */
  readonly isShort?: boolean;
}

const buildQueryMetricInput = (query: string): string => JSON.stringify([{ name: 'probe', query, max: 1 }]);
const buildCounterMetricInput = (requests: string, failures: string): string =>
  JSON.stringify([{ name: 'probe', requests, failures }]);

const VALID_METRICS = buildCounterMetricInput(
  `http_requests_total{${POD_MATCHERS}}`,
  `http_requests_total{${POD_MATCHERS}, code=~"5.."}`,
);

/** The patterns match a real Prometheus's messages, which differ between versions mainly in word order. */
const PROMETHEUS_CASES: readonly PrometheusCase[] = [
  {
    description: 'counters whose failures have no series yet',
    metrics: VALID_METRICS,
    status: 'planned',
    reasonCode: 'planned',
    expectedPatterns: [],
  },
  {
    description: 'an in-cluster Prometheus, queried through the API server',
    isShort: true,
    metrics: VALID_METRICS,
    prometheus: 'service://monitoring/prometheus:9090',
    status: 'planned',
    reasonCode: 'planned',
    expectedPatterns: [],
  },
  {
    description: 'a query that returns one value',
    metrics: buildQueryMetricInput(`sum(rate(http_requests_total{${POD_MATCHERS}}[{{window}}]))`),
    status: 'planned',
    reasonCode: 'planned',
    expectedPatterns: [],
  },
  {
    description: 'a query that returns a scalar',
    metrics: buildQueryMetricInput('scalar(vector(1))'),
    status: 'planned',
    reasonCode: 'planned',
    expectedPatterns: [],
  },
  {
    description: 'an unknown metric name',
    metrics: buildCounterMetricInput(
      `http_request_total{${POD_MATCHERS}}`,
      `http_request_total{${POD_MATCHERS}, code=~"5.."}`,
    ),
    status: 'rejected',
    reasonCode: 'metric-not-found',
    expectedPatterns: [/"http_request_total" does not exist/],
  },
  {
    description: 'a label that the metric does not have',
    isShort: true,
    metrics: buildQueryMetricInput(`sum(http_requests_total{${POD_MATCHERS}, region="eu"})`),
    status: 'rejected',
    reasonCode: 'metric-not-found',
    expectedPatterns: [/Unknown labels: region/, /Example series/],
  },
  {
    description: 'a syntax error',
    metrics: buildQueryMetricInput(`sum(http_requests_total{${POD_MATCHERS}}`),
    status: 'rejected',
    reasonCode: 'invalid-config',
    expectedPatterns: [/PromQL/, /\b1:\d+\b/],
  },
  {
    description: 'an invalid regex, which only Prometheus detects',
    isShort: true,
    metrics: buildQueryMetricInput(`sum(http_requests_total{${POD_MATCHERS}, code=~"5(.."})`),
    status: 'rejected',
    reasonCode: 'metric-invalid',
    expectedPatterns: [/parse error/, /1:\d+|missing closing \)/],
  },
  {
    description: 'a query that returns one series per pod',
    metrics: buildQueryMetricInput(`http_requests_total{${POD_MATCHERS}}`),
    status: 'rejected',
    reasonCode: 'metric-invalid',
    expectedPatterns: [/returns \d+ series/, /sum\(/, /\bpod\b/],
  },
  {
    description: 'a query that returns NaN',
    metrics: buildQueryMetricInput(`0 * sum(http_requests_total{${POD_MATCHERS}}) / 0`),
    status: 'planned',
    reasonCode: 'planned',
    expectedPatterns: [/NaN/, /no data/],
  },
  {
    description: 'a closed port',
    metrics: VALID_METRICS,
    prometheus: 'http://127.0.0.1:9',
    status: 'rejected',
    reasonCode: 'metrics-unreachable',
    expectedPatterns: [/Could not query/, /127\.0\.0\.1:9/, /refused/i],
  },
  {
    description: 'a URL that is not a Prometheus server',
    metrics: VALID_METRICS,
    prometheus: 'http://127.0.0.1:8000',
    status: 'rejected',
    reasonCode: 'metrics-unreachable',
    expectedPatterns: [/404/],
  },
];

const runPrometheusCase = async (
  context: SuiteContext,
  inputs: ActionInputs,
  prometheusCase: PrometheusCase,
): Promise<void> => {
  const { metrics, prometheus, status, reasonCode, expectedPatterns, description } = prometheusCase;
  const run = await runActionOnStack(context, { ...inputs, metrics, ...(prometheus && { prometheus }) });
  expectRunStatus(context, run, status, reasonCode, status === 'planned' ? 0 : 1);
  const output = `${formatLogTail(run)}\n${run.summary}`;
  const missing = expectedPatterns.filter((pattern) => !pattern.test(output)).map(String);
  context.claims.claim(
    `${description}: the report or log has the expected explanation`,
    missing.length === 0,
    missing.length === 0 ? run.outputs['reason'] : { missing, output },
  );
};

export const prometheusSuite: E2eSuite = {
  name: 'prometheus',
  title: 'pre-flight explains each error that a real Prometheus returns for a bad query, before any write',
  runsAlone: false,
  run: async (context) => {
    const route = buildAppHttpRoute(NAMESPACE, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
    const app = buildAppDeployment({ namespace: NAMESPACE, name: 'checkout', version: '1.0' });
    const objects = [app, buildHttpService(NAMESPACE, 'checkout'), route];
    const opened = await openCase(context, { namespace: NAMESPACE, objects, rps: 20 });
    const inputs = {
      ...buildShortReleaseInputs(opened.shop, buildImageRef('checkout', '2.0'), 'checkout'),
      command: 'plan',
    };

    for (const prometheusCase of PROMETHEUS_CASES.filter(({ isShort }) => context.full || isShort === true))
      await runPrometheusCase(context, inputs, prometheusCase);
    await opened.traffic.end();
    const writes = selectWriteEvents(readAuditEvents(context.stack.auditLog, opened.shop.user));
    const texts = writes.map(({ verb, uri }) => `${verb} ${uri}`);
    context.claims.claim('the action makes no API writes', writes.length === 0, texts.length === 0 ? 'nothing' : texts);
    await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Deployment/checkout', 'Service/checkout']);
  },
};
