import type { Hit } from '../../../sandbox/stores/counting.ts';
import type { Processes } from '../../stack/processes.ts';

export interface Served extends Hit {
  readonly namespace: string;
}

/** A running metrics provider, with a way to send it requests as a metrics agent would. */
export interface Real {
  readonly name: string;
  readonly version: string;
  readonly url: string;
  /** Records the requests, and resolves when they can be queried. */
  add(requests: readonly Served[]): Promise<void>;
  stop?(): Promise<void>;
}

export type Start = (processes: Processes, folder: string) => Promise<Real>;

export const post = async (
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

export const untilUp = (processes: Processes, url: string): Promise<void> =>
  processes.until(
    url,
    () =>
      fetch(url).then(
        ({ ok }) => ok,
        () => false,
      ),
    300_000,
  );

export interface Cell extends Served {
  readonly status: '2xx' | '5xx';
  readonly count: number;
}

/** Groups requests by pod, status and time span. Each bucket's `at` is the start of its span. */
export const cellsOf = (requests: readonly Served[], spanMs: number): readonly Cell[] =>
  [
    ...Map.groupBy(
      requests,
      ({ namespace, pod, code, at }) => `${namespace} ${pod} ${code} ${Math.floor(at / spanMs)}`,
    ).values(),
  ].flatMap((group) =>
    group.slice(0, 1).map(
      (first): Cell => ({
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
export const summing = (): ((key: string, increment: number) => number) => {
  const sums = new Map<string, number>();
  return (key, increment) => sums.set(key, (sums.get(key) ?? 0) + increment).get(key) ?? 0;
};
