const P = 'pod=~"{{pods}}"';
const ALL = `sum(rate(r{${P}}[5m]))`;
const errors = (matchers: string): string => `(sum(rate(r{${P}, ${matchers}}[5m])) or vector(0)) / ${ALL}`;

type Limits = Readonly<Record<string, number>>;

/** Gates that Prometheus accepts and that mean what they say. */
export const VALID_QUERIES: readonly (readonly [query: string, limits: Limits])[] = [
  // Label values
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
  ].map((matchers): readonly [string, Limits] => [errors(matchers), { max: 0.01 }]),
  // Ranges
  [`sum(rate(r{${P}}[1m])) - sum(rate(r{${P}}[30m]))`, { min: -5 }],
  [`sum(rate(r{${P}}[1m])) / sum(rate(r{${P}}[30m]))`, { min: 0.5 }],
  [ALL, { min: 1 }],
  [`sum(rate(r{${P}}[1m30s])) * 60`, { min: 1, max: 1000 }],
  [`sum(increase(r{${P}}[{{window}}]))`, { min: 10 }],
  [`max_over_time(sum(rate(r{${P}}[1m]))[10m:30s])`, { min: 1 }],
  [`sum(r{${P}}) - sum(r{${P}} offset 2m)`, { min: 1 }],
  [`sum(rate(r{${P}}[5m] @ end()))`, { min: 1 }],
  [`max(predict_linear(free_bytes{${P}}[10m], 3600))`, { min: 0 }],
  // Arithmetic
  [`100.0 * sum(rate(r{${P}, outcome="SUCCESS"}[5m])) / ${ALL}`, { min: 99 }],
  [`1e2 * (1 - ${errors('code=~"5.."')})`, { min: 99 }],
  [`100 - 100 * ${errors('code=~"5.."')}`, { min: 99.9 }],
  [`${errors('code=~"5.."')} * 1000`, { max: 5 }],
  [`${errors('code=~"5.."')} / (1 - 0.999)`, { max: 14.4 }],
  [`${errors('code=~"5.."')} > bool 0.05`, { max: 0 }],
  [`sum(rate(r{${P}, code="500"}[5m])) / clamp_min(${ALL}, 1e-9)`, { max: 0.01 }],
  [`100 * sum(rate(r{${P}, cache="hit"}[5m])) / ${ALL}`, { min: 0.5 }],
  [`sum(rate(r{${P}, cache_status="2"}[5m])) / ${ALL}`, { max: 0.2 }],
  [`sum(increase(panics_total{${P}}[5m])) >= 0`, { max: 0 }],
  [`-min(balance{${P}})`, { max: 0 }],
  [`max(queue{${P}}) % 10 + 2 ^ 3`, { max: 100 }],
  [`time() - max(last_success_timestamp_seconds{${P}})`, { max: 600 }],
  // Histograms
  [`histogram_quantile(0.99, sum by (le) (rate(d_seconds_bucket{${P}}[5m])))`, { max: 0.5 }],
  [`histogram_quantile(.99, SUM(rate(d_seconds_bucket{${P}}[5m])) BY (le)) * 1e3`, { max: 500 }],
  [`histogram_quantile(0.9, sum without (pod, code) (rate(d_seconds_bucket{${P}}[5m])))`, { max: 0.5 }],
  [`histogram_quantile(0.9, sum(rate(d_seconds{${P}}[5m])))`, { max: 0.5 }],
  [`histogram_fraction(0, 0.2, sum(rate(d_seconds{${P}}[5m])))`, { min: 0.9 }],
  [`sum(rate(d_seconds_bucket{${P}, le="0.5"}[5m])) / sum(rate(d_seconds_count{${P}}[5m]))`, { min: 0.95 }],
  // Joins, names and comments
  [`max(usage{${P}} / on (pod) group_left (node) limits{${P}})`, { max: 0.9 }],
  [`count(up{${P}} == 0 unless on (pod) starting{${P}}) or vector(0)`, { max: 0 }],
  [`max(label_replace(queue{${P}}, "name", "$1", "pod", "(.*)-.*"))`, { max: 10 }],
  [`max({__name__=~"queue_(a|b)", ${P}})`, { max: 10 }],
  [`max(job:queue:max5m{deployment="{{deployment}}"})`, { max: 10 }],
  [`# {{pods}} isn't $pod or {{ .Name }}, and "\\d" is [5m] * 100\nmax(queue{${P}})`, { max: 10 }],
];

/** Syntax of Prometheus 3: https://prometheus.io/docs/guides/utf8/#querying */
export const VALID_SINCE_3: readonly (readonly [query: string, limits: Limits])[] = [
  [`max({"queue.length", ${P}, "k8s.namespace.name"="{{namespace}}"})`, { max: 10 }],
  [`histogram_quantile(0.9, sum by ("le") (rate(d_seconds_bucket{${P}}[300])))`, { max: 0.5 }],
];
