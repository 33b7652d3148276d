import type { Hit } from '../../../sandbox/stores/counting.ts';
import type { Processes } from '../../stack/processes.ts';

export interface Served extends Hit {
  readonly namespace: string;
}

/** A store that runs, and what an agent would send it. */
export interface Real {
  readonly name: string;
  readonly version: string;
  readonly url: string;
  /** Resolves when they can be asked for. */
  add(hits: readonly Served[]): Promise<void>;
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

/** Requests by pod, status and span of time; `at` is where the span begins. */
export const cellsOf = (hits: readonly Served[], spanMs: number): readonly Cell[] =>
  [
    ...Map.groupBy(
      hits,
      ({ namespace, pod, code, at }) => `${namespace} ${pod} ${code} ${Math.floor(at / spanMs)}`,
    ).values(),
  ].flatMap((some) =>
    some.slice(0, 1).map(
      (first): Cell => ({
        ...first,
        at: first.at - (first.at % spanMs),
        status: first.code < 500 ? '2xx' : '5xx',
        count: some.length,
      }),
    ),
  );

/** Adds to a sum by its key, and gives the sum: for stores in which a second point replaces the first. */
export const summing = (): ((key: string, more: number) => number) => {
  const sums = new Map<string, number>();
  return (key, more) => sums.set(key, (sums.get(key) ?? 0) + more).get(key) ?? 0;
};
