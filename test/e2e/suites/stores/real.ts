import type { RecordedRequest } from '../../../sandbox/stores/counting.ts';
import type { ProcessSupervisor } from '../../stack/processes.ts';

export interface NamespacedRequest extends RecordedRequest {
  readonly namespace: string;
}

/** A running metrics provider, with a way to send it requests as a metrics agent would. */
export interface RealMetricsProvider {
  readonly name: string;
  readonly version: string;
  readonly url: string;
  /** Records the requests, and resolves when they can be queried. */
  add(requests: readonly NamespacedRequest[]): Promise<void>;
  stop?(): Promise<void>;
}

export type ProviderStarter = (processes: ProcessSupervisor, folder: string) => Promise<RealMetricsProvider>;

export const sendToProvider = async (
  url: string,
  body: string,
  headers: Record<string, string> = {},
  method = 'POST',
): Promise<string> => {
  const response = await fetch(url, { method, body, headers });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url}: ${response.status} ${text.slice(0, 300)}`);
  return text;
};

export const waitUntilUrlResponds = (processes: ProcessSupervisor, url: string): Promise<void> =>
  processes.until(
    url,
    () =>
      fetch(url).then(
        ({ ok }) => ok,
        () => false,
      ),
    300_000,
  );

export interface RequestBucket extends NamespacedRequest {
  readonly status: '2xx' | '5xx';
  readonly count: number;
}

/** Groups requests by pod, status and time span. Each bucket's `at` is the start of its span. */
export const groupRequestsIntoBuckets = (
  requests: readonly NamespacedRequest[],
  spanMs: number,
): readonly RequestBucket[] =>
  [
    ...Map.groupBy(
      requests,
      ({ namespace, pod, code, at }) => `${namespace} ${pod} ${code} ${Math.floor(at / spanMs)}`,
    ).values(),
  ].flatMap((group) =>
    group.slice(0, 1).map(
      (first): RequestBucket => ({
        ...first,
        at: first.at - (first.at % spanMs),
        status: first.code < 500 ? '2xx' : '5xx',
        count: group.length,
      }),
    ),
  );

/**
 * Returns a function that adds to a key's total and returns that total. Some providers need totals, because a second
 * point with the same timestamp replaces the first.
 */
export const createRunningTotals = (): ((key: string, increment: number) => number) => {
  const sums = new Map<string, number>();
  return (key, increment) => sums.set(key, (sums.get(key) ?? 0) + increment).get(key) ?? 0;
};
