// The checks that an expert might write for this app. Both tuned rivals use them.

import { APP_NAME } from './app.ts';

export interface TunedCheck {
  readonly name: string;
  /** The query for a share of the canary's requests, from 0 to 1. It always has a value. */
  readonly query: string;
  readonly max: number;
}

/** Unlike `increase`, this counts the first scrape of a new series, and so sees a fault one scrape earlier. */
const countLastMinute = (selector: string): string => `(sum(${selector}) - (sum(${selector} offset 1m) or vector(0)))`;

/** At a weight of 1%, one or two requests are a large share, and would roll back good releases. */
const buildShareQuery = (badRequests: string, allRequests: string): string =>
  `(${badRequests} >= 3) / ${allRequests} or vector(0)`;

export const buildTunedChecks = (namespace: string): readonly TunedCheck[] => {
  const canary = `reporter="source",destination_service_namespace="${namespace}",destination_service_name="${APP_NAME}-canary"`;
  const countWithin = (ms: string): string =>
    countLastMinute(`istio_request_duration_milliseconds_bucket{${canary},le="${ms}"}`);
  // Envoy reports code 0 if the client gave up.
  const failures = countLastMinute(`istio_requests_total{${canary},response_code=~"5..|0"}`);
  return [
    { name: 'failed', query: buildShareQuery(failures, countLastMinute(`istio_requests_total{${canary}}`)), max: 0.01 },
    // Stable takes 150 ms, and this is the next bound of the histogram.
    {
      name: 'slow',
      query: buildShareQuery(`${countWithin('+Inf')} - ${countWithin('250')}`, countWithin('+Inf')),
      max: 0.1,
    },
  ];
};
