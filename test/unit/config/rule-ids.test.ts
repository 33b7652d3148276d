// Asserts the rule ids of configuration findings, because users list them in `allow`. Golden files hold the wording.
import { describe, expect, test } from 'vitest';
import type { RuleId } from '../../../src/base/findings/catalog/index.ts';
import type { ConfigResult } from '../../../src/config/result.ts';
import { parseVendorInputs } from '../../conformance/count-store-subject.ts';
import { buildProviderInputs, getProviderExample } from '../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const ERRORS_METRIC = {
  name: 'errors',
  requests: 'requests_total{pod=~"{{pods}}"}',
  failures: 'requests_total{pod=~"{{pods}}", code=~"5.."}',
};
const PROMETHEUS_URL = 'https://prometheus.example';

const withMetric = (metric: object): Inputs => ({ metrics: JSON.stringify([metric]) });

/** Parses the inputs on top of a configuration that has no findings. */
const parseInputs = (inputs: Inputs, file: string | null = null): ConfigResult =>
  parseVendorInputs({ prometheus: PROMETHEUS_URL, ...withMetric(ERRORS_METRIC), ...inputs }, file);

const parseWithVendor = (vendor: string, inputs: Inputs): ConfigResult =>
  parseVendorInputs({ ...buildProviderInputs(vendor, 'https://store.example'), ...inputs });

const listRuleIds = (result: ConfigResult) => ({
  errors: result.kind === 'invalid' ? [...new Set(result.issues.map(({ rule }) => rule))] : [],
  others: result.warnings.map(({ rule }) => rule),
});

const expectAcceptedWith = (result: ConfigResult, rule: RuleId): void =>
  expect(listRuleIds(result)).toEqual({ errors: [], others: [rule] });

describe('rule ids of inputs', () => {
  test('reports nothing for the base configuration', () => {
    expect(listRuleIds(parseInputs({}))).toEqual({ errors: [], others: [] });
  });

  test.each<[string, RuleId, Inputs]>([
    ['a fractional `min-requests`', 'invalid-analysis', { 'min-requests': '20.5' }],
    [
      'a watchdog image with a truncated digest',
      'invalid-watchdog',
      { 'watchdog-image': 'registry.example/kubectl@sha256:0123456789abcdef', 'watchdog-service-account': 'watchdog' },
    ],
    ['metrics without a provider', 'metrics-provider-missing', { prometheus: '' }],
    [
      'totals from a URL that covers only a window',
      'endpoint-window-as-total',
      withMetric({
        name: 'errors',
        url: 'https://stats.example/{{arm}}?since={{window}}',
        requests: '$.all',
        failures: '$.failed',
      }),
    ],
  ])('rejects %s with `%s`', (_, rule, inputs) => {
    expect(listRuleIds(parseInputs(inputs)).errors).toEqual([rule]);
  });

  test.each<[string, RuleId, Inputs]>([
    ['weights of at most 1', 'weights-look-like-ratios', { weights: '0.1, 0.5, 1' }],
    [
      'an `approval-timeout` above `timeout`',
      'approval-exceeds-timeout',
      { 'approval-timeout': '3h', timeout: '2h', steps: '[{ weight: 5 }, { weight: 50, approval: true }]' },
    ],
    ['a release without `metrics`', 'metrics-not-configured', { metrics: '' }],
    ['`mode: dry-run`', 'analysis-dry-run', { mode: 'dry-run' }],
    [
      'credentials for an `http://` URL',
      'credentials-over-http',
      { prometheus: 'http://prometheus.example', 'prometheus-headers': 'Authorization: Bearer made-up-token' },
    ],
    [
      'Amazon Managed Prometheus without a login',
      'provider-auth-missing',
      { prometheus: 'https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1' },
    ],
    [
      '`scrape` if no metric has counters',
      'scrape-unused',
      { scrape: 'auto', ...withMetric({ name: 'queue', query: 'max(queue_length{pod=~"{{pods}}"})', max: 1 }) },
    ],
    ['`web` if no metric has a `url`', 'web-unused', { web: 'https://stats.example' }],
    [
      "`requests` that select all of a histogram's buckets",
      'requests-counts-buckets',
      withMetric({
        name: 'errors',
        requests: 'duration_bucket{pod=~"{{pods}}"}',
        failures: 'duration_bucket{pod=~"{{pods}}", code=~"5.."}',
      }),
    ],
    [
      'totals that are read through a Service',
      'endpoint-per-pod-totals',
      withMetric({
        name: 'errors',
        url: 'service://{{namespace}}/{{service}}:80/stats',
        requests: '$.all',
        failures: '$.failed',
      }),
    ],
    [
      'a percentage for a query of unknown unit',
      'threshold-unit-guessed',
      withMetric({ name: 'memory', query: 'max(memory_bytes{pod=~"{{pods}}"}) / 536870912', max: '80%' }),
    ],
    [
      'a `unit` that contradicts the query',
      'threshold-unit-conflict',
      withMetric({
        name: 'errors',
        query: `sum(rate(${ERRORS_METRIC.failures}[5m])) / sum(rate(${ERRORS_METRIC.requests}[5m]))`,
        max: '5%',
        unit: '%',
      }),
    ],
  ])('accepts %s, and reports `%s`', (_, rule, inputs) => {
    expectAcceptedWith(parseInputs(inputs), rule);
  });
});

describe('rule ids of the config file', () => {
  test.each([
    ['Authorization: Bearer made-up-token', PROMETHEUS_URL],
    ['X-Scope-OrgID: shop\nX-Api-Key: made-up-key', PROMETHEUS_URL],
    ['X-Api-Key: made-up-key', 'service://monitoring/prometheus:9090'],
  ])('rejects the headers %j for %s in the config file', (headers, address) => {
    const result = parseInputs({ prometheus: '', 'prometheus-headers': headers }, `prometheus: ${address}`);

    expect(listRuleIds(result)).toEqual({ errors: ['credentials-to-file-address'], others: [] });
  });

  test('accepts a tenant ID for an address in the config file', () => {
    const inputs = { prometheus: '', 'prometheus-headers': 'X-Scope-OrgID: shop' };

    expect(listRuleIds(parseInputs(inputs, `prometheus: ${PROMETHEUS_URL}`))).toEqual({ errors: [], others: [] });
  });

  test("warns that `command: rollback` ignores the config file's image", () => {
    const result = parseInputs({ command: 'rollback', image: '' }, 'image: registry.example/checkout:2.0.0');

    expectAcceptedWith(result, 'rollback-ignores-version');
  });
});

describe('rule ids of vendor inputs', () => {
  test.each<[string, RuleId, string, string]>([
    ['PromQL in a Graphite query', 'vendor-query-is-promql', 'graphite', 'a{b="{{deployment}}"}'],
    ['a placeholder in a part of a name', 'vendor-query-placeholder', 'datadog', 'sum:a{pod_name:{{deployment}}-*}'],
    [
      'a search text that OpenSearch reads as an operator',
      'vendor-query-suspect',
      'opensearch',
      'pod:/{{pods}}/ AND message:(page not found)',
    ],
  ])('accepts %s, and reports `%s`', (_, rule, vendor, failures) => {
    const metric = { name: 'errors', requests: getProviderExample(vendor).requests, failures };

    expectAcceptedWith(parseWithVendor(vendor, withMetric(metric)), rule);
  });

  test("warns about another cloud's login for a vendor at a custom URL", () => {
    const result = parseWithVendor('google', { 'store-headers': '', 'store-login': 'aws region=eu-west-1' });

    expectAcceptedWith(result, 'provider-auth-other-cloud');
  });

  test('warns about a `store` that no metric uses', () => {
    const inputs = { prometheus: PROMETHEUS_URL, ...withMetric({ ...ERRORS_METRIC, language: 'promql' }) };

    expectAcceptedWith(parseWithVendor('datadog', inputs), 'store-unused');
  });
});
