import { describe, expect, test } from 'vitest';
import { METRICS_VENDORS } from '../../../../src/providers/vendors/index.ts';
import {
  type Behind,
  CANARY,
  type Opened,
  openStore,
  STABLE,
  standIn,
} from '../../../conformance/count-store-subject.ts';
import type { Reply } from '../../../sandbox/stores/index.ts';
import { usageOf } from '../../../sandbox/stores/usages.ts';

type Body = Record<string, unknown>;
type Change = (body: Body) => unknown;

/** Each version has three requests in the first bucket, of which one failed. */
const opened = async (
  name: string,
  changes: Partial<Behind> = {},
  change = (reply: Reply) => reply,
): Promise<Opened> => {
  const mock = standIn(name);
  await mock.add(
    [STABLE, CANARY].flatMap((pod) => [200, 200, 500].map((code) => ({ at: mock.origin, pod, code, latencyMs: 5 }))),
  );
  return openStore({ ...mock, answer: async (call) => change(await mock.answer(call)), ...changes });
};

const changed = (name: string, change: Change): Promise<Opened> =>
  opened(name, {}, (reply) => ({ ...reply, body: JSON.stringify(change(JSON.parse(reply.body))) }));

const plus =
  (fields: Body): Change =>
  (body) => ({ ...body, ...fields });

const inEach =
  (list: string, fields: Body): Change =>
  (body) => ({ ...body, [list]: (body[list] as Body[]).map((one) => ({ ...one, ...fields })) });

const outcomeOf = async (store: Opened): Promise<readonly string[]> =>
  (await store.counts(1)).map((sample) => {
    if (sample.kind === 'error') return sample.code;
    return sample.kind === 'counters' ? `${sample.failures[0]?.points.at(-1)?.[1]} failed` : sample.kind;
  });

const withFailures = (name: string, failures: string): Partial<Behind> => ({
  inputs: { metrics: JSON.stringify([{ name: 'errors', requests: usageOf(name).requests, failures }]) },
});

const [UNREACHABLE, INVALID] = ['metrics-unreachable', 'metric-invalid'];
const SHARDS = { total: 2, successful: 2, skipped: 0, failed: 0 };

describe('a response with status 200', () => {
  test.each<readonly [string, string, Change, string]>([
    ['opensearch', 'an unassigned shard', plus({ _shards: { ...SHARDS, successful: 1 } }), UNREACHABLE],
    ['opensearch', 'a failed shard', plus({ _shards: { ...SHARDS, successful: 1, failed: 1 } }), UNREACHABLE],
    ['opensearch', 'a timeout', plus({ timed_out: true }), UNREACHABLE],
    ['elasticsearch', 'a skipped cluster', plus({ _clusters: { total: 2, successful: 1, skipped: 1 } }), UNREACHABLE],
    [
      'elasticsearch',
      'a partial cluster',
      plus({ _clusters: { total: 2, successful: 1, skipped: 0, partial: 1 } }),
      UNREACHABLE,
    ],
    ['google', 'an unreachable region', plus({ unreachable: ['europe-west1'] }), UNREACHABLE],
    ['google', 'an execution error', plus({ executionErrors: [{ code: 14 }] }), UNREACHABLE],
    ['google', 'only an error', () => ({ error: { message: 'upstream' } }), UNREACHABLE],
    ['cloudwatch', 'a message on a result', inEach('MetricDataResults', { Messages: [{ Value: 'cut' }] }), UNREACHABLE],
    [
      'cloudwatch',
      'a missing result',
      (body) => ({ MetricDataResults: (body['MetricDataResults'] as Body[]).toSpliced(1, 1) }),
      UNREACHABLE,
    ],
    ['datadog', 'an error beside `ok`', plus({ error: 'Query timed out' }), INVALID],
    [
      'dynatrace',
      'an unknown warning on an empty result',
      inEach('result', { data: [], warnings: ['Access is restricted'] }),
      UNREACHABLE,
    ],
    ['dynatrace', 'too many series', inEach('result', { dimensionCountRatio: 1 }), UNREACHABLE],
    ['dynatrace', 'a coarser resolution', plus({ resolution: '5m' }), INVALID],
    [
      'dynatrace',
      'slots five minutes apart',
      inEach('result', { data: [{ timestamps: [0, 300_000], values: [1, 900] }] }),
      INVALID,
    ],
    [
      'newrelic',
      'wider buckets',
      (body) => JSON.parse(JSON.stringify(body), (key, value) => (key === 'endTimeSeconds' ? value + 240 : value)),
      INVALID,
    ],
    [
      'loki',
      'a warning after the harmless one',
      plus({ warnings: ['Query was executed using the new experimental query engine.', 'maximum of series'] }),
      UNREACHABLE,
    ],
    ['splunk', 'a preview', plus({ preview: true }), UNREACHABLE],
  ])('of %s with %s is an error for both versions', async (name, _what, change, code) => {
    expect(await outcomeOf(await changed(name, change))).toEqual([code, code]);
  });

  test.each<readonly [string, string, Change]>([
    ['opensearch', 'a shard outside the time range', plus({ _shards: { ...SHARDS, skipped: 1 } })],
    ['elasticsearch', 'all clusters', plus({ _clusters: { total: 2, successful: 2, skipped: 0 } })],
    ['dynatrace', 'a deprecation', inEach('result', { warnings: ['This metric key is deprecated'] })],
    [
      'loki',
      'the notice of the new engine',
      plus({ warnings: ['Query was executed using the new experimental query engine and dataobj storage.'] }),
    ],
  ])('of %s with %s is used', async (name, _what, change) => {
    expect(await outcomeOf(await changed(name, change))).toEqual(['1 failed', '1 failed']);
  });

  test.each([
    [{ errorClass: 'FORBIDDEN' }, UNREACHABLE, 'rejected the credentials'],
    [{ error_code: 'BAD_API_KEY' }, UNREACHABLE, 'rejected the credentials'],
    [{ errorClass: 'TOO_MANY_REQUESTS' }, UNREACHABLE, 'rate limiting requests'],
    [{ errorClass: 'BAD_USER_INPUT' }, INVALID, 'rejected the query'],
    [{ errorClass: 'NEW' }, UNREACHABLE, 'partial response'],
  ])('of New Relic with the error %j is %s: %s', async (extensions, code, words) => {
    const store = await changed('newrelic', plus({ errors: [{ message: 'No.', extensions }] }));

    expect(await store.check(1)).toMatchObject([{ code, message: expect.stringContaining(words) }]);
  });
});

test.each(METRICS_VENDORS)('status 206 of $name is an error', async ({ name }) => {
  const store = await opened(name, {}, (reply) => ({ ...reply, status: 206 }));

  expect(await outcomeOf(store)).toEqual([UNREACHABLE, UNREACHABLE]);
});

describe('Dynatrace', () => {
  const { failures } = usageOf('dynatrace');

  test.each([
    ['a misspelt dimension', failures.replace('status', 'staus'), INVALID, 'staus'],
    ['an unknown metric', failures.replace('requests', 'failures'), 'metric-not-found', 'shop.failures.count'],
  ])('stops the release for %s in `failures`, and names it', async (_what, text, code, name) => {
    const store = await opened('dynatrace', withFailures('dynatrace', text));

    expect(await store.check(1)).toMatchObject([
      { severity: 'error', code, where: 'metric "errors"', message: expect.stringContaining(name) },
    ]);
    expect(await outcomeOf(store)).toEqual([code, code]);
  });

  test('at a wrong address is unreachable', async () => {
    const store = await opened('dynatrace', { url: 'http://127.0.0.1:9/wrong' });

    expect(await store.check(1)).toMatchObject([{ code: UNREACHABLE, where: 'store' }]);
  });
});

test('Loki without a tenant names the header', async () => {
  const store = await opened('loki', { inputs: { 'store-headers': '' } });

  expect(await store.check(1)).toMatchObject([
    { code: UNREACHABLE, message: expect.stringContaining('X-Scope-OrgID') },
  ]);
});

test.each([
  ['azure', 'OTEL_RESOURCE_ATTRIBUTES'],
  ['newrelic', 'k8s.pod.name'],
  ['splunk', 'k8s.pod.name'],
])('where %s finds nothing, the advice names %s', async (name, words) => {
  expect(await openStore(standIn(name)).check(1)).toMatchObject([
    { code: 'metric-not-found', advice: expect.stringContaining(words) },
  ]);
});

test('a sampled row of Azure Monitor counts `ItemCount` times', async () => {
  const store = openStore(standIn('azure'));
  await store.add([{ at: store.origin, pod: STABLE, code: 500, latencyMs: 5, itemCount: 20 }]);

  expect((await outcomeOf(store))[0]).toBe('20 failed');
});
