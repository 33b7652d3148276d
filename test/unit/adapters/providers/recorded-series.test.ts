// Resolves presets against series that real libraries exported, with the apps of test/e2e/real-node/apps.
import { describe, expect, test } from 'vitest';
import { PRESETS } from '../../../../src/adapters/providers/presets/index.ts';
import { detectRouteLabels } from '../../../../src/base/model/http-routes.ts';
import { bindPresetSelector, PRESET_CANARY_POD, selectorMatchesSeries } from './presets-series.ts';

/**
 * @opentelemetry/sdk-node, instrumentation-http and exporter-prometheus 0.302.0. The unit is only in a `# UNIT` comment.
 * The series without a route are a 404 and the exporter's own scrapes.
 */
const OTEL_JS = `
http_server_request_duration_count{http_request_method="GET",url_scheme="http",network_protocol_version="1.1",http_route="/api/orders",http_response_status_code="200",otel_scope_name="@opentelemetry/instrumentation-http",otel_scope_version="0.302.0"} 1
http_server_request_duration_bucket{http_request_method="GET",url_scheme="http",network_protocol_version="1.1",http_route="/api/orders",http_response_status_code="200",otel_scope_name="@opentelemetry/instrumentation-http",otel_scope_version="0.302.0",le="0.025"} 1
http_server_request_duration_count{http_request_method="GET",url_scheme="http",network_protocol_version="1.1",http_route="/api/pay",http_response_status_code="500",error_type="500",otel_scope_name="@opentelemetry/instrumentation-http",otel_scope_version="0.302.0"} 1
http_server_request_duration_count{http_request_method="GET",url_scheme="http",network_protocol_version="1.1",http_response_status_code="404",otel_scope_name="@opentelemetry/instrumentation-http",otel_scope_version="0.302.0"} 1
http_server_request_duration_count{http_request_method="GET",url_scheme="http",network_protocol_version="1.1",http_response_status_code="200",otel_scope_name="@opentelemetry/instrumentation-http",otel_scope_version="0.302.0"} 1`;

/** The same packages at 0.203.0, which follow the conventions from before they were stable. */
const OLD_OTEL_JS = `
http_server_duration_count{http_scheme="http",http_method="GET",net_host_name="localhost",http_flavor="1.1",http_status_code="200",net_host_port="18080"} 1
http_server_duration_bucket{http_scheme="http",http_method="GET",net_host_name="localhost",http_flavor="1.1",http_status_code="200",net_host_port="18080",le="25"} 1
http_server_duration_count{http_scheme="http",http_method="GET",net_host_name="localhost",http_flavor="1.1",http_status_code="500",net_host_port="18080"} 1`;

/** django-prometheus 2.5.0 on Django 5.2. */
const DJANGO = `
django_http_requests_latency_seconds_by_view_method_bucket{le="0.025",method="GET",view="order-list"} 1.0
django_http_responses_total_by_status_total{status="200"} 3.0
django_http_responses_total_by_status_total{status="500"} 1.0
django_http_responses_total_by_status_total{status="404"} 1.0
django_http_responses_total_by_status_view_method_total{method="GET",status="200",view="order-list"} 1.0
django_http_responses_total_by_status_view_method_total{method="GET",status="500",view="order-pay"} 1.0
django_http_responses_total_by_status_view_method_total{method="GET",status="200",view="shop.healthz"} 1.0
django_http_responses_total_by_status_view_method_total{method="GET",status="404",view="<unnamed view>"} 1.0
django_http_responses_total_by_status_view_method_total{method="GET",status="200",view="prometheus-django-metrics"} 1.0`;

type Labels = Readonly<Record<string, string>>;

/** Returns the labels of the series that a selector finds on a canary pod with this metrics page. */
const selectSeries = (page: string, selector: string): readonly Labels[] => {
  const selected: Labels[] = [];
  for (const [, metric = '', text = ''] of page.matchAll(/^(\w+)\{(.*)\}/gm)) {
    const labels = Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]));
    const scrapedLabels = { ...labels, namespace: 'shop', pod: PRESET_CANARY_POD };
    if (selectorMatchesSeries(bindPresetSelector(selector, 'canary'), metric, scrapedLabels)) selected.push(labels);
  }
  return selected;
};

/** Reads a metrics page with the first variant that has data, in the order of `preset: auto`. */
const readWithFirstPreset = (page: string) => {
  for (const { name, variants } of PRESETS) {
    for (const { requests, failures, histogram, latencyUnit } of variants) {
      const requestSeries = selectSeries(page, requests);
      if (requestSeries.length === 0) continue;
      return {
        preset: name,
        requests: requestSeries.length,
        routeLabels: detectRouteLabels(requestSeries.map((labels) => new Map(Object.entries(labels)))),
        failures: selectSeries(page, failures),
        bounds: selectSeries(page, histogram ?? '').map(({ le }) => `${le} ${latencyUnit}`),
      };
    }
  }
  return null;
};

describe('presets on recorded series', () => {
  test("reads the OpenTelemetry JavaScript SDK's duration in seconds, although its name has no unit", () => {
    expect(readWithFirstPreset(OTEL_JS)).toMatchObject({
      preset: 'otel',
      requests: 4,
      routeLabels: ['http_route'],
      failures: [{ http_route: '/api/pay', http_response_status_code: '500' }],
      bounds: ['0.025 s'],
    });
  });

  test("reads an older OpenTelemetry JavaScript SDK's duration in milliseconds", () => {
    expect(readWithFirstPreset(OLD_OTEL_JS)).toMatchObject({
      preset: 'otel',
      requests: 2,
      failures: [{ http_status_code: '500' }],
      bounds: ['25 ms'],
    });
  });

  test("reads Django's errors by view", () => {
    expect(readWithFirstPreset(DJANGO)).toMatchObject({
      preset: 'frameworks',
      requests: 5,
      routeLabels: ['view'],
      failures: [{ view: 'order-pay', status: '500' }],
      bounds: ['0.025 s'],
    });
  });

  test("reads Django's counter by status if Prometheus drops the one by view", () => {
    expect(readWithFirstPreset(DJANGO.replaceAll(/^.*by_status_view_method.*$/gm, ''))).toMatchObject({
      preset: 'frameworks',
      requests: 3,
      routeLabels: [],
      failures: [{ status: '500' }],
      bounds: ['0.025 s'],
    });
  });
});
