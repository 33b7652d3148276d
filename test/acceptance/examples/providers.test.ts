import { describe, expect, test } from 'vitest';
import { STATUS_HANGS } from '../../sandbox/app/scenario.ts';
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
/** How long stable has had traffic before the release. */
const HISTORY_MS = 180_000;
const PROMOTED = 'promoted completed';
const ROLLED_BACK = 'rolled-back metric-failed';

interface ProviderCase {
  readonly name: string;
  readonly inputs: StepInputs;
  readonly shown?: (hit: RecordedRequest) => RecordedRequest;
  readonly end: string;
  readonly weights: readonly number[];
}

/**
 * Builds a test that runs a release with the provider's default `bucket` and `delay`, while its data is three minutes
 * late.
 */
const buildProviderReleaseTest = ({ name, inputs, shown = (hit) => hit, end, weights }: ProviderCase) =>
  inShop({ prometheus: { scrapeIntervalMs: 3_600_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    const provider = await startMockMetricsProvider(name, shop, DATA_DELAY_MS);
    provider.control.shown = shown;
    await new Promise((resolve) => setTimeout(resolve, DATA_DELAY_MS + HISTORY_MS));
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
    'promotes a good release whose clients cancel some requests on both versions',
    buildProviderReleaseTest({
      ...goodCase,
      shown: (hit) => (Math.abs(Math.sin(hit.at) * 1e4) % 1 < 0.03 ? { ...hit, code: STATUS_HANGS } : hit),
    }),
  );
});

test(
  'rolls back a bad release at the first weight if Azure Monitor is a minute later than its default `delay`',
  buildProviderReleaseTest({ name: 'azure', inputs: { image: BAD_IMAGE }, end: ROLLED_BACK, weights: [20] }),
);
