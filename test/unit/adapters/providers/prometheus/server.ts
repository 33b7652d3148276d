import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Cluster } from '../../../../../src/base/ports/cluster.ts';
import type { ScriptedResponse } from '../../../../conformance/metric-source-subject.ts';

const formatSuccessBody = (resultType: string, result: unknown): string =>
  JSON.stringify({ status: 'success', data: { resultType, result } });
export const formatVectorResponse = (...series: readonly unknown[]): string => formatSuccessBody('vector', series);
export const formatMatrixResponse = (...series: readonly unknown[]): string => formatSuccessBody('matrix', series);

/**
 * Builds the response to an instant query at `time`, in seconds. Errors and warnings echo the secret. Returns null if
 * the server should not respond.
 */
export const buildScriptedPrometheusResponse = (
  scripted: ScriptedResponse,
  time: number,
  secret: string,
): { readonly status: number; readonly body: string; readonly headers: Readonly<Record<string, string>> } | null => {
  const buildOkResponse = (body: string) => ({ status: 200, body, headers: {} });
  const buildErrorResponse = (status: number, error: string, headers: Readonly<Record<string, string>> = {}) => ({
    status,
    body: JSON.stringify({ status: 'error', errorType: 'bad_data', error }),
    headers,
  });
  switch (scripted.kind) {
    case 'value':
      return buildOkResponse(formatVectorResponse({ metric: {}, value: [time, String(scripted.value)] }));
    case 'counter':
      return buildOkResponse(
        formatMatrixResponse({
          metric: { __name__: 'requests_total', pod: 'a-1' },
          values: scripted.points.map(([at, value]) => [at / 1000, String(value)]),
        }),
      );
    case 'series':
      return buildOkResponse(
        formatMatrixResponse(
          ...scripted.series.map(({ labels, points }) => ({
            metric: { __name__: 'requests_total', ...labels },
            values: points.map(([at, value]) => [at / 1000, String(value)]),
          })),
        ),
      );
    case 'native-histogram':
      return buildOkResponse(
        formatMatrixResponse({ metric: { __name__: 'latency' }, histograms: [[time, { count: '1', sum: '1' }]] }),
      );
    case 'empty':
      return buildOkResponse(formatVectorResponse());
    case 'nan':
      return buildOkResponse(formatVectorResponse({ metric: {}, value: [time, 'NaN'] }));
    case 'several':
      return buildOkResponse(
        formatVectorResponse(
          { metric: { pod: 'a' }, value: [time, '1'] },
          { metric: { pod: 'b' }, value: [time, '2'] },
        ),
      );
    case 'partial': {
      const answer = buildScriptedPrometheusResponse(scripted.answer, time, secret);
      const warnings = [`receive series from Addr: 10.0.0.1:10901: rpc error: code = Unavailable, sent ${secret}`];
      return answer === null ? null : { ...answer, body: JSON.stringify({ ...JSON.parse(answer.body), warnings }) };
    }
    case 'invalid':
      return buildErrorResponse(
        400,
        `invalid parameter "query": 1:7: parse error: unexpected character near ${secret}`,
      );
    case 'status':
      return buildErrorResponse(scripted.status, `the store says ${scripted.status} to ${secret}`, scripted.headers);
    case 'broken':
      return buildOkResponse('{"status":"success","data":{"resultType":"vector","res');
    case 'silent':
      return null;
  }
};

/** Creates a request handler that answers /api/v1/query from the script, and any other path with 404. */
export const createScriptedPrometheusHandler =
  (script: (query: string) => ScriptedResponse, secret: string) =>
  (request: IncomingMessage, response: ServerResponse): void => {
    const url = new URL(request.url ?? '/', 'http://store.example');
    if (!url.pathname.endsWith('/api/v1/query')) {
      response.writeHead(404).end('no such page');
      return;
    }
    const time = Number(url.searchParams.get('time') ?? '1772359200');
    const query = url.searchParams.get('query') ?? '';
    // The count of a metric's series must not use up a response of a script that answers in turn.
    const scripted = query.startsWith('count by (k8s_pod_name') ? ({ kind: 'empty' } as const) : script(query);
    const answer = buildScriptedPrometheusResponse(scripted, time, secret);
    if (answer !== null) response.writeHead(answer.status, answer.headers).end(answer.body);
  };

export const CONFORMANCE_QUERIES = {
  measured: 'histogram_quantile(0.9, sum by (le) (rate(latency_bucket{pod=~"a.*"}[1m])))',
  requests: 'requests_total{pod=~"a.*"}',
  failures: 'failures_total{pod=~"a.*"}',
  histogram: 'duration_seconds_bucket{pod=~"a.*"}',
};

export const clusterWithoutProxy: Pick<Cluster, 'proxy'> = {
  proxy: async () => ({ kind: 'unreachable', message: 'not used' }),
};
