import { describe, expect, test } from 'vitest';
import { METRICS_VENDORS } from '../../../../../src/adapters/providers/vendors/index.ts';
import {
  CANARY_POD_NAME,
  createMockVendorBackend,
  createVendorUnderTest,
  STABLE_POD_NAME,
  type VendorBackend,
  type VendorUnderTest,
} from '../../../../conformance/count-store-subject.ts';
import type { ProviderResponse } from '../../../../sandbox/stores/index.ts';
import { getProviderExample } from '../../../../sandbox/stores/usages.ts';

type JsonBody = Record<string, unknown>;
type BodyTransform = (body: JsonBody) => unknown;

/** Creates a vendor mock in which each version has three requests in the first bucket, one of them failed. */
const createVendorWithTraffic = async (
  name: string,
  changes: Partial<VendorBackend> = {},
  change = (reply: ProviderResponse) => reply,
): Promise<VendorUnderTest> => {
  const mock = createMockVendorBackend(name);
  await mock.add(
    [STABLE_POD_NAME, CANARY_POD_NAME].flatMap((pod) =>
      [200, 200, 500].map((code) => ({ at: mock.origin, pod, code, latencyMs: 5 })),
    ),
  );
  return createVendorUnderTest({ ...mock, answer: async (call) => change(await mock.answer(call)), ...changes });
};

const createVendorWithModifiedBody = (name: string, change: BodyTransform): Promise<VendorUnderTest> =>
  createVendorWithTraffic(name, {}, (reply) => ({ ...reply, body: JSON.stringify(change(JSON.parse(reply.body))) }));

const addBodyFields =
  (fields: JsonBody): BodyTransform =>
  (body) => ({ ...body, ...fields });

const addFieldsToEachItem =
  (list: string, fields: JsonBody): BodyTransform =>
  (body) => ({ ...body, [list]: (body[list] as JsonBody[]).map((item) => ({ ...item, ...fields })) });

const pollOutcomes = async (vendor: VendorUnderTest): Promise<readonly string[]> =>
  (await vendor.counts(1)).map((sample) => {
    if (sample.kind === 'error') return sample.code;
    return sample.kind === 'counters' ? `${sample.failures[0]?.points.at(-1)?.[1]} failed` : sample.kind;
  });

const withFailuresQuery = (name: string, failures: string): Partial<VendorBackend> => ({
  inputs: { metrics: JSON.stringify([{ name: 'errors', requests: getProviderExample(name).requests, failures }]) },
});

const [UNREACHABLE, INVALID] = ['metrics-unreachable', 'metric-invalid'];
const SHARDS = { total: 2, successful: 2, skipped: 0, failed: 0 };

describe('a vendor response with HTTP 200', () => {
  test.each<readonly [string, string, BodyTransform, string]>([
    ['opensearch', 'an unassigned shard', addBodyFields({ _shards: { ...SHARDS, successful: 1 } }), UNREACHABLE],
    ['opensearch', 'a failed shard', addBodyFields({ _shards: { ...SHARDS, successful: 1, failed: 1 } }), UNREACHABLE],
    ['opensearch', 'a timeout', addBodyFields({ timed_out: true }), UNREACHABLE],
    [
      'elasticsearch',
      'a skipped cluster',
      addBodyFields({ _clusters: { total: 2, successful: 1, skipped: 1 } }),
      UNREACHABLE,
    ],
    [
      'elasticsearch',
      'a partial cluster',
      addBodyFields({ _clusters: { total: 2, successful: 1, skipped: 0, partial: 1 } }),
      UNREACHABLE,
    ],
    ['google', 'an unreachable region', addBodyFields({ unreachable: ['europe-west1'] }), UNREACHABLE],
    ['google', 'an execution error', addBodyFields({ executionErrors: [{ code: 14 }] }), UNREACHABLE],
    ['google', 'only an error', () => ({ error: { message: 'upstream' } }), UNREACHABLE],
    [
      'cloudwatch',
      'a message on a result',
      addFieldsToEachItem('MetricDataResults', { Messages: [{ Value: 'cut' }] }),
      UNREACHABLE,
    ],
    [
      'cloudwatch',
      'a missing result',
      (body) => ({ MetricDataResults: (body['MetricDataResults'] as JsonBody[]).toSpliced(1, 1) }),
      UNREACHABLE,
    ],
    ['datadog', 'an error despite `ok`', addBodyFields({ error: 'Query timed out' }), INVALID],
    [
      'dynatrace',
      'an unknown warning on an empty result',
      addFieldsToEachItem('result', { data: [], warnings: ['Access is restricted'] }),
      UNREACHABLE,
    ],
    ['dynatrace', 'too many series', addFieldsToEachItem('result', { dimensionCountRatio: 1 }), UNREACHABLE],
    ['dynatrace', 'a coarser resolution', addBodyFields({ resolution: '5m' }), INVALID],
    [
      'dynatrace',
      'slots five minutes apart',
      addFieldsToEachItem('result', { data: [{ timestamps: [0, 300_000], values: [1, 900] }] }),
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
      addBodyFields({ warnings: ['Query was executed using the new experimental query engine.', 'maximum of series'] }),
      UNREACHABLE,
    ],
    ['splunk', 'a preview', addBodyFields({ preview: true }), UNREACHABLE],
  ])('treats a response from %s with %s as an error for both versions', async (name, _description, change, code) => {
    expect(await pollOutcomes(await createVendorWithModifiedBody(name, change))).toEqual([code, code]);
  });

  test.each<readonly [string, string, BodyTransform]>([
    ['opensearch', 'a shard outside the time range', addBodyFields({ _shards: { ...SHARDS, skipped: 1 } })],
    ['elasticsearch', 'all clusters', addBodyFields({ _clusters: { total: 2, successful: 2, skipped: 0 } })],
    ['dynatrace', 'a deprecation', addFieldsToEachItem('result', { warnings: ['This metric key is deprecated'] })],
    [
      'loki',
      'the notice of the new engine',
      addBodyFields({ warnings: ['Query was executed using the new experimental query engine and dataobj storage.'] }),
    ],
  ])('accepts a response from %s with %s', async (name, _description, change) => {
    expect(await pollOutcomes(await createVendorWithModifiedBody(name, change))).toEqual(['1 failed', '1 failed']);
  });

  test.each([
    [{ errorClass: 'FORBIDDEN' }, UNREACHABLE, 'rejected the credentials'],
    [{ error_code: 'BAD_API_KEY' }, UNREACHABLE, 'rejected the credentials'],
    [{ errorClass: 'TOO_MANY_REQUESTS' }, UNREACHABLE, 'rate limiting requests'],
    [{ errorClass: 'BAD_USER_INPUT' }, INVALID, 'rejected the query'],
    [{ errorClass: 'NEW' }, UNREACHABLE, 'partial response'],
  ])('maps the New Relic error %j to %s: %s', async (extensions, code, expectedText) => {
    const vendor = await createVendorWithModifiedBody(
      'newrelic',
      addBodyFields({ errors: [{ message: 'No.', extensions }] }),
    );

    expect(await vendor.check(1)).toMatchObject([{ code, message: expect.stringContaining(expectedText) }]);
  });
});

test.each(METRICS_VENDORS)('treats HTTP 206 from $name as an error', async ({ name }) => {
  const vendor = await createVendorWithTraffic(name, {}, (reply) => ({ ...reply, status: 206 }));

  expect(await pollOutcomes(vendor)).toEqual([UNREACHABLE, UNREACHABLE]);
});

describe('Dynatrace', () => {
  const { failures } = getProviderExample('dynatrace');

  test.each([
    ['a misspelt dimension', failures.replace('status', 'staus'), INVALID, 'staus'],
    ['an unknown metric', failures.replace('requests', 'failures'), 'metric-not-found', 'shop.failures.count'],
  ])('reports %s in a Dynatrace `failures` query as an error, and names it', async (_description, text, code, name) => {
    const vendor = await createVendorWithTraffic('dynatrace', withFailuresQuery('dynatrace', text));

    expect(await vendor.check(1)).toMatchObject([
      { severity: 'error', code, where: 'metric "errors"', message: expect.stringContaining(name) },
    ]);
    expect(await pollOutcomes(vendor)).toEqual([code, code]);
  });

  test('reports Dynatrace at a wrong path as unreachable', async () => {
    const vendor = await createVendorWithTraffic('dynatrace', { url: 'http://127.0.0.1:9/wrong' });

    expect(await vendor.check(1)).toMatchObject([{ code: UNREACHABLE, where: 'store' }]);
  });
});

test('names the X-Scope-OrgID header if Loki is queried without a tenant', async () => {
  const vendor = await createVendorWithTraffic('loki', { inputs: { 'store-headers': '' } });

  expect(await vendor.check(1)).toMatchObject([
    { code: UNREACHABLE, message: expect.stringContaining('X-Scope-OrgID') },
  ]);
});

test.each([
  ['azure', 'OTEL_RESOURCE_ATTRIBUTES'],
  ['newrelic', 'k8s.pod.name'],
  ['splunk', 'k8s.pod.name'],
])('if %s finds no data, the advice names %s', async (name, expectedText) => {
  expect(await createVendorUnderTest(createMockVendorBackend(name)).check(1)).toMatchObject([
    { code: 'metric-not-found', advice: expect.stringContaining(expectedText) },
  ]);
});

test('counts a sampled Azure Monitor row `ItemCount` times', async () => {
  const vendor = createVendorUnderTest(createMockVendorBackend('azure'));
  await vendor.add([{ at: vendor.origin, pod: STABLE_POD_NAME, code: 500, latencyMs: 5, itemCount: 20 }]);

  expect((await pollOutcomes(vendor))[0]).toBe('20 failed');
});
