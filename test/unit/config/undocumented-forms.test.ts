// A form that the manual does not teach is rejected with the documented form, or is used exactly as written.
import { describe, expect, test } from 'vitest';
import { listConfigErrors, parseConfigToSpec } from '../../../src/config/read.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { VALID_INPUTS } from './fixtures.ts';

const BASE_INPUTS = { ...VALID_INPUTS, prometheus: 'https://metrics.example', metrics: '- preset: auto' };

const parseInput = (name: string, value: string) =>
  parseConfigToSpec({ inputs: { ...BASE_INPUTS, [name]: value }, unknownInputs: [], file: null }, ADAPTER_CATALOG);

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
