// Releases the realistic application behind a route that has a session cookie of its own.
import { describe, expect, test } from 'vitest';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const SHORT_SESSIONS = { rps: 20, sessions: { gapSeconds: 10, seconds: 120 } };
const LONG_SESSIONS = { rps: 10, sessions: { gapSeconds: 10, seconds: 1800 } };

const releaseWithSessionPersistence = (name: string, seed: number, users = SHORT_SESSIONS) => {
  const scenario = getScenario(name, { ...users, hasRouteCookie: true, inputs: {} });
  return runWithRealisticApp(scenario, seed, async ({ sandbox: { cluster }, release }) => {
    for (const route of cluster.list('gateway.networking.k8s.io/v1', 'HTTPRoute', 'shop')) {
      const spec = route.spec as { rules: object[] };
      const rules = spec.rules.map((rule) => ({ ...rule, sessionPersistence: { type: 'Cookie' } }));
      const annotations = { 'sandbox/controller': 'gateway.envoyproxy.io/gatewayclass-controller' };
      cluster.apply([{ ...route, metadata: { ...route.metadata, annotations }, spec: { ...spec, rules } }]);
    }
    return parseResultWithLastWeight(await release());
  });
};

describe("with a route's own session affinity", () => {
  test.each([1, 2])('a canary that hangs is held at 50% at most, and rolled back (seed %i)', async (seed) => {
    const { status, weight } = await releaseWithSessionPersistence('express/hangs-all', seed);

    expect(status).toBe('rolled-back');
    expect(weight).toBeLessThanOrEqual(50);
  });

  test.each([1, 2, 3])('a healthy canary is promoted, although few sessions begin (seed %i)', async (seed) => {
    const result = await releaseWithSessionPersistence('equal-few-sticky-clients', seed, LONG_SESSIONS);

    expect(result.status).toBe('promoted');
  });

  test.each([1, 3])('a healthy canary is promoted, although its share lags behind (seed %i)', async (seed) => {
    const { status, warnings } = await releaseWithSessionPersistence('equal-few-sticky-clients', seed);

    expect({ status, warnings }).toEqual({
      status: 'promoted',
      warnings: [expect.stringContaining('sessionPersistence')],
    });
  });
});
