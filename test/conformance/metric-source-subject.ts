import { createListRef, POD } from '../../src/kube/objects/objects.ts';
import type { MetricEndpoint } from '../../src/model/endpoint.ts';
import type { BoundQuery, Sample } from '../../src/model/sample.ts';
import type { MetricsProvider, ProviderCheckResult } from '../../src/ports/metrics-provider.ts';

type Points = readonly (readonly [at: number, value: number])[];
type Labels = Readonly<Record<string, string>>;

/** What the store behind a source does with a query, in words that every source can play. */
export type Scripted =
  | { readonly kind: 'value'; readonly value: number }
  | { readonly kind: 'counter'; readonly points: Points }
  /** Several counters, or buckets by their label `le`. */
  | { readonly kind: 'series'; readonly series: readonly { readonly labels: Labels; readonly points: Points }[] }
  | { readonly kind: 'native-histogram' }
  | { readonly kind: 'empty' | 'nan' | 'several' | 'invalid' }
  /** It has an answer, and says itself that this is not all. */
  | { readonly kind: 'partial'; readonly answer: Scripted }
  | { readonly kind: 'status'; readonly status: number; readonly headers?: Readonly<Record<string, string>> }
  | { readonly kind: 'silent' | 'broken' };

export interface MetricSourceSubject {
  readonly source: MetricsProvider;
  /** In the headers or the address the source was made with; echoed by the store where it can be. */
  readonly secret: string;
  readonly measured: string;
  readonly requests: string;
  readonly failures: string;
  readonly histogram: string;
  readonly endpoint?: MetricEndpoint;
  close(): Promise<void>;
}

/** A source before a store that answers by script. Its timeout is short: tests wait for it. */
export type StartMetricSource = (script: (query: string) => Scripted) => Promise<MetricSourceSubject>;

export const FROM = Date.parse('2026-03-01T10:00:00Z');
export const TO = FROM + 10_000;

const COMMON = { replicaLabels: ['replica'], pods: createListRef(POD, 'shop', 'app=checkout') } as const;

export const measuredOf = ({ measured, endpoint }: MetricSourceSubject): BoundQuery => ({
  ...(endpoint && { endpoint }),
  ...COMMON,
  metric: 'latency',
  arm: 'canary',
  kind: 'measured',
  query: measured,
});
export const countedOf = ({ requests, failures, endpoint }: MetricSourceSubject): BoundQuery => ({
  ...(endpoint && { endpoint }),
  ...COMMON,
  metric: 'errors',
  arm: 'stable',
  kind: 'counted',
  requests,
  failures,
});
export const latencyOf = ({ histogram }: MetricSourceSubject): BoundQuery => ({
  ...COMMON,
  metric: 'slow',
  arm: 'stable',
  kind: 'latency',
  histogram,
});

export const HISTOGRAM = (
  [
    ['0.1', 2],
    ['0.5', 5],
    ['+Inf', 6],
  ] as const
).map(([le, value]) => ({ labels: { pod: 'a-1', le }, points: [[FROM, value]] as const }));

export const idsOf = (sample: Sample | undefined): readonly string[] => {
  if (sample?.kind === 'counters') return sample.requests.map(({ id }) => id);
  return sample?.kind === 'buckets' ? sample.buckets.map(({ id }) => id) : [];
};

export type QueryOf = (subject: MetricSourceSubject) => BoundQuery;

type Row = [name: string, scripted: Scripted, expected: string];

/** Asks a source that was started for one question. */
export interface Asking {
  readonly signal: AbortSignal;
  /** Without the answers that this kind of source cannot get. */
  playable(rows: readonly Row[]): readonly Row[];
  subject<Value>(
    script: (query: string, subject: () => MetricSourceSubject) => Scripted,
    act: (subject: MetricSourceSubject) => Promise<Value>,
  ): Promise<Value>;
  sampleOf(scripted: Scripted, query?: QueryOf): Promise<readonly Sample[]>;
  historyOf(scripted: Scripted, query?: QueryOf, from?: number): Promise<readonly Sample[]>;
  checkOf(scripted: Scripted, query?: QueryOf): Promise<ProviderCheckResult>;
}

export const asking = (start: StartMetricSource, never: readonly string[] = []): Asking => {
  const subject = async <Value>(
    script: (query: string, subject: () => MetricSourceSubject) => Scripted,
    act: (subject: MetricSourceSubject) => Promise<Value>,
  ): Promise<Value> => {
    let made: MetricSourceSubject | null = null;
    const current = (): MetricSourceSubject => {
      if (made === null) throw new Error('asked before it was started');
      return made;
    };
    made = await start((query) => script(query, current));
    try {
      return await act(made);
    } finally {
      await made.close();
    }
  };
  const signal = new AbortController().signal;
  const sampleOf = (scripted: Scripted, query = measuredOf): Promise<readonly Sample[]> =>
    subject(
      () => scripted,
      (made) => made.source.sample([query(made)], FROM, TO, signal),
    );
  const historyOf = (scripted: Scripted, query = countedOf, from = FROM): Promise<readonly Sample[]> =>
    subject(
      () => scripted,
      (made) => made.source.history([query(made)], from, TO, signal),
    );
  const checkOf = (scripted: Scripted, query = measuredOf) =>
    subject(
      () => scripted,
      (made) => made.source.check([query(made)], signal),
    );
  return {
    signal,
    subject,
    sampleOf,
    historyOf,
    checkOf,
    playable: (rows) => rows.filter(([name]) => !never.includes(name)),
  };
};
