import { expect, test } from 'vitest';
import { withCanarySpread } from '../../../../../../src/core/workloads/deployment/canary/spread.ts';

const LABELS = {
  stable: { app: 'web', team: 'a', 'helm.sh/chart': 'web-1' },
  canary: { app: 'web-canary', team: 'a' },
};
const byLabels = (matchLabels: object) => ({ topologyKey: 'zone', labelSelector: { matchLabels } });
const byApps = (...values: string[]) => ({
  topologyKey: 'zone',
  labelSelector: { matchExpressions: [{ key: 'app', operator: 'In', values }] },
});

test.each([
  ["stable's label", byLabels({ app: 'web' }), byLabels({ app: 'web-canary' })],
  ['stable and another app', byApps('web', 'cache'), byApps('web-canary', 'cache')],
  ['a label that the canary lacks', byLabels({ 'helm.sh/chart': 'web-1' }), byLabels(LABELS.canary)],
  ['both versions', byLabels({ team: 'a' }), byLabels({ team: 'a' })],
  ['another app', byLabels({ app: 'cache' }), byLabels({ app: 'cache' })],
])('a spread constraint that selects %s counts the same kind of pods for the canary', (_, constraint, expected) => {
  expect(withCanarySpread({ topologySpreadConstraints: [constraint] }, LABELS)).toEqual({
    topologySpreadConstraints: [expected],
  });
});

test("a required anti-affinity keeps the canary's pods apart, and prefers nodes without stable", () => {
  const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [byApps('web')] };

  expect(withCanarySpread({ affinity: { podAntiAffinity } }, LABELS)['affinity']).toEqual({
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [byApps('web-canary')],
      preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: byApps('web') }],
    },
  });
});
