import { expect, test } from 'vitest';
import { runAnalysedRelease } from '../analysis/app/release.ts';

test("one failing sticky client on the canary is not compared with stable's history", async () => {
  const sessions = { gapSeconds: 5, seconds: 120, failing: 0.01, spread: 0.3 };
  const name = 'A/A: errors and latency differ by client';
  const { reason } = await runAnalysedRelease(
    { name, expect: 'promoted', exporter: 'traefik', rps: 20, sessions, errorRate: 0.002, inputs: { sticky: 'true' } },
    4,
  );

  expect(reason).toBeNull();
});
