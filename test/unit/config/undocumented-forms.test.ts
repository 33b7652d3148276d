// A form that the manual does not teach is rejected with the documented form, or is used exactly as written.
import { describe, expect, test } from 'vitest';
import { listConfigErrors, parseConfigToSpec } from '../../../src/config/read.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { VALID_INPUTS } from './fixtures.ts';

const BASE_INPUTS = { ...VALID_INPUTS, prometheus: 'https://metrics.example', metrics: '- preset: auto' };

const parseInput = (name: string, value: string) =>
  parseConfigToSpec({ inputs: { ...BASE_INPUTS, [name]: value }, unknownInputs: [], file: null }, ADAPTER_CATALOG);

const buildQueryMetric = (query: string): string => JSON.stringify({ name: 'a', query, max: 1 });

/** Each row has an input, the form that its error must show, and the values that get this error. */
const REJECTED_FORMS: readonly (readonly [name: string, documentedForm: string, ...values: string[]])[] = [
  [
    'prometheus',
    '`service://NAMESPACE/NAME:PORT`',
    'svc://monitoring/prometheus:9090',
    'monitoring/prometheus:9090',
    'prometheus.monitoring.svc',
    'service://prometheus.monitoring:9090',
    'localhost:9090',
    'metrics.example:443',
  ],
  ['prometheus', 'base URL', 'https://metrics.example/api/v1/query?query=up', 'https://metrics.example/vmui/#/?a=1'],
  [
    'prometheus-ca',
    '-----BEGIN CERTIFICATE-----',
    btoa('-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'),
  ],
  ['scrape', '`:9102/metrics`', '9102/metrics', 'http://localhost:9102/metrics', 'true', 'false'],
  ['scrape-router', '`service://NAMESPACE/NAME:PORT/PATH`', 'http://traefik.traefik.svc:9100/metrics'],
  ['store', '`newrelic`', 'New Relic'],
  ['checks', '/healthz', '- httpGet: { path: /a, port: 80 }', '/h: 200', 'GET /a', ':8081/a', 'curl -f http://a/b'],
  ['checks', '`smoke-test.yml`', '- workflow: .github/workflows/a.yml'],
  ['load', '`{ path: /cart, method: POST }`', 'POST /a', '/a POST /b'],
  ['steps', 'weight: 5, interval: 60s', '10, 50', '- 10'],
  ['metrics', '`0.5`', ...['"< 5"', '"0,5"', '"5"', '5 seconds'].map((max) => `{ name: a, query: a, max: ${max} }`)],
  ['metrics', '`- preset: auto`', 'metrics:\n- preset: auto'],
  ['metrics', '`frameworks`', '- preset: gin', '- preset: Frameworks'],
  ['metrics', '`{{window}}`', buildQueryMetric('rate(a[$__range])'), buildQueryMetric('rate(a[{{ interval }}])')],
  ['metrics', '`=~`', buildQueryMetric('a{pod="{{pods}}"}')],
  ['metrics', '`code="500"`', buildQueryMetric('a{b=“c”}'), buildQueryMetric('a{b=\\"c\\"}')],
  ['metrics', '"5\\\\d\\\\d"', buildQueryMetric('a{code=~"5\\d\\d"}')],
  ['metrics', 'Use `a_total`', '{ name: a, requests: "sum(rate(a_total[1m]))", failures: b_total }'],
  ['sticky', '`true`', 'always', 'yes', 'True'],
  ['strategy', '`blue-green`', 'Blue/Green'],
  ['interval', '`1h30m`', '1 min', '60 s', '5M'],
  ['weights', '`5, 10, 20, 50, 80`', '5 20', '5 -> 20', '5; 20'],
  ['weights', '`weights: 10, 25, 50`', '[5, 20]', '- 5\n- 20'],
  ['apply', '`apply: k8s/production`', '["a", "b"]', '- a'],
  ['clusters', '`clusters: eu-west, us-east`', '[\n  "eu",\n  "us"\n]'],
  ['context', 'quotes', '"production"'],
  ['deployment', 'Omit any kind', 'deployment/web'],
  ['deployment', '`web`', 'Web'],
  ['service', 'lowercase letters, digits and `-`', 'web.shop.svc', 'web:80', 'svc/web'],
  ['route', '`KIND/NAME`', 'httproute web', 'httproute: web', 'auto'],
  ['route', '`virtualservice`', 'vs/web', 'virtualservice.networking.istio.io/web'],
  ['image', 'ghcr.io/acme/checkout:1.4.2', 'docker://a/b:1', 'app: a/b:1', 'a/b:1 a/b:2', '{"tags": ["a/b:1"]}'],
  ['image', '@sha256:', `a/b@${'a'.repeat(64)}`, `a/b:sha256:${'a'.repeat(64)}`],
  ['image', '`container=image`', '*=a/b:1'],
  ['preview', '`header x-canary=always`', 'header x-canary', 'header: x-canary: always'],
  ['copy', '`PodDisruptionBudget`', 'pdb'],
  ['allow', '`NetworkPolicy/deny-all`', 'NetworkPolicy "a"'],
  ['approvers', '`octocat`', '@mona'],
  ['page-history', '`off`', 'none'],
];

describe.each(REJECTED_FORMS)('`%s`', (name, documentedForm, ...values) => {
  test.each(values)(`rejects %j, and shows ${documentedForm}`, (value) => {
    expect(listConfigErrors(parseInput(name, value))).toContainEqual(
      expect.objectContaining({
        position: expect.objectContaining({ file: name }),
        message: expect.stringContaining(documentedForm),
      }),
    );
  });
});

test.each([
  'https://metrics.example/rules',
  'https://metrics.example/alerts/api/v1',
  'https://metrics.example/api/v1/push',
  'https://metrics.example/graph?g0.expr=up&time=1',
  'http://localhost:8001/api/v1/namespaces/monitoring/services/prometheus:9090/proxy',
])('uses the URL %s as written', (url) => {
  expect(parseInput('prometheus', url)).toMatchObject({
    spec: { providers: { prometheus: { address: { url } } } },
    warnings: [],
  });
});

test.each([
  ['Key: abc\nValue: 7', { Key: 'abc', Value: '7' }],
  ['{"name": "abc", "value": 7}', { name: 'abc', value: '7' }],
  ['X-Note: see -H "A: b"', { 'X-Note': 'see -H "A: b"' }],
  ['\uFEFFX-A: b\r\n\r\n# the tenant\r\nX-Scope-OrgID: shop\r\n', { 'X-A': 'b', 'X-Scope-OrgID': 'shop' }],
  ['password: b\r\nX-A: c\r\nusername: a', { 'X-A': 'c', Authorization: `Basic ${btoa('a:b')}` }],
])('reads the headers %j as %j', (text, headers) => {
  expect(parseInput('prometheus-headers', text)).toMatchObject({
    spec: { providers: { prometheus: { headers: Object.entries(headers) } } },
    warnings: [],
  });
});

describe('a pasted configuration of Flagger or Argo Rollouts', () => {
  const FLAGGER_METRICS = `- { name: request-success-rate, thresholdRange: { min: 99 }, interval: 1m }
- { name: p99, templateRef: { name: latency }, thresholdRange: { max: 500 } }`;
  const TEMPLATE = `apiVersion: flagger.app/v1beta1
kind: MetricTemplate
spec: { provider: { type: prometheus, address: "https://hidden.example" }, query: up }
`;
  const ONE_ERROR = [{ message: expect.stringContaining('`migrate`') }];

  test.each([
    ['metrics', FLAGGER_METRICS],
    ['metrics', TEMPLATE],
    ['metrics', `${TEMPLATE}---\n${TEMPLATE}`],
    ['metrics', buildQueryMetric('rate(a{pod=~"{{ target }}-.*"}[{{ interval }}])')],
    ['metrics', '- { name: a, successCondition: "result[0] > 1", provider: { prometheus: { query: hidden } } }'],
    ['steps', '- setWeight: 20\n- pause: { duration: 1m }'],
  ])('gets one error in `%s` that points to `migrate`, for %j', (name, text) => {
    const errors = listConfigErrors(parseInput(name, text));

    expect(errors).toMatchObject(ONE_ERROR);
    expect(JSON.stringify(errors)).not.toContain('hidden');
  });

  test.each([`metrics:\n${FLAGGER_METRICS}`, TEMPLATE, `${TEMPLATE}---\n${TEMPLATE}`])(
    'gets one error in the config file that points to `migrate`, for %j',
    (text) => {
      const config = { inputs: VALID_INPUTS, unknownInputs: [], file: { path: 'canary.yml', text } };

      expect(listConfigErrors(parseConfigToSpec(config, ADAPTER_CATALOG))).toMatchObject(ONE_ERROR);
    },
  );

  test.each([{ 'skip-analysis': 'true' }, { command: 'abort' }])('does not block a run with %j', (otherInputs) => {
    const config = {
      inputs: { ...VALID_INPUTS, ...otherInputs, metrics: FLAGGER_METRICS },
      unknownInputs: [],
      file: null,
    };

    expect(listConfigErrors(parseConfigToSpec(config, ADAPTER_CATALOG))).toEqual([]);
  });
});
