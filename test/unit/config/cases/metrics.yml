# Tests the entries of `metrics`, and the analysis inputs. The results are in metrics.golden.txt.

every kind of metric:
  inputs:
    metrics: |
      - name: errors
        requests: requests_total{pod=~"{{pods}}"}
        failures: requests_total{pod=~"{{pods}}", code=~"5.."}
        ceiling: 2%
        floor: 0.001
      - name: budget
        requests: requests_total{pod=~"{{pods}}"}
        failures: requests_total{pod=~"{{pods}}", code=~"5.."}
        slo: 99.9%
        replica-labels: []
      - name: slower budget
        requests: requests_total{pod=~"{{pods}}"}
        failures: requests_total{pod=~"{{pods}}", code=~"5.."}
        slo: 99 %
        burn-rate: 6
        replica-labels: prometheus, thanos_replica, prometheus
      - name: latency
        histogram: duration_seconds_bucket{pod=~"{{pods}}"}
      - name: slow
        histogram: duration_seconds_bucket{pod=~"{{pods}}"}
        bound: 0.5
        unit: s
        slo: 99%
        on-no-data: ignore
      - preset: traefik
      - name: mesh
        preset: istio
        bound: 250
        ceiling: 0.05
        floor: 0.1%
        on-no-data: fail
        dry-run: true
        replica-labels: [replica]
      - name: saturation
        query: saturation{pod=~"{{pods}}"}
        max: 0.8
        failed-checks: 3

preset as a bare word:
  inputs:
    metrics: auto

single metric without a dash:
  inputs:
    metrics: |
      preset: auto
      ceiling: 2%

invalid single metric without a dash:
  inputs:
    metrics: |
      preset: auto
      ceiling: 2
      maks: 1

invalid single metric without a dash in the config file:
  file: |
    metrics:
      name: p99
      query: up{pod=~"{{pods}}"
      max: "1"

input that repeats the metrics key:
  inputs:
    metrics: |
      metrics:
        - auto
        - preset: http
          ceiling: many

block scalar in the config file:
  file: |
    metrics: |
      - name: errors
        query: up

empty list:
  inputs:
    metrics: "[]"

key without a value in the config file:
  file: |
    metrics:

unclosed quote:
  inputs:
    metrics: |
      - name: errors
        query: "up
        max: 1

tabs as indentation:
  inputs:
    metrics: "- name: errors\n\trequests: a{pod=~\"{{pods}}\"}\n\tfailures: b{pod=~\"{{pods}}\"}\n"

misspelt keys:
  file: |
    metrics:
      - name: p99
        query: up{pod=~"{{pods}}"}
        max-incerase: 20%
        max: 1
        fail-checks: 3
      - preset: traefik
        ceilling: 2%
        burnrate: 3

values of the wrong type:
  inputs:
    metrics: "- name: limits\n  query: up{pod=~\"{{pods}}\"}\n  max: 0.5s\n  min: \"1\"\n  max-increase: 20\n- name: increase\n  query: up{pod=~\"{{pods}}\"}\n  max-increase: \"0.2\"\n  failure-limit: 1.5\n  every: 10\n- name: limits\n  query: up{pod=~\"{{pods}}\"}\n  min: 2\n  max: 1\n  on-no-data: wiat\n  dry-run: yes\n- name: [list]\n  query: {a: b}\n  max: .nan\n- name: slow\n  query: up{pod=~\"{{pods}}\"}\n  max: 1\n  every: 500ms\n"

incomplete metrics:
  inputs:
    metrics: "- name: neither\n- name: both\n  query: up\n  max: 1\n  requests: a\n  failures: b\n- name: half\n  requests: a\n- name: measured keys on counted\n  requests: a{pod=~\"{{pods}}\"}\n  failures: b{pod=~\"{{pods}}\"}\n  max: 0.5\n- name: no limit\n  query: up{pod=~\"{{pods}}\"}\n- requests: a\n  failures: b\n- up\n"

mixed and misspelt kinds of metric:
  file: |
    metrics:
      - name: three
        requests: a
        histogram: b_bucket
        preset: traefik
      - name: latency and query
        histogram: b_bucket{pod=~"{{pods}}"}
        query: c
      - name: nothing
        dry-run: true
      - name: misspelt
        histogramm: b_bucket
      - name: half misspelt
        requests: a{pod=~"{{pods}}"}
        failurs: b{pod=~"{{pods}}"}
      - query: up{pod=~"{{pods}}"}
        max: 1

keys of another kind of metric:
  file: |
    metrics:
      - name: counted
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        bound: 0.5
        failed-checks: 3
        unit: s
      - name: latency
        histogram: b_bucket{pod=~"{{pods}}"}
        max: 0.5
        failure-limit: 1
      - name: measured
        query: c{pod=~"{{pods}}"}
        max: 1
        slo: 99.9%
        bound: 0.5
      - preset: traefik
        every: 5s
        unit: s

invalid and duplicate presets:
  file: |
    metrics:
      - preset: trafik
      - preset: haproxy
      - preset: ""
      - preset: traefik
      - preset: traefik
      - name: ""
        preset: http
      - name: traefik
        preset: otel
      - preset: [http, otel]
      - preset: http
        slo: 99.9%
        ceiling: 1%

invalid latency metrics:
  file: |
    metrics:
      - name: le
        histogram: a_bucket{pod=~"{{pods}}", le="0.5"}
      - name: le in quotes
        histogram: '{"a_bucket", pod=~"{{pods}}", "le"=~"0.5|1"}'
      - name: function
        histogram: rate(a_bucket{pod=~"{{pods}}"}[5m])
      - name: empty
        histogram: ""
      - name: limits without a bound
        histogram: a_bucket{pod=~"{{pods}}"}
        ceiling: 5%
        floor: 1%
      - name: no number
        histogram: a_bucket{pod=~"{{pods}}"}
        bound: 500ms
      - name: not above 0
        histogram: a_bucket{pod=~"{{pods}}"}
        bound: 0
        unit: a unit that is far too long

preset bound with a unit:
  file: |
    metrics:
      - { preset: istio, bound: 250ms }

thresholds with units:
  file: |
    metrics:
      - { name: p99, max: 500ms, query: 'histogram_quantile(0.99, sum by (le) (rate(a_seconds_bucket{pod=~"{{pods}}"}[5m])))' }
      - { name: p95, max: 0.5s, query: 'histogram_quantile(0.95, sum by (le) (rate(a_milliseconds_bucket{pod=~"{{pods}}"}[5m])))' }
      - { name: share, max: 5%, query: 'sum(rate(a{pod=~"{{pods}}",code="500"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }
      - { name: percentage, max: 5%, query: '100 * sum(rate(a{pod=~"{{pods}}",code="500"}[5m])) / sum(rate(a{pod=~"{{pods}}"}[5m]))' }

thresholds with comparisons and decimal commas:
  file: |
    metrics:
      - { name: condition, min: ">= 0.95", max: "<2", query: 'max(a{pod=~"{{pods}}"})' }
      - { name: comma, max: "0,5", query: 'max(a{pod=~"{{pods}}"})' }

thresholds as resource quantities, and queries that convert times:
  file: |
    metrics:
      - { name: binary, max: 512Mi, query: 'max(container_memory_working_set_bytes{pod=~"{{pods}}", image=~"a/.*"})' }
      - { name: decimal, max: 1.5 GB, query: 'max(process_resident_memory_bytes{pod=~"{{pods}}"})' }
      - { name: cores, max: 500m, query: 'avg(rate(container_cpu_usage_seconds_total{pod=~"{{pods}}"}[1m]))' }
      - { name: to ms, max: 0.3s, query: 'max(a_seconds{pod=~"{{pods}}"}) * 1000' }
      - { name: to s, max: 300ms, query: 'max(a_milliseconds{pod=~"{{pods}}"}) / 1000' }

ambiguous thresholds, and keys of Flagger and Argo Rollouts:
  file: |
    metrics:
      - { name: time, max: 500ms, query: 'max(a{pod=~"{{pods}}"})' }
      - { name: share, max: 5%, query: 'max(a{pod=~"{{pods}}"})' }
      - { name: thousands, max: "1,250", query: 'max(a{pod=~"{{pods}}"})' }
      - { name: other side, max: ">5", query: 'max(a{pod=~"{{pods}}"})' }
      - { name: of Flagger, thresholdRange: { max: 1 }, templateRef: { name: errors } }
      - { name: of Argo, provider: { prometheus: { query: up } }, count: 3 }

invalid ceiling and floor:
  file: |
    metrics:
      - name: numbers
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        ceiling: 2
        floor: 0
      - name: texts
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        ceiling: "0.02"
        floor: 100%
      - name: nonsense
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        ceiling: [0.1]
        floor: low
      - name: crossed
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        ceiling: 2%
        floor: 2%
      - name: crossed by the objective
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 99.9%
        floor: 5%

SLO without a percent sign:
  file: |
    metrics:
      - name: a number
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 99.9
      - name: in quotes
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: "99"

invalid SLO and burn-rate:
  file: |
    metrics:
      - name: without the sign
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 99.9
      - name: as a share
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: "0.999"
      - name: nothing may fail
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 100%
      - name: unreachable
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 90%
      - name: with a ceiling
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 99%
        ceiling: 5%
      - name: burning what
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        burn-rate: 2
      - name: burning backwards
        requests: a{pod=~"{{pods}}"}
        failures: b{pod=~"{{pods}}"}
        slo: 99%
        burn-rate: -1

invalid failed-checks:
  file: |
    metrics:
      - name: none
        query: up{pod=~"{{pods}}"}
        max: 1
        failed-checks: 0
      - name: part
        query: up{pod=~"{{pods}}"}
        max: 1
        failed-checks: 1.5
      - name: both
        query: up{pod=~"{{pods}}"}
        max: 1
        failure-limit: 2
        failed-checks: 3

invalid replica-labels:
  file: |
    metrics:
      - preset: traefik
        replica-labels: replica, pod
      - preset: http
        replica-labels: [prometheus-replica, le]
      - preset: otel
        replica-labels: { a: b }
      - preset: nginx
        replica-labels: a,,b

every longer than a step:
  inputs:
    metrics: |
      - name: slow
        query: up{pod=~"{{pods}}"}
        min: 1
        every: 5m

invalid url and external metrics:
  inputs:
    web-headers: "X-Key: hunter2"
    metrics: |
      - { name: a, url: "stats.example/{{arm}}", query: "sum(rate(a[1m]))", max: 1 }
      - { name: b, url: "https://a:hunter2@stats.example", query: "$.{{deploymnt}}", max: 1 }
      - { name: c, url: "service://a/b:80/../c", histogram: a_bucket }
      - { name: d, url: "https://stats.example/?since={{window}}", requests: $.all, failures: $.failed }
      - { name: e, external: a/b, labels: 'app="a"', max: 1 }
      - { name: f, external: a, query: up, max: 1 }
      - { name: g, external: a }
      - { name: h, url: /a, labels: a=b, query: $.a, max: 1 }

url that is only a path, without web:
  inputs:
    metrics: |
      - { name: a, url: /a, query: $.a, max: 1 }
      - { name: b, url: "service://{{namespace}}/{{service}}:80/stats", requests: $.all, failures: $.failed }
      - { name: c, external: "datadogmetric@shop:{{arm}}", labels: "app in (a, b), !old", max-increase: 20% }
      - preset: pods

every analysis input:
  inputs:
    odds: strict
    require-evidence: 3x
    ignore-first: 30s
    min-requests: "50"
    mode: dry-run
    metrics: |
      - name: errors
        requests: requests_total{pod=~"{{pods}}"}
        failures: requests_total{pod=~"{{pods}}", code=~"5.."}

analysis inputs in the config file:
  file: |
    odds: fast
    require-evidence: 1.5
    ignore-first: 1m
    min-requests: 1
    mode: decide
    scrape: off
    scrape-router: off
    metrics:
      - preset: auto

invalid analysis inputs:
  inputs:
    odds: stirct
    require-evidence: much
    ignore-first: "30"
    min-requests: "0"
    mode: report

analysis inputs of the wrong type:
  file: |
    odds: 30
    require-evidence: [3]
    ignore-first: 30
    min-requests: 2.5
    mode: false
    scrape: 9102
    scrape-router: { namespace: traefik }

mode dry-run without metrics:
  inputs:
    mode: dry-run

min-requests with a fraction:
  inputs:
    min-requests: "20.5"

min-requests of 0, and require-evidence without a number:
  file: |
    min-requests: 0
    require-evidence: "x"
    metrics:
      - preset: http

require-evidence below the minimum:
  inputs:
    require-evidence: 1x
    metrics: "- preset: http"

require-evidence above the maximum:
  inputs:
    require-evidence: "101"
    metrics: "- preset: http"

require-evidence as a percentage:
  inputs:
    require-evidence: 20%
    metrics: "- preset: http"

require-evidence without metrics:
  inputs:
    require-evidence: "3"

require-evidence with only a query:
  inputs:
    require-evidence: "3"
    metrics: |
      - name: p99
        query: p99{pod=~"{{pods}}"}
        max: 1

require-evidence with only a dry-run preset and a query:
  file: |
    require-evidence: 3x
    metrics:
      - preset: http
        dry-run: true
      - name: p99
        query: p99{pod=~"{{pods}}"}
        max: 1
