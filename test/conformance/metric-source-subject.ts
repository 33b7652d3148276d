import { POD } from '../../src/base/kube/objects.ts';
import { createListRef } from '../../src/base/kube/refs.ts';
import type { MetricEndpoint } from '../../src/base/model/endpoint.ts';
import type { BoundQuery, Sample } from '../../src/base/model/sample.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../src/base/ports/metrics-provider.ts';

type Points = readonly (readonly [at: number, value: number])[];
type Labels = Readonly<Record<string, string>>;

/** Describes how the mock server responds to a query, in terms that every provider's mock can implement. */
export type ScriptedResponse =
  | { readonly kind: 'value'; readonly value: number }
  | { readonly kind: 'counter'; readonly points: Points }
  /** Several counters, or histogram buckets that differ in their `le` label. */
  | { readonly kind: 'series'; readonly series: readonly { readonly labels: Labels; readonly points: Points }[] }
  | { readonly kind: 'native-histogram' }
  | { readonly kind: 'empty' | 'nan' | 'several' | 'invalid' }
  /** The server returns a result, but flags it as a partial response. */
  | { readonly kind: 'partial'; readonly answer: ScriptedResponse }
  | { readonly kind: 'status'; readonly status: number; readonly headers?: Readonly<Record<string, string>> }
  | { readonly kind: 'silent' | 'broken' };

export interface ProviderFixture {
  readonly source: MetricsProvider;
  /** A secret in the provider's headers or URL. The mock server echoes it where it can. */
  readonly secret: string;
  readonly measured: string;
  readonly requests: string;
  readonly failures: string;
  readonly histogram: string;
  readonly endpoint?: MetricEndpoint;
  close(): Promise<void>;
}

/**
 * Starts a metrics provider against a mock server with scripted responses. Its timeout is short, because tests wait for
 * it.
 */
export type StartProviderFixture = (script: (query: string) => ScriptedResponse) => Promise<ProviderFixture>;

export const POLL_FROM = Date.parse('2026-03-01T10:00:00Z');
export const POLL_TO = POLL_FROM + 10_000;

const COMMON_QUERY_FIELDS = {
  replicaLabels: ['replica'],
  podList: createListRef(POD, 'shop', 'app=checkout'),
} as const;

export const buildMeasuredQuery = ({ measured, endpoint }: ProviderFixture): BoundQuery => ({
  ...(endpoint && { metricEndpoint: endpoint }),
  ...COMMON_QUERY_FIELDS,
  metric: 'latency',
  version: 'canary',
  kind: 'measured',
  query: measured,
});
export const buildCountedQuery = ({ requests, failures, endpoint }: ProviderFixture): BoundQuery => ({
  ...(endpoint && { metricEndpoint: endpoint }),
  ...COMMON_QUERY_FIELDS,
  metric: 'errors',
  version: 'stable',
  kind: 'counted',
  requests,
  failures,
});
export const buildLatencyQuery = ({ histogram }: ProviderFixture): BoundQuery => ({
  ...COMMON_QUERY_FIELDS,
  metric: 'slow',
  version: 'stable',
  kind: 'latency',
  histogram,
});

export const HISTOGRAM_SERIES = (
  [
    ['0.1', 2],
    ['0.5', 5],
    ['+Inf', 6],
  ] as const
).map(([le, value]) => ({ labels: { pod: 'a-1', le }, points: [[POLL_FROM, value]] as const }));

export const listSeriesIds = (sample: Sample | undefined): readonly string[] => {
  if (sample?.kind === 'counters') return sample.requests.map(({ id }) => id);
  return sample?.kind === 'buckets' ? sample.buckets.map(({ id }) => id) : [];
};

export type QueryBuilder = (subject: ProviderFixture) => BoundQuery;

type ResponseCase = [name: string, scripted: ScriptedResponse, expected: string];

/** Helpers that start a metrics provider, make one call to it, and close it. */
export interface ProviderHarness {
  readonly signal: AbortSignal;
  /** Filters out the responses that this kind of metrics provider cannot receive. */
  filterPossible(rows: readonly ResponseCase[]): readonly ResponseCase[];
  subject<Value>(
    script: (query: string, subject: () => ProviderFixture) => ScriptedResponse,
    act: (subject: ProviderFixture) => Promise<Value>,
  ): Promise<Value>;
  sampleOf(scripted: ScriptedResponse, query?: QueryBuilder): Promise<readonly Sample[]>;
  historyOf(scripted: ScriptedResponse, query?: QueryBuilder, from?: number): Promise<readonly Sample[]>;
  checkOf(scripted: ScriptedResponse, query?: QueryBuilder): Promise<ProviderCheckResult>;
}

export const createProviderHarness = (
  start: StartProviderFixture,
  impossibleResponses: readonly string[] = [],
): ProviderHarness => {
  const runWithFixture = async <Value>(
    script: (query: string, subject: () => ProviderFixture) => ScriptedResponse,
    act: (subject: ProviderFixture) => Promise<Value>,
  ): Promise<Value> => {
    let fixture: ProviderFixture | null = null;
    const getFixture = (): ProviderFixture => {
      if (fixture === null) throw new Error('the fixture was used before it was started');
      return fixture;
    };
    fixture = await start((query) => script(query, getFixture));
    try {
      return await act(fixture);
    } finally {
      await fixture.close();
    }
  };
  const signal = new AbortController().signal;
  const runSample = (scripted: ScriptedResponse, buildQuery = buildMeasuredQuery): Promise<readonly Sample[]> =>
    runWithFixture(
      () => scripted,
      (fixture) => fixture.source.sample([buildQuery(fixture)], POLL_FROM, POLL_TO, signal),
    );
  const runHistory = (
    scripted: ScriptedResponse,
    buildQuery = buildCountedQuery,
    from = POLL_FROM,
  ): Promise<readonly Sample[]> =>
    runWithFixture(
      () => scripted,
      (fixture) => fixture.source.readHistory([buildQuery(fixture)], from, POLL_TO, signal),
    );
  const runCheck = (scripted: ScriptedResponse, buildQuery = buildMeasuredQuery) =>
    runWithFixture(
      () => scripted,
      (fixture) => fixture.source.check([buildQuery(fixture)], signal),
    );
  return {
    signal,
    subject: runWithFixture,
    sampleOf: runSample,
    historyOf: runHistory,
    checkOf: runCheck,
    filterPossible: (rows) => rows.filter(([name]) => !impossibleResponses.includes(name)),
  };
};
