// Whole releases with the quick start's inputs at 12 requests/s, after an incident on stable or right after another release.
import { describe, expect, test } from 'vitest';
import { afterIncident, INCIDENTS } from '../../sandbox/app/incidents.ts';
import { type Played, withApp } from '../../sandbox/app/release.ts';
import type { Scenario } from '../../sandbox/app/scenario.ts';

const parseResult = ({ run }: Played) => JSON.parse(run.outputs['result'] ?? 'null');

const sleep = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

describe('a release right after another', () => {
  test.each([
    ['traefik', 1, 90],
    ['traefik', 2, 25],
    ['istio', 2, 25],
  ] as const)('counts its own requests and failures: %s, seed %i, %is later', (exporter, seed, seconds) => {
    const fault = { errorRate: 0.5 };
    const change: Scenario['change'] = (_response, { isNew, random }) =>
      isNew && random() < fault.errorRate ? { code: 500, harmed: true } : null;

    return withApp({ ...afterIncident(INCIDENTS.none, 0), errorRate: 0, exporter, change }, seed, async (app) => {
      const first = await app.release({ weights: '50' });
      await sleep(seconds);
      fault.errorRate = 1;
      const second = await app.release();
      await sleep(seconds);
      fault.errorRate = 0;
      const third = await app.release({ weights: '5, 50' });

      expect([first, second, third].map((played) => parseResult(played).status)).toEqual([
        'rolled-back',
        'rolled-back',
        'promoted',
      ]);
      expect(second.harmed).toBeLessThanOrEqual(25);
      expect(parseResult(second).harm).toEqual({ canaryRequests: second.harmed, canaryFailures: second.harmed });
      expect(parseResult(third).steps[0].metrics[0].requests.canary).toBeGreaterThanOrEqual(20);
      expect(parseResult(third).harm.canaryFailures).toBe(0);
      expect(third.run.stdout).not.toContain('Counters decreased');
    });
  });
});
