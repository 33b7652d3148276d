# Tests `prometheus` with its headers and CA. The results are in prometheus.golden.txt.

metrics without a provider:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    metrics: |
      - name: errors
        requests: http_requests_total{pod=~"{{pods}}"}
        failures: http_requests_total{pod=~"{{pods}}", code=~"5.."}

Service by its DNS name:
  inputs:
    prometheus: service://prometheus.monitoring.svc:9090/prometheus

Service over HTTPS with a tenant header:
  inputs:
    prometheus: service://mimir/https:mimir-gateway:443/prometheus
    prometheus-headers: "X-Scope-OrgID: tenant_a"

Service with a path and parameters:
  inputs:
    prometheus: "service://monitoring/thanos:http/prefix/?partial_response=false"

Service without a namespace:
  inputs:
    prometheus: "service://prometheus:9090"

Service without a port:
  inputs:
    prometheus: "service://monitoring/prometheus"

Service port out of range:
  inputs:
    prometheus: "service://monitoring/prometheus:99999"

Service path that escapes the proxy:
  inputs:
    prometheus: "service://monitoring/prometheus:9090/../../../secrets?token=t0ps3cret"

Service with a header, and a private key as the CA:
  inputs:
    prometheus-headers: "X-A: 1"
    prometheus-ca: "-----BEGIN PRIVATE KEY-----\nt0ps3cret\n-----END PRIVATE KEY-----"

URL with parameters:
  inputs:
    prometheus: "https://x/?a=1"

URL of the graph page:
  inputs: { prometheus: "https://prometheus.example/prom/graph?g0.expr=up&g0.tab=1" }

URL of the query API:
  inputs: { prometheus: "https://prometheus.example/prom/api/v1/query" }

URL without a scheme:
  inputs:
    prometheus: "prometheus:9090"

URL with a misspelt scheme:
  inputs:
    prometheus: "htps://x"

FTP URL with a password:
  inputs:
    prometheus: "ftp://user:t0ps3cret@x"

URL with a fragment:
  inputs:
    prometheus: "https://x/#a"

URL with credentials:
  inputs:
    prometheus: "https://user:p%40ss@prometheus.example.com/"
    prometheus-headers: "X-Scope-OrgID: acme"
    metrics: "- name: errors\n  requests: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\"}\n  failures: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\", code=~\"5..\"}\n- name: p99 latency\n  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~\"{{pods}}\"}[{{window}}])))\n  max: 0.5\n  unit: s\n"

URL with an unencoded Grafana Cloud token:
  inputs: { prometheus: "https://123456:glc_ey/J+x==@prometheus.example/api/prom" }

URL with a slash in its password:
  inputs:
    prometheus: "https://reader:12/t0ps3cret@prometheus.example.com"

credentials in both the URL and a header:
  inputs:
    prometheus: "https://u:p@x"
    prometheus-headers: "Authorization: Bearer x"

token parameter over HTTP:
  inputs:
    prometheus: "http://prometheus.example.com?token=t0ps3cret"

bearer token over HTTP:
  inputs:
    prometheus: "http://10.0.0.1:9090"
    prometheus-headers: "Authorization: Bearer abc.def"
    metrics: "- name: errors\n  requests: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\"}\n  failures: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\", code=~\"5..\"}\n- name: p99 latency\n  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~\"{{pods}}\"}[{{window}}])))\n  max: 0.5\n  unit: s\n"
    prometheus-ca: "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"

bearer token over HTTP to a loopback address:
  inputs:
    prometheus: http://127.0.0.1:9090
    prometheus-headers: "Authorization: Bearer abc"

tenant header over HTTP:
  inputs:
    prometheus: http://prometheus.monitoring:9090
    prometheus-headers: "X-Scope-OrgID: acme"

CA in base64:
  inputs: { prometheus: "https://metrics.example", prometheus-ca: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCkFBQUEKLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo= }

headers and CA without a URL:
  bare: true
  inputs: { image: "a:1", deployment: a, prometheus-headers: "X-A: 1", prometheus-ca: nonsense }

bearer token without a header name:
  inputs: { prometheus: "https://metrics.example", prometheus-headers: "Bearer t0ps3cret-token" }

headers as JSON:
  inputs:
    prometheus: https://mimir.example/prometheus
    prometheus-headers: '{"X-Scope-OrgID": "tenant_a", "X-Number": 7}'

JSON among headers in other formats:
  inputs:
    prometheus: "https://x"
    prometheus-headers: "-H 'Authorization: Bearer t0ps3cret'\n'X-A: t0ps3cret'\n- X-B: t0ps3cret\nX-C=t0ps3cret\n{\"X-D\": \"t0ps3cret\"}"

bearer token from a missing secret:
  inputs: { prometheus: "https://metrics.example", prometheus-headers: "Authorization: Bearer " }

placeholders as header values:
  inputs:
    prometheus: "https://x"
    prometheus-headers: "Authorization: Bearer {{ secrets.TOKEN }}\nX-Key: secrets.KEY\nX-Other: ***\nX-Api-Key: <key>\npassword_file: /etc/password\nLink: <https://example.com>"

invalid, duplicate and reserved headers:
  inputs:
    prometheus: "https://x"
    prometheus-headers: "t0ps3cret\nAuthorization:\nX-A: 1\nx-a: 2\nHost: x\nBad Name: t0ps3cret\nX-B: t0ps3cret☃"
