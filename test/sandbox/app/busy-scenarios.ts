// Releases of a busy service, whose harm is decided before the first scrape. The expected outcomes are model-labelled.
import {
  buildBadRelease,
  buildGoodRelease,
  failFirstRequests,
  failWith500,
  injectFault,
  matchEveryRequest,
  matchShareOfRequests,
  respondWithStatus,
} from './faults.ts';
import { type Scenario, STATUS_HANGS } from './scenario.ts';

const failAll = injectFault(matchEveryRequest, failWith500);
const hangAll = injectFault(matchEveryRequest, respondWithStatus(STATUS_HANGS));

const buildBrokenReleases = (scrapeSeconds: number): readonly Scenario[] => {
  const service = { errorRate: 0.002, scrapeSeconds };
  const scrapes = `${scrapeSeconds}s-scrapes`;
  return [
    buildBadRelease(`500-for-all-100rps-${scrapes}`, failAll, { ...service, rps: 100 }),
    buildBadRelease(`500-for-all-1000rps-${scrapes}`, failAll, { ...service, rps: 1_000 }),
    buildBadRelease(`hangs-all-1000rps-${scrapes}`, hangAll, { ...service, rps: 1_000 }),
    buildBadRelease(`hangs-all-without-a-series-100rps-${scrapes}`, hangAll, {
      ...service,
      rps: 100,
      countsProbes: false,
    }),
  ];
};

export const BUSY_SCENARIOS: readonly Scenario[] = [
  ...buildBrokenReleases(15),
  ...buildBrokenReleases(30),
  buildBadRelease('404-for-all-300rps', injectFault(matchEveryRequest, respondWithStatus(404)), { rps: 300 }),
  buildBadRelease('500-for-5%-300rps', injectFault(matchShareOfRequests(0.05), failWith500), { rps: 300 }),
  buildGoodRelease('equal-300rps', { rps: 300 }),
  buildGoodRelease('equal-300rps-bypass-90%', { rps: 300, bypass: 0.9 }),
  buildGoodRelease('fails-first-3-requests-300rps', { rps: 300, change: failFirstRequests }),
];
