import { describe, expect, test } from 'vitest';
import { listInputSecrets } from '../../../../src/config/secrets/secrets.ts';
import { listMetricsProviderPermissions } from '../../../../src/providers/index.ts';
import { readInputs, specOf } from '../../../conformance/count-store-subject.ts';
import { STORE_KEY, storeInputs } from '../../../sandbox/stores/usages.ts';

type Inputs = Readonly<Record<string, string>>;

const given = (name: string, inputs: Inputs = {}): Inputs => ({
  ...storeInputs(name, 'https://store.example'),
  ...inputs,
});
const counting = (text: string): Inputs => ({
  metrics: JSON.stringify([{ name: 'errors', requests: text, failures: text }]),
});
const mistakes = (inputs: Inputs, file: string | null = null): readonly string[] => {
  const read = readInputs(inputs, file);
  return 'issues' in read ? [...new Set(read.issues.map(({ message }) => message))] : [];
};

describe('the inputs of a store', () => {
  test.each<readonly [string, Inputs, string]>([
    ['datadog', { store: 'datadgo' }, 'Did you mean `datadog`?'],
    ['datadog', { store: 'Thanos' }, 'set its URL in `prometheus`'],
    ['datadog', { 'store-headers': `DD-API-KEY: ${STORE_KEY}` }, 'requires `DD-APPLICATION-KEY`'],
    ['datadog', { 'store-settings': 'site: datadoghq.com.example' }, 'is not valid for'],
    ['datadog', { 'store-settings': 'dely: 2m' }, 'Did you mean `delay`?'],
    ['datadog', { 'store-settings': 'bucket: 70s' }, 'divides an hour'],
    ['datadog', { 'store-url': 'service://a/b:80' }, 'cannot be queried through the API server'],
    ['datadog', { metrics: '- preset: auto' }, 'require `prometheus` or `scrape`'],
    ['datadog', counting('a_total{pod=~"{{pods}}"}'), 'add `language: promql`'],
    ['datadog', counting('sum:a{pod_name:{{pods}}}'), 'this provider does not support'],
    ['datadog', counting('sum:a{service:checkout}'), 'can never fail'],
    ['datadog', counting('sum:a{a:{{target-group}}}'), 'Unknown placeholder'],
    ['cloudwatch', { 'store-settings': '' }, 'requires `region`'],
    ['cloudwatch', counting('Average A B C={{target-group}}'), 'must be a count'],
    ['graphite', { 'store-url': '' }, '`store-url` is missing'],
    ['newrelic', counting("SELECT count(*) FROM Log WHERE a = '{{deployment}}' SINCE 1 hour ago"), 'remove `SINCE`'],
    ['newrelic', counting('SELECT count(*) FROM Log WHERE a = {{deployment}}'), 'must be quoted'],
    ['opensearch', counting('pod:/{{pods}}/ and status >= 500'), 'KQL'],
    ['influxdb', counting('SELECT sum(a) FROM b WHERE pod =~ /{{pods}}/; DROP DATABASE c'), 'without `;` or `INTO`'],
    ['splunk', counting('a={{deployment}} | delete'), 'must return raw events'],
    ['splunk', counting('a={{deployment}} `macro`'), 'without macros'],
  ])('of %s with %j have one mistake: %s', (name, inputs, words) => {
    expect(mistakes(given(name, inputs))).toEqual([expect.stringContaining(words)]);
  });

  test.each([
    'index: a-*,b:c\r\ndelay: 2m # the shipper\r\n',
    'index=a-*,b:c, delay=120s',
    '{"index": "a-*,b:c", "delay": "2m"}',
    "- index: 'a-*,b:c'\n- delay: 2m",
  ])('take settings written as %j', (text) => {
    const { store } = specOf(given('opensearch', { 'store-settings': text })).sources;

    expect(store).toMatchObject({ delayMs: 120_000, settings: { index: 'a-*,b:c', time: '@timestamp' } });
  });

  test.each([
    ['cloudwatch', { cloud: 'aws', service: 'monitoring', origin: 'https://monitoring.eu-west-1.amazonaws.com' }],
    ['google', { cloud: 'google', origin: 'https://monitoring.googleapis.com' }],
    ['azure', { cloud: 'azure', resource: expect.stringContaining('https://api.loganalytics.') }],
  ])('of %s imply its address and its login', (name, login) => {
    expect(specOf(given(name, { 'store-url': '', 'store-headers': '' })).sources.store?.login).toMatchObject(login);
  });

  test("sign for Amazon's OpenSearch", () => {
    const { sources } = specOf(given('opensearch', { 'store-headers': '', 'store-login': 'aws region=eu-west-1' }));

    expect(sources.store?.login).toMatchObject({ service: 'es', region: 'eu-west-1' });
  });

  test.each(['store', 'store-url', 'store-settings', 'store-ca'])('do not take %s from the config file', (key) => {
    expect(mistakes(given('datadog'), `${key}: a`)).toEqual([
      expect.stringContaining('not allowed in the config file'),
    ]);
  });

  test('have their keys masked', () => {
    expect(listInputSecrets(given('loki', { 'store-url': 'https://me:hunter2@logs.example' }))).toEqual(
      expect.arrayContaining([STORE_KEY, 'hunter2']),
    );
  });

  test('ask for rights only where the cluster is asked', () => {
    const all = [
      given('datadog'),
      given('cloudwatch'),
      given('loki', { 'store-url': 'service://logs/loki:3100', 'store-headers': '' }),
    ];
    const rights = all.map((inputs) =>
      listMetricsProviderPermissions(specOf({ ...inputs, scrape: 'off' }).sources).map(({ resource }) => resource),
    );

    expect(rights).toEqual([[], ['targetgroupbindings'], ['services/proxy']]);
  });

  test('leave a metric with `language: promql` to the pods', () => {
    const metrics = `- { name: a, language: promql, requests: 'a{pod=~"{{pods}}"}', failures: 'b{pod=~"{{pods}}"}' }`;

    expect(specOf(given('datadog', { metrics, scrape: 'auto' })).metrics.map(({ store }) => store)).toEqual([
      undefined,
    ]);
  });

  test('cost a request for each SELECT of Metrics Insights', () => {
    const { metrics } = specOf(
      given('cloudwatch', counting("SELECT SUM(a) FROM b WHERE TargetGroup = '{{target-group}}'")),
    );

    expect(metrics[0]?.store?.requests).toBe(4);
  });
});
