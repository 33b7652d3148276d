import { describe, expect, onTestFinished, test } from 'vitest';
import { createListRef, POD } from '../../../../src/kube/objects/objects.ts';
import { bindEndpointQuery, bindUrlPlaceholders } from '../../../../src/model/endpoint-placeholders.ts';
import type { BoundQuery } from '../../../../src/model/sample.ts';
import { createEndpointMetricsProvider } from '../../../../src/providers/web/index.ts';
import { parseJsonPath, readNumbersAtPath } from '../../../../src/util/json-path.ts';
import { TO } from '../../../conformance/metric-source-subject.ts';
import { SECRET, served } from './served.ts';

const { signal } = new AbortController();
const COMMON = { metric: 'a', arm: 'stable', replicaLabels: [], pods: createListRef(POD, 'shop') } as const;
const counted = (url = '/stats'): BoundQuery => ({
  ...COMMON,
  kind: 'counted',
  requests: '$.all',
  failures: '$.failed',
  endpoint: { kind: 'web', url },
});

/** Answers with these in turns; a number is a status. */
const answering = async (...answers: readonly (object | number)[]) => {
  const server = await served((response) => {
    const answer = answers[(server.requests.length - 1) % answers.length];
    response.writeHead(typeof answer === 'number' ? answer : 200).end(JSON.stringify(answer));
  });
  onTestFinished(server.close);
  const source = createEndpointMetricsProvider(server.options);
  return {
    ...server,
    sample: (queries: readonly BoundQuery[], at = TO) => source.sample(queries, 0, at, signal),
    check: (query: BoundQuery) => source.check([query], signal),
  };
};

const CONTENT = {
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
])('the path %s gives %o', (text, numbers) => {
  const path = parseJsonPath(bindEndpointQuery({ kind: 'web' }, text, { deployment: 'b.c' }));

  expect(path.ok ? readNumbersAtPath(CONTENT, path.value) : null).toEqual(numbers);
});

test('the pattern of pods is one parameter, and matches whole names', () => {
  expect([...new URLSearchParams(bindUrlPlaceholders('p={{pods}}', { pods: 'a-.+|b&c' }))]).toEqual([
    ['p', '^(a-.+|b&c)$'],
  ]);
});

describe('a web endpoint', () => {
  test('is asked once a look, and its counters are handed on as they were, also where they fall', async () => {
    const { sample, requests } = await answering({ all: 90, failed: 2 }, { all: 5, failed: 0 });
    const both = [counted(), { ...counted(), arm: 'canary' } as const];
    await sample(both, 1);

    expect((await sample(both, 2))[0]).toMatchObject({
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
    'whose failures are %s has no data, and is refused before the start',
    async (failed) => {
      const { sample, check } = await answering({ all: 9, failed });

      expect(await sample([counted()])).toMatchObject([{ kind: 'no-data' }]);
      expect((await check(counted())).findings).toMatchObject([{ severity: 'error', code: 'metric-not-found' }]);
    },
  );

  test('counts both versions from the same look on, whenever stable was asked before', async () => {
    const { sample } = await answering({ all: 9, failed: 0 });
    await sample([counted()], 1);
    const fresh = { requests: [{ points: [[2, 9]] }] };

    expect(await sample([counted(), { ...counted(), arm: 'canary' }], 2)).toMatchObject([fresh, fresh]);
  });

  test('is told the key that was meant', async () => {
    const { check } = await answering({ all: 9, faild: 0 });

    expect((await check(counted())).findings).toMatchObject([{ advice: expect.stringContaining('`faild`') }]);
  });

  test('behind which pods take turns is refused', async () => {
    const { check } = await answering({ all: 10, failed: 0 }, { all: 12, failed: 0 });

    expect((await check(counted())).findings).toMatchObject([{ rule: 'counter-decreases' }]);
  });

  test('gets the headers below `web` only, and no path leads out of `web` or a Service', async () => {
    const { sample, origin, requests } = await answering({});
    for (const url of [
      '/a',
      `${origin}/ours-not`,
      'service://a/b:80/c?d',
      '/../a',
      '/%2E%2e/a',
      '/.\t./a',
      'service://a/b:80/../../c',
    ])
      await sample([counted(url)]);

    expect(requests.map(({ line, headers }) => [line, headers['x-key']])).toEqual([
      ['GET /ours/a', SECRET],
      ['GET /ours-not', undefined],
      ['GET /api/v1/namespaces/a/services/b:80/proxy/c?d', undefined],
    ]);
  });
});

describe('an external metric', () => {
  const query: BoundQuery = {
    ...COMMON,
    kind: 'measured',
    query: 'a|b',
    endpoint: { kind: 'external', labels: 'app=c' },
  };
  const aged = (ms: number) => answering({ items: [{ value: '9m', timestamp: new Date(TO - ms) }] });

  test('is a quantity, asked for by namespace, name and labels, and is waited for as long as it is late', async () => {
    const { sample, check, requests } = await aged(90_000);

    expect(await sample([query])).toMatchObject([{ value: 0.009, at: TO - 90_000 }]);
    expect(requests[0]?.line).toContain(
      '/apis/external.metrics.k8s.io/v1beta1/namespaces/shop/a%7Cb?labelSelector=app%3Dc',
    );
    expect(await check(query)).toMatchObject({ findings: [], scrapeIntervalMs: 90_000 });
  });

  test('that is older than five minutes is no data', async () => {
    expect(await (await aged(301_000)).sample([query])).toMatchObject([{ kind: 'no-data', why: 'stale' }]);
  });

  test('whose answer is broken is an error', async () => {
    expect(await (await answering(200)).sample([query])).toMatchObject([
      { code: 'metrics-unreachable', message: expect.stringContaining('not a JSON object') },
    ]);
  });

  test('that nobody serves is refused with the command that shows why', async () => {
    const { findings } = await (await answering(404)).check(query);

    expect(findings).toMatchObject([
      { code: 'metric-not-found', advice: expect.stringContaining('kubectl get --raw') },
    ]);
  });
});
