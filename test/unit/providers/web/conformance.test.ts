import type { ServerResponse } from 'node:http';
import type { MetricEndpoint } from '../../../../src/model/endpoint.ts';
import { createEndpointMetricsProvider } from '../../../../src/providers/web/index.ts';
import { oneNumberConformance } from '../../../conformance/metric-source.ts';
import { type Scripted, type StartMetricSource, TO } from '../../../conformance/metric-source-subject.ts';
import { SECRET, served } from './served.ts';

/** Written after the type ExternalMetricValueList; a web endpoint may answer any JSON, and so this one too. */
const listOf = (...values: readonly string[]): string =>
  JSON.stringify({
    kind: 'ExternalMetricValueList',
    metadata: {},
    items: values.map((value) => ({ metricName: 'p99', timestamp: new Date(TO), value })),
  });

const BODIES: Readonly<Record<string, string>> = {
  empty: listOf(),
  nan: listOf('NaN'),
  several: listOf('1', '2'),
  broken: '{"items": [',
};

const answer = (scripted: Scripted, echo: string, response: ServerResponse): void => {
  const refuse = (code: number, headers = {}) =>
    response.writeHead(code, headers).end(JSON.stringify({ kind: 'Status', code, message: `${code} ${echo}` }));
  if (scripted.kind === 'status') refuse(scripted.status, scripted.headers);
  else if (scripted.kind === 'invalid') refuse(400);
  else if (scripted.kind === 'partial') refuse(206);
  else if (scripted.kind === 'value') response.end(listOf(String(scripted.value)));
  else if (scripted.kind !== 'silent') response.end(BODIES[scripted.kind]);
};

const subject =
  (endpoint: MetricEndpoint, measured: string, echo: string): StartMetricSource =>
  async (script) => {
    const { options, close } = await served((response) => answer(script(measured), echo, response), 1_500);
    return {
      source: createEndpointMetricsProvider(options),
      secret: SECRET,
      endpoint,
      measured,
      requests: measured,
      failures: measured,
      histogram: '',
      close,
    };
  };

// The path is not sent, so nobody can refuse it.
oneNumberConformance(
  'web',
  ['a refusal of the query'],
  subject({ kind: 'web', url: '/' }, '$.items[?(@.metricName == "p99")].value', SECRET),
);

// 404 is its word for a metric that it does not have. The API server passes neither our token on, nor a redirect back.
// A broken answer is told in the words of the cluster's client: source.test.ts.
oneNumberConformance(
  'external',
  ['404', 'a redirect', 'something broken', 'an answer that is not all'],
  subject({ kind: 'external', labels: '' }, 'p99', ''),
);
