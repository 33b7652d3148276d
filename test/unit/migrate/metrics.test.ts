import { describe, expect, test } from 'vitest';
import { parseArgoCondition } from '../../../src/migrate/argo/condition.ts';
import { convertRatioToErrorCounters, toRunnerReachableUrl } from '../../../src/migrate/metrics/prometheus.ts';
import {
  CANARY_HASH_PLACEHOLDER,
  READS_STABLE_REASON,
  rewriteQueryForEitherVersion,
  STABLE_HASH_PLACEHOLDER,
} from '../../../src/migrate/metrics/version-selectors.ts';
import { renderMigrationLog, renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import {
  canary,
  configOf,
  fromObjects,
  inputsOf,
  ofArgo,
  ofFlagger,
  podsOf,
  ROUTED,
  rollout,
  rowsOf,
} from './translated.ts';

describe('a condition of Argo', () => {
  test.each([
    ['result[0] >= 0.95', false, { min: 0.95 }],
    ['result[0] < 0.95', true, { min: 0.95 }],
    ['0.5 >= result', false, { max: 0.5 }],
    ['len(result) == 0 || isNaN(result[0]) || result[0] <= .1', false, { max: 0.1 }],
    ['default(result, 0) < 0.05', false, { max: 0.049999999 }],
    ['(asFloat(result) >= 2) and (result <= 9)', false, { min: 2, max: 9 }],
    ['result < 2 || result > 9', true, { min: 2, max: 9 }],
    ['all(result, {# <= 3})', false, { max: 3 }],
    ['result[0] != 0', true, { min: 0, max: 0 }],
    ['result[0] < 1', false, { max: 0.999999999 }],
  ])('%s (of failure: %s) is the range %o', (text, isOfFailure, limits) => {
    const read = parseArgoCondition(text, isOfFailure);

    expect(read.ok && read.value.limits).toEqual(limits);
  });

  test.each([
    'result < 2 || result > 9',
    'result[1] > 2',
    'result == "ok"',
    'result != 0',
    'result.a > 1 && result.b < 2',
    'len(result) == 0',
    '!(result > 2)',
    'result * 100 > 5',
  ])('%s is no range', (text) => expect(parseArgoCondition(text, false).ok).toBe(false));
});

describe("a query for an engine's canary", () => {
  const names = {
    deployment: 'web',
    services: ['web', 'web-canary'],
    apps: ['front'],
    labels: { role: 'canary' },
    byPods: false,
  };

  test.each([
    [`x{hash="${CANARY_HASH_PLACEHOLDER}"}`, 'x{pod=~"{{pods}}"}'],
    ['x{pod_name=~"web-.*"}', 'x{pod_name=~"{{pods}}"}'],
    ['x{app="front", namespace="web"}', 'x{pod=~"{{pods}}", namespace="web"}'],
    ['x{role="canary"}', 'x{pod=~"{{pods}}"}'],
    ['x{service="web-canary"}', 'x{pod=~"{{pods}}"}'],
    ['istio_x{destination_service="web.web.svc"}', 'istio_x{destination_service="{{service}}.web.svc"}'],
    ['traefik_x{service="web-web-canary-80@kubernetescrd"}', 'traefik_x{service="web-{{service}}-80@kubernetescrd"}'],
    ['envoy_x{backend=~"web-canary.*"}', 'envoy_x{backend=~"{{service}}.*", backend!~".*{{service}}-canary.*"}'],
  ])('%s is asked of each version as %s', (written, query) => {
    expect(rewriteQueryForEitherVersion(written, names)).toMatchObject({ value: { query } });
  });

  test.each([
    'x{pod=~"web-db-.*"}',
    'x{service="cobweb"}',
    'x{service="old-web"}',
    'x{pod=~"old-web-.*"}',
    'x{container="web"}',
    'nginx_ingress_x{service="web-canary"}',
  ])('%s is not guessed at', (written) => {
    expect(rewriteQueryForEitherVersion(written, names).ok).toBe(false);
  });

  test.each([
    'x{service="web-canary"} / x{service="web"}',
    'x{role="canary"} - x{role="stable"}',
    'x{app="web"} / y{deployment="web-primary"}',
    `x{hash="${STABLE_HASH_PLACEHOLDER}"}`,
  ])('%s never becomes a comparison of a version with itself', (written) =>
    expect(rewriteQueryForEitherVersion(written, names)).toEqual({ ok: false, problem: READS_STABLE_REASON }),
  );

  test('does not go by a Service that both versions share', () => {
    expect(
      rewriteQueryForEitherVersion('istio_x{destination_service_name="web"}', { ...names, byPods: true }),
    ).toMatchObject({
      value: { query: 'istio_x{destination_workload="{{deployment}}"}' },
    });
  });
});

describe('a share of one counter', () => {
  const [all, bad, good] = ['', ',code=~"5.."', ',code!~"5.."'].map((more) => `sum(rate(r{a="b"${more}}[1m]))`);

  test.each([
    [`${bad} / ${all}`, { max: 0.02 }],
    [`100 * ${good} / ${all}`, { min: 98, max: 100 }],
    [`(1 - ${good} / ${all}) * 100`, { max: 2 }],
    [`1 - (${bad} or vector(0)) / (${all} > 0)`, { min: 0.98 }],
  ])('%s within %o counts failures', (query, limits) => {
    expect(convertRatioToErrorCounters(query, limits)).toEqual({
      requests: 'r{a="b"}',
      failures: 'r{a="b", code=~"5.."}',
      ceiling: '2%',
    });
  });

  test.each([
    [`${bad} / ${all}`, { max: 0 }],
    [`${bad} / ${all}`, { min: 0.1, max: 0.2 }],
    [`${bad} / ${good}`, { max: 0.02 }],
    [`${bad} / ${all?.replace('1m', '5m')}`, { max: 0.02 }],
    [`${good?.replace('}', ',path="/"}')} / ${all}`, { min: 0.9 }],
  ])('%s within %o stays a query', (query, limits) => expect(convertRatioToErrorCounters(query, limits)).toBeNull());
});

test.each([
  ['https://thanos.monitoring.svc.cluster.local:9091/', 'service://monitoring/https:thanos:9091'],
  ['https://example.com/prometheus', 'https://example.com/prometheus'],
  ['http://prometheus:9090', null],
  [`http://a.monitoring/\${{ secrets.X }}`, null],
])('the address %s is %s for a runner', (address, expected) => expect(toRunnerReachableUrl(address)).toBe(expected));

const ARGS = [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }];
const PROMETHEUS = { address: 'http://p.monitoring:9090', query: 'max(x{hash="{{args.hash}}"})' };
const metric = (provider: object, name = 'm') => ({ name, successCondition: 'result <= 5', provider });
const byArgo = (...metrics: readonly object[]) =>
  fromObjects(
    rollout({ ...ROUTED, analysis: { templates: [{ templateName: 'web' }], args: ARGS } }),
    ofArgo('AnalysisTemplate', { metrics }),
  );
const byFlagger = (provider: object, query: string) =>
  fromObjects(
    canary({ metrics: [{ name: 'm', templateRef: { name: 'web' }, threshold: 5 }] }),
    ofFlagger('MetricTemplate', { provider, query }),
  );

test('templates that name each other are read once, with their arguments and dry runs', () => {
  const analysis = {
    templates: [{ templateName: 'web' }],
    args: [...ARGS, { name: 'most', value: '7' }],
    dryRun: [{ metricName: '.*' }],
  };
  const read = fromObjects(
    rollout({ steps: [{ setWeight: 10 }, { analysis }, { setWeight: 50 }, { analysis }] }),
    ofArgo('AnalysisTemplate', { templates: [{ templateName: 'all', clusterScope: true }, { templateName: 'web' }] }),
    ofArgo(
      'ClusterAnalysisTemplate',
      {
        args: [{ name: 'most', value: '1' }],
        metrics: [
          {
            ...metric({ prometheus: PROMETHEUS }),
            successCondition: 'result <= {{ args.most }}',
            interval: '30s',
            count: 5,
            failureLimit: 2,
          },
        ],
      },
      'all',
    ),
  );

  expect(configOf(read)).toMatchObject({
    interval: '2m',
    metrics: [{ max: 7, every: '30s', 'failure-limit': 2, 'dry-run': true }],
  });
});

test('a metric that a release would refuse takes no other with it', () => {
  const read = byArgo(
    metric({ prometheus: { ...PROMETHEUS, query: 'x{app="web"}[1m]' } }, 'range'),
    metric({ prometheus: PROMETHEUS }),
  );

  expect(configOf(read).metrics).toEqual([{ name: 'm', query: 'max(x{pod=~"{{pods}}"})', max: 5 }]);
  expect(rowsOf(read, 'by-hand')).toMatch(/`range`.*`rate\(…\)`/);
});

describe('other stores', () => {
  test.each([
    ['datadog', 'avg:lag{\n  kube_deployment:{{ target }}\n}', 'avg:lag{kube_deployment:{{deployment}}}'],
    [
      'newrelic',
      "SELECT max(lag) FROM Metric WHERE deploymentName = '{{ target }}' SINCE 5 minutes ago",
      "SELECT max(lag) FROM Metric WHERE deploymentName = '{{deployment}}'",
    ],
    [
      'dynatrace',
      'lag:filter(eq("k8s.workload.name","{{ target }}"))',
      'lag:filter(eq("k8s.workload.name","{{deployment}}"))',
    ],
    [
      'graphite',
      "target=summarize(maxSeries(apps.{{target}}.lag), {{interval}}, 'avg')",
      'maxSeries(apps.{{deployment}}.lag)',
    ],
  ])('a query of %s comes over', (type, written, query) => {
    const read = byFlagger({ type, address: 'https://store.example.com' }, written);

    expect(configOf(read).metrics).toEqual([{ name: 'm', query, max: 5, 'failed-checks': 1 }]);
    expect(inputsOf(read).store).toBe(type);
  });

  test("Datadog's formula is one query, and PromQL beside it says its language", () => {
    const queries = { a: 'sum:errors{hash:{{args.hash}}}', b: 'sum:hits{hash:{{args.hash}}}' };

    expect(
      configOf(byArgo(metric({ datadog: { queries, formula: 'a / b' } }), metric({ prometheus: PROMETHEUS }))).metrics,
    ).toMatchObject([
      { query: 'sum:errors{kube_deployment:{{deployment}}} / sum:hits{kube_deployment:{{deployment}}}' },
      { name: 'm (2)', language: 'promql' },
    ]);
  });

  test.each([
    ['cloudWatch', '`store: cloudwatch`'],
    ['job', '`- job: FILE`'],
    ['web', '`checks`'],
    ['wavefront', 'Keep the controller'],
  ])('%s is left to the user, with what to do', (type, advice) => {
    expect(rowsOf(byArgo({ name: 'm', provider: { [type]: { query: 'q' } } }), 'by-hand')).toContain(advice);
  });
});

describe('endpoints', () => {
  test.each([
    [
      'result.rate >= 0.9',
      'https://stats.example.com/v1?of=web-next',
      { url: 'https://stats.example.com/v1?of={{service}}', query: '$.data.rate', min: 0.9 },
    ],
    [
      "result == 'up'",
      'http://web-next.shop.svc:8080/state',
      { url: 'service://{{namespace}}/{{service}}:8080/state', query: '$.data == "up"', min: 1 },
    ],
    [
      'result == true',
      'http://judge.tools/verdict',
      { url: 'service://tools/judge:80/verdict', query: '$.data', min: 1 },
    ],
  ])('a web metric with %s at %s comes over', (successCondition, url, keys) => {
    const read = byArgo({ ...metric({ web: { url, jsonPath: '{$.data}' } }), successCondition });

    expect(configOf(read).metrics, rowsOf(read, 'by-hand')).toEqual([{ name: 'm', ...keys }]);
  });

  test('one that only asks the canary whether it answers is a check, and needs no Prometheus', () => {
    const { checks, metrics } = configOf(byArgo({ name: 'm', provider: { web: { url: 'http://web-next/health' } } }));

    expect([checks, metrics]).toEqual([[{ path: '/health' }], undefined]);
  });

  test('an external metric keeps its labels', () => {
    const read = byFlagger({ type: 'externalmetrics' }, '{{ namespace }}/lag?labelSelector=of%3D{{ target }}');

    expect(configOf(read).metrics).toMatchObject([{ external: 'lag', labels: 'of={{deployment}}', max: 5 }]);
  });
});

test('the address that gets credentials stands in the workflow, not in the config file', () => {
  const read = byFlagger({ address: 'https://p.example.com', secretRef: { name: 'login' } }, 'max(x{app="web"})');

  expect([configOf(read).prometheus, inputsOf(read).prometheus]).toEqual([undefined, 'https://p.example.com']);
});

test('nothing that can hold a secret is printed', () => {
  const secret = 'opensesame';
  const all = [
    byFlagger(
      { type: 'prometheus', address: `https://me:${secret}@p.example.com`, headers: { a: [secret] } },
      'max(x{app="web"})',
    ),
    byArgo(
      metric({
        prometheus: {
          ...PROMETHEUS,
          address: `https://p.example.com?code=${secret}`,
          headers: [{ key: 'a', value: secret }],
          authentication: { oauth2: { clientSecret: secret } },
        },
      }),
      metric({ job: { spec: podsOf('test', { args: [secret] }) } }),
      metric({ web: { url: `https://x.example.com/?code=${secret}`, jsonPath: '{$.a}' } }),
    ),
    fromObjects(
      canary({
        alerts: [{ providerRef: { name: 'web' } }],
        webhooks: [{ url: `https://h.example/${secret}`, metadata: { cmd: `curl http://web-canary/?k=${secret}` } }],
        other: secret,
      }),
      ofFlagger('AlertProvider', { type: 'slack', address: `https://hooks.example/${secret}` }),
    ),
  ];

  expect(all.map(({ migrations }) => migrations[0]?.files.length)).toEqual([2, 2, 2]);
  expect(all.map((read) => renderMigrationSummary(read) + renderMigrationLog(read)).join()).not.toContain(secret);
});
