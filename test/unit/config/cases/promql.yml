# Tests the syntax of queries, and valid queries that cannot detect a bad version. The results are in promql.golden.txt.

syntax errors in each style of YAML scalar:
  file: |
    metrics:
      - name: plain
        query: rate(up{pod=~"{{pods}}"}[5x])
        max: 1
      - name: quoted
        query: "sum(up{pod=~'{{pods}}'}"
        max: 1
      - name: block
        query: |
          sum(
            rate(up{pod=~"{{pods}}"}[{{window}}])
          ) / / 2
        max: 1
      - name: folded
        query: >
          sum(up)
          by by (x)
        max: 1
      - name: unknown function
        query: rte(up{pod=~"{{pods}}"}[5m])
        max: 1
      - name: nothing
        query: ""
        max: 1

syntax error in the metrics input:
  inputs:
    metrics: "- name: a\n  query: sum(up{pod=~\"{{pods}}\"}))\n  max: 1\n"

syntax error after YAML escapes:
  file: |
    metrics:
      - name: escaped
        query: "sum(up{pod=~\"{{pods}}\"}) +"
        min: 1

unquoted query in a flow map:
  file: |
    metrics:
      - { name: queue, query: max(queue{pod=~"{{pods}}"}), max: 1 }

common syntax errors that get a hint:
  file: |
    metrics:
      - { name: number, max: 1, query: 'sum(r{pod=~"{{pods}}", code>=400})' }
      - { name: operator, max: 1, query: 'sum(r{pod=~"{{pods}}", code=="500"})' }
      - { name: bare, max: 1, query: 'sum(r{pod=~"{{pods}}", code=500})' }
      - { name: comma, max: 1, query: 'sum(r{pod=~"{{pods}}" code="500"})' }
      - { name: words, max: 1, query: 'sum(rate(r{pod=~"{{pods}}"}[5min]))' }
      - { name: order, max: 1, query: 'sum(rate(r[5m]{pod=~"{{pods}}"}))' }
      - { name: by, max: 1, query: 'rate(r{pod=~"{{pods}}"}[5m]) by (job)' }
      - { name: time, max: 1, query: 'sum(rate(r{pod=~"{{pods}}"}[$interval]))' }
      - { name: filter, max: 1, query: 'sum(r{pod=~"{{pods}}", $filter})' }
      - { name: jsonnet, max: 1, query: 'sum(r{%(selector)s})' }
      - { name: go, max: 1, query: 'sum(rate(r{namespace="{{ .Release.Namespace }}"}[{{ .Interval }}]))' }
      - { name: within quotes, max: 1, query: 'sum(r{pod=~"{{pods}}", path="%s, a>1"}))' }

unknown and misplaced placeholders:
  file: |
    metrics:
      - name: unknown
        query: up{pod=~"{{pod}}", x="{{banana}}"}
        max: 1
      - name: unbalanced
        query: up{pod=~"{{pods"}
        max: 1
      - name: unquoted
        query: up{pod=~{{pods}}}
        max: 1
      - name: equal
        query: up{pod="{{pods}}"}
        max: 1
      - name: window in quotes
        query: up{pod=~"{{pods}}", w="{{window}}"}
        max: 1
      - name: name
        query: sum({{service}})
        max: 1

wrong result types:
  file: |
    metrics:
      - name: function
        requests: rate(a{pod=~"{{pods}}"}[5m])
        failures: a{pod=~"{{pods}}"}[5m]
      - name: offset
        requests: a{pod=~"{{pods}}"} offset 5m
        failures: (a{pod=~"{{pods}}"})
      - name: range
        query: a{pod=~"{{pods}}"}[{{window}}]
        max: 1
      - name: text
        query: '"hello"'
        max: 1
      - name: same for both
        query: sum(up{namespace="{{namespace}}"})
        max: 1

rates instead of counters:
  file: |
    metrics:
      - name: a rate
        requests: sum(rate(a{pod=~"{{pods}}"}[1m]))
        failures: rate(a{pod=~"{{pods}}"}[1m]) + rate(b{pod=~"{{pods}}"}[1m])

queries in the forms of dashboards and Flagger:
  file: |
    metrics:
      - { name: dashboard, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[$__rate_interval]))' }
      - { name: flagger, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[{{ interval }}]))' }
      - { name: as a text, max: 1, query: 'max(x{pod="{{pods}}", job!="{{pods}}"})' }
      - { name: bare, max: 1, query: 'max(x{pod=~{{pods}}})' }
      - name: rates
        requests: sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
        failures: sum by (pod) (increase(http_requests_total{pod=~"{{pods}}", code=~"5.."}[$__range])) or vector(0)
      - name: buckets
        histogram: sum by (le) (rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}]))
        bound: 500ms

queries copied from dashboard JSON and web pages:
  file: |
    metrics:
      - name: of a file of a dashboard
        query: |
          "max(queue{pod=~\"{{pods}}\", path=~\"a\\\\.b\"})\n",
        max: 1
      - name: of a page
        query: max(queue{pod=~“{{pods}}”});
        max: 1
      - name: left as it is
        query: max(queue{pod=~"{{pods}}", title="“a”", pod!~"{{deployment}}-canary-.*"})
        max: 1

escapes that PromQL rejects:
  file: |
    metrics:
      - name: errors
        requests: http_requests_total{pod=~"{{pods}}", path=~"/api\/v1\..*"}
        failures: http_requests_total{pod=~"{{pods}}", code=~'5\d\d', path!="a\"b\\c\n"}

MetricsQL, and variables of Grafana and Flagger:
  file: |
    metrics:
      - { name: default, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[1m])) default 0' }
      - { name: template, max: 1, query: 'WITH (f = {pod=~"{{pods}}"}) sum(rate(x{f}[1m]))' }
      - { name: function, max: 1, query: 'increase_pure(x{pod=~"{{pods}}"}[1m])' }
      - { name: matchers, max: 1, query: 'sum(x{pod=~"{{pods}}", a="1" or pod=~"{{pods}}", b="2"})' }
      - { name: grafana, max: 1, query: 'sum(rate(x{pod=~"{{pods}}"}[$__rate_interval]))' }
      - { name: flagger, max: 1, query: 'sum(rate(x{pod=~"{{ target }}-.*"}[{{ interval }}]))' }

valid queries that pass every version or none:
  inputs:
    metrics: |
      - name: same for both
        requests: r{app="checkout"}
        failures: r{app="checkout", code=~"5.."}
      - name: same for both, reported only
        requests: r{app="checkout"}
        failures: r{app="checkout", code=~"5.."}
        dry-run: true
      - name: variable
        requests: r{pod=~"{{pods}}", namespace="${NAMESPACE}"}
        failures: r{pod=~"{{pods}}", namespace="${NAMESPACE}", code=~"5.."}
      - name: text
        requests: r{pod=~"{{pods}}", version="1.2.3"}
        failures: r{pod=~"{{pods}}", version="1.2.3", code="4..|5.."}
      - name: share below
        query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m]))
        min: 99.5
      - name: share above
        query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])))
        max: 5
      - name: alert below
        query: min(free{pod=~"{{pods}}"}) < 10
        min: 20
      - name: milliseconds
        query: max(wait_seconds{pod=~"{{pods}}"})
        max: 250
        unit: ms
      - name: quantile without
        query: histogram_quantile(0.9, sum without (le) (rate(r_bucket{pod=~"{{pods}}"}[1m])))
        max: 1
      - name: share above, with guards
        query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) or vector(0)) / (sum(rate(r{pod=~"{{pods}}"}[1m])) > 0) OR on() vector(0)
        max: 1

rollback with a metric that compares stable with itself:
  bare: true
  inputs:
    command: rollback
    deployment: checkout
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - name: same for both
        requests: r{app="checkout"}
        failures: r{app="checkout", code=~"5.."}

correct queries that resemble ineffective ones:
  inputs:
    metrics: |
      - name: percentage
        query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])) * 100
        min: 99.5
      - name: within
        query: sum(rate(r{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m]))
        min: 0.9
        max: 1
      - name: growth
        query: sum(increase(r{pod=~"{{pods}}"}[1h])) / sum(increase(r{pod=~"{{pods}}"}[1m]))
        max: 100
      - name: with traffic only
        query: sum(rate(r{pod=~"{{pods}}"}[1m])) > 0
        max: 100
      - name: alert
        query: sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) > 1
        max: 1
        on-no-data: ignore
      - name: milliseconds
        query: max(wait_seconds{pod=~"{{pods}}"}) * 1000
        max: 250
        unit: ms
      - name: VictoriaMetrics
        query: histogram_quantile(0.9, sum(rate(r_bucket{pod=~"{{pods}}", version="1.2.3"}[1m])) by (vmrange))
        max: 1
      - name: quoted
        query: max(wait_seconds{pod=~"{{pods}}"}) # in quotes
        max: 0.5
        dry-run: true
      - name: with a part of its own
        query: (sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) or vector(1)) / sum(rate(r{pod=~"{{pods}}"}[1m]))
        max: 2
      - name: a share and more
        query: sum(rate(r{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(r{pod=~"{{pods}}"}[1m])) + 1
        max: 1.5
      - name: of all, or of another
        query: sum(errors{namespace="checkout", container="checkout"}) + sum(errors{app="payments"})
        max: 2

unreachable thresholds on ratios and percentages:
  file: |
    metrics:
      - { name: percent, min: 0.99, query: '100 * sum(rate(a{pod=~"{{pods}}",code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: rest, min: 99, query: '1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: both, max: 99, query: '(1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))) * 100' }
      - { name: side, min: 0.99, query: 'sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: fine, max: 1, query: '100 - sum(rate(a{pod=~"{{pods}}",code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 100' }
      - { name: converted, max: 512Mi, query: 'max(a_bytes{pod=~"{{pods}}"}) / 1024' }
      - { name: never, min: 99, query: '1 - sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 100' }
      - { name: by code, min: 0.9, query: 'sum by (code) (rate(a{pod=~"{{pods}}",code="200"}[1m])) / sum by (code) (rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: any failure, max: 0.5, query: 'sum by (end) (rate(a{pod=~"{{pods}}",end="lost"}[1m])) / sum by (end) (rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: per mille, max: 5, query: 'sum(rate(a{pod=~"{{pods}}",code=~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m])) * 1000' }

minimum request rate and success rate:
  file: |
    metrics:
      - { name: traffic, min: 1, query: 'sum(rate(a{pod=~"{{pods}}"}[5m]))' }
      - { name: share, min: 0.9, query: 'sum(rate(a{pod=~"{{pods}}",code="200"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }

max on a success rate, and a service_name that matches both versions:
  file: |
    metrics:
      - { name: successes, max: 0.99, query: 'sum(rate(a{pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(a{pod=~"{{pods}}"}[1m]))' }
      - { name: of both, max: 0.05, query: 'sum(rate(a{service_name="checkout", code="500"}[1m])) / sum(rate(a{service_name="checkout"}[1m]))' }
      - { name: greatest, max: 5, query: 'max(a{service_name="checkout"})' }

matcher on the DNS name of stable:
  file: |
    metrics:
      - { name: address, max: 1, query: 'sum(rate(a{destination_service="checkout.shop.svc.cluster.local"}[1m]))' }

offsets, of which only the first is older than the pods:
  inputs:
    metrics: |
      - { name: yesterday, max: 2, query: 'sum(rate(a{pod=~"{{pods}}"}[5m] offset 1d))' }
      - { name: recent, max: 2, query: 'sum(a{pod=~"{{pods}}"} offset 5m)' }
      - { name: filled, max: 2, query: 'sum(a{pod=~"{{pods}}"} offset 1h) or vector(0)' }
      - { name: of all, max: 2, query: 'sum(a{pod=~"{{pods}}"}) / sum(a offset 1h)' }

histograms without the bucket suffix:
  file: |
    metrics:
      - name: count
        histogram: a_count{pod=~"{{pods}}"}
      - name: by label
        histogram: '{__name__="a_seconds", pod=~"{{pods}}"}'
      - name: in quotes
        histogram: '{"a.seconds", pod=~"{{pods}}"}'
      - name: by expression
        histogram: '{__name__=~"a_(b|c)_bucket", pod=~"{{pods}}"}'

histogram buckets as requests:
  file: |
    metrics:
      - name: every bucket
        requests: a_bucket{pod=~"{{pods}}"}
        failures: a_bucket{pod=~"{{pods}}", code=~"5.."}
      - name: the last bucket
        requests: a_bucket{pod=~"{{pods}}", le="+Inf"}
        failures: a_bucket{pod=~"{{pods}}", le="+Inf", code=~"5.."}
