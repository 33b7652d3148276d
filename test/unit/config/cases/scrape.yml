# Tests `scrape` and `scrape-router`. The results are in scrape.golden.txt.

pods and router without Prometheus:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    scrape: :9102/metrics
    scrape-router: service://traefik/traefik:metrics
    metrics: |
      - name: errors
        requests: requests_total{pod=~"{{pods}}"}
        failures: requests_total{pod=~"{{pods}}", code=~"5.."}

auto in the config file:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    metrics: "- preset: auto"
  file: |
    scrape: auto

yes as a synonym of auto:
  inputs:
    scrape: "yes"
    metrics: "- preset: http"

named port in the config file:
  file: |
    scrape: :http-metrics
    scrape-router: service://istio-ingress/gateway:15090/stats/prometheus
    metrics:
      - preset: istio

port without a colon:
  inputs:
    scrape: "9102"
    metrics: "- preset: http"

URL of one pod:
  inputs:
    scrape: "http://10.0.0.1:9102/metrics"
    metrics: "- preset: http"

no metric that can be scraped:
  inputs:
    scrape: auto
    scrape-router: service://traefik/traefik:9100
    metrics: |
      - name: p99
        query: p99{pod=~"{{pods}}"}
        max: 1

queries without Prometheus:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    scrape: ":9102"
  file: |
    metrics:
      - preset: http
      - name: p99
        query: p99{pod=~"{{pods}}"}
        max: 1
      - name: saturation
        max: 0.8
        query: saturation{pod=~"{{pods}}"}

off without Prometheus:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    scrape: off
    metrics: |
      - name: p99
        query: p99{pod=~"{{pods}}"}
        max: 1

invalid endpoint without Prometheus:
  bare: true
  inputs:
    image: a:1
    deployment: checkout
    scrape: "/metrics"
    metrics: "- preset: http"

misspelt auto:
  inputs:
    scrape: "atuo"
    metrics: "- preset: http"

host name:
  inputs:
    scrape: "checkout:9102/metrics"
    metrics: "- preset: http"

path without a port:
  inputs:
    scrape: "/metrics"
    metrics: "- preset: http"

empty port:
  inputs:
    scrape: ":/metrics"
    metrics: "- preset: http"

port out of range:
  inputs:
    scrape: ":70000"
    metrics: "- preset: http"

port name with capitals:
  inputs:
    scrape: ":HTTP/metrics"
    metrics: "- preset: http"

path with a parent segment:
  inputs:
    scrape: ":9102/metrics/../admin"
    metrics: "- preset: http"

path with an encoded parent segment:
  inputs:
    scrape: ":9102/metrics/%2e%2e/admin"
    metrics: "- preset: http"

path with two slashes:
  inputs:
    scrape: ":9102//metrics"
    metrics: "- preset: http"

path with parameters:
  inputs:
    scrape: ":9102/metrics?name=a"
    metrics: "- preset: http"

router with a misspelt off:
  inputs:
    scrape-router: "of"
    metrics: "- preset: traefik"

router as an HTTPS URL:
  inputs:
    scrape-router: "https://traefik.example.com/metrics"
    metrics: "- preset: traefik"

router without a Service:
  inputs:
    scrape-router: ":9100/metrics"
    metrics: "- preset: traefik"

router without a namespace:
  inputs:
    scrape-router: "service://traefik:9100/metrics"
    metrics: "- preset: traefik"

router with an invalid namespace:
  inputs:
    scrape-router: "service://Traefik/traefik:9100"
    metrics: "- preset: traefik"

router with an invalid Service name:
  inputs:
    scrape-router: "service://traefik/trae_fik:9100"
    metrics: "- preset: traefik"

router without a port:
  inputs:
    scrape-router: "service://traefik/traefik/metrics"
    metrics: "- preset: traefik"

router with an empty port:
  inputs:
    scrape-router: "service://traefik/traefik:"
    metrics: "- preset: traefik"

router path with a parent segment:
  inputs:
    scrape-router: "service://traefik/traefik:9100/.."
    metrics: "- preset: traefik"

router path with a fragment:
  inputs:
    scrape-router: "service://traefik/traefik:9100/metrics#x"
    metrics: "- preset: traefik"
