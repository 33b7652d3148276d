import { expect, test } from 'vitest';
import { chooseCaseCount } from '../../case-sampling.ts';
import { MAIL_KEY } from '../../sandbox/released-app.ts';
import { CONTROL_TRAFFIC_LINE, signalAfterLogLine } from '../harness/realistic-scenarios.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inWholeReleaseShop } from '../harness/whole-release-shop.ts';

const SLOW_IMAGE = 'registry.example/checkout:1.5.0-slow400';
const INPUTS = { metrics: '- preset: auto', weights: '20, 50', interval: '60s' };

// The saved state has only digests of the new version's `env` values, and the canary Deployment has the old ones.
test.each((['helm', 'apply'] as const).slice(0, chooseCaseCount(1, 2)))(
  'with `%s`, a job that takes over during a control starts the new version with its own `env`',
  (mode) =>
    inWholeReleaseShop(mode, async (shop) => {
      const { signal, onLine } = signalAfterLogLine(CONTROL_TRAFFIC_LINE, 500);
      const killed = await shop.deploy(SLOW_IMAGE, INPUTS, { onLine, die: signal, timeoutMs: 600_000 });
      const getCanarySpec = () => JSON.stringify(shop.object('Deployment', 'checkout-canary')['spec']);
      expect([killed.signal, getCanarySpec().includes('TOKEN')]).toEqual(['SIGKILL', false]);

      let restoredSpec = '';
      const resumed = await shop.deploy(SLOW_IMAGE, INPUTS, {
        timeoutMs: 1_800_000,
        onLine: (line) => {
          if (line.includes('Canary weight is')) restoredSpec ||= getCanarySpec();
        },
      });

      expectStatus(resumed, 'rolled-back', 'metric-failed', 1);
      expect(restoredSpec).toContain(`{"name":"TOKEN","value":"${MAIL_KEY}"}`);
      expect(restoredSpec).toContain(SLOW_IMAGE);
    }),
);
