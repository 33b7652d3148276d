import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { withPlantedSecret } from '../../audit/planted-secret.ts';
import type { WorldRecord } from '../../audit/record.ts';
import type { Sandbox } from '../index.ts';
import { mockCloudWatchApi } from './cloudwatch.ts';
import { aggregateIntoBuckets, type MockProviderApi, type RecordedRequest } from './counting.ts';
import { mockAzureMonitorApi, mockElasticsearchApi, mockLokiApi, mockSplunkApi } from './log-providers.ts';
import {
  mockDatadogApi,
  mockDynatraceApi,
  mockGoogleMonitoringApi,
  mockGraphiteApi,
  mockInfluxDbApi,
  mockNewRelicApi,
  mockSignalFlowApi,
} from './metric-providers.ts';
import { getProviderExample, PROVIDER_API_KEY } from './usages.ts';

const MOCK_APIS: Readonly<Record<string, MockProviderApi>> = {
  azure: mockAzureMonitorApi,
  cloudwatch: mockCloudWatchApi,
  datadog: mockDatadogApi,
  dynatrace: mockDynatraceApi,
  elasticsearch: mockElasticsearchApi,
  google: mockGoogleMonitoringApi,
  graphite: mockGraphiteApi,
  influxdb: mockInfluxDbApi,
  loki: mockLokiApi,
  newrelic: mockNewRelicApi,
  opensearch: mockElasticsearchApi,
  splunk: mockSplunkApi,
  'splunk-observability': mockSignalFlowApi,
};

export type ProviderFault = 'partial' | 'refused' | 'limited' | 'broken' | 'invalid';

export interface ProviderCall {
  readonly method: string;
  readonly url: URL;
  /** The request's headers, with lower-case names. */
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

export interface ProviderResponse {
  readonly status: number;
  readonly body: string;
  readonly retryAfterMs: number | null;
}

export const PROVIDER_RETRY_AFTER_MS = 150_000;

const buildResponse = (status: number, body: unknown): ProviderResponse => ({
  status,
  body: typeof body === 'string' ? body : JSON.stringify(body),
  retryAfterMs: status === 429 ? PROVIDER_RETRY_AFTER_MS : null,
});

const isAuthenticated = (name: string, { headers }: ProviderCall): boolean => {
  // Loki and Graphite have no authentication of their own.
  if (['loki', 'graphite'].includes(name) && !('authorization' in headers)) return true;
  return name === 'cloudwatch'
    ? /^AWS4-HMAC-SHA256 .*\/eu-west-1\/monitoring\//.test(`${headers['authorization']}`)
    : getProviderExample(name).headers.every((headerPrefix) =>
        `${headers[headerPrefix.replace(/:.*/, '').toLowerCase()]}`.endsWith(PROVIDER_API_KEY),
      );
};

/** Returns the response of the named metrics provider, whose data is the given requests. */
export const handleProviderCall = (
  name: string,
  call: ProviderCall,
  hits: readonly RecordedRequest[],
  fault: ProviderFault | null,
): ProviderResponse => {
  const api = MOCK_APIS[name];
  if (api === undefined) throw new Error(`test/sandbox/stores/index.ts has no mock for the metrics provider ${name}`);
  if (!api.route.test(`${call.method} ${call.url.pathname}`)) return buildResponse(404, 'not found');
  const refusal = api.refusal?.(call) ?? null;
  if (refusal !== null) return buildResponse(...refusal);
  if (fault === 'refused' || !isAuthenticated(name, call))
    return buildResponse(403, api.error(`not valid: (${PROVIDER_API_KEY})`));
  if (fault === 'limited') return buildResponse(429, api.error(withPlantedSecret('too many requests')));
  if (fault === 'invalid') return buildResponse(400, api.error(withPlantedSecret('unexpected token')));
  if (fault === 'broken') return buildResponse(200, '<html><title>Sign in</title></html>');
  try {
    return buildResponse(
      200,
      api.answer({ ...call, hits, count: (query) => aggregateIntoBuckets(hits, query) }, fault === 'partial'),
    );
  } catch (error) {
    return buildResponse(400, api.error(String(error)));
  }
};

/** Builds the TargetGroupBinding that the AWS Load Balancer Controller creates for each Service of an Ingress. */
export const buildTargetGroupBinding = (namespace: string, service: string) => ({
  apiVersion: 'elbv2.k8s.aws/v1beta1',
  kind: 'TargetGroupBinding',
  metadata: { namespace, name: `k8s-${service}` },
  spec: {
    serviceRef: { name: service, port: 80 },
    targetGroupARN: `arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/${service}/${namespace}`,
  },
});

export interface MockMetricsProvider {
  readonly url: string;
  /** The time of each query that the provider received. */
  readonly asked: readonly number[];
  /** A user request becomes visible to queries after `lateMs`. `shown` can alter it, or hide it by returning null. */
  readonly control: {
    lateMs: number;
    trouble: ProviderFault | null;
    shown: (hit: RecordedRequest) => RecordedRequest | null;
  };
  stop(): void;
}

/** Starts a mock metrics provider that records the listed requests, by default those of the sandbox's users. */
export const startMockMetricsProvider = async (
  name: string,
  { traffic, cluster, skipAuditCheck }: Sandbox,
  lateMs: number,
  listRequests: () => WorldRecord['requests'] = () => traffic.records,
): Promise<MockMetricsProvider> => {
  if (name === 'cloudwatch')
    cluster.apply(['checkout', 'checkout-canary'].map((service) => buildTargetGroupBinding('shop', service)));
  const control: MockMetricsProvider['control'] = { lateMs, trouble: null, shown: (hit) => hit };
  const show = (hit: RecordedRequest): RecordedRequest | null => {
    const shown = control.shown(hit);
    if (shown !== null && shown !== hit) skipAuditCheck('counts', 'the provider reports responses that no client got');
    return shown;
  };
  const requestTimes: number[] = [];
  const server = createServer(async (request, response) => {
    const { method = '', url = '', headers } = request;
    const call = { method, url: new URL(url, 'http://store'), headers, body: await readText(request) };
    const visibleUntil = Date.now() - control.lateMs;
    requestTimes.push(Date.now());
    const hits: RecordedRequest[] = [];
    for (const { at, pod, code, latencyMs } of listRequests()) {
      const hit = pod === null || at > visibleUntil ? null : show({ at, pod, code, latencyMs });
      if (hit !== null) hits.push(hit);
    }
    const { status, body, retryAfterMs } = handleProviderCall(name, call, hits, control.trouble);
    response.writeHead(status, retryAfterMs === null ? {} : { 'retry-after': `${retryAfterMs / 1000}` });
    response.end(body);
  });
  const stop = (): void => {
    server.closeAllConnections();
    server.close();
  };
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked: requestTimes, control, stop };
};
