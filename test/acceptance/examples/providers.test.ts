import { describe, expect, test } from 'vitest';
import { STATUS_DROPS, STATUS_HANGS } from '../../sandbox/app/scenario.ts';
import type { RecordedRequest } from '../../sandbox/stores/counting.ts';
import { startMockMetricsProvider } from '../../sandbox/stores/index.ts';
import {
  ALB_UNANSWERED_METRIC,
  AWS_KEYS,
  buildProviderInputs,
  getProviderExample,
} from '../../sandbox/stores/usages.ts';
import { BAD_IMAGE, inShop, type StepInputs } from '../harness/shop.ts';

const DATA_DELAY_MS = 180_000;
const PROMOTED = 'promoted completed';
const ROLLED_BACK = 'rolled-back metric-failed';

interface ProviderCase {
  readonly name: string;
  readonly inputs: StepInputs;
  readonly shown?: (hit: RecordedRequest) => RecordedRequest;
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
    const provider = await startMockMetricsProvider(name, shop, DATA_DELAY_MS);
    provider.control.shown = shown;
    await new Promise((resolve) => setTimeout(resolve, DATA_DELAY_MS + historyMs));
    const run = await shop
      .release(
        {
          ...buildProviderInputs(name, provider.url),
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
  const { requests, failures } = getProviderExample('cloudwatch');
  const metrics = JSON.stringify([{ name: 'errors', requests, failures }, ALB_UNANSWERED_METRIC]);
  const badCase = { name: 'cloudwatch', inputs: { metrics, image: BAD_IMAGE }, end: ROLLED_BACK, weights: [20] };
  const goodCase = { name: 'cloudwatch', inputs: { metrics }, end: PROMOTED, weights: [20, 50] };

  test(
    'rolls back a canary that hangs instead of failing, at the first weight',
    buildProviderReleaseTest({ ...badCase, shown: (hit) => (hit.code === 500 ? { ...hit, code: STATUS_HANGS } : hit) }),
  );

  test(
    'rolls back a canary that drops every connection, at the first weight',
    buildProviderReleaseTest({
      ...badCase,
      shown: (hit) => (hit.pod.includes('canary') ? { ...hit, code: STATUS_DROPS } : hit),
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
      shown: (hit) => (Math.abs(Math.sin(hit.at) * 1e4) % 1 < 0.03 ? { ...hit, code: STATUS_HANGS } : hit),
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
    buildProviderReleaseTest({ name: 'azure', inputs: { image: BAD_IMAGE }, end: ROLLED_BACK, weights: [20] }),
  );
});
