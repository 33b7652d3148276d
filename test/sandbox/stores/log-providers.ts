import { extractNumber, getQueryParameter, type MockProviderApi } from './counting.ts';

export const mockAzureMonitorApi: MockProviderApi = {
  route: /^POST \/v1\/workspaces\/[\w-]{36}\/query$/,
  error: (errorMessage) => ({
    error: {
      code: 'BadArgumentError',
      message: 'The request had some invalid properties',
      innererror: { message: errorMessage },
    },
  }),
  answer: ({ body, count }, isPartial) => {
    const { query, timespan } = JSON.parse(body) as { readonly query: string; readonly timespan: string };
    const [from = 0, to = 0] = timespan.split('/').map(Date.parse);
    const rows = query.split('),\n(').flatMap((text) => {
      const bucketMs = 1000 * extractNumber(text, /bin\(TimeGenerated, (\d+)s\)/);
      return count({
        text,
        from,
        to,
        bucketMs,
        byPod: text.includes('tostring(AppRoleInstance)'),
        isLoose: true,
        isWeighted: text.includes('column_ifexists("ItemCount", 1)') && text.includes('sum(Items_)'),
      }).flatMap(({ pod, points }) =>
        points.map(([at, value]) => [extractNumber(text, /Query_ = (\d+)/), pod ?? '', new Date(at), value]),
      );
    });
    return {
      tables: [{ name: 'PrimaryResult', rows }],
      ...(isPartial && { error: { code: 'PartialError', message: 'There were some errors' } }),
    };
  },
};

export const mockElasticsearchApi: MockProviderApi = {
  route: /^(?:GET|POST) \/logs-\*\/_search$/,
  error: (errorMessage) => ({ error: { root_cause: [{ reason: errorMessage }], reason: 'all shards failed' } }),
  answer: ({ url, body, count }, isPartial) => {
    const source = body || getQueryParameter(url, 'source');
    const time = {
      from: extractNumber(source, /"gte":(\d+)/),
      to: extractNumber(source, /"lt":(\d+)/),
      bucketMs: 1000 * extractNumber(source, /"fixed_interval":"(\d+)s/),
    };
    const aggregations = Object.entries((JSON.parse(source) as { readonly aggs: object }).aggs).map(
      ([name, aggregation]) => {
        const text = JSON.stringify(aggregation);
        const cells = count({ text, ...time, byPod: text.includes('"pods"') }).flatMap(({ pod, points }) =>
          points.map(([at, value]) => ({ pod, at, value })),
        );
        const buckets = [...Map.groupBy(cells, ({ at }) => at)].map(([key, bucketCells]) => ({
          key,
          doc_count: bucketCells.reduce((sum, { value }) => sum + value, 0),
          ...(text.includes('"percentiles"') && {
            doc_count: 1,
            number: { values: { '99.0': bucketCells[0]?.value } },
          }),
          ...(text.includes('"pods"') && {
            pods: {
              sum_other_doc_count: 0,
              buckets: bucketCells.map(({ pod, value }) => ({ key: pod, doc_count: value })),
            },
          }),
        }));
        return [name, { times: { buckets } }];
      },
    );
    return {
      timed_out: false,
      // OpenSearch 2.19.1 reports a partial result in this way while a primary shard is unassigned.
      _shards: { total: 2, successful: isPartial ? 1 : 2, skipped: 0, failed: 0 },
      aggregations: Object.fromEntries(aggregations),
    };
  },
};

export const mockLokiApi: MockProviderApi = {
  route: /^GET \/loki\/api\/v1\/query_range$/,
  error: (errorMessage) => errorMessage,
  // Loki requires a tenant, because `auth_enabled: true` is the default of Grafana's chart 6.55.0. A gateway that
  // checks credentials sets the tenant itself.
  refusal: ({ headers }) => ('x-scope-orgid' in headers || 'authorization' in headers ? null : [401, 'no org id\n']),
  answer: ({ url, count }, isPartial) => {
    const result = getQueryParameter(url, 'query')
      .split(' or ')
      .flatMap((text) => {
        const bucketMs = text.includes(`[${getQueryParameter(url, 'step')}]`)
          ? 1000 * extractNumber(text, /\[(\d+)s\]/)
          : 0;
        const time = {
          from: Date.parse(getQueryParameter(url, 'start')) - bucketMs,
          to: Date.parse(getQueryParameter(url, 'end')),
          bucketMs,
        };
        const [, label = '', name] = /"(\w+)", "(\w+)", "", ""\)$/.exec(text) ?? [];
        return count({ text, ...time, byPod: text.includes('sum by (pod)') }).map(({ pod, points }) => ({
          metric: { [label]: name, pod: pod ?? undefined },
          values: points.map(([at, value]) => [(at + bucketMs) / 1000, `${value}`]),
        }));
      });
    return {
      status: 'success',
      data: { resultType: 'matrix', result },
      ...(isPartial && { warnings: ['maximum of series reached'] }),
    };
  },
};

export const mockSplunkApi: MockProviderApi = {
  route: /^POST \/services\/search\/jobs$/,
  error: (errorMessage) => ({ messages: [{ type: 'FATAL', text: errorMessage }] }),
  answer: ({ body, count }, isPartial) => {
    const form = new URLSearchParams(body);
    const searchText = form.get('search') ?? '';
    const time = {
      from: 1000 * Number(form.get('earliest_time')),
      to: 1000 * Number(form.get('latest_time')),
      bucketMs: 1000 * extractNumber(searchText, /_time\/(\d+)/),
    };
    // The fields are those that Splunk's OpenTelemetry Collector chart at 8876653 writes. A search for other fields
    // finds nothing.
    const searches = searchText.split('] [').filter((text) => /\sk8s\.namespace\.name=.*\sk8s\.pod\.name=/.test(text));
    const results = searches.flatMap((text) =>
      count({ text, ...time, byPod: searchText.endsWith('cr_pod'), isLoose: true }).flatMap(({ pod, points }) =>
        points.map(([at, value]) => ({
          cr_query: `${extractNumber(text, /cr_query=(\d+)/)}`,
          cr_at: `${at / 1000}`,
          cr_pod: pod ?? undefined,
          cr_value: `${value}`,
        })),
      ),
    );
    return {
      preview: false,
      messages: isPartial ? [{ type: 'WARN', text: 'Search results might be incomplete' }] : [],
      results,
    };
  },
};
