import { describe, expect, test } from 'vitest';
import { listProviderPermissions } from '../../../../../src/adapters/providers/index.ts';
import { listInputSecrets } from '../../../../../src/config/secrets/secrets.ts';
import { buildVendorSpec, parseVendorInputs } from '../../../../conformance/count-store-subject.ts';
import { buildProviderInputs, PROVIDER_API_KEY } from '../../../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const buildVendorInputs = (name: string, inputs: Inputs = {}): Inputs => ({
  ...buildProviderInputs(name, 'https://store.example'),
  ...inputs,
});
const buildCounterInputs = (text: string): Inputs => ({
  metrics: JSON.stringify([{ name: 'errors', requests: text, failures: text }]),
});
const listInputErrors = (inputs: Inputs, file: string | null = null): readonly string[] => {
  const result = parseVendorInputs(inputs, file);
  return result.kind === 'invalid' ? [...new Set(result.issues.map(({ message }) => message))] : [];
};

describe('inputs of a metrics vendor', () => {
  test.each<readonly [string, Inputs, string]>([
    ['datadog', { store: 'datadgo' }, 'Did you mean `datadog`?'],
    ['datadog', { store: 'Thanos' }, 'set its URL in `prometheus`'],
    ['datadog', { 'store-headers': `DD-API-KEY: ${PROVIDER_API_KEY}` }, 'requires `DD-APPLICATION-KEY`'],
    ['datadog', { 'store-settings': 'site: datadoghq.com.example' }, 'is not valid for'],
    ['datadog', { 'store-settings': 'dely: 2m' }, 'Did you mean `delay`?'],
    ['datadog', { 'store-settings': 'bucket: 70s' }, 'divides an hour'],
    ['datadog', { 'store-url': 'service://a/b:80' }, 'cannot be queried through the API server'],
    ['datadog', { metrics: '- preset: auto' }, 'require `prometheus` or `scrape`'],
    ['datadog', buildCounterInputs('a_total{pod=~"{{pods}}"}'), 'add `language: promql`'],
    ['datadog', buildCounterInputs('sum:a{pod_name:{{pods}}}'), 'this provider does not support'],
    ['datadog', buildCounterInputs('sum:a{service:checkout}'), 'can never fail'],
    ['datadog', buildCounterInputs('sum:a{a:{{target-group}}}'), 'Unknown placeholder'],
    ['cloudwatch', { 'store-settings': '' }, 'requires `region`'],
    ['cloudwatch', buildCounterInputs('Average A B C={{target-group}}'), 'must be a count'],
    ['graphite', { 'store-url': '' }, '`store-url` is missing'],
    [
      'newrelic',
      buildCounterInputs("SELECT count(*) FROM Log WHERE a = '{{deployment}}' SINCE 1 hour ago"),
      'remove `SINCE`',
    ],
    ['newrelic', buildCounterInputs('SELECT count(*) FROM Log WHERE a = {{deployment}}'), 'must be quoted'],
    ['opensearch', buildCounterInputs('pod:/{{pods}}/ and status >= 500'), 'KQL'],
    [
      'influxdb',
      buildCounterInputs('SELECT sum(a) FROM b WHERE pod =~ /{{pods}}/; DROP DATABASE c'),
      'without `;` or `INTO`',
    ],
    ['splunk', buildCounterInputs('a={{deployment}} | delete'), 'must return raw events'],
    ['splunk', buildCounterInputs('a={{deployment}} `macro`'), 'without macros'],
  ])('rejects %s with %j, with one error: %s', (name, inputs, expectedText) => {
    expect(listInputErrors(buildVendorInputs(name, inputs))).toEqual([expect.stringContaining(expectedText)]);
  });

  test.each(['index=a-*', 'index: a-*, delay: 2m', '{"index": "a-*"}', '- index: a-*', "index: 'a-*'"])(
    'rejects `store-settings` written as %j',
    (text) => {
      expect(listInputErrors(buildVendorInputs('opensearch', { 'store-settings': text }))).toContainEqual(
        expect.stringContaining('`index: logs-*`'),
      );
    },
  );

  test('parses `store-settings` with CRLF, a comment and a comma in a value', () => {
    const text = 'index: a-*,b:c\r\ndelay: 2m # the shipper\r\n';
    const { provider } = buildVendorSpec(buildVendorInputs('opensearch', { 'store-settings': text })).providers;

    expect(provider).toMatchObject({ delayMs: 120_000, settings: { index: 'a-*,b:c', time: '@timestamp' } });
  });

  test.each([
    [
      'cloudwatch',
      { cloud: 'aws', signingService: 'monitoring', providerOrigin: 'https://monitoring.eu-west-1.amazonaws.com' },
    ],
    ['google', { cloud: 'google', providerOrigin: 'https://monitoring.googleapis.com' }],
    ['azure', { cloud: 'azure', resource: expect.stringContaining('https://api.loganalytics.') }],
  ])('derives the address and cloud login of %s without `store-url`', (name, login) => {
    expect(
      buildVendorSpec(buildVendorInputs(name, { 'store-url': '', 'store-headers': '' })).providers.provider?.login,
    ).toMatchObject(login);
  });

  test('signs requests to Amazon OpenSearch for the `es` service', () => {
    const { providers } = buildVendorSpec(
      buildVendorInputs('opensearch', { 'store-headers': '', 'store-login': 'aws region=eu-west-1' }),
    );

    expect(providers.provider?.login).toMatchObject({ signingService: 'es', region: 'eu-west-1' });
  });

  test.each(['store', 'store-url', 'store-settings', 'store-ca'])('rejects %s in the config file', (key) => {
    expect(listInputErrors(buildVendorInputs('datadog'), `${key}: a`)).toEqual([
      expect.stringContaining('not allowed in the config file'),
    ]);
  });

  test("lists a vendor's API key and URL password as secrets to mask", () => {
    expect(listInputSecrets(buildVendorInputs('loki', { 'store-url': 'https://me:hunter2@logs.example' }))).toEqual(
      expect.arrayContaining([PROVIDER_API_KEY, 'hunter2']),
    );
  });

  test("needs RBAC permissions only for vendors that use the cluster's API", () => {
    const inputSets = [
      buildVendorInputs('datadog'),
      buildVendorInputs('cloudwatch'),
      buildVendorInputs('loki', { 'store-url': 'service://logs/loki:3100', 'store-headers': '' }),
    ];
    const resources = inputSets.map((inputs) =>
      listProviderPermissions(buildVendorSpec({ ...inputs, scrape: 'off' }).providers).map(({ resource }) => resource),
    );

    expect(resources).toEqual([[], ['targetgroupbindings'], ['services/proxy']]);
  });

  test('does not send a metric with `language: promql` to the vendor', () => {
    const metrics = `- { name: a, language: promql, requests: 'a{pod=~"{{pods}}"}', failures: 'b{pod=~"{{pods}}"}' }`;

    expect(
      buildVendorSpec(buildVendorInputs('datadog', { metrics, scrape: 'auto' })).metrics.map(
        ({ provider }) => provider,
      ),
    ).toEqual([undefined]);
  });

  test('plans one request for each SELECT of CloudWatch Metrics Insights', () => {
    const { metrics } = buildVendorSpec(
      buildVendorInputs(
        'cloudwatch',
        buildCounterInputs("SELECT SUM(a) FROM b WHERE TargetGroup = '{{target-group}}'"),
      ),
    );

    expect(metrics[0]?.provider?.apiRequestsPerPoll).toBe(4);
  });
});
