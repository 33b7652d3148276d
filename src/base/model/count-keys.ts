// The keys under which a scrape's requests are counted for each HTTP route.

export const REQUESTS_KEY = 'requests';

export const FAILED_KEY = 'failed';

export const LATENCY_SUM_KEY = 'sum';

/** The extra latency that the pods' warm-up may add to a scrape's requests, in multiples of stable's mean. */
export const WARM_UP_KEY = 'warm-up';

export const toCountKey = (kind: string, route: string): string => `${kind} ${route}`;

export const parseCountKey = (key: string): readonly [kind: string, route: string] => {
  const separatorIndex = key.indexOf(' ');
  return [key.slice(0, separatorIndex), key.slice(separatorIndex + 1)];
};

export const toSlowCountKey = (bound: number): string => `>${bound}`;
