import { extractNumber, fillEmptyBuckets, getQueryParameter, type MockProviderApi } from './counting.ts';

export const mockDatadogApi: MockProviderApi = {
  route: /^GET \/api\/v1\/query$/,
  error: (errorMessage) => ({ errors: [errorMessage] }),
  answer: ({ url, count }, isPartial) => {
    const time = {
      from: 1000 * Number(getQueryParameter(url, 'from')),
      to: 1000 * Number(getQueryParameter(url, 'to')) + 1,
    };
    const series = getQueryParameter(url, 'query')
      .split(/(?<=\)),/)
      .flatMap((text, index) => {
        const interval = extractNumber(
          text,
          text.startsWith('sum:') ? /\.as_count\(\)\.rollup\(sum, (\d+)\)$/ : /\.rollup\((\d+)\)$/,
        );
        return count({ text, ...time, bucketMs: interval * 1000, byPod: text.includes(' by {') }).map(
          ({ pod, points }) => ({
            query_index: index,
            interval,
            tag_set: pod === null ? [] : [`pod_name:${pod}`],
            pointlist: points,
          }),
        );
      });
    return {
      status: 'ok',
      res_type: 'time_series',
      series,
      ...(isPartial && { status: 'error', error: 'Query timed out' }),
    };
  },
};

export const mockNewRelicApi: MockProviderApi = {
  route: /^POST \/graphql$/,
  error: (errorMessage) => ({ errors: [{ message: errorMessage }] }),
  answer: ({ body, count }, isPartial) => {
    const { query } = JSON.parse(body) as { readonly query: string };
    const fields = [...query.matchAll(/(\w+): nrql\(query: ("(?:\\.|[^"\\])*")/g)].map(([, alias, quoted = '']) => {
      const text = JSON.parse(quoted) as string;
      const bucketMs = 1000 * extractNumber(text, /TIMESERIES (\d+) seconds/);
      const bucketQuery = {
        text,
        from: extractNumber(text, /SINCE (\d+)/),
        to: extractNumber(text, /UNTIL (\d+)/),
        bucketMs,
        byPod: text.includes('FACET'),
      };
      const column = /SELECT (\w+)\(([\w.]+)/.exec(text)?.slice(1).join('.') ?? '';
      const results = count(bucketQuery).flatMap((line) =>
        fillEmptyBuckets(line, bucketQuery, column.startsWith('count') ? 0 : null).map(([at, value]) => ({
          beginTimeSeconds: at / 1000,
          endTimeSeconds: (at + bucketMs) / 1000,
          [column]: value,
          ...(line.pod !== null && { facet: line.pod, host: line.pod }),
        })),
      );
      return [alias, { results }];
    });
    return {
      data: { actor: { account: Object.fromEntries(fields) } },
      ...(isPartial && { errors: [{ message: 'NRDB query timeout', extensions: { errorClass: 'TIMEOUT' } }] }),
    };
  },
};

const METRIC_KEYS = ['shop.requests.count', 'shop.duration'];
const DIMENSION_KEYS = ['k8s.namespace.name', 'k8s.workload.name', 'k8s.pod.name', 'status'];

const parseMetricSelectors = (url: URL): readonly string[] =>
  getQueryParameter(url, 'metricSelector').split(/,(?=shop\.)/);

/**
 * Follows Dynatrace's "Metrics API - GET metric data points". An unknown metric gets 404, and an unknown dimension gets
 * 200 with a warning.
 */
export const mockDynatraceApi: MockProviderApi = {
  route: /^GET \/api\/v2\/metrics\/query$/,
  refusal: ({ url }) => {
    const key = parseMetricSelectors(url)
      .map((text) => text.replace(/:.*/s, ''))
      .find((metricKey) => !METRIC_KEYS.includes(metricKey));
    return key === undefined ? null : [404, { error: { code: 404, message: `Metric ${key} not found` } }];
  },
  error: (errorMessage) => ({ error: { code: 400, message: errorMessage } }),
  answer: ({ url, count }, isPartial) => {
    const bucketMs = 60_000 * extractNumber(getQueryParameter(url, 'resolution'), /^(\d+)m$/);
    const result = parseMetricSelectors(url).map((text) => {
      const unknown = [...text.matchAll(/(?:eq|splitBy)\("([^"]*)"/g)].find(
        ([, key = '']) => !DIMENSION_KEYS.includes(key),
      );
      if (unknown !== undefined)
        return {
          metricId: text,
          data: [],
          warnings: [`The dimension key \`${unknown[1]}\` has been referenced, but the metric has no such key.`],
        };
      const bucketQuery = {
        text,
        from: Number(getQueryParameter(url, 'from')),
        to: Number(getQueryParameter(url, 'to')),
        bucketMs,
        byPod: !text.includes('splitBy()'),
      };
      const data = count(bucketQuery).map((line) => ({
        dimensionMap: line.pod === null ? {} : { 'k8s.pod.name': line.pod },
        timestamps: fillEmptyBuckets(line, bucketQuery, null).map(([at]) => at + bucketMs),
        values: fillEmptyBuckets(line, bucketQuery, null).map(([, value]) => value),
      }));
      return { metricId: text, data, ...(isPartial && { warnings: ['The limit of tuples was reached'] }) };
    });
    return { nextPageKey: null, resolution: getQueryParameter(url, 'resolution'), result };
  },
};

export const mockGoogleMonitoringApi: MockProviderApi = {
  route: /^GET \/v3\/projects\/acme-shop\/timeSeries$/,
  error: (errorMessage) => ({ error: { code: 400, message: errorMessage } }),
  answer: ({ url, count }, isPartial) => {
    const bucketMs = 1000 * extractNumber(getQueryParameter(url, 'aggregation.alignmentPeriod'), /^(\d+)s$/);
    const time = {
      from: Date.parse(getQueryParameter(url, 'interval.startTime')),
      to: Date.parse(getQueryParameter(url, 'interval.endTime')),
    };
    const isCount = getQueryParameter(url, 'aggregation.crossSeriesReducer') === 'REDUCE_SUM';
    const lines = count({
      text: getQueryParameter(url, 'filter'),
      ...time,
      bucketMs,
      byPod: url.searchParams.has('aggregation.groupByFields'),
    });
    const timeSeries = lines.map(({ pod, points }) => ({
      resource: { type: 'k8s_container', labels: pod === null ? {} : { pod_name: pod } },
      points: points.toReversed().map(([at, value]) => ({
        interval: { startTime: new Date(at), endTime: new Date(at + bucketMs) },
        value: isCount ? { int64Value: `${value}` } : { doubleValue: value },
      })),
    }));
    return {
      ...(lines.length > 0 && { timeSeries }),
      ...(isPartial && { unreachable: ['europe-west1'] }),
    };
  },
};

export const mockGraphiteApi: MockProviderApi = {
  route: /^GET \/render$/,
  error: (errorMessage) => errorMessage,
  answer: ({ url, count }, isPartial) => {
    const time = {
      from: 1000 * (Number(getQueryParameter(url, 'from')) + 1),
      to: 1000 * (Number(getQueryParameter(url, 'until')) + 1),
    };
    const series = url.searchParams.getAll('target').flatMap((text) => {
      const bucketQuery = {
        text,
        ...time,
        bucketMs: 1000 * (extractNumber(text, /'(\d+)s'/) || 10),
        byPod: text.includes('aliasByTags'),
      };
      return count(bucketQuery).map((line) => ({
        target: `${/'([^']*)'\)$/.exec(text)?.[1]}${line.pod ?? ''}`,
        datapoints: fillEmptyBuckets(line, bucketQuery, null).map(([at, value]) => [value, at / 1000]),
      }));
    });
    // Graphite cannot report a partial result, so the mock truncates the response instead.
    return isPartial ? JSON.stringify(series).slice(0, -1) : series;
  },
};

export const mockInfluxDbApi: MockProviderApi = {
  route: /^GET \/query$/,
  error: (errorMessage) => ({ error: errorMessage }),
  answer: ({ url, count }, isPartial) => ({
    results: getQueryParameter(url, 'q')
      .split(';')
      .map((text, index) => {
        const time = {
          from: extractNumber(text, /time >= (\d+)ms/),
          to: extractNumber(text, /time < (\d+)ms/),
          bucketMs: 1000 * extractNumber(text, /time\((\d+)s\)/),
        };
        const series = count({ text, ...time, byPod: text.includes(', "pod"'), isLoose: true }).map(
          ({ pod, points }) => ({
            name: 'http',
            ...(pod !== null && { tags: { pod } }),
            columns: ['time', 'sum'],
            values: points,
            ...(isPartial && { partial: true }),
          }),
        );
        return { statement_id: index, ...(series.length > 0 && { series }) };
      }),
  }),
};

const formatServerSentEvent = (type: string, data: object): string =>
  `event: ${type}\n${JSON.stringify(data, null, 1).replace(/^/gm, 'data: ')}\n\n`;

export const mockSignalFlowApi: MockProviderApi = {
  route: /^POST \/v2\/signalflow\/execute$/,
  error: (errorMessage) => ({ message: errorMessage }),
  answer: ({ url, body, count }, isPartial) => {
    const time = {
      from: Number(getQueryParameter(url, 'start')),
      to: Number(getQueryParameter(url, 'stop')),
      bucketMs: Number(getQueryParameter(url, 'resolution')),
    };
    const events = body.split('\n').flatMap((text) =>
      count({ text, ...time, byPod: text.includes('by=[') }).flatMap(({ pod, points }) => {
        const label = /publish\('(\w+)'\)/.exec(text)?.[1];
        const tsId = `${label}${pod}`;
        return [
          formatServerSentEvent('metadata', {
            tsId,
            properties: { sf_streamLabel: label, 'k8s.pod.name': pod ?? undefined },
          }),
          ...points.map(([at, value]) =>
            formatServerSentEvent('data', { logicalTimestampMs: at + time.bucketMs, data: [{ tsId, value }] }),
          ),
        ];
      }),
    );
    const formatControlMessage = (name: string): string =>
      formatServerSentEvent('control-message', { event: name, timestampMs: time.to });
    return [
      formatControlMessage('STREAM_START'),
      ...events,
      formatControlMessage(isPartial ? 'CHANNEL_ABORT' : 'END_OF_CHANNEL'),
    ].join('');
  },
};
