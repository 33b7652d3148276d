// Tests that a plan can be taken in at a glance, and that each warning is given once.
import { expect, test } from 'vitest';
import { GOOD_IMAGE, inShop, type ReleaseRun } from '../harness/shop.ts';
import { inWholeReleaseShop } from '../harness/whole-release-shop.ts';

const DEFAULT_PLAN = { command: 'plan', weights: '', interval: '', metrics: 'auto' };

/** The terminal shows the sections without a heading, and then names the others in two more lines. */
const expectShortHealthyPlan = ({ summary }: ReleaseRun): void => {
  const lines = (summary.split('\n#### ')[0] ?? '').trim().split('\n');
  expect(lines[0]).toMatch(/^### 🟢/);
  expect(lines.length + 2).toBeLessThanOrEqual(15);
};

test(
  'a healthy plan for an image has at most 15 lines',
  inShop({ rps: 20 }, async (shop) => expectShortHealthyPlan(await shop.release(DEFAULT_PLAN))),
);

test('a healthy plan for a chart with config, a hook and a worker has at most 15 lines', () =>
  inWholeReleaseShop('helm', async (shop) => expectShortHealthyPlan(await shop.deploy(GOOD_IMAGE, DEFAULT_PLAN))));

/** The sandbox's pod IPs are not real. A proxy on a closed local port keeps requests to them on this machine. */
const NO_DIRECT_ACCESS = { env: { http_proxy: 'http://127.0.0.1:9' } };

test.each([
  ['metrics-not-configured', { prometheus: '', metrics: '' }],
  ['metrics-no-history', { prometheus: '', scrape: ':9102/metrics', metrics: '- preset: http' }],
])('a plan and a run each log `%s` once', (rule, inputs) =>
  inShop({ rps: 50 }, async (shop) => {
    for (const command of ['plan', 'run']) {
      const { stdout } = await shop.release({ ...inputs, command }, NO_DIRECT_ACCESS);

      expect(stdout.split('\n').filter((line) => line.includes(`[${rule}]`))).toHaveLength(1);
    }
  })(),
);
