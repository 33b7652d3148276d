const POD_MATCHER = 'pod=~"{{pods}}"';
const TOTAL_RATE = `sum(rate(r{${POD_MATCHER}}[5m]))`;
const buildErrorRateQuery = (matchers: string): string =>
  `(sum(rate(r{${POD_MATCHER}, ${matchers}}[5m])) or vector(0)) / ${TOTAL_RATE}`;

type Thresholds = Readonly<Record<string, number>>;

/**
 * Queries with thresholds that Prometheus accepts and that contain no mistake, so the parser must not change or flag
 * them.
 */
export const VALID_QUERIES: readonly (readonly [query: string, limits: Thresholds])[] = [
  // Queries with unusual label values.
  ...[
    'route="/products/$id"',
    'route="/v1/$batch", code="500"',
    'route=~"/products/[$]id"',
    String.raw`route=~"/products/\\$id"`,
    'route=~"^/cart$|^/pay$"',
    'handler="com.acme.Cart$Checkout"',
    'route="/orders/{id}"',
    'path="/a[5m]/b * 100"',
    'title="it’s “fine”;"',
    String.raw`code=~${'`'}5\d\d${'`'}`,
    String.raw`message=~${'`'}.*"\d+".*${'`'}`,
    "code=~'5..'",
    'version="1.2.3"',
    'anchor="#top"',
    'grpc_status=~"2|4|12|13|14|15"',
    'grpc_status="2"',
    'rpc_grpc_status_code!="0"',
    'grpc_code=~"Unknown|Internal"',
    'code!~"2..|3.."',
    'code!~"[234].."',
    'status_class="5"',
  ].map((matchers): readonly [string, Thresholds] => [buildErrorRateQuery(matchers), { max: 0.01 }]),
  // Queries with ranges, subqueries and offsets.
  [`sum(rate(r{${POD_MATCHER}}[1m])) - sum(rate(r{${POD_MATCHER}}[30m]))`, { min: -5 }],
  [`sum(rate(r{${POD_MATCHER}}[1m])) / sum(rate(r{${POD_MATCHER}}[30m]))`, { min: 0.5 }],
  [TOTAL_RATE, { min: 1 }],
  [`sum(rate(r{${POD_MATCHER}}[1m30s])) * 60`, { min: 1, max: 1000 }],
  [`sum(increase(r{${POD_MATCHER}}[{{window}}]))`, { min: 10 }],
  [`max_over_time(sum(rate(r{${POD_MATCHER}}[1m]))[10m:30s])`, { min: 1 }],
  [`sum(r{${POD_MATCHER}}) - sum(r{${POD_MATCHER}} offset 2m)`, { min: 1 }],
  [`sum(rate(r{${POD_MATCHER}}[5m] @ end()))`, { min: 1 }],
  [`max(predict_linear(free_bytes{${POD_MATCHER}}[10m], 3600))`, { min: 0 }],
  // Queries with arithmetic.
  [`100.0 * sum(rate(r{${POD_MATCHER}, outcome="SUCCESS"}[5m])) / ${TOTAL_RATE}`, { min: 99 }],
  [`1e2 * (1 - ${buildErrorRateQuery('code=~"5.."')})`, { min: 99 }],
  [`100 - 100 * ${buildErrorRateQuery('code=~"5.."')}`, { min: 99.9 }],
  [`${buildErrorRateQuery('code=~"5.."')} * 1000`, { max: 5 }],
  [`${buildErrorRateQuery('code=~"5.."')} / (1 - 0.999)`, { max: 14.4 }],
  [`${buildErrorRateQuery('code=~"5.."')} > bool 0.05`, { max: 0 }],
  [`sum(rate(r{${POD_MATCHER}, code="500"}[5m])) / clamp_min(${TOTAL_RATE}, 1e-9)`, { max: 0.01 }],
  [`100 * sum(rate(r{${POD_MATCHER}, cache="hit"}[5m])) / ${TOTAL_RATE}`, { min: 0.5 }],
  [`sum(rate(r{${POD_MATCHER}, cache_status="2"}[5m])) / ${TOTAL_RATE}`, { max: 0.2 }],
  [`sum(increase(panics_total{${POD_MATCHER}}[5m])) >= 0`, { max: 0 }],
  [`-min(balance{${POD_MATCHER}})`, { max: 0 }],
  [`max(queue{${POD_MATCHER}}) % 10 + 2 ^ 3`, { max: 100 }],
  [`time() - max(last_success_timestamp_seconds{${POD_MATCHER}})`, { max: 600 }],
  // Queries on histograms.
  [`histogram_quantile(0.99, sum by (le) (rate(d_seconds_bucket{${POD_MATCHER}}[5m])))`, { max: 0.5 }],
  [`histogram_quantile(.99, SUM(rate(d_seconds_bucket{${POD_MATCHER}}[5m])) BY (le)) * 1e3`, { max: 500 }],
  [`histogram_quantile(0.9, sum without (pod, code) (rate(d_seconds_bucket{${POD_MATCHER}}[5m])))`, { max: 0.5 }],
  [`histogram_quantile(0.9, sum(rate(d_seconds{${POD_MATCHER}}[5m])))`, { max: 0.5 }],
  [`histogram_fraction(0, 0.2, sum(rate(d_seconds{${POD_MATCHER}}[5m])))`, { min: 0.9 }],
  [
    `sum(rate(d_seconds_bucket{${POD_MATCHER}, le="0.5"}[5m])) / sum(rate(d_seconds_count{${POD_MATCHER}}[5m]))`,
    { min: 0.95 },
  ],
  // Queries with joins, unusual metric names and comments.
  [`max(usage{${POD_MATCHER}} / on (pod) group_left (node) limits{${POD_MATCHER}})`, { max: 0.9 }],
  [`count(up{${POD_MATCHER}} == 0 unless on (pod) starting{${POD_MATCHER}}) or vector(0)`, { max: 0 }],
  [`max(label_replace(queue{${POD_MATCHER}}, "name", "$1", "pod", "(.*)-.*"))`, { max: 10 }],
  [`max({__name__=~"queue_(a|b)", ${POD_MATCHER}})`, { max: 10 }],
  [`max(job:queue:max5m{deployment="{{deployment}}"})`, { max: 10 }],
  [`# {{pods}} isn't $pod or {{ .Name }}, and "\\d" is [5m] * 100\nmax(queue{${POD_MATCHER}})`, { max: 10 }],
];

/** Queries whose syntax needs Prometheus 3: https://prometheus.io/docs/guides/utf8/#querying */
export const VALID_PROMETHEUS_3_QUERIES: readonly (readonly [query: string, limits: Thresholds])[] = [
  [`max({"queue.length", ${POD_MATCHER}, "k8s.namespace.name"="{{namespace}}"})`, { max: 10 }],
  [`histogram_quantile(0.9, sum by ("le") (rate(d_seconds_bucket{${POD_MATCHER}}[300])))`, { max: 0.5 }],
];
