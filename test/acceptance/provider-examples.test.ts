import { describe, expect, test } from 'vitest';
import { DROPS, HANGS } from '../sandbox/app/scenario.ts';
import type { Hit } from '../sandbox/stores/counting.ts';
import { startStandIn } from '../sandbox/stores/index.ts';
import { ALB_UNANSWERED, AWS_KEYS, storeInputs, usageOf } from '../sandbox/stores/usages.ts';
import { BAD, type Inputs, inShop } from './shop.ts';

const LATE_MS = 180_000;
const PROMOTED = 'promoted completed';
const ROLLED_BACK = 'rolled-back metric-failed';

interface Case {
  readonly name: string;
  readonly inputs: Inputs;
  readonly shown?: (hit: Hit) => Hit;
  /** Of stable's traffic before the release. */
  readonly historyMs?: number;
  readonly end: string;
  readonly weights: readonly number[];
}

/** A whole release with the provider's default `bucket` and `delay`, while its data is three minutes late. */
const releases = ({ name, inputs, shown = (hit) => hit, historyMs = 180_000, end, weights }: Case) =>
  inShop({ prometheus: { scrapeIntervalMs: 3_600_000 } }, async (shop) => {
    shop.traffic.start({ rps: 10, target: 'httproute/checkout' });
    const store = await startStandIn(name, shop, LATE_MS);
    store.control.shown = shown;
    await new Promise((resolve) => setTimeout(resolve, LATE_MS + historyMs));
    const run = await shop
      .release(
        {
          ...storeInputs(name, store.url),
          weights: '20, 50',
          interval: '60s',
          'no-data-timeout': '5m',
          timeout: '1h',
          ...inputs,
        },
        { timeoutMs: 3_600_000, env: AWS_KEYS },
      )
      .finally(store.stop);

    expect(`${run.outputs['status']} ${run.outputs['reason-code']}`, run.stdout).toBe(end);
    expect(run.result.steps.map(({ weight }) => weight)).toEqual(weights);
  });

describe.concurrent("CloudWatch's example behind an ALB", () => {
  const { requests, failures } = usageOf('cloudwatch');
  const metrics = JSON.stringify([{ name: 'errors', requests, failures }, ALB_UNANSWERED]);
  const bad = { name: 'cloudwatch', inputs: { metrics, image: BAD }, end: ROLLED_BACK, weights: [20] };
  const good = { name: 'cloudwatch', inputs: { metrics }, end: PROMOTED, weights: [20, 50] };

  test(
    'rolls back a canary that hangs instead of failing, at the first weight',
    releases({ ...bad, shown: (hit) => (hit.code === 500 ? { ...hit, code: HANGS } : hit) }),
  );

  test(
    'rolls back a canary that drops every connection, at the first weight',
    releases({ ...bad, shown: (hit) => (hit.pod.includes('canary') ? { ...hit, code: DROPS } : hit) }),
  );

  test(
    'promotes a good release whose responses take 10 s, and often fall into the next minute',
    // The start of the traffic is outside the 15 minutes of calibration, where it would look like a burst of failures.
    releases({ ...good, historyMs: 1_080_000, shown: (hit) => ({ ...hit, latencyMs: 10_000 }) }),
  );

  test(
    'promotes a good release whose clients cancel some requests on both versions',
    releases({
      ...good,
      shown: (hit) => (Math.abs(Math.sin(hit.at) * 1e4) % 1 < 0.03 ? { ...hit, code: HANGS } : hit),
    }),
  );
});

describe.concurrent('Azure Monitor, a minute later than its default `delay`,', () => {
  test('promotes a good release', releases({ name: 'azure', inputs: {}, end: PROMOTED, weights: [20, 50] }));

  test(
    'rolls back a bad release at the first weight',
    releases({ name: 'azure', inputs: { image: BAD }, end: ROLLED_BACK, weights: [20] }),
  );
});
