// Releases the realistic application behind a route that has a session cookie of its own.
import { describe, expect, test } from 'vitest';
import { runWithRealisticApp } from '../../sandbox/app/release.ts';
import { getScenario, parseResultWithLastWeight } from '../harness/realistic-scenarios.ts';

const SHORT_SESSIONS = { rps: 20, sessions: { gapSeconds: 10, seconds: 120 } };
const LONG_SESSIONS = { rps: 10, sessions: { gapSeconds: 10, seconds: 1800 } };

const releaseWithSessionPersistence = (name: string, users = SHORT_SESSIONS) => {
  const scenario = getScenario(name, { ...users, hasRouteCookie: true, inputs: {} });
  return runWithRealisticApp(scenario, 1, async ({ sandbox: { cluster }, release }) => {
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
  test('a canary that hangs is held at 50% at most, and rolled back', async () => {
    const { status, weight } = await releaseWithSessionPersistence('express/hangs-all');

    expect(status).toBe('rolled-back');
    expect(weight).toBeLessThanOrEqual(50);
  });

  test('a healthy canary is promoted, although few sessions begin', async () => {
    const result = await releaseWithSessionPersistence('equal-few-sticky-clients', LONG_SESSIONS);

    expect(result.status).toBe('promoted');
  });

  test('a healthy canary is promoted, although its share lags behind', async () => {
    const { status, warnings } = await releaseWithSessionPersistence('equal-few-sticky-clients');

    expect({ status, warnings }).toEqual({
      status: 'promoted',
      warnings: [expect.stringContaining('sessionPersistence')],
    });
  });
});
