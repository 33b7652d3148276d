import assert from 'node:assert/strict';
import { createAuthenticators } from '../../src/adapters/providers/auth/index.ts';
import { createMetricsProvider, type MetricsProviderOptions } from '../../src/adapters/providers/index.ts';
import { METRICS_VENDORS } from '../../src/adapters/providers/vendors/index.ts';
import type { Finding } from '../../src/base/findings/finding.ts';
import { POD } from '../../src/base/kube/objects.ts';
import { createListRef } from '../../src/base/kube/refs.ts';
import type { BoundQuery, Sample } from '../../src/base/model/sample.ts';
import type { Spec } from '../../src/base/model/spec.ts';
import type { Http, HttpOptions } from '../../src/base/ports/http.ts';
import { parseConfigToSpec } from '../../src/config/read.ts';
import type { ConfigResult } from '../../src/config/result.ts';
import type { RecordedRequest } from '../sandbox/stores/counting.ts';
import {
  buildTargetGroupBinding,
  handleProviderCall,
  type ProviderCall,
  type ProviderFault,
  type ProviderResponse,
} from '../sandbox/stores/index.ts';
import { AWS_KEYS, buildProviderInputs, getProviderExample } from '../sandbox/stores/usages.ts';

export const STABLE_POD_NAME = 'checkout-7d9f8-b2c4d';
export const CANARY_POD_NAME = 'checkout-canary-5c6b7-x8z9w';

type Inputs = Readonly<Record<string, string>>;

/** The vendor API behind a metrics provider: a mock, a recording or a real server. */
export interface VendorBackend {
  readonly name: string;
  readonly url: string;
  readonly namespace: string;
  /** The start time of the first bucket, which is a whole minute. */
  readonly origin: number;
  readonly inputs?: Inputs;
  answer(call: ProviderCall): Promise<ProviderResponse>;
  add(hits: readonly RecordedRequest[]): Promise<void>;
}

/**
 * A vendor's metrics provider, configured from workflow inputs. Each query method runs at the last moment at which
 * exactly `buckets` buckets are old enough to be trusted.
 */
export interface VendorUnderTest extends Pick<VendorBackend, 'origin' | 'add'> {
  readonly bucketMs: number;
  readonly hasPods: boolean;
  /** Milliseconds per latency unit. An ALB reports latency in seconds. */
  readonly latencyUnitMs: number;
  /** The number of API requests per poll, according to the plan. */
  readonly planned: number;
  requests(): number;
  counts(buckets: number): Promise<readonly Sample[]>;
  values(buckets: number): Promise<readonly Sample[]>;
  history(buckets: number): Promise<Sample | undefined>;
  check(buckets: number): Promise<readonly Finding[]>;
}

export const parseVendorInputs = (inputs: Inputs, file: string | null = null): ConfigResult =>
  parseConfigToSpec(
    {
      inputs: { image: 'registry.example/checkout:2.0.0', deployment: 'checkout', ...inputs },
      unknownInputs: [],
      file: file === null ? null : { path: 'canary.yml', text: file },
    },
    { routeKinds: [], unsupportedRoutes: [], presetNames: [], providers: METRICS_VENDORS },
  );

export const buildVendorSpec = (inputs: Inputs): Spec => {
  const result = parseVendorInputs(inputs);
  assert(result.kind === 'release', JSON.stringify(result));
  return result.spec;
};

const bindVendorQueries = ({ metrics }: Spec, namespace: string): readonly BoundQuery[] =>
  metrics.flatMap((metric) =>
    (['stable', 'canary'] as const).map((version) => {
      assert(metric.provider !== undefined && (metric.kind === 'counted' || metric.kind === 'measured'));
      const [name, pod] = version === 'stable' ? ['checkout', STABLE_POD_NAME] : ['checkout-canary', CANARY_POD_NAME];
      const values = {
        namespace,
        deployment: name,
        service: name,
        route: '',
        arm: version,
        pods: `${pod.slice(0, -5)}[a-z0-9]{5}`,
        window: '',
      };
      return {
        ...metric,
        metric: metric.name,
        version,
        podList: createListRef(POD, namespace),
        provider: { ...metric.provider, values },
      };
    }),
  );

const createProviderOptions = (
  answer: VendorBackend['answer'],
  namespace: string,
  now: () => number,
): MetricsProviderOptions => {
  const callBackend = (
    method: string,
    url: string,
    body: string,
    headers: HttpOptions['headers'],
  ): Promise<ProviderResponse> =>
    answer({
      method,
      url: new URL(url, 'http://service'),
      body,
      headers: Object.fromEntries(headers.map(([name, value]) => [name.toLowerCase(), value])),
    });
  const http: Http = {
    get: async (url, { headers }) => ({ kind: 'answer', ...(await callBackend('GET', url, '', headers)) }),
    send: async (method, url, body, { headers }) => ({
      kind: 'answer',
      ...(await callBackend(method, url, body, headers)),
    }),
  };
  const failIfCalled = (): never => assert.fail('no metrics provider should call this');
  const cluster: MetricsProviderOptions['cluster'] = {
    list: async () => ({
      kind: 'ok',
      value: ['checkout', 'checkout-canary'].map((service) => buildTargetGroupBinding(namespace, service)),
    }),
    proxy: async (_service, path, _signal, headers = []) => ({
      kind: 'ok',
      value: await callBackend('GET', path, '', headers),
    }),
    read: failIfCalled,
    podProxy: failIfCalled,
  };
  const clock = { now, sleepUntil: failIfCalled };
  return {
    ...createAuthenticators({ http, clock, env: AWS_KEYS, readFile: failIfCalled, maskSecrets: () => undefined }),
    cluster,
    clock,
  };
};

export const createVendorUnderTest = ({
  name,
  url,
  namespace,
  origin,
  answer,
  add,
  inputs: extraInputs,
}: VendorBackend): VendorUnderTest => {
  const inputs = { ...buildProviderInputs(name, url), ...extraInputs };
  const spec = buildVendorSpec(inputs);
  const measuredSpec = buildVendorSpec({
    ...inputs,
    metrics: JSON.stringify([{ name: 'latency', query: getProviderExample(name).query, max: 500 }]),
  });
  let [now, requests] = [origin, 0];
  const countAndAnswer: VendorBackend['answer'] = (call) => {
    requests += 1;
    return answer(call);
  };
  const provider = createMetricsProvider(
    spec.providers,
    createProviderOptions(countAndAnswer, namespace, () => now),
  );
  assert(provider !== null && spec.providers.provider !== undefined);
  const { bucketMs, delayMs, settings } = spec.providers.provider;
  const advanceToBuckets = (buckets: number): number => {
    now = origin + (buckets + 1) * bucketMs + delayMs - 1;
    return now;
  };
  const { signal } = new AbortController();
  const stableQueries = bindVendorQueries(spec, namespace).filter(({ version }) => version === 'stable');
  return {
    ...{
      origin,
      add,
      bucketMs,
      hasPods: Boolean(settings['pod']),
      planned: spec.metrics[0]?.provider?.apiRequestsPerPoll ?? 0,
    },
    latencyUnitMs: name === 'cloudwatch' ? 1000 : 1,
    requests: () => requests,
    counts: (buckets) => provider.sample(bindVendorQueries(spec, namespace), origin, advanceToBuckets(buckets), signal),
    values: (buckets) =>
      provider.sample(bindVendorQueries(measuredSpec, namespace), origin, advanceToBuckets(buckets), signal),
    history: async (buckets) =>
      (await provider.readHistory(stableQueries, origin, advanceToBuckets(buckets), signal))[0],
    check: async (buckets) => {
      advanceToBuckets(buckets);
      return (await provider.check(stableQueries, signal)).findings;
    },
  };
};

export const createMockVendorBackend = (name: string, trouble: ProviderFault | null = null): VendorBackend => {
  const hits: RecordedRequest[] = [];
  return {
    name,
    url: 'http://127.0.0.1:9',
    namespace: 'shop',
    origin: Date.parse('2026-03-01T10:00:00Z'),
    answer: async (call) => handleProviderCall(name, call, hits, trouble),
    add: async (newHits) => void hits.push(...newHits),
  };
};

/** The recorded requests to a real vendor API and its responses, by conformance case. */
export interface VendorRecording {
  readonly origin: number;
  readonly shapes: Readonly<Record<string, readonly (ProviderResponse & { readonly request: string })[]>>;
}

export const formatVendorRequest = ({ method, url, body }: ProviderCall): string =>
  `${method} ${url.pathname}${url.search} ${body}`;
