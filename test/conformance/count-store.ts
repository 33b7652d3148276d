// Conformance cases for metrics providers that count requests in time buckets. They need no test runner, so they can
// run against mocks, recorded responses and real servers.
import assert from 'node:assert/strict';
import type { Sample } from '../../src/base/model/sample.ts';
import type { RecordedRequest } from '../sandbox/stores/counting.ts';
import { PROVIDER_RETRY_AFTER_MS, type ProviderFault } from '../sandbox/stores/index.ts';
import { PROVIDER_API_KEY } from '../sandbox/stores/usages.ts';
import { CANARY_POD_NAME, STABLE_POD_NAME, type VendorUnderTest } from './count-store-subject.ts';

const buildHits = (
  { origin, bucketMs }: VendorUnderTest,
  pod: string,
  bucket: number,
  successes: number,
  failures = 0,
  afterMs = 0,
): readonly RecordedRequest[] =>
  Array.from({ length: successes + failures }, (_, index) => ({
    at: origin + bucket * bucketMs + afterMs,
    pod,
    code: index < successes ? 200 : 500,
    latencyMs: 20 * (bucket + 1),
  }));

/** Formats `requests/failures` at each bucket boundary from the first on, summed over all pods. */
const formatRunningTotals = ({ origin, bucketMs }: VendorUnderTest, sample: Sample | undefined): string => {
  assert(sample?.kind === 'counters', JSON.stringify(sample));
  const boundaries = [...new Set(sample.requests.flatMap(({ points }) => points.map(([at]) => at)))].sort(
    (a, b) => a - b,
  );
  assert.deepEqual(
    boundaries,
    boundaries.map((_, index) => origin + index * bucketMs),
  );
  const sumPoints = (side: 'requests' | 'failures', boundary: number): number =>
    sample[side].reduce((total, { points }) => total + (new Map(points).get(boundary) ?? 0), 0);
  return boundaries
    .map((boundary) => `${sumPoints('requests', boundary)}/${sumPoints('failures', boundary)}`)
    .join(' ');
};

const getErrorMessage = (sample: Sample | undefined): string => {
  assert(sample?.kind === 'error', JSON.stringify(sample));
  return sample.message;
};

export interface VendorConformanceCase {
  readonly name: string;
  readonly description: string;
  /** The fault that the mock must inject. A real server cannot be made to fail on demand. */
  readonly trouble?: ProviderFault;
  run(vendor: VendorUnderTest): Promise<void>;
}

const buildFaultCase = (
  trouble: ProviderFault,
  description: string,
  expectedMessage: RegExp,
): VendorConformanceCase => ({
  name: trouble,
  description,
  trouble,
  run: async (vendor) => {
    await vendor.add([...buildHits(vendor, STABLE_POD_NAME, 0, 9, 1), ...buildHits(vendor, CANARY_POD_NAME, 0, 3)]);
    const [samples, findings] = [await vendor.counts(1), await vendor.check(1)];
    assert.equal(samples.length, 2);
    for (const sample of samples) assert.match(getErrorMessage(sample), expectedMessage);
    assert.deepEqual(
      findings.map(({ severity }) => severity),
      ['error'],
    );
    assert(!JSON.stringify([samples, findings]).includes(PROVIDER_API_KEY));
  },
});

export const VENDOR_CONFORMANCE_CASES: readonly VendorConformanceCase[] = [
  {
    name: 'value',
    description:
      "returns each version's running totals from the first bucket on, including a bucket's first and last second",
    run: async (vendor) => {
      await vendor.add([
        ...buildHits(vendor, STABLE_POD_NAME, 0, 40),
        ...buildHits(vendor, STABLE_POD_NAME, 1, 48, 2, vendor.bucketMs - 1_000),
        ...buildHits(vendor, CANARY_POD_NAME, 0, 5),
      ]);
      const [stable, canary] = await vendor.counts(2);
      assert.equal(vendor.requests(), vendor.planned);
      assert.equal(formatRunningTotals(vendor, stable), '0/0 40/0 90/2');
      assert.equal(formatRunningTotals(vendor, canary), '0/0 5/0');
      assert.equal(stable?.kind === 'counters' && stable.requests[0]?.pod, vendor.hasPods ? STABLE_POD_NAME : null);
      assert.equal(formatRunningTotals(vendor, await vendor.history(2)), '0/0 40/0 90/2');
      assert.deepEqual(await vendor.check(2), []);
    },
  },
  {
    name: 'number',
    description: "returns a query's value from the newest bucket that is old enough to trust",
    run: async (vendor) => {
      await vendor.add([0, 1, 2].flatMap((bucket) => buildHits(vendor, STABLE_POD_NAME, bucket, 2)));
      const [stable, canary] = await vendor.values(2);
      assert.deepEqual(stable, {
        metric: 'latency',
        version: 'stable',
        kind: 'value',
        value: 40 / vendor.latencyUnitMs,
        at: vendor.origin + 2 * vendor.bucketMs,
      });
      assert.equal(canary?.kind, 'no-data');
    },
  },
  {
    name: 'names',
    description: "does not count pods whose names merely contain a version's pod name",
    run: async (vendor) => {
      await vendor.add(
        [STABLE_POD_NAME, `old-${STABLE_POD_NAME}`, `${STABLE_POD_NAME}-job-x2x4z`, CANARY_POD_NAME].flatMap((pod) =>
          buildHits(vendor, pod, 0, 2, 1),
        ),
      );
      assert.deepEqual(
        (await vendor.counts(1)).map((sample) => formatRunningTotals(vendor, sample)),
        ['0/0 3/1', '0/0 3/1'],
      );
    },
  },
  {
    name: 'empty',
    description: 'returns no data instead of 0 if there were no requests',
    run: async (vendor) => {
      assert.deepEqual(
        (await vendor.counts(1)).map(({ kind }) => kind),
        ['no-data', 'no-data'],
      );
      assert.deepEqual(
        (await vendor.check(1)).map(({ code }) => code),
        ['metric-not-found'],
      );
    },
  },
  {
    name: 'late',
    description: 'omits buckets that are too recent or have not arrived, and includes them later',
    run: async (vendor) => {
      await vendor.add([...buildHits(vendor, STABLE_POD_NAME, 0, 10), ...buildHits(vendor, STABLE_POD_NAME, 2, 30)]);
      assert.equal(formatRunningTotals(vendor, (await vendor.counts(2))[0]), '0/0 10/0');
      await vendor.add(buildHits(vendor, STABLE_POD_NAME, 1, 16, 4));
      assert.equal(formatRunningTotals(vendor, (await vendor.counts(3))[0]), '0/0 10/0 30/4 60/4');
    },
  },
  {
    name: 'corrected',
    description: 'counts late data for an earlier bucket once, in the next bucket',
    run: async (vendor) => {
      await vendor.add(buildHits(vendor, STABLE_POD_NAME, 0, 100));
      assert.equal(formatRunningTotals(vendor, (await vendor.counts(1))[0]), '0/0 100/0');
      await vendor.add([
        ...buildHits(vendor, STABLE_POD_NAME, 0, 0, 3),
        ...buildHits(vendor, STABLE_POD_NAME, 1, 10),
        ...buildHits(vendor, STABLE_POD_NAME, 2, 10),
      ]);
      await vendor.counts(2);
      assert.equal(formatRunningTotals(vendor, (await vendor.counts(3))[0]), '0/0 100/0 113/3 123/3');
    },
  },
  buildFaultCase(
    'partial',
    'treats a partial response as an error',
    /partial response|timed out|is not from the Graphite/,
  ),
  buildFaultCase(
    'refused',
    'reports rejected credentials without revealing them',
    /rejected the credentials \(403\): not valid: \(\*{3}\)/,
  ),
  buildFaultCase(
    'invalid',
    "passes on the provider's error message for an invalid query",
    /rejected the query \(400\): unexpected token/,
  ),
  buildFaultCase(
    'broken',
    "treats a response that is not from the provider's API as an error",
    /is not from the|did not finish/,
  ),
  {
    name: 'limited',
    description: 'sends no requests until the Retry-After delay has passed',
    trouble: 'limited',
    run: async (vendor) => {
      const retryAfterBuckets = Math.ceil(PROVIDER_RETRY_AFTER_MS / vendor.bucketMs);
      for (const buckets of [1, 2, retryAfterBuckets])
        assert.match(getErrorMessage((await vendor.counts(buckets))[0]), /rate limiting requests \(429\)/);
      assert.equal(vendor.requests(), vendor.planned);
      await vendor.counts(1 + retryAfterBuckets);
      assert.equal(vendor.requests(), 2 * vendor.planned);
    },
  },
];
