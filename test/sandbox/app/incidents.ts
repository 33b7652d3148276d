// Scenarios in which an incident hits the application before or during a release.
import type { Request, Scenario } from './scenario.ts';

/** Returns the share of requests that fail because of the incident. It hits both versions. */
export type Incident = (request: Request) => number;

const buildTimedIncident = (from: number, to: number, share: number): Incident => {
  return ({ age }) => (age >= from && age < to ? share : 0);
};

/** The incident ends with the canary's first request. */
const buildIncidentUntilRelease = (share: number): Incident => {
  return ({ age, seconds }) => (age >= 780 && seconds < 0 ? share : 0);
};

export const INCIDENTS = {
  none: () => 0,
  '100% for 3s': buildTimedIncident(500, 503, 1),
  '50% for 2m': buildTimedIncident(400, 520, 0.5),
  '20% for 3m': buildTimedIncident(300, 480, 0.2),
  '100% for 8m': buildTimedIncident(300, 780, 1),
  'rising to 80% over 5m': ({ age }) => (age >= 400 && age < 700 ? (0.8 * (age - 400)) / 300 : 0),
  'flapping for 12m': ({ age }) => (age >= 100 && age < 820 && age % 70 < 25 ? 0.9 : 0),
  'one pod for 2m': ({ age, pod }) => (age >= 400 && age < 520 && pod === 0 ? 1 : 0),
  '50% until the release': buildIncidentUntilRelease(0.5),
  '20%, ongoing': buildTimedIncident(700, Number.POSITIVE_INFINITY, 0.2),
} as const satisfies Readonly<Record<string, Incident>>;

/**
 * Builds the quick start's service at 12 requests/s. Its new version fails `errorRate` of the requests, in addition to
 * those that the incident fails.
 */
export const buildAfterIncidentScenario = (
  incident: Incident,
  errorRate: number,
  overrides: Partial<Scenario> = {},
): Scenario => ({
  name: 'after-an-incident',
  expect: errorRate === 0 ? 'promoted' : 'rolled-back',
  rps: 12,
  errorRate: 0.004,
  change: (_response, request) => {
    if (request.isNew && request.random() < errorRate) return { code: 500, harmed: true };
    return request.random() < incident(request) ? { code: 503 } : null;
  },
  ...overrides,
});

/**
 * Builds two equal versions behind a proxy that retries a failed request on other pods of the same version. The retries
 * fail too.
 */
export const buildRetryingProxyScenario = (retries: number, overrides: Partial<Scenario> = {}): Scenario => {
  const pendingFailures = { canary: 0, stable: 0 };
  return {
    ...{ name: 'proxy-retries', expect: 'promoted', exporter: 'express', rps: 30, errorRate: 0, countsProbes: false },
    routes: [{ name: '/cart', share: 1, ms: 1 }],
    // A retry is simulated by failing the same version's next request.
    change: (_response, { isNew, random }) => {
      const version = isNew ? 'canary' : 'stable';
      if (pendingFailures[version] === 0 && random() < 0.003) pendingFailures[version] = 1 + retries;
      if (pendingFailures[version] === 0) return null;
      pendingFailures[version] -= 1;
      return { code: 503 };
    },
    ...overrides,
  };
};
