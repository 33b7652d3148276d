import { describe, expect, test } from 'vitest';
import { createAppPodScraper, createRouterPodScraper } from '../../../../src/providers/scrape/index.ts';
import { naming } from '../findings.ts';
import { counted, latency, measured, NOW, type Page, podNamed, podWorld, requestsTotal, signal } from '../pods.ts';

const SPEC = { kind: 'port', port: '9102', path: '/metrics' } as const;

const worldOf = (pages: Readonly<Record<string, Page>>) => {
  const world = podWorld(Object.keys(pages).map((name) => podNamed(name)));
  for (const [name, page] of Object.entries(pages)) world.pages.set(name, page);
  return world;
};

const checkOf = (pages: Readonly<Record<string, Page>>, queries = [counted()]) =>
  createAppPodScraper({ ...worldOf(pages), spec: SPEC }).check(queries, signal);

describe('a check', () => {
  test('of pods that have what is asked for finds nothing, and that they may be read each second', async () => {
    expect(await checkOf({ 's-1': requestsTotal(1, 0) })).toEqual({
      findings: [],
      notices: [],
      scrapeIntervalMs: 1_000,
      paceMs: 1_000,
    });
  });

  test('of more than ten pods says how long a turn takes', async () => {
    const pages = Object.fromEntries(Array.from({ length: 21 }, (_, index) => [`s-${index}`, requestsTotal(1)]));

    expect(await checkOf(pages)).toMatchObject({ findings: [], scrapeIntervalMs: 3_000 });
  });

  const EXAMPLE = '{code="200", namespace="shop", pod="s-1", container="app"}';

  test.each<[string, string, string[], string[]]>([
    ['no such metric', 'http_request_total{pod=~"s-.*"}', ['"http_request_total"'], ['"http_requests_total"']],
    ['missing labels', 'http_requests_total{job="shop", status="200"}', ['job, status', EXAMPLE], ['job', 'instance']],
    ['other values', 'http_requests_total{code="204"}', ['{code="204"}', EXAMPLE], []],
    ['a name that is open', '{__name__=~"x.*"}', ['{__name__=~"x.*"}'], []],
  ])('tells %s', async (_name, requests, data, advice) => {
    const { findings } = await checkOf({ 's-1': requestsTotal(1) }, [counted({ requests })]);

    const found = { rule: 'query-no-data', severity: 'error', code: 'metric-not-found', where: 'metric "errors"' };
    expect(findings).toEqual([{ ...found, message: naming('`requests`', ...data), advice: naming(...advice) }]);
  });

  test('of pods that show nothing at all advises to look at port and path', async () => {
    const { findings } = await checkOf({ 's-1': '' });

    expect(findings).toMatchObject([{ advice: naming('port', 'path') }]);
  });

  test('of a histogram looks for its series', async () => {
    const source = createAppPodScraper({ ...worldOf({ 's-1': requestsTotal(1) }), spec: SPEC });

    expect((await source.check([latency()], signal)).findings).toMatchObject([
      { rule: 'query-no-data', message: naming('`histogram`'), where: 'metric "slow"' },
    ]);
  });

  test('of a selector that is wrong, and of an expression, says why', async () => {
    const source = createAppPodScraper({ ...worldOf({ 's-1': requestsTotal(1) }), spec: SPEC });
    const { findings } = await source.check([counted({ failures: 'rate(r[1m])' }), measured], signal);

    expect(findings).toMatchObject([
      { rule: 'query-rejected', where: 'metric "errors"' },
      { rule: 'query-needs-prometheus', where: 'metric "p99"' },
    ]);
  });

  test('of pods that refuse is one error, however many queries there are', async () => {
    const pages = { 's-1': { kind: 'unreachable', message: 'connection refused' } } as const;
    const { findings, scrapeIntervalMs } = await checkOf(pages, [counted(), counted({ metric: 'more' })]);

    expect(scrapeIntervalMs).toBeNull();
    expect(findings).toEqual([
      {
        severity: 'error',
        code: 'metrics-unreachable',
        message: naming('s-1: connection refused'),
        rule: 'scrape-unreachable',
        where: 'scrape',
        advice: naming('port', 'path'),
      },
    ]);
  });

  test('that may not use the pod proxy names verb and resource', async () => {
    const { findings } = await checkOf({ 's-1': { kind: 'forbidden', message: 'User "ci" cannot get "pods/proxy"' } });

    expect(findings).toEqual([
      {
        severity: 'error',
        code: 'forbidden',
        message: naming('s-1', 'User "ci" cannot get "pods/proxy"'),
        where: 'scrape',
        advice: naming('`get` on `pods/proxy`'),
        rule: 'scrape-forbidden',
      },
    ]);
  });

  test('that may not list pods names verb and resource', async () => {
    const world = worldOf({ 's-1': requestsTotal(1) });
    world.cluster.interfere(() => ({ kind: 'forbidden', message: 'pods: no' }));

    expect((await createAppPodScraper({ ...world, spec: SPEC }).check([counted()], signal)).findings).toMatchObject([
      { rule: 'scrape-forbidden', message: naming('pods: no'), advice: naming('`list` on `pods`') },
    ]);
  });

  test('of pods that do not say where their metrics are is an error that says what was looked for', async () => {
    const source = createAppPodScraper({ ...worldOf({ 's-1': requestsTotal(1) }), spec: { kind: 'auto' } });

    expect((await source.check([counted()], signal)).findings).toMatchObject([
      { severity: 'error', code: 'metrics-unreachable', message: expect.stringContaining('prometheus.io/port') },
    ]);
  });

  test('warns of pods that do not answer while others do', async () => {
    const { findings } = await checkOf({ 's-1': requestsTotal(1), 's-2': { status: 404, body: '' } });

    expect(findings).toMatchObject([{ rule: 'scrape-partial', message: naming('1 of 2', 's-2', '404') }]);
  });

  test('warns of pods that send so much that they are read in turn', async () => {
    const page = `${requestsTotal(1)}${'# a long comment\n'.repeat(30_000)}`;
    const { findings } = await checkOf({ 's-1': page, 's-2': page, 's-3': page, 's-4': page });

    expect(findings).toMatchObject([{ rule: 'scrape-large-response', message: naming('498 KiB', '2', '4') }]);
  });

  test('does not quote what a pod sent that is no exposition', async () => {
    const { findings } = await checkOf({ 's-1': 'secret: hunter2' });

    expect(findings).toMatchObject([{ rule: 'scrape-unreachable', message: naming('s-1') }]);
    expect(JSON.stringify(findings)).not.toContain('hunter2');
  });
});

describe("the router's pods", () => {
  const ROUTER = { namespace: 'ingress', service: 'nginx', port: '10254', path: '/metrics' } as const;
  const service = (selector: object | undefined) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'nginx', namespace: 'ingress' },
    spec: { selector },
  });
  const series = (name: string, count: number): string =>
    `nginx_ingress_controller_requests{namespace="shop",service="${name}",status="200"} ${count}\n`;
  const requestsOf = (name: string): string =>
    `nginx_ingress_controller_requests{exported_namespace="shop", service="${name}"}`;
  const worldWith = (selector: object | undefined) => {
    const pod = podNamed('nginx-1', { namespace: 'ingress', app: 'nginx' });
    const other = podNamed('other-1', { namespace: 'ingress', app: 'other' });
    const world = podWorld([service(selector) as never, pod, other]);
    world.pages.set('nginx-1', `${series('checkout', 10)}${series('checkout-canary', 3)}`);
    return world;
  };

  test('are those behind its Service, read once for both arms, which the selectors tell apart', async () => {
    const world = worldWith({ app: 'nginx' });
    const source = createRouterPodScraper({ ...world, spec: ROUTER });
    const queries = [
      counted({ requests: requestsOf('checkout') }),
      counted({ requests: requestsOf('checkout-canary'), arm: 'canary' }),
    ];

    const samples = await source.sample(queries, NOW, NOW, signal);

    expect(samples).toMatchObject([
      { arm: 'stable', requests: [{ pod: 'nginx-1', points: [[NOW, 10]] }] },
      { arm: 'canary', requests: [{ pod: 'nginx-1', points: [[NOW, 3]] }] },
    ]);
    expect(world.asked.filter((one) => one.startsWith('proxy'))).toEqual(['proxy http:nginx-1:10254/metrics']);
  });

  test('begin with zero for a version that had no request when they were read before', async () => {
    const world = worldWith({ app: 'nginx' });
    world.pages.set('nginx-1', series('checkout', 10));
    const source = createRouterPodScraper({ ...world, spec: ROUTER });
    const canary = counted({ requests: requestsOf('checkout-canary'), arm: 'canary' });
    const before = await source.sample([canary], NOW, NOW, signal);
    world.at(NOW + 1_000);
    world.pages.set('nginx-1', `${series('checkout', 10)}${series('checkout-canary', 3)}`);

    const after = await source.sample([canary], NOW, NOW, signal);

    expect(before).toMatchObject([{ kind: 'no-data' }]);
    const points = [
      [NOW, 0],
      [NOW + 1_000, 3],
    ];
    expect(after).toMatchObject([{ requests: [{ points }] }]);
  });

  test.each<[string, object | undefined]>([
    ['no selector', undefined],
    ['an empty selector', {}],
  ])('of a Service with %s cannot be found', async (_name, selector) => {
    const { findings } = await createRouterPodScraper({ ...worldWith(selector), spec: ROUTER }).check(
      [counted()],
      signal,
    );

    expect(findings).toMatchObject([
      { rule: 'scrape-unreachable', message: naming('ingress/nginx', 'selector'), where: 'scrape-router' },
    ]);
  });

  test('of a Service that does not exist cannot be found', async () => {
    const source = createRouterPodScraper({ ...worldWith({ app: 'nginx' }), spec: { ...ROUTER, service: 'ngnix' } });

    expect((await source.check([counted()], signal)).findings).toMatchObject([
      { code: 'metrics-unreachable', message: expect.stringContaining('"ngnix" not found') },
    ]);
  });
});
