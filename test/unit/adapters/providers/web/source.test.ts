import { describe, expect, onTestFinished, test } from 'vitest';
import { createEndpointMetricsProvider } from '../../../../../src/adapters/providers/web/provider.ts';
import { POD } from '../../../../../src/base/kube/objects.ts';
import { createListRef } from '../../../../../src/base/kube/refs.ts';
import {
  bindEndpointQueryPlaceholders,
  bindUrlPlaceholders,
} from '../../../../../src/base/model/endpoint-placeholders.ts';
import type { BoundQuery } from '../../../../../src/base/model/sample.ts';
import { parseJsonPath, readNumbersAtJsonPath } from '../../../../../src/base/util/json-path.ts';
import { POLL_TO } from '../../../../conformance/metric-source-subject.ts';
import { startEndpointServer, WEB_ENDPOINT_SECRET } from './served.ts';

const { signal } = new AbortController();
const COMMON_QUERY_FIELDS = {
  metric: 'a',
  version: 'stable',
  replicaLabels: [],
  podList: createListRef(POD, 'shop'),
} as const;
const buildWebCounterQuery = (url = '/stats'): BoundQuery => ({
  ...COMMON_QUERY_FIELDS,
  kind: 'counted',
  requests: '$.all',
  failures: '$.failed',
  metricEndpoint: { kind: 'web', url },
});

/** Starts an endpoint that sends these responses in rotation. A number is sent as the HTTP status. */
const startRotatingEndpoint = async (...responses: readonly (object | number)[]) => {
  const server = await startEndpointServer((response) => {
    const next = responses[(server.requests.length - 1) % responses.length];
    response.writeHead(typeof next === 'number' ? next : 200).end(JSON.stringify(next));
  });
  onTestFinished(server.close);
  const source = createEndpointMetricsProvider(server.options);
  return {
    ...server,
    sample: (queries: readonly BoundQuery[], at = POLL_TO) => source.sample(queries, 0, at, signal),
    check: (query: BoundQuery) => source.check([query], signal),
  };
};

const JSON_DOCUMENT = {
  a: { 'b.c': 1, größe: '2.5' },
  list: [
    { id: 'x', n: 3 },
    { id: 7, n: 4 },
  ],
  ok: false,
  none: null,
  blank: '',
  state: 'UP',
};

test.each<[string, readonly number[] | null]>([
  ["$.a['b.c']", [1]],
  ['$.a.{{deployment}}', [1]],
  ['$.a["{{deployment}}"]', [1]],
  ['a.größe', [2.5]],
  ['{.list[0].n}', [3]],
  ['.list[-1].n', [4]],
  ["{$.list[?(@.id=='x')].n}", [3]],
  ['$.list[?@.id == 7].n', [4]],
  ['$.ok', [0]],
  ['$.state == "UP"', [1]],
  ['$.state == DOWN', [0]],
  ['$.gone == "UP"', []],
  ['$.constructor', []],
  ['$.list.length', []],
  ['$.none', [Number.NaN]],
  ['$.blank', [Number.NaN]],
  ['$', [Number.NaN]],
  ['$..n', null],
  ['$.list[*].n', null],
  ['$.a / $.b', null],
])('the JSON path %s reads %o', (text, numbers) => {
  const path = parseJsonPath(bindEndpointQueryPlaceholders({ kind: 'web' }, text, { deployment: 'b.c' }));

  expect(path.ok ? readNumbersAtJsonPath(JSON_DOCUMENT, path.value) : null).toEqual(numbers);
});

test('binds `{{pods}}` in a URL as one encoded parameter that matches whole names', () => {
  expect([...new URLSearchParams(bindUrlPlaceholders('p={{pods}}', { pods: 'a-.+|b&c' }))]).toEqual([
    ['p', '^(a-.+|b&c)$'],
  ]);
});

describe('web endpoint metrics', () => {
  test('requests the endpoint once per poll, and returns its raw counters even if they decrease', async () => {
    const { sample, requests } = await startRotatingEndpoint({ all: 90, failed: 2 }, { all: 5, failed: 0 });
    const bothVersions = [buildWebCounterQuery(), { ...buildWebCounterQuery(), version: 'canary' } as const];
    await sample(bothVersions, 1);

    expect((await sample(bothVersions, 2))[0]).toMatchObject({
      requests: [
        {
          pod: null,
          points: [
            [1, 90],
            [2, 5],
          ],
        },
      ],
      failures: [
        {
          points: [
            [1, 2],
            [2, 0],
          ],
        },
      ],
    });
    expect(requests).toHaveLength(2);
  });

  test.each([undefined, null, -1, 0.02])(
    'returns no data and fails the pre-flight check if the failure count is %s',
    async (failed) => {
      const { sample, check } = await startRotatingEndpoint({ all: 9, failed });

      expect(await sample([buildWebCounterQuery()])).toMatchObject([{ kind: 'no-data' }]);
      expect((await check(buildWebCounterQuery())).findings).toMatchObject([
        { severity: 'error', code: 'metric-not-found' },
      ]);
    },
  );

  test("starts both versions' counters at the same poll, even if stable was polled earlier", async () => {
    const { sample } = await startRotatingEndpoint({ all: 9, failed: 0 });
    await sample([buildWebCounterQuery()], 1);
    const onlySecondPoll = { requests: [{ points: [[2, 9]] }] };

    expect(await sample([buildWebCounterQuery(), { ...buildWebCounterQuery(), version: 'canary' }], 2)).toMatchObject([
      onlySecondPoll,
      onlySecondPoll,
    ]);
  });

  test('suggests a similar key if a JSON path finds nothing', async () => {
    const { check } = await startRotatingEndpoint({ all: 9, faild: 0 });

    expect((await check(buildWebCounterQuery())).findings).toMatchObject([
      { advice: expect.stringContaining('`faild`') },
    ]);
  });

  test('rejects an endpoint whose counter decreases, as when several pods respond in turn', async () => {
    const { check } = await startRotatingEndpoint({ all: 10, failed: 0 }, { all: 12, failed: 0 });

    expect((await check(buildWebCounterQuery())).findings).toMatchObject([{ rule: 'counter-decreases' }]);
  });

  test('sends the headers only to URLs under `web`, and blocks path traversal', async () => {
    const { sample, origin, requests } = await startRotatingEndpoint({});
    for (const url of [
      '/a',
      `${origin}/ours-not`,
      'service://a/b:80/c?d',
      '/../a',
      '/%2E%2e/a',
      '/.\t./a',
      'service://a/b:80/../../c',
    ])
      await sample([buildWebCounterQuery(url)]);

    expect(requests.map(({ line, headers }) => [line, headers['x-key']])).toEqual([
      ['GET /ours/a', WEB_ENDPOINT_SECRET],
      ['GET /ours-not', undefined],
      ['GET /api/v1/namespaces/a/services/b:80/proxy/c?d', undefined],
    ]);
  });
});

describe('Kubernetes external metrics', () => {
  const query: BoundQuery = {
    ...COMMON_QUERY_FIELDS,
    kind: 'measured',
    query: 'a|b',
    metricEndpoint: { kind: 'external', labels: 'app=c' },
  };
  const startWithMetricAge = (ms: number) =>
    startRotatingEndpoint({ items: [{ value: '9m', timestamp: new Date(POLL_TO - ms) }] });

  test('reads an external metric by namespace, name and labels, and uses its age as the scrape interval', async () => {
    const { sample, check, requests } = await startWithMetricAge(90_000);

    expect(await sample([query])).toMatchObject([{ value: 0.009, at: POLL_TO - 90_000 }]);
    expect(requests[0]?.line).toContain(
      '/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/a%7Cb?labelSelector=app%3Dc',
    );
    expect(await check(query)).toMatchObject({ findings: [], scrapeIntervalMs: 90_000 });
  });

  test('reports an external metric older than five minutes as stale', async () => {
    expect(await (await startWithMetricAge(301_000)).sample([query])).toMatchObject([
      { kind: 'no-data', why: 'stale' },
    ]);
  });

  test('returns an error if the external metrics response is not a JSON object', async () => {
    expect(await (await startRotatingEndpoint(200)).sample([query])).toMatchObject([
      { code: 'metrics-unreachable', message: expect.stringContaining('not a JSON object') },
    ]);
  });

  test('rejects an external metric that is not served, and suggests `kubectl get --raw`', async () => {
    const { findings } = await (await startRotatingEndpoint(404)).check(query);

    expect(findings).toMatchObject([
      { code: 'metric-not-found', advice: expect.stringContaining('kubectl get --raw') },
    ]);
  });
});
