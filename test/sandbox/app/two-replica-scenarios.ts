// Releases that are analysed with two Prometheus replicas behind one Service. A metric needs several queries, which may
// then be answered by different replicas. The expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  failWith500,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
  slowDownBy,
} from './faults.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';

const SELECTOR = 'namespace="{{namespace}}", pod=~"{{pods}}"';
const OWN_QUERIES = {
  metrics: JSON.stringify([
    {
      name: 'error rate',
      query: `sum(rate(http_requests_total{${SELECTOR}, code=~"5.."}[{{window}}])) / sum(rate(http_requests_total{${SELECTOR}}[{{window}}]))`,
      max: '2%',
    },
    {
      name: 'p99',
      query: `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{${SELECTOR}}[{{window}}])))`,
      max: '2s',
    },
  ]),
};

const failFivePercent = injectFault(matchShareOfRequests(0.05), failWith500);

export const TWO_REPLICA_SCENARIOS: readonly Scenario[] = [
  buildGoodRelease('equal'),
  buildGoodRelease('equal-traefik', { exporter: 'traefik' }),
  buildGoodRelease('equal-own-queries', { inputs: OWN_QUERIES }),
  buildBadRelease('500-for-5%', failFivePercent),
  buildBadRelease('500-for-5%-own-queries', failFivePercent, { inputs: OWN_QUERIES }),
  buildBadRelease('500-for-all', injectFault(matchEveryRequest, failWith500)),
  buildBadRelease('hangs-all', injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS))),
  buildBadRelease('2x-slower', injectFault(matchEveryRequest, slowDownBy(2))),
].map((scenario) => ({ ...scenario, name: `two-replicas/${scenario.name}`, hasTwoPrometheusReplicas: true }));
