// Incidents before a release, and what the release does after them.
import type { Request, Scenario } from './scenario.ts';

/** Returns the share of requests that fail because of the incident. It hits both versions. */
export type Incident = (request: Request) => number;

const between = (from: number, to: number, share: number): Incident => {
  return ({ age }) => (age >= from && age < to ? share : 0);
};

/** The incident ends with the canary's first request. */
const untilRelease = (share: number): Incident => {
  return ({ age, seconds }) => (age >= 780 && seconds < 0 ? share : 0);
};

export const INCIDENTS = {
  none: () => 0,
  '100% for 3s': between(500, 503, 1),
  '50% for 2m': between(400, 520, 0.5),
  '20% for 3m': between(300, 480, 0.2),
  '100% for 8m': between(300, 780, 1),
  'rising to 80% over 5m': ({ age }) => (age >= 400 && age < 700 ? (0.8 * (age - 400)) / 300 : 0),
  'flapping for 12m': ({ age }) => (age >= 100 && age < 820 && age % 70 < 25 ? 0.9 : 0),
  'one pod for 2m': ({ age, pod }) => (age >= 400 && age < 520 && pod === 0 ? 1 : 0),
  '50% until the release': untilRelease(0.5),
  '20%, ongoing': between(700, Number.POSITIVE_INFINITY, 0.2),
} as const satisfies Readonly<Record<string, Incident>>;

/** The quick start's service at 12 requests/s. Its new version fails `errorRate` of the requests, beyond the incident. */
export const afterIncident = (incident: Incident, errorRate: number, more: Partial<Scenario> = {}): Scenario => ({
  name: 'after-an-incident',
  expect: errorRate === 0 ? 'promoted' : 'rolled-back',
  rps: 12,
  errorRate: 0.004,
  change: (_response, request) => {
    if (request.isNew && request.random() < errorRate) return { code: 500, harmed: true };
    return request.random() < incident(request) ? { code: 503 } : null;
  },
  ...more,
});

/** Equal versions behind a proxy that retries a failed request on other pods of the same version. The retries fail too. */
export const behindRetryingProxy = (retries: number, more: Partial<Scenario> = {}): Scenario => {
  const owed = { canary: 0, stable: 0 };
  return {
    ...{ name: 'proxy-retries', expect: 'promoted', exporter: 'express', rps: 30, errorRate: 0, countsProbes: false },
    routes: [{ name: '/cart', share: 1, ms: 1 }],
    // The version's next requests stand for the retries.
    change: (_response, { isNew, random }) => {
      const arm = isNew ? 'canary' : 'stable';
      if (owed[arm] === 0 && random() < 0.003) owed[arm] = 1 + retries;
      if (owed[arm] === 0) return null;
      owed[arm] -= 1;
      return { code: 503 };
    },
    ...more,
  };
};
