import type { ServerResponse } from 'node:http';
import { createEndpointMetricsProvider } from '../../../src/adapters/providers/web/provider.ts';
import type { MetricEndpoint } from '../../../src/base/model/endpoint.ts';
import { defineSingleValueProviderConformanceTests } from '../../conformance/metric-source.ts';
import { POLL_TO, type ScriptedResponse, type StartProviderFixture } from '../../conformance/metric-source-subject.ts';
import { startEndpointServer, WEB_ENDPOINT_SECRET } from '../../unit/adapters/providers/web/served.ts';

/** Formats an ExternalMetricValueList. A web endpoint may return any JSON, so its tests use this body too. */
const formatExternalMetricList = (...values: readonly string[]): string =>
  JSON.stringify({
    kind: 'ExternalMetricValueList',
    metadata: {},
    items: values.map((value) => ({ metricName: 'p99', timestamp: new Date(POLL_TO), value })),
  });

const BODY_BY_RESPONSE_KIND: Readonly<Record<string, string>> = {
  empty: formatExternalMetricList(),
  nan: formatExternalMetricList('NaN'),
  several: formatExternalMetricList('1', '2'),
  broken: '{"items": [',
};

const sendScriptedResponse = (scripted: ScriptedResponse, echo: string, response: ServerResponse): void => {
  const sendError = (code: number, headers = {}) =>
    response.writeHead(code, headers).end(JSON.stringify({ kind: 'Status', code, message: `${code} ${echo}` }));
  if (scripted.kind === 'status') sendError(scripted.status, scripted.headers);
  else if (scripted.kind === 'invalid') sendError(400);
  else if (scripted.kind === 'partial') sendError(206);
  else if (scripted.kind === 'value') response.end(formatExternalMetricList(String(scripted.value)));
  else if (scripted.kind !== 'silent') response.end(BODY_BY_RESPONSE_KIND[scripted.kind]);
};

const createFixtureStarter =
  (endpoint: MetricEndpoint, measured: string, echo: string): StartProviderFixture =>
  async (script) => {
    const { options, close } = await startEndpointServer(
      (response) => sendScriptedResponse(script(measured), echo, response),
      1_500,
    );
    return {
      source: createEndpointMetricsProvider(options),
      secret: WEB_ENDPOINT_SECRET,
      endpoint,
      measured,
      requests: measured,
      failures: measured,
      histogram: '',
      close,
    };
  };

// The JSONPath query is evaluated locally, so the server cannot reject it.
defineSingleValueProviderConformanceTests(
  'web',
  ['a refusal of the query'],
  createFixtureStarter({ kind: 'web', url: '/' }, '$.items[?(@.metricName == "p99")].value', WEB_ENDPOINT_SECRET),
);

// The external metrics API uses 404 for an unknown metric. The API server forwards neither our token nor a redirect.
// The Kubernetes client reports a malformed response in its own words, which source.test.ts covers.
defineSingleValueProviderConformanceTests(
  'external',
  ['404', 'a redirect', 'something broken', 'an answer that is not all'],
  createFixtureStarter({ kind: 'external', labels: '' }, 'p99', ''),
);
