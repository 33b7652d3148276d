alert-as-query:
  scenario: an alert expression as `query` is rejected, because it returns no data for a healthy version
  source: https://github.com/milo-os/milo/issues/794
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: too many errors
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) > 0.05
        max: 0.05
  rules: [threshold-unreachable]
alert-with-least-traffic:
  scenario: an alert expression with a minimum traffic condition is rejected, because a healthy version has no data
  source: https://oneuptime.com/blog/post/2026-01-25-promql-queries-alerting/view
  with:
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m])) > 0.05 and sum(rate(http_requests_total{pod=~"{{pods}}"}[5m])) > 1
        max: 0.05
    prometheus: '{{store}}'
  rules: [threshold-unreachable]
arguments-of-argo:
  scenario: the Argo Rollouts argument `{{args.service}}` is rejected, and the error suggests `{{service}}`
  source: https://github.com/argoproj/argo-rollouts/issues/1591
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: success-rate
        query: |
          sum(irate(http_requests_total{service=~"{{args.service}}", code!~"5.*"}[40s]))
            / sum(irate(http_requests_total{service=~"{{args.service}}"}[40s]))
        min: 0.9
  rules: [invalid-metric]
  shows: ["`{{service}}`"]
camel-limit:
  scenario: "`failureLimit` and `initialDelay` are rejected, and an error suggests `failure-limit`"
  source: https://github.com/PacoZG/devops-with-kubernetes-2025
  with:
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
        max: 0.05
        failureLimit: 3
        initialDelay: 4m
    prometheus: '{{store}}'
  rules: [invalid-metric]
  shows: ["`failure-limit`", "`initialDelay`"]
comparison-before-a-remark:
  scenario: a query that ends in a comparison and a comment is rejected, and the error says to remove the comparison
  source: WHERE-ARE-YOU-GOING-DAENG-DAENG/WHERE_ARE_YOU_GOING_DAENG_DAENG_BE, k8s/analysis-template.yaml
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          sum(rate(http_server_requests_seconds_count{status=~"^5.*", pod=~"{{pods}}"}[1m]))
          /
          sum(rate(http_server_requests_seconds_count{pod=~"{{pods}}"}[1m]))
          > 0.01 # 1% 넘으면 실패 (결과 > 0.01)
        max: 0.01
  rules: [threshold-unreachable]
  shows: ["0.01", "metrics:7:3"]
condition-of-kubevela:
  scenario: a threshold written as KubeVela's `condition` is rejected, and the error suggests `min` or `max`
  source: kubevela/workflow, pkg/providers/legacy/metrics/metrics.cue
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: successes
        query: |
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[1m])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m]))
        condition: ">=0.95"
        duration: 5m
        failDuration: 2m
  rules: [invalid-metric]
  shows: [condition, min]
fields-of-a-go-template:
  scenario: Go template fields such as `{{ .Namespace }}` are rejected, and the errors list our placeholders
  source: https://github.com/nicholasjackson/consul-release-controller (plugins/prometheus/queries.go)
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{namespace="{{ .Namespace }}", pod=~"{{ .Name }}-[0-9a-z]+-[0-9a-z]+", code!~"5.*"}[{{ .Interval }}]))
        min: 1
  rules: [invalid-metric]
  shows: ["`{{namespace}}`", "`{{window}}`", "{{pods}}"]
filled-share-that-no-version-exceeds:
  scenario: "`max: 1` on a ratio with `or vector(0)` is rejected, because no version can exceed it"
  source: https://github.com/juspay/hyperswitch-helm/pull/308
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2-bad50
    metrics: |
      - name: error rate
        query: |
          (sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}])) or vector(0))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) or on() vector(0)
        max: 1
  rules: [threshold-unreachable]
  shows: ["0.01"]
filter-of-kayenta:
  scenario: a Kayenta filter inside a PromQL selector is rejected as invalid PromQL
  source: https://github.com/spinnaker/spinnaker/issues/5639
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{resource.label.pod_name = starts_with("{{deployment}}")}[1m]))
        max: 5
  rules: [invalid-metric]
  shows: ["metrics[0].query"]
flagger-query:
  scenario: Flagger's `{{ target }}` and `{{ interval }}` are rejected, and the error points to `migrate`
  source: https://docs.flagger.app/usage/metrics
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: error rate
        query: |
          100 - sum(rate(http_requests_total{pod=~"{{ target }}-.*", code!~"5.."}[{{ interval }}]))
            / sum(rate(http_requests_total{pod=~"{{ target }}-.*"}[{{ interval }}])) * 100
        max: 1
  rules: [invalid-metric]
  shows: ["{{pods}}", "`migrate`"]
hash-of-argo:
  scenario: a selector on the Argo Rollouts pod template hash is rejected, and the error suggests `{{pods}}`
  source: AnalysisTemplates with the argument canary-hash
  with:
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{code=~"5..",rollouts_pod_template_hash="{{args.canary-hash}}"}[1m]))
        max: 1
    prometheus: '{{store}}'
  rules: [invalid-metric]
  shows: ["{{pods}}", "`migrate`"]
interval-of-a-metric:
  scenario: Flagger's metric key `interval` is rejected, and the error lists `every`
  source: https://github.com/fluxcd/flagger/issues/1004
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          100 * sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
        max: 10
        interval: 1m
  rules: [invalid-metric]
  shows: [every]
metric-of-argo:
  scenario: a metric in AnalysisTemplate syntax is rejected, and one error points to `migrate`
  source: https://raw.githubusercontent.com/argoproj/argo-rollouts/v1.10.0/docs/analysis/prometheus.md
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: success-rate
        interval: 5m
        successCondition: result[0] >= 0.95
        failureLimit: 3
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[5m]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[5m]))
  rules: [invalid-metric]
  shows: ["`migrate`"]
metric-of-flagger:
  scenario: a metric in Flagger's syntax is rejected, and one error points to `migrate`
  source: https://github.com/fluxcd/flagger/issues/839
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: success-percentage
        thresholdRange:
          min: 99
        interval: 1m
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[{{window}}]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
  rules: [invalid-metric]
  shows: ["`migrate`"]
offset-by-the-interval-of-a-panel:
  scenario: a query with Grafana's `$__interval` as its offset is rejected, and the error says to remove the offset
  source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/3045
  with:
    prometheus: "{{store}}"
    interval: 1m
    metrics: |
      - name: errors
        query: |
          sum(sum_over_time(http_requests_total{pod=~"{{pods}}", status=~"5.*"}[5m] offset -$__interval)) / (5*60)
        max: 0.05
  rules: [invalid-metric]
  shows: ["`offset`"]
  hides: ["{{window}}"]
pause-without-data:
  scenario: "`on-no-data: pause` is rejected, and the error lists the valid values"
  source: https://github.com/argoproj/argo-rollouts/issues/1905
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[1m])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[1m]))
        max: 0.01
        on-no-data: pause
  rules: [invalid-type]
percentage-without-its-parentheses:
  scenario: "`1 - ratio * 100` without parentheses is rejected, because it can never exceed its threshold"
  source: https://github.com/xorbitsai/inference/pull/4873
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:2-bad50
    metrics: |
      - name: errors
        query: |
          1 - sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.."}[{{window}}])) / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])) * 100
        max: 1
  rules: [threshold-unreachable]
  shows: ["100"]
pods-of-a-dashboard:
  scenario: the dashboard variables `$pod` and `$namespace` are rejected, and the error suggests placeholders
  source: https://github.com/kubernetes/ingress-nginx/issues/8408
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: sum(rate(http_requests_total{namespace="$namespace", pod=~"$pod", code=~"5.."}[{{window}}]))
        max: 1
  rules: [query-unexpanded-variable]
  shows: ["{{pods}}", "{{namespace}}"]
quantile-without-le:
  scenario: a `histogram_quantile` whose sum drops `le` is rejected, and the error suggests `by (le)`
  source: https://github.com/letsencrypt/unbound_exporter/issues/4
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: p95
        query: histogram_quantile(0.95, sum(rate(http_request_duration_seconds_bucket{pod=~"{{pods}}"}[{{window}}])))
        max: 0.5
  rules: [quantile-without-le]
  shows: ["by (le)"]
query-in-double-quotes:
  scenario: a double-quoted YAML query with nested quotes is rejected, and the error suggests `|`
  source: rules for alerts that are called HighErrorRate
  with:
    metrics: |
      - name: errors
        query: "sum(rate(http_requests_total{pod=~"{{pods}}",status=~"5.."}[5m]))"
        max: 1
    prometheus: '{{store}}'
  rules: [invalid-yaml]
  shows: ["`|`"]
query-of-datadog:
  scenario: a Datadog query sent to Prometheus is rejected as invalid PromQL
  source: https://github.com/fluxcd/flagger/issues/823
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: requests
        query: sum:istio.mesh.request.count{destination_workload:web,!response_code:404}.as_count()
        min: 1
  rules: [invalid-metric]
  shows: [PromQL]
query-without-its-last-parenthesis:
  scenario: a query that lacks its last closing parenthesis is rejected as invalid PromQL
  source: https://prepops.dev/questions/devops-exercises-argo-explain-the-following-configuration-yaml-apiversion-argoproj-io-v1alpha1/
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: success
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", status=~"2.*"}[{{window}}]))/sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}])
        min: 0.9
  rules: [invalid-metric]
  shows: ["metrics:4"]
share-against-percent:
  scenario: "`min: 99` on a ratio from 0 to 1 is rejected, and the error suggests 0.99"
  source: https://github.com/fluxcd/flagger/issues/752
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: request-success-rate-custom
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code!~"5.*"}[{{window}}]))
          /
          sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        min: 99
  rules: [threshold-unreachable]
  shows: ["0.99"]
share-of-itself:
  scenario: a success rate that divides all requests by all requests is rejected, because it is always 1
  source: an AnalysisTemplate called success-rate that sums by job, in a public repository
  with:
    prometheus: "{{store}}"
    image: ghcr.io/acme/web:2-bad50
    metrics: |
      - name: success
        query: |
          sum(irate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job) / sum(irate(http_requests_total{pod=~"{{pods}}"}[1m])) by (job)
        min: 0.95
  rules: [threshold-unreachable]
  shows: ['code!~"5.."']
share-that-no-version-exceeds:
  scenario: "`max: 1.1` on a ratio from 0 to 1 is rejected, because a bad version would pass"
  source: https://github.com/fluxcd/flagger/issues/1815
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2-bad50
    metrics: |
      - name: error rate
        query: |
          sum(rate(http_requests_total{pod=~"{{pods}}", code=~"5.."}[{{window}}]))
            / sum(rate(http_requests_total{pod=~"{{pods}}"}[{{window}}]))
        max: 1.1
  rules: [threshold-unreachable]
  shows: ["0.011"]
space-lost-after-group-left:
  scenario: a query with no space after `group_left` is rejected as invalid PromQL
  source: https://github.com/VictoriaMetrics/VictoriaMetrics/issues/1294
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: errors
        query: |
          max(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[1m]) / ignoring(code, status) group_leftsum without (code, status) (rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])))
        max: 0.01
  rules: [invalid-metric]
  shows: [without]
template-of-the-adapter:
  scenario: prometheus-adapter's `<<.LabelMatchers>>` in a query is rejected, and the error suggests `{{pods}}`
  source: https://github.com/kubernetes-sigs/prometheus-adapter/issues/300
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: rate
        query: |
          sum(rate(http_requests_total{<<.LabelMatchers>>}[2m]))
        min: 1
  rules: [invalid-metric]
  shows: ["{{pods}}"]
template-variable-left-in:
  scenario: a Flagger MetricTemplate variable left in a query is rejected, and the error names it
  source: https://github.com/fluxcd/flagger/issues/1553
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: success-rate
        query: |
          sum(rate(response_total{namespace="{{ namespace }}", deployment=~"{{ deployment }}", direction="{{ variables.direction }}", classification!="failure"}[{{ window }}]))
          / sum(rate(response_total{namespace="{{ namespace }}", deployment=~"{{ deployment }}", direction="{{ variables.direction }}"}[{{ window }}])) * 100
        min: 99
  rules: [invalid-metric]
  shows: [variables.direction]
timeout-of-a-query:
  scenario: the Argo Rollouts provider key `timeout` on a metric is rejected as an unknown key
  source: https://github.com/argoproj/argo-rollouts/issues/2892
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: successes
        query: |
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[5m])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[5m]))
        min: 0.95
        failure-limit: 3
        timeout: 40
  rules: [invalid-metric]
  shows: [timeout]
  hides: ["`within`"]
two-ampersands-in-a-query:
  scenario: a query that uses `&&`, as Grafana expressions do, is rejected as invalid PromQL
  source: https://github.com/grafana/grafana/issues/40392
  with:
    prometheus: "{{store}}"
    metrics: |
      - name: errors
        query: |
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) &&
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"4..|5..", code!="404"}[1m])) / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[1m])) * 100
        max: 1
  rules: [invalid-metric]
  shows: ["metrics:3:", "`&`"]
variables-of-a-dashboard:
  scenario: unexpanded dashboard variables in label matchers are rejected, and the error suggests placeholders
  source: https://github.com/fluxcd/flagger/issues/752
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: success rate
        query: |
          sum(rate(http_requests_total{kubernetes_namespace="$namespace", kubernetes_pod_name=~"$workload", code!~"5.*"}[1m]))
          /
          sum(rate(http_requests_total{kubernetes_namespace="$namespace", kubernetes_pod_name=~"$workload"}[1m]))
        min: 0.99
  rules: [query-unexpanded-variable]
  shows: ["{{namespace}}", "$workload"]
variables-of-a-metric-template:
  scenario: a metric with Flagger's template `variables` is rejected, and the error marks the variable
  source: https://github.com/fluxcd/flagger/issues/1351
  with:
    prometheus: "{{store}}"
    image: registry.example/web:2
    metrics: |
      - name: lag
        query: sum(kafka_consumergroup_lag{consumergroup="{{ variables.group }}"})
        variables:
          group: orders
        max: 100
  rules: [invalid-metric]
  shows: [variables.group]
