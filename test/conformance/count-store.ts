// What every store of buckets must do. Without a test runner: stand-ins, recorded answers and real stores go through it.
import assert from 'node:assert/strict';
import type { Sample } from '../../src/model/sample.ts';
import type { Hit } from '../sandbox/stores/counting.ts';
import { RETRY_AFTER_MS, type Trouble } from '../sandbox/stores/index.ts';
import { STORE_KEY } from '../sandbox/stores/usages.ts';
import { CANARY, type Opened, STABLE } from './count-store-subject.ts';

const hits = (
  { origin, bucketMs }: Opened,
  pod: string,
  bucket: number,
  good: number,
  bad = 0,
  afterMs = 0,
): readonly Hit[] =>
  Array.from({ length: good + bad }, (_, index) => ({
    at: origin + bucket * bucketMs + afterMs,
    pod,
    code: index < good ? 200 : 500,
    latencyMs: 20 * (bucket + 1),
  }));

/** `requests/failures` at each border of buckets from the first on, over all pods. */
const totals = ({ origin, bucketMs }: Opened, sample: Sample | undefined): string => {
  assert(sample?.kind === 'counters', JSON.stringify(sample));
  const borders = [...new Set(sample.requests.flatMap(({ points }) => points.map(([at]) => at)))].sort((a, b) => a - b);
  assert.deepEqual(
    borders,
    borders.map((_, index) => origin + index * bucketMs),
  );
  const sum = (side: 'requests' | 'failures', border: number): number =>
    sample[side].reduce((all, { points }) => all + (new Map(points).get(border) ?? 0), 0);
  return borders.map((border) => `${sum('requests', border)}/${sum('failures', border)}`).join(' ');
};

const messageOf = (sample: Sample | undefined): string => {
  assert(sample?.kind === 'error', JSON.stringify(sample));
  return sample.message;
};

export interface Shape {
  readonly name: string;
  readonly says: string;
  /** What the store has to play; a real one cannot be told to. */
  readonly trouble?: Trouble;
  run(store: Opened): Promise<void>;
}

const troubled = (trouble: Trouble, says: string, words: RegExp): Shape => ({
  name: trouble,
  says,
  trouble,
  run: async (store) => {
    await store.add([...hits(store, STABLE, 0, 9, 1), ...hits(store, CANARY, 0, 3)]);
    const [samples, findings] = [await store.counts(1), await store.check(1)];
    assert.equal(samples.length, 2);
    for (const sample of samples) assert.match(messageOf(sample), words);
    assert.deepEqual(
      findings.map(({ severity }) => severity),
      ['error'],
    );
    assert(!JSON.stringify([samples, findings]).includes(STORE_KEY));
  },
});

export const SHAPES: readonly Shape[] = [
  {
    name: 'value',
    says: 'gives running totals of each version from the first bucket on, with its first and last second',
    run: async (store) => {
      await store.add([
        ...hits(store, STABLE, 0, 40),
        ...hits(store, STABLE, 1, 48, 2, store.bucketMs - 1_000),
        ...hits(store, CANARY, 0, 5),
      ]);
      const [stable, canary] = await store.counts(2);
      assert.equal(store.requests(), store.planned);
      assert.equal(totals(store, stable), '0/0 40/0 90/2');
      assert.equal(totals(store, canary), '0/0 5/0');
      assert.equal(stable?.kind === 'counters' && stable.requests[0]?.pod, store.hasPods ? STABLE : null);
      assert.equal(totals(store, await store.history(2)), '0/0 40/0 90/2');
      assert.deepEqual(await store.check(2), []);
    },
  },
  {
    name: 'number',
    says: 'answers a query with the newest bucket that is trusted',
    run: async (store) => {
      await store.add([0, 1, 2].flatMap((bucket) => hits(store, STABLE, bucket, 2)));
      const [stable, canary] = await store.values(2);
      assert.deepEqual(stable, {
        metric: 'latency',
        arm: 'stable',
        kind: 'value',
        value: 40 / store.latencyUnitMs,
        at: store.origin + 2 * store.bucketMs,
      });
      assert.equal(canary?.kind, 'no-data');
    },
  },
  {
    name: 'names',
    says: "counts no pod whose name only holds that of a version's",
    run: async (store) => {
      await store.add(
        [STABLE, `old-${STABLE}`, `${STABLE}-job-x2x4z`, CANARY].flatMap((pod) => hits(store, pod, 0, 2, 1)),
      );
      assert.deepEqual(
        (await store.counts(1)).map((sample) => totals(store, sample)),
        ['0/0 3/1', '0/0 3/1'],
      );
    },
  },
  {
    name: 'empty',
    says: 'has no data, and no 0, where nothing was counted',
    run: async (store) => {
      assert.deepEqual(
        (await store.counts(1)).map(({ kind }) => kind),
        ['no-data', 'no-data'],
      );
      assert.deepEqual(
        (await store.check(1)).map(({ code }) => code),
        ['metric-not-found'],
      );
    },
  },
  {
    name: 'late',
    says: 'tells neither a bucket that is too young nor one that has not arrived, and both when they are there',
    run: async (store) => {
      await store.add([...hits(store, STABLE, 0, 10), ...hits(store, STABLE, 2, 30)]);
      assert.equal(totals(store, (await store.counts(2))[0]), '0/0 10/0');
      await store.add(hits(store, STABLE, 1, 16, 4));
      assert.equal(totals(store, (await store.counts(3))[0]), '0/0 10/0 30/4 60/4');
    },
  },
  {
    name: 'corrected',
    says: 'counts what is added to an earlier bucket once, with the next one',
    run: async (store) => {
      await store.add(hits(store, STABLE, 0, 100));
      assert.equal(totals(store, (await store.counts(1))[0]), '0/0 100/0');
      await store.add([...hits(store, STABLE, 0, 0, 3), ...hits(store, STABLE, 1, 10), ...hits(store, STABLE, 2, 10)]);
      await store.counts(2);
      assert.equal(totals(store, (await store.counts(3))[0]), '0/0 100/0 113/3 123/3');
    },
  },
  troubled(
    'partial',
    'takes nothing of an answer that is not whole',
    /partial response|timed out|is not from the Graphite/,
  ),
  troubled(
    'refused',
    'says that the credentials were refused, without them',
    /rejected the credentials \(403\): not valid: \(\*{3}\)/,
  ),
  troubled('invalid', 'gives the words of the store about a query', /rejected the query \(400\): unexpected token/),
  troubled('broken', 'takes a page for no answer', /is not from the|did not finish/),
  {
    name: 'limited',
    says: 'stays away for as long as the store asks',
    trouble: 'limited',
    run: async (store) => {
      const later = Math.ceil(RETRY_AFTER_MS / store.bucketMs);
      for (const buckets of [1, 2, later])
        assert.match(messageOf((await store.counts(buckets))[0]), /rate limiting requests \(429\)/);
      assert.equal(store.requests(), store.planned);
      await store.counts(1 + later);
      assert.equal(store.requests(), 2 * store.planned);
    },
  },
];
