import { describe, expect, test } from 'vitest';
import { DROPS, HANGS } from '../sandbox/app/scenario.ts';
import type { Hit } from '../sandbox/stores/counting.ts';
import { startStandIn } from '../sandbox/stores/index.ts';
import { ALB_UNANSWERED, AWS_KEYS, storeInputs, usageOf } from '../sandbox/stores/usages.ts';
import { BAD, type Inputs, inShop } from './shop.ts';

const DATA_DELAY_MS = 180_000;
const PROMOTED = 'promoted completed';
const ROLLED_BACK = 'rolled-back metric-failed';

interface ProviderCase {
  readonly name: string;
  readonly inputs: Inputs;
  readonly shown?: (hit: Hit) => Hit;
  /** How long stable has had traffic before the release. */
  readonly historyMs?: number;
  readonly end: string;
  readonly weights: readonly number[];
}

/**
 * Builds a test that runs a release with the provider's default `bucket` and `delay`, while its data is three minutes
 * late.
 */
const buildProviderReleaseTest = ({
  name,
  inputs,
  shown = (hit) => hit,
  historyMs = 180_000,
  end,
  weights,
}: ProviderCase) =>
  inShop({ prometheus: { scrapeIntervalMs: 3_600_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    const provider = await startStandIn(name, shop, DATA_DELAY_MS);
    provider.control.shown = shown;
    await new Promise((resolve) => setTimeout(resolve, DATA_DELAY_MS + historyMs));
    const run = await shop
      .release(
        {
          ...storeInputs(name, provider.url),
          weights: '20, 50',
          interval: '60s',
          'no-data-timeout': '5m',
          timeout: '1h',
          ...inputs,
        },
        { timeoutMs: 3_600_000, env: AWS_KEYS },
      )
      .finally(provider.stop);

    expect(`${run.outputs['status']} ${run.outputs['reason-code']}`, run.stdout).toBe(end);
    expect(run.result.steps.map(({ weight }) => weight)).toEqual(weights);
  });

describe.concurrent("CloudWatch's example behind an ALB", () => {
  const { requests, failures } = usageOf('cloudwatch');
  const metrics = JSON.stringify([{ name: 'errors', requests, failures }, ALB_UNANSWERED]);
  const badCase = { name: 'cloudwatch', inputs: { metrics, image: BAD }, end: ROLLED_BACK, weights: [20] };
  const goodCase = { name: 'cloudwatch', inputs: { metrics }, end: PROMOTED, weights: [20, 50] };

  test(
    'rolls back a canary that hangs instead of failing, at the first weight',
    buildProviderReleaseTest({ ...badCase, shown: (hit) => (hit.code === 500 ? { ...hit, code: HANGS } : hit) }),
  );

  test(
    'rolls back a canary that drops every connection, at the first weight',
    buildProviderReleaseTest({
      ...badCase,
      shown: (hit) => (hit.pod.includes('canary') ? { ...hit, code: DROPS } : hit),
    }),
  );

  test(
    'promotes a good release whose 10 s responses are often counted in the next minute',
    // The start of the traffic is outside the 15 minutes of calibration, where it would look like a burst of failures.
    buildProviderReleaseTest({ ...goodCase, historyMs: 1_080_000, shown: (hit) => ({ ...hit, latencyMs: 10_000 }) }),
  );

  test(
    'promotes a good release whose clients cancel some requests on both versions',
    buildProviderReleaseTest({
      ...goodCase,
      shown: (hit) => (Math.abs(Math.sin(hit.at) * 1e4) % 1 < 0.03 ? { ...hit, code: HANGS } : hit),
    }),
  );
});

describe.concurrent('Azure Monitor with data a minute later than its default `delay`', () => {
  test(
    'promotes a good release on late Azure Monitor data',
    buildProviderReleaseTest({ name: 'azure', inputs: {}, end: PROMOTED, weights: [20, 50] }),
  );

  test(
    'rolls back a bad release at the first weight on late Azure Monitor data',
    buildProviderReleaseTest({ name: 'azure', inputs: { image: BAD }, end: ROLLED_BACK, weights: [20] }),
  );
});
