import { describe, expect, test } from 'vitest';
import type { BoundQuery } from '../../../../src/model/sample.ts';
import type { MetricsProvider } from '../../../../src/ports/metrics-provider.ts';
import { createAppPodScraper } from '../../../../src/providers/scrape/index.ts';
import { naming } from '../../providers/findings.ts';
import { counted, measured, podNamed, podWorld, signal } from '../../providers/pods.ts';
import { samplesOf, storeWith } from '../../providers/stores.ts';

const POD = 'namespace="shop",pod="s-1",container="app"';
const series = (name: string, labels: string, value = 100): string => `${name}{${labels}} ${value}\n`;

/** What a store has of one pod: with the labels of the target. */
const store = (page: string, past = ''): MetricsProvider => storeWith(samplesOf(page, past)).source;
const inStore = (page: string): MetricsProvider => store(page.replaceAll('{', `{${POD},`));
const onPods = (page: string): MetricsProvider => {
  const world = podWorld([podNamed('s-1')]);
  world.pages.set('s-1', page);
  return createAppPodScraper({ ...world, spec: { kind: 'port', port: '9102', path: '/metrics' } });
};

const REQUESTS = `${series('http_requests_total', 'code="200"')}${series('http_requests_total', 'code="404"', 3)}`;
const failing = (failures: string): BoundQuery => counted({ failures });
const of = (matcher: string): BoundQuery => failing(`http_requests_total{pod=~"s-.*", ${matcher}}`);

const NO_LABEL = 'error selector-unknown-label unseen-series:';
const NO_VALUE = 'error selector-unknown-value unseen-series:';
const warned = (kind: string): string => `warning selector-unknown-${kind} -:`;
const NOTICE = 'notice selector-unknown-value:';

const told = async (source: MetricsProvider, query: BoundQuery) => {
  const { findings, notices = [] } = await source.check([query], signal);
  const lines = findings.map(
    (one) => `${one.severity} ${one.rule} ${one.allow ?? '-'}: ${one.message} → ${one.advice}`,
  );
  return [...lines, ...notices.map(({ rule, message }) => `notice ${rule}: ${message}`)];
};

describe.each([
  ['a store', inStore],
  ['the pods themselves', onPods],
])('failures that %s has no series of', (_, sourceOf) => {
  test('are refused where no series has the label, with those that there are', async () => {
    expect(await told(sourceOf(REQUESTS), of('status_code=~"5.."'))).toEqual([
      naming(NO_LABEL, '`failures`', 'http_requests_total', 'status_code', 'code (200, 404)'),
    ]);
  });

  test.each([
    ['code="5xx"', '`code=~"5.."`'],
    ['code=~"4xx|5xx"', '`code=~"4..|5.."`'],
    ['code="5"', ''],
  ])('are refused where %s asks a label of statuses for what is none', async (matcher, advice) => {
    expect(await told(sourceOf(REQUESTS), of(matcher))).toEqual([
      naming(NO_VALUE, 'http_requests_total', '200, 404', `\`${matcher}\``, '→', advice),
    ]);
  });

  test('are refused where a status is asked for and the label has classes, or words', async () => {
    const classes = series('http_requests_total', 'code="2xx"');
    const words = series('http_requests_total', 'code="success"');

    expect(await told(sourceOf(classes), of('code=~"500|503"'))).toEqual([naming(NO_VALUE, '→', '`code=~"5xx"`')]);
    expect(await told(sourceOf(words), of('code=~"5.."'))).toEqual([naming(NO_VALUE)]);
    expect(await told(sourceOf(classes), of('code=~"5.."'))).toEqual([naming(NOTICE)]);
  });

  test('are no trouble where they would come: a plan says so', async () => {
    expect(await told(sourceOf(REQUESTS), of('code=~"5.."'))).toEqual([
      naming(NOTICE, 'http_requests_total', '`code=~"5.."`', '200, 404'),
    ]);
  });

  test.each([
    ['grpc_code=~"Internal|Unavailable"', 'grpc_code="OK"'],
    ['grpc_status=~"13|14"', 'grpc_status="0"'],
    ['outcome="SERVER_ERROR"', 'outcome="SUCCESS"'],
    ['code=~"5.."', 'code="0"} 1\nhttp_requests_total{code="200"'],
  ])('are no trouble where %s belongs to the same list as %s', async (matcher, labels) => {
    expect(await told(sourceOf(series('http_requests_total', labels)), of(matcher))).toEqual([naming(NOTICE)]);
  });

  test.each([
    ['code="connection_refused"', 'code="200"'],
    ['code=~"[A-Z].+Exception"', 'code="200"'],
    ['code="timeout"', 'code="2xx"'],
    ['code="INTERNAL"', 'code="OK"} 9\nhttp_requests_total{code="NotFound"'],
    ['code=~"5.."', 'code="0"'],
    ['code=~"5.."', 'code="served"'],
  ])('are only warned of where %s may come beside %s, in words of the app', async (matcher, labels) => {
    expect(await told(sourceOf(series('http_requests_total', labels)), of(matcher))).toEqual([naming(warned('value'))]);
  });

  test('are only warned of where a convention gives the label to failures alone', async () => {
    const name = 'http_server_request_duration_seconds_count';
    const page = series(name, 'http_response_status_code="200"');
    const query = counted({ requests: `${name}{pod=~"s-.*"}`, failures: `${name}{pod=~"s-.*", error_type!=""}` });

    expect(await told(sourceOf(page), query)).toEqual([naming(warned('label'), 'error_type', '→ null')]);
  });

  test.each(['error!=""', 'error=~".+"'])(
    'are only warned of where %s asks for the label alone, which nothing that went well can have',
    async (matcher) => {
      expect(await told(sourceOf(REQUESTS), of(matcher))).toEqual([naming(warned('label'), 'error', '→ null')]);
    },
  );

  test('are warned of where it is not known whether they can come', async () => {
    const page = series('http_requests_total', 'result="good"');

    expect(await told(sourceOf(page), of('result="bda"'))).toEqual([naming(warned('value'), '`result="bda"`', 'good')]);
    expect(await told(sourceOf(REQUESTS), failing('http_errors_total{pod=~"s-.*"}'))).toEqual([
      naming(warned('metric'), 'http_errors_total'),
    ]);
  });

  test('are warned of with the name that there is, where only `_total` differs', async () => {
    const page = `${REQUESTS}${series('http_errors_total', 'pod="other"')}`;

    expect(await told(sourceOf(page), failing('http_errors{pod=~"s-.*"}'))).toEqual([
      naming(warned('metric'), '→', 'http_errors_total'),
    ]);
  });

  test('are shown bounded, and end no code', async () => {
    const many = Array.from({ length: 12 }, (_unused, index) => `l${index}="${'`x'.repeat(500)}"`).join(',');
    const [line = ''] = await told(sourceOf(series('http_requests_total', many)), of('status_code=~"5.."'));

    expect(line).toEqual(naming(NO_LABEL, 'status_code'));
    expect(line.length).toBeLessThan(1_000);
    expect(line.match(/`/g)?.length).toBe(2);
  });
});

describe('failures in a store', () => {
  const ofPod = (pod: string, labels: string): string => `namespace="shop",pod="${pod}",${labels}`;
  const page = series('http_requests_total', ofPod('s-1', 'code="200"'));

  test('are no trouble where other pods have such series', async () => {
    const others = series('http_requests_total', ofPod('other', 'code="200",error="timeout"'));

    expect(await told(store(page + others), of('error!=""'))).toEqual([]);
  });

  test.each([
    ['fails now', ['200', '500'], []],
    ['failed in the last day', ['200'], ['500']],
    ['never failed', ['200'], []],
  ])('are refused where only another app has the label, which %s', async (_, now, before) => {
    const own = series('http_requests_total', ofPod('s-1', 'status="200"'));
    const ofOther = (codes: readonly string[]): string =>
      codes.map((code) => series('http_requests_total', ofPod('other', `code="${code}"`))).join('');
    const [others, past] = [ofOther(now), ofOther(before)];

    expect(await told(store(own + others, past), of('code=~"5.."'))).toEqual([
      naming(NO_LABEL, 'http_requests_total', 'code', 'status (200)'),
    ]);
  });

  test('are refused where only another app writes statuses in such a way', async () => {
    const others = series('http_requests_total', ofPod('other', 'code="5xx"'));

    expect(await told(store(page + others), of('code="5xx"'))).toEqual([
      naming(NO_VALUE, '200', '`code="5xx"`', '→', '`code=~"5.."`'),
    ]);
    expect(await told(store(page + others.replace('5xx', 'E42')), of('code="E42"'))).toEqual([]);
  });

  test('are no trouble where there were some in the last day', async () => {
    const past = series('http_requests_total', ofPod('s-0', 'code="500",error="timeout"'));

    expect(await told(store(page, past), of('error!=""'))).toEqual([]);
    expect(await told(store(page, past), of('code=~"5.."'))).toEqual([]);
    expect(await told(store(page, series('errors_total', 'pod="s-0"')), failing('errors_total{pod=~"s-.*"}'))).toEqual(
      [],
    );
  });

  test('are warned of where all series had the label until not long ago', async () => {
    const past = ['200', '500'].map((code) => series('http_requests_total', ofPod('s-0', `status_code="${code}"`)));

    expect(await told(store(page, past.join('')), of('status_code=~"5.."'))).toEqual([
      naming(warned('label'), 'status_code', 'code (200)'),
    ]);
  });

  test('of a counter that other pods have, by another label for pods, are no trouble', async () => {
    const errors = series('errors_total', 'kubernetes_pod="other"');

    expect(await told(store(page + errors), failing('errors_total{kubernetes_pod=~"s-.*"}'))).toEqual([]);
  });

  test.each([
    ['reason="db"', 'type="db"'],
    ['code="E42"', 'code="500"'],
  ])('by a counter of their own are only warned of: %s where another app has %s', async (matcher, labels) => {
    const query = failing(`errors_total{pod=~"s-.*", ${matcher}}`);

    expect(await told(store(page + series('errors_total', ofPod('other', labels))), query)).toEqual([
      naming('warning selector-unknown-', 'errors_total'),
    ]);
    expect(await told(store(page + series('errors_total', ofPod('s-1', labels))), query)).toEqual([
      naming('error selector-unknown-', 'unseen-series'),
    ]);
  });

  test('that ask for a bound which the histogram does not have are refused', async () => {
    const buckets = series('slow_bucket', ofPod('s-1', 'le="0.5"')) + series('slow_bucket', ofPod('s-1', 'le="+Inf"'));

    expect(await told(store(page + buckets), failing('slow_bucket{pod=~"s-.*", le="0.50"}'))).toEqual([
      naming(NO_VALUE, 'slow_bucket', '0.5, "+Inf"'),
    ]);
  });

  test('are only warned of while the past is not known', async () => {
    const { source } = storeWith(samplesOf(page), (query) =>
      query.includes('last_over_time') ? Promise.resolve({ kind: 'unreachable', message: 'too slow' }) : null,
    );

    expect(await told(source, of('status_code=~"5.."'))).toEqual([naming(warned('label'), 'status_code')]);
  });

  test.each(['count(', 'last_over_time'])('are not refused where %s is more than the store answers', async (part) => {
    const tooMany = { status: 'error', errorType: 'execution', error: 'the query would load too many samples' };
    const { source } = storeWith(samplesOf(page), (query) =>
      query.includes(part)
        ? Promise.resolve({ kind: 'answer', status: 422, body: JSON.stringify(tooMany), retryAfterMs: null })
        : null,
    );

    expect((await told(source, of('status_code=~"5.."'))).filter((line) => line.startsWith('error'))).toEqual([]);
  });

  test('are looked for by counts and a few examples, never by all series', async () => {
    const { source, asked } = storeWith(samplesOf(page));

    await source.check([of('status_code=~"5.."')], signal);

    const more = asked.filter((query) => !query.endsWith('[5m]'));
    expect(more.length).toBeGreaterThan(0);
    expect(more.length).toBeLessThan(10);
    expect(more.filter((query) => !/^(count\(|topk\(\d+, )/.test(query))).toEqual([]);
  });

  test('that are there cost no question more', async () => {
    const { source, asked } = storeWith(samplesOf(page + series('http_requests_total', ofPod('s-1', 'code="500"'))));

    expect(await told(source, of('code=~"5.."'))).toEqual([]);
    expect(asked).toHaveLength(2);
  });
});

describe('a query that has a value although a selector of it finds nothing', () => {
  const page = series('r', 'pod="s-1",code="200"');
  const findingsOf = (query: string) => told(store(page), { ...measured, query } as BoundQuery);

  test.each([
    'sum(r{pod="s-1", status=~"5.."}) / sum(r{pod="s-1"}) or vector(0)',
    '(sum(r{status=~"5.."}) or vector(0)) / sum(r)',
    'sum(r{status=~"5.."}) or vector(0)',
    'sum(r{status=~"5.."}) or sum(r{state=~"5.."}) or vector(0)',
    '(sum(r{status=~"5.."}) or 0 * sum(r)) / sum(r)',
    '(sum(r{status=~"5.."}) or (sum(r) * 0)) / sum(r)',
  ])('is refused where nothing has the label: %s', async (query) => {
    expect((await findingsOf(query))[0]).toEqual(naming(NO_LABEL, '`r{…}`'));
  });

  test.each([
    'sum(r{pod="s-1", code=~"5.."}) or vector(0)',
    'sum(r{status=~"2.."}) or sum(r{code=~"2.."})',
    'sum(r{status=~"5.."}) or sum(r{code=~"5.."}) or vector(0)',
    'sum(r unless on (pod) r{draining="true"})',
    'absent(r{status="stuck"})',
    'sum(r{pod="s-2"}) or vector(0)',
  ])('is no trouble where it is made for that: %s', async (query) => {
    expect((await findingsOf(query)).filter((line) => !line.startsWith('notice'))).toEqual([]);
  });

  test('is no trouble where only other apps have the metric, with labels of their own', async () => {
    const errors = series('errors_total', 'pod="other",type="db"');
    const query = 'sum(errors_total{pod="s-1", reason="db"}) or vector(0)';

    expect(await told(store(page + errors), { ...measured, query } as BoundQuery)).toEqual([]);
  });

  test.each([
    ['none is active', ''],
    ['others are', series('ALERTS', 'alertname="Watchdog",alertstate="firing"')],
  ])('is no trouble where it counts alerts and %s', async (_, alerts) => {
    const query = 'count(ALERTS{alertname="Slow", alertstate="firing", deployment="checkout"}) or vector(0)';

    expect(await told(store(page + alerts), { ...measured, query } as BoundQuery)).toEqual([]);
  });

  test('is warned of where the metric is not there', async () => {
    expect(await findingsOf('sum(errors) / sum(r) or vector(0)')).toEqual([naming(warned('metric'), '`errors{…}`')]);
  });
});

describe('a query of failures that stable has had', () => {
  const page = (failed: number) =>
    series('r', 'pod="s-1",code="200"', 90) + series('r', 'pod="s-1",code="500"', failed);
  const findingsOf = (query: string, failed = 3) => told(store(page(failed)), { ...measured, query } as BoundQuery);
  const buckets = series('t_bucket', 'pod="s-1",le="500"', 90) + series('t_bucket', 'pod="s-1",le="+Inf"');

  test('is warned of where a version that never fails would give no value', async () => {
    expect(await findingsOf('sum(r{code=~"5.."}) >= 0')).toEqual([
      naming('warning query-failures-only', '`r{…}`', 'or vector(0)'),
    ]);
  });

  test.each([
    ['none of them can be told from no data', 'sum(r{code=~"5.."}) / sum(r)', 3],
    ['it is filled in', '(sum(r{code=~"5.."}) or vector(0)) / sum(r)', 3],
    ['its series are there before the first failure', 'sum(r{code=~"5.."}) / sum(r)', 0],
    ['it asks for what went well', 'sum(r{code!~"5.."}) / sum(r)', 3],
  ])('is no trouble where %s', async (_, query, failed) => {
    expect(await findingsOf(query, failed)).toEqual([]);
  });

  test('is not seen in a bucket that is called like a status', async () => {
    const query = 'sum(t_bucket{le="500"}) / sum(t_bucket{le="+Inf"})';

    expect(await told(store(buckets), { ...measured, query } as BoundQuery)).toEqual([]);
  });
});
