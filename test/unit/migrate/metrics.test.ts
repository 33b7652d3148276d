import { describe, expect, test } from 'vitest';
import { parseArgoCondition } from '../../../src/migrate/argo/condition.ts';
import { toRunnerReachableUrl } from '../../../src/migrate/metrics/connection.ts';
import { convertRatioToErrorCounters } from '../../../src/migrate/metrics/error-ratio.ts';
import { SHARED_VALUE_NOTE } from '../../../src/migrate/metrics/threshold-metric.ts';
import {
  CANARY_HASH_PLACEHOLDER,
  READS_STABLE_REASON,
  rewriteQueryWithVersionPlaceholders,
  STABLE_HASH_PLACEHOLDER,
} from '../../../src/migrate/metrics/version-selectors.ts';
import { renderMigrationLog, renderMigrationSummary } from '../../../src/migrate/print/report.ts';
import {
  ARGO_ISTIO_ROUTING,
  buildArgoObject,
  buildArgoRolloutFixture,
  buildFlaggerCanaryFixture,
  buildFlaggerObject,
  buildSelectorAndTemplate,
  formatMigrationRows,
  getMigratedConfig,
  getMigratedInputs,
  migrateFromObjects,
} from './fixtures.ts';

describe('parseArgoCondition', () => {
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
  ])('converts the Argo condition %s (failure condition: %s) to the range %o', (text, isFailureCondition, limits) => {
    const result = parseArgoCondition(text, isFailureCondition);

    expect(result.ok && result.value.limits).toEqual(limits);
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
  ])('cannot convert the Argo condition %s to a range', (text) =>
    expect(parseArgoCondition(text, false).ok).toBe(false),
  );
});

describe('rewriteQueryWithVersionPlaceholders', () => {
  const names = {
    deployment: 'web',
    services: ['web', 'web-canary'],
    appLabelValues: ['front'],
    canaryOnlyLabels: { role: 'canary' },
    sharesOneService: false,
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
  ])('rewrites the canary query %s for either version as %s', (original, query) => {
    expect(rewriteQueryWithVersionPlaceholders(original, names)).toMatchObject({ value: { query } });
  });

  test.each([
    'x{pod=~"web-db-.*"}',
    'x{service="cobweb"}',
    'x{service="old-web"}',
    'x{pod=~"old-web-.*"}',
    'x{container="web"}',
    'nginx_ingress_x{ingress="web"}',
    'ALERTS{alertname="canary_errors", namespace="canary-demo"}',
  ])('keeps the query %s, which selects no version', (query) => {
    expect(rewriteQueryWithVersionPlaceholders(query, names)).toMatchObject({ value: { query, isShared: true } });
  });

  test.each([
    'nginx_ingress_x{service="web-canary"}',
    'nginx_ingress_x{ingress="web", canary!=""}',
    'haproxy_x{proxy="shop_web-canary_http"}',
    `haproxy_x{hash="${CANARY_HASH_PLACEHOLDER}"}`,
    'x{pod!~".*-primary-.*"}',
  ])('refuses the query %s, which selects the canary in an unknown way', (original) => {
    expect(rewriteQueryWithVersionPlaceholders(original, names).ok).toBe(false);
  });

  test.each([
    'x{service="web-canary"} / x{service="web"}',
    'x{role="canary"} - x{role="stable"}',
    'x{app="web"} / y{deployment="web-primary"}',
    `x{hash="${STABLE_HASH_PLACEHOLDER}"}`,
  ])('refuses to rewrite the query %s, which also reads stable', (original) =>
    expect(rewriteQueryWithVersionPlaceholders(original, names)).toEqual({ ok: false, problem: READS_STABLE_REASON }),
  );

  test('selects by workload instead of by a Service that both versions share', () => {
    expect(
      rewriteQueryWithVersionPlaceholders('istio_x{destination_service_name="web"}', {
        ...names,
        sharesOneService: true,
      }),
    ).toMatchObject({
      value: { query: 'istio_x{destination_workload="{{deployment}}"}' },
    });
  });
});

describe('convertRatioToErrorCounters', () => {
  const [total, bad, good] = ['', ',code=~"5.."', ',code!~"5.."'].map(
    (extraMatcher) => `sum(rate(r{a="b"${extraMatcher}}[1m]))`,
  );

  test.each([
    [`${bad} / ${total}`, { max: 0.02 }],
    [`100 * ${good} / ${total}`, { min: 98, max: 100 }],
    [`(1 - ${good} / ${total}) * 100`, { max: 2 }],
    [`1 - (${bad} or vector(0)) / (${total} > 0)`, { min: 0.98 }],
  ])('converts the ratio %s with thresholds %o to `requests` and `failures`', (query, limits) => {
    expect(convertRatioToErrorCounters(query, limits)).toEqual({
      requests: 'r{a="b"}',
      failures: 'r{a="b", code=~"5.."}',
      ceiling: '2%',
    });
  });

  test.each([
    [`${bad} / ${total}`, { max: 0 }],
    [`${bad} / ${total}`, { min: 0.1, max: 0.2 }],
    [`${bad} / ${good}`, { max: 0.02 }],
    [`${bad} by (path) / ${total} by (path)`, { max: 0.02 }],
    [`${bad} / ${total?.replace('1m', '5m')}`, { max: 0.02 }],
    [`${good?.replace('}', ',path="/"}')} / ${total}`, { min: 0.9 }],
  ])('keeps the ratio %s with thresholds %o as a plain query', (query, limits) =>
    expect(convertRatioToErrorCounters(query, limits)).toBeNull(),
  );
});

test.each([
  ['https://thanos.monitoring.svc.cluster.local:9091/', 'service://monitoring/https:thanos:9091'],
  ['https://example.com/prometheus', 'https://example.com/prometheus'],
  ['http://prometheus:9090', null],
  [`http://a.monitoring/\${{ secrets.X }}`, null],
])('converts the Prometheus address %s to %s for use from a runner', (address, expected) =>
  expect(toRunnerReachableUrl(address)).toBe(expected),
);

const HASH_ARGS = [{ name: 'hash', valueFrom: { podTemplateHashValue: 'Latest' } }];
const PROMETHEUS_PROVIDER = { address: 'http://p.monitoring:9090', query: 'max(x{hash="{{args.hash}}"})' };
const buildArgoMetric = (provider: object, name = 'm') => ({ name, successCondition: 'result <= 5', provider });
const migrateArgoMetrics = (...metrics: readonly object[]) =>
  migrateFromObjects(
    buildArgoRolloutFixture({
      ...ARGO_ISTIO_ROUTING,
      analysis: { templates: [{ templateName: 'web' }], args: HASH_ARGS },
    }),
    buildArgoObject('AnalysisTemplate', { metrics }),
  );
const migrateFlaggerMetric = (provider: object, query: string) =>
  migrateFromObjects(
    buildFlaggerCanaryFixture({ metrics: [{ name: 'm', templateRef: { name: 'web' }, threshold: 5 }] }),
    buildFlaggerObject('MetricTemplate', { provider, query }),
  );

test('resolves nested and circular AnalysisTemplates once, with their args and `dryRun`', () => {
  const analysis = {
    templates: [{ templateName: 'web' }],
    args: [...HASH_ARGS, { name: 'most', value: '7' }],
    dryRun: [{ metricName: '.*' }],
  };
  const result = migrateFromObjects(
    buildArgoRolloutFixture({ steps: [{ setWeight: 10 }, { analysis }, { setWeight: 50 }, { analysis }] }),
    buildArgoObject('AnalysisTemplate', {
      templates: [{ templateName: 'all', clusterScope: true }, { templateName: 'web' }],
    }),
    buildArgoObject(
      'ClusterAnalysisTemplate',
      {
        args: [{ name: 'most', value: '1' }],
        metrics: [
          {
            ...buildArgoMetric({ prometheus: PROMETHEUS_PROVIDER }),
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

  expect(getMigratedConfig(result)).toMatchObject({
    interval: '2m',
    metrics: [{ max: 7, every: '30s', 'failure-limit': 2, 'dry-run': true }],
  });
});

test('leaves an invalid metric as a manual step, and still converts the others', () => {
  const result = migrateArgoMetrics(
    buildArgoMetric({ prometheus: { ...PROMETHEUS_PROVIDER, query: 'x{app="web"}[1m]' } }, 'range'),
    buildArgoMetric({ prometheus: PROMETHEUS_PROVIDER }),
  );

  expect(getMigratedConfig(result).metrics).toEqual([{ name: 'm', query: 'max(x{pod=~"{{pods}}"})', max: 5 }]);
  expect(formatMigrationRows(result, 'by-hand')).toMatch(/`range`.*`rate\(…\)`/);
});

describe('a Prometheus metric', () => {
  const migrateQuery = (query: string, condition: object) =>
    migrateArgoMetrics({ name: 'm', ...condition, provider: { prometheus: { ...PROMETHEUS_PROVIDER, query } } });
  const KONG_RATIO = 'sum(rate(kong_x{route="a", code!~"5.."}[1m])) / sum(rate(kong_x{route="a"}[1m]))';

  test.each([
    [KONG_RATIO, { successCondition: 'result[0] >= 0.9' }, { query: KONG_RATIO, min: 0.9 }],
    ['sum(rate(haproxy_x{proxy="a"}[1m]))', { successCondition: 'result[0] >= 5' }, { min: 5 }],
    [
      'kafka_lag{group="web"}',
      { successCondition: 'result[0] <= 9' },
      { query: 'max(kafka_lag{group="web"})', max: 9 },
    ],
    [
      'sum(ALERTS{app="web"})',
      { failureCondition: 'result[0] > 0' },
      { query: 'sum(ALERTS{app="web"}) or vector(0)', max: 0 },
    ],
    ['sum(ALERTS)', { failureCondition: 'result[0] > 0' }, { query: 'sum(ALERTS) or vector(0)', max: 0 }],
    ['ALERTS', { successCondition: 'len(result) == 0' }, { query: 'count(ALERTS) or vector(0)', max: 0 }],
    ['ALERTS', { failureCondition: 'len(result) > 0' }, { query: 'count(ALERTS) or vector(0)', max: 0 }],
  ])('on the shared value %s with %o keeps its threshold', (query, condition, keys) => {
    const result = migrateQuery(query, condition);

    expect(getMigratedConfig(result).metrics).toMatchObject([keys]);
    expect(formatMigrationRows(result, 'changed')).toContain(SHARED_VALUE_NOTE);
  });

  test.each([
    ['100 * rate(r{app="web", code!~"5.."}[1m]) / rate(r{app="web"}[1m])', 'result[0] >= 99'],
    ['max(rate(r{app="web", code=~"5.."}[1m]) / rate(r{app="web"}[1m])) or vector(0)', 'result[0] <= 0.01'],
  ])('with the ratio %s, which lacks `sum`, becomes counters', (query, successCondition) => {
    expect(getMigratedConfig(migrateQuery(query, { successCondition })).metrics).toMatchObject([
      { failures: 'r{pod=~"{{pods}}", code=~"5.."}', ceiling: '1%' },
    ]);
  });

  test('with a threshold that no value can cross is not converted', () => {
    const result = migrateQuery('sum(rate(r{app="web"}[1m]))', { successCondition: 'result[0] >= 0' });

    expect(getMigratedConfig(result).metrics).toEqual([{ preset: 'auto' }]);
  });
});

describe('metrics providers other than Prometheus', () => {
  test.each([
    ['datadog', 'max:kafka.lag{topic:orders}', 'max:kafka.lag{topic:orders}'],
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
  ])('converts a Flagger query for the metrics provider %s', (type, original, query) => {
    const result = migrateFlaggerMetric({ type, address: 'https://store.example.com' }, original);

    expect(getMigratedConfig(result).metrics).toEqual([{ name: 'm', query, max: 5, 'failed-checks': 1 }]);
    expect(getMigratedInputs(result).store).toBe(type);
  });

  test('inlines a Datadog formula into one query, and marks a second metric as `language: promql`', () => {
    const queries = { a: 'sum:errors{hash:{{args.hash}}}', b: 'sum:hits{hash:{{args.hash}}}' };

    expect(
      getMigratedConfig(
        migrateArgoMetrics(
          buildArgoMetric({ datadog: { queries, formula: 'a / b' } }),
          buildArgoMetric({ prometheus: PROMETHEUS_PROVIDER }),
        ),
      ).metrics,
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
  ])("leaves Argo's %s provider as a manual step, with advice", (type, advice) => {
    expect(
      formatMigrationRows(migrateArgoMetrics({ name: 'm', provider: { [type]: { query: 'q' } } }), 'by-hand'),
    ).toContain(advice);
  });
});

describe('web and external metrics', () => {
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
  ])('converts an Argo web metric with the condition %s and the URL %s', (successCondition, url, keys) => {
    const result = migrateArgoMetrics({ ...buildArgoMetric({ web: { url, jsonPath: '{$.data}' } }), successCondition });

    expect(getMigratedConfig(result).metrics, formatMigrationRows(result, 'by-hand')).toEqual([{ name: 'm', ...keys }]);
  });

  test('converts a web metric without a condition to a check, which needs no Prometheus', () => {
    const { checks, metrics } = getMigratedConfig(
      migrateArgoMetrics({ name: 'm', provider: { web: { url: 'http://web-next/health' } } }),
    );

    expect([checks, metrics]).toEqual([[{ path: '/health' }], undefined]);
  });

  test('converts a Flagger external metric, and keeps its label selector', () => {
    const result = migrateFlaggerMetric(
      { type: 'externalmetrics' },
      '{{ namespace }}/lag?labelSelector=of%3D{{ target }}',
    );

    expect(getMigratedConfig(result).metrics).toMatchObject([{ external: 'lag', labels: 'of={{deployment}}', max: 5 }]);
  });
});

test('puts a Prometheus address that needs credentials in the workflow, not in the config file', () => {
  const result = migrateFlaggerMetric(
    { address: 'https://p.example.com', secretRef: { name: 'login' } },
    'max(x{app="web"})',
  );

  expect([getMigratedConfig(result).prometheus, getMigratedInputs(result).prometheus]).toEqual([
    undefined,
    'https://p.example.com',
  ]);
});

test('the migration report omits URL credentials, headers and other fields that can hold a secret', () => {
  const secret = 'opensesame';
  const results = [
    migrateFlaggerMetric(
      { type: 'prometheus', address: `https://me:${secret}@p.example.com`, headers: { a: [secret] } },
      'max(x{app="web"})',
    ),
    migrateArgoMetrics(
      buildArgoMetric({
        prometheus: {
          ...PROMETHEUS_PROVIDER,
          address: `https://p.example.com?code=${secret}`,
          headers: [{ key: 'a', value: secret }],
          authentication: { oauth2: { clientSecret: secret } },
        },
      }),
      buildArgoMetric({ job: { spec: buildSelectorAndTemplate('test', { args: [secret] }) } }),
      buildArgoMetric({ web: { url: `https://x.example.com/?code=${secret}`, jsonPath: '{$.a}' } }),
    ),
    migrateFromObjects(
      buildFlaggerCanaryFixture({
        alerts: [{ providerRef: { name: 'web' } }],
        webhooks: [{ url: `https://h.example/${secret}`, metadata: { cmd: `curl http://web-canary/?k=${secret}` } }],
        other: secret,
      }),
      buildFlaggerObject('AlertProvider', { type: 'slack', address: `https://hooks.example/${secret}` }),
    ),
  ];

  expect(results.map(({ migrations }) => migrations[0]?.files.length)).toEqual([2, 2, 2]);
  expect(results.map((result) => renderMigrationSummary(result) + renderMigrationLog(result)).join()).not.toContain(
    secret,
  );
});
