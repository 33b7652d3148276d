import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { listConfigErrors, parseConfigToSpec } from '../../../src/config/read.ts';
import type { ConfigResult } from '../../../src/config/result.ts';
import { ADAPTER_CATALOG } from '../../../src/front-ends/bootstrap/configure.ts';
import { VALID_INPUTS } from './fixtures.ts';

const parseConfig = (inputs: Readonly<Record<string, string>>, text?: string): ConfigResult =>
  parseConfigToSpec(
    {
      inputs: { ...VALID_INPUTS, ...inputs },
      unknownInputs: [],
      file: text === undefined ? null : { path: 'canary.yml', text },
    },
    ADAPTER_CATALOG,
  );

const expectOneSnippet = (result: ConfigResult): string => {
  const errors = listConfigErrors(result);
  expect(errors).toMatchObject([{ rule: 'invalid-metric', message: expect.stringContaining('`migrate`') }]);
  expect(result.warnings).toEqual([]);
  return errors[0]?.snippet?.text ?? '';
};

const toYaml = (...documents: readonly unknown[]): string => documents.map((value) => stringify(value)).join('---\n');

const FLAGGER_PODS = 'namespace="{{ namespace }}", pod=~"{{ target }}-[0-9a-zA-Z]+(-[0-9a-zA-Z]+)"';
const PODS = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const buildP99 = (labels = FLAGGER_PODS, range = '{{ interval }}'): string =>
  `histogram_quantile(0.99, sum(rate(http_request_duration_seconds_bucket{${labels}}[${range}])) by (le))`;
const buildRatio = (operator: string, labels = FLAGGER_PODS, range = '{{ interval }}'): string =>
  `sum(rate(http_requests_total{${labels}, status${operator}"5.."}[${range}])) / sum(rate(http_requests_total{${labels}}[${range}]))`;
const P99 = buildP99(PODS, '{{window}}');
const ERROR_RATIO = buildRatio('=~', PODS, '{{window}}');
const MISSING_QUERY = expect.stringContaining('YOUR_QUERY');

const BUILT_INS = [
  { name: 'request-success-rate', thresholdRange: { min: 99 }, interval: '1m' },
  { name: 'request-duration', thresholdRange: { max: 500 }, interval: '30s' },
];
const PRESET = { preset: 'auto', ceiling: '1%', bound: '500ms' };
const REFERENCE = { name: 'p99', templateRef: { name: 'latency' }, thresholdRange: { max: 0.3 }, interval: '1m' };
const buildTemplate = (name: string, query: string, provider: object = { type: 'prometheus' }) => ({
  apiVersion: 'flagger.app/v1beta1',
  kind: 'MetricTemplate',
  metadata: { name },
  spec: { provider, query },
});
const LATENCY = buildTemplate('latency', buildP99().replaceAll(', ', ',\n  '));
const buildCanary = (analysis: object) => ({ kind: 'Canary', spec: { targetRef: { name: 'podinfo' }, analysis } });
const buildInline = (query: string, keys: object = { threshold: 5 }): string => toYaml([{ name: 'a', query, ...keys }]);

const PASTES: readonly (readonly [title: string, text: string, expected: readonly object[]])[] = [
  ['both built-in metrics', toYaml(BUILT_INS), [PRESET]],
  [
    'a built-in metric with `threshold`',
    toYaml({ name: 'request-success-rate', threshold: 99.9 }),
    [{ ceiling: '0.1%' }],
  ],
  ['a built-in metric with `max`', toYaml([{ name: 'request-duration', max: 500 }]), [{ bound: '500ms' }]],
  ['a list under `metrics`', toYaml({ metrics: BUILT_INS }), [PRESET]],
  ['a list under `analysis`', toYaml({ analysis: { interval: '1m', threshold: 5, metrics: BUILT_INS } }), [PRESET]],
  ['the keys of `analysis`', toYaml({ threshold: 5, metrics: BUILT_INS, webhooks: [] }), [PRESET]],
  ['a Canary without metrics', toYaml(buildCanary({ threshold: 5 })), [{ preset: 'auto' }]],
  [
    'a Canary and its template',
    toYaml(LATENCY, buildCanary({ metrics: [...BUILT_INS, REFERENCE] })),
    [PRESET, { name: 'p99', query: P99, max: '0.3s' }],
  ],
  ['a `templateRef` without its template', toYaml([REFERENCE]), [{ query: MISSING_QUERY, max: 0.3 }]],
  [
    "a limit in ms on Django's mean latency",
    buildInline(
      ['sum', 'count'].map((part) => `sum(rate(latency_seconds_by_view_${part}{${FLAGGER_PODS}}[1m]))`).join(' / '),
      { threshold: 500 },
    ),
    [{ max: '500ms' }],
  ],
  [
    'a success ratio up to 1',
    buildInline(buildRatio('!~'), { thresholdRange: { min: 0.99, max: 1 } }),
    [{ min: '99%', max: '100%' }],
  ],
  ['a MetricTemplate', toYaml(LATENCY), [{ name: 'latency', query: P99, max: '500ms' }]],
  ["a MetricTemplate's spec", toYaml(LATENCY.spec), [{ query: P99 }]],
  ["a MetricTemplate's spec under its key", toYaml({ spec: LATENCY.spec }), [{ query: P99 }]],
  [
    'several MetricTemplates',
    `---\n${toYaml(buildTemplate('errors', buildRatio('=~')), buildTemplate('successes', buildRatio('!~')))}---\n`,
    [{ query: ERROR_RATIO, max: '1%' }, { min: '99%' }],
  ],
  [
    'a template of unknown meaning',
    toYaml(buildTemplate('a', `max(x{${FLAGGER_PODS}})`)),
    [{ 'max-increase': '20%', 'max-decrease': '20%' }],
  ],
  ['a call of `printf`', buildInline('max(x{route="{{ printf "%s_canary" ingress }}"})'), [{ query: MISSING_QUERY }]],
  ['a percentage', buildInline(`100 - ${buildRatio('!~')} * 100`), [{ max: '5%' }]],
  ['a ratio', buildInline(buildRatio('=~'), { threshold: 0.07 }), [{ max: '7%' }]],
  ['a ratio with a threshold in percent', buildInline(buildRatio('=~')), [{ max: '5%' }]],
  ['a query in milliseconds', buildInline(`${buildP99()} * 1000`), [{ max: '5ms' }]],
  ['a query in seconds with `max: 500`', buildInline(buildP99(), { max: 500 }), [{ query: P99, max: '500ms' }]],
  [
    "Flagger's variables beside our keys",
    buildInline(buildRatio('=~'), { max: '1%', 'failure-limit': 2 }),
    [{ query: ERROR_RATIO, max: '1%', 'failure-limit': 2 }],
  ],
  [
    'a pod pattern with the name filled in',
    buildInline(buildP99().replace('{{ target }}', 'checkout')),
    [{ query: P99 }],
  ],
  [
    'a workload label and a template variable',
    buildInline('max(x{workload=~"{{ target }}", direction="{{ variables.way }}"})', {
      threshold: 5,
      templateVariables: { way: 'inbound' },
    }),
    [{ query: 'max(x{workload="{{deployment}}", direction="inbound"})', max: 5 }],
  ],
  [
    "the canary's Service",
    buildInline('max(envoy_x{envoy_cluster_name=~"{{ namespace }}_{{ service }}-canary_[0-9]+"})'),
    [{ query: 'max(envoy_x{envoy_cluster_name=~"{{namespace}}_{{service}}_[0-9]+"})' }],
  ],
  ['an unknown label', buildInline('max(x{owner="{{ target }}"})'), [{ query: 'max(x{owner="{{deployment}}"})' }]],
  [
    'an `increase` over the interval',
    buildInline(`sum(increase(x{${FLAGGER_PODS}}[{{ interval }}]))`, { threshold: 5, interval: '2m' }),
    [{ query: `sum(increase(x{${PODS}}[2m]))` }],
  ],
  [
    'a comparison with the primary',
    buildInline('max(x{app="{{ target }}"}) - max(x{app="{{ target }}-primary"})'),
    [{ query: MISSING_QUERY }],
  ],
];

describe.each(PASTES)('%s', (_, metrics, expected) => {
  test('gets one error, with YAML that is valid', () => {
    const snippet = expectOneSnippet(parseConfig({ metrics }));

    expect(parse(snippet)).toMatchObject(expected);
    expect(parseConfig({ metrics: snippet })).toMatchObject({ kind: 'release' });
  });

  test('gets the same YAML in the config file', () => {
    const snippet = expectOneSnippet(parseConfig({ metrics }));
    for (const key of metrics.includes('---') ? ['metrics: |'] : ['metrics: |', 'metrics:'])
      expect(expectOneSnippet(parseConfig({}, `${key}\n${metrics.replace(/^/gm, '  ')}`))).toBe(snippet);
  });
});

test('the YAML and its comments match the golden file', async () => {
  const parts = PASTES.map(([title, metrics]) => `## ${title}\n${expectOneSnippet(parseConfig({ metrics }))}\n`);

  await expect(parts.join('\n')).toMatchFileSnapshot('flagger-paste.golden.txt');
});

test('a Datadog template becomes a query that is valid for `store: datadog`', () => {
  const store = { prometheus: '', store: 'datadog', 'store-headers': 'DD-API-KEY: one\nDD-APPLICATION-KEY: two' };
  const metrics = toYaml(buildTemplate('a', 'avg:queue.age{\n  kube_deployment:{{ target }}\n}', { type: 'datadog' }));
  const snippet = expectOneSnippet({ ...parseConfig({ ...store, metrics }), warnings: [] });

  expect(parse(snippet)).toMatchObject([{ query: 'avg:queue.age{kube_deployment:{{deployment}}}' }]);
  expect(listConfigErrors(parseConfig({ ...store, metrics: snippet }))).toEqual([]);
});

test('the other entries of a list keep their own errors, and are not in the YAML', () => {
  const errors = listConfigErrors(parseConfig({ metrics: toYaml([...BUILT_INS, { preset: 'lgos' }]) }));

  expect(errors.map(({ position }) => position.path)).toEqual(['metrics[0]', 'metrics[2].preset']);
  expect(parse(errors[0]?.snippet?.text ?? '')).toEqual([PRESET]);
});

test('a release of several Deployments gets one error', () => {
  const inputs = { deployment: 'web, api', image: '', helm: 'upgrade shop ./chart', metrics: toYaml(LATENCY) };

  expect(parse(expectOneSnippet(parseConfig(inputs)))).toMatchObject([{ query: P99 }]);
});

test('quotes no provider, webhook, comment or credential', () => {
  const token = `ghp_${'a1B2'.repeat(6)}`;
  const provider = {
    type: 'prometheus',
    address: 'https://hidden.example',
    headers: { A: ['hidden'] },
    secretRef: { name: 'hidden' },
  };
  const template = buildTemplate(
    'latency',
    `max(x{${FLAGGER_PODS}, a="{{ variables.apiKey }}", b="${token}"}) # hidden`,
    provider,
  );
  const canary = buildCanary({
    metrics: [{ ...REFERENCE, templateVariables: { apiKey: 'hidden', unused: 'hidden' } }],
    webhooks: [{ url: 'https://hidden.example' }],
  });
  const result = parseConfig({ metrics: toYaml(template, canary, { kind: 'Secret', stringData: { a: 'hidden' } }) });

  expect(expectOneSnippet(result)).toContain('{{pods}}');
  expect(JSON.stringify(listConfigErrors(result))).not.toMatch(/hidden|a1B2/);
});

test.each([
  ["a query with a built-in metric's name", { metrics: toYaml([{ name: 'request-duration', query: P99, max: 1 }]) }],
  ["a preset with a built-in metric's name", { metrics: toYaml([{ name: 'request-success-rate', preset: 'auto' }]) }],
  ['`{{ interval }}` as the range', { metrics: buildInline(buildP99(PODS), { max: 1 }) }],
  ['`{{ target }}` in a comment', { metrics: buildInline(`${P99} # was {{ target }}`, { max: 1 }) }],
  ['a paste that `skip-analysis` ignores', { metrics: toYaml(BUILT_INS), 'skip-analysis': 'true' }],
  ['a paste that `abort` ignores', { metrics: toYaml(BUILT_INS), command: 'abort' }],
])('accepts %s', (_, inputs) => {
  expect(listConfigErrors(parseConfig(inputs))).toEqual([]);
});
