- where: README.md, block 1
  inputs:
    kubeconfig: sample-secret
    namespace: shop
    deployment: checkout
    image: ghcr.io/acme/checkout:1.4.2
    weights: 5, 10, 20, 50, 80
    interval: 60s
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:1.4.2
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: README.md, block 2
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - name: error rate
        query: |
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
        max: 1%
      - name: p99
        query: |
          histogram_quantile(0.99, sum by (le) (
            rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
        max: 500ms
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: error rate
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: |-
      sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}[{{window}}]))
      / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: 0.01
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.valueUnit: ratio
    spec.metrics.0.thresholdsWithUnits.max: 1%
    spec.metrics.0.suspectedMistakes.length: 0
    spec.metrics.1.kind: measured
    spec.metrics.1.name: p99
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: |-
      histogram_quantile(0.99, sum by (le) (
        rate(http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}])))
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: 0.5
    spec.metrics.1.maxIncrease: null
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.valueUnit: seconds
    spec.metrics.1.thresholdsWithUnits.max: 500ms
    spec.metrics.1.suspectedMistakes.0.when.above: 15
    spec.metrics.1.suspectedMistakes.0.when.upTo: null
    spec.metrics.1.suspectedMistakes.0.severity: warning
    spec.metrics.1.suspectedMistakes.0.message: "`max: 500ms` is applied as 0.5, assuming that the query returns seconds. Stable's value suggests another unit."
    spec.metrics.1.suspectedMistakes.0.advice: "Set `unit: seconds` if it returns seconds, or `unit: milliseconds` if it returns milliseconds."
    spec.metrics.1.suspectedMistakes.length: 1
    spec.metrics.length: 2
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: README.md, block 3
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    namespace: shop
    deployment: web, api, admin
    helm: upgrade --install shop ./chart -f production.yaml --set image.tag=v1
    kubeconfig: sample-secret
    metrics: "- preset: auto"
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade --install shop ./chart -f production.yaml --set image.tag=v1
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.2: admin
    spec.groupDeployments.length: 3
    settings.kubeconfig: sample-secret
- where: docs/concepts/busy-clusters.md, block 1
  inputs:
    ready-timeout: 10m
  meaning:
    spec.readyTimeoutMs: 600000
- where: docs/concepts/canary-analysis.md, block 1
  inputs:
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/concepts/canary-analysis.md, block 3
  inputs:
    keep-stable: 10m
  meaning:
    spec.steps.5.weight: 10000
    spec.steps.5.intervalMs: 600000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
- where: docs/concepts/how-it-works.md, block 1
  inputs:
    weights: 5, 20, 50
    promote-at: last-step
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.clusterOptions.promoteAt: last-step
- where: docs/concepts/router-blind-spots.md, block 1
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - preset: nginx
      - preset: http
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: nginx
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: nginx
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.1.kind: preset
    spec.metrics.1.name: http
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.preset: http
    spec.metrics.1.bound: null
    spec.metrics.1.ceiling: null
    spec.metrics.1.floor: null
    spec.metrics.1.slo: null
    spec.metrics.length: 2
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/concepts/trickle.md, block 1
  inputs:
    trickle: "false"
  meaning:
    spec.analysis.skipsTrickle: true
- where: docs/get-started/plain-ingress.md, block 1
  inputs:
    route: replicas
    weights: 20, 50
    interval: 2m
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.steps.0.weight: 2000
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 120000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: replicas
- where: docs/get-started/production.md, block 1
  inputs:
    mode: dry-run
  meaning:
    spec.analysis.mode: dry-run
- where: docs/guides/apply.md, block 1
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    deployment: web, api
    apply: k8s/production
    migrations: job/migrate
    metrics: "- preset: auto"
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: k8s/production
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.0: job/migrate
    spec.wholeRelease.migrations.length: 1
    spec.wholeRelease.pruneSelector: null
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.length: 2
- where: docs/guides/apply.md, block 2
  inputs:
    deployment: web
    image: ghcr.io/acme/shop:v1
    followers: deployment/worker, cronjob/nightly
    migrations: k8s/migrate.yaml
  meaning:
    spec.images.0.image: ghcr.io/acme/shop:v1
    spec.deployment: web
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.0: ghcr.io/acme/shop:v1
    spec.wholeRelease.images.length: 1
    spec.wholeRelease.followers: deployment/worker, cronjob/nightly
    spec.wholeRelease.migrations.0: k8s/migrate.yaml
    spec.wholeRelease.migrations.length: 1
    spec.wholeRelease.pruneSelector: null
- where: docs/guides/apply.md, block 3
  inputs:
    manifest: k8s/deployment.yaml
    image: ghcr.io/acme/checkout:v1
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.manifest.file: k8s/deployment.yaml
    spec.manifest.deployment.apiVersion: apps/v1
    spec.manifest.deployment.kind: Deployment
    spec.manifest.deployment.metadata.name: checkout
    spec.manifest.deployment.spec.selector.matchLabels.app: checkout
    spec.manifest.deployment.spec.template.metadata.labels.app: checkout
    spec.manifest.deployment.spec.template.spec.containers.0.name: app
    spec.manifest.deployment.spec.template.spec.containers.0.image: ghcr.io/acme/checkout:v1
    spec.manifest.deployment.spec.template.spec.containers.length: 1
    spec.manifest.namespace: null
    spec.manifest.positions.deployment.line: 1
    spec.manifest.positions.deployment.column: 1
    spec.manifest.positions.namespace.line: 3
    spec.manifest.positions.namespace.column: 11
    spec.manifest.positions.selector.line: 5
    spec.manifest.positions.selector.column: 13
    spec.manifest.positions.template.line: 7
    spec.manifest.positions.template.column: 5
    spec.manifest.otherObjects.length: 0
- where: docs/guides/blue-green.md, block 1
  inputs:
    strategy: blue-green
    keep-stable: 10m
    checks: /healthz
  meaning:
    spec.steps.1.weight: 10000
    spec.steps.1.intervalMs: 600000
    spec.steps.length: 2
    spec.fallsBackToSelector: true
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.length: 1
- where: docs/guides/blue-green.md, block 2
  inputs:
    prometheus: https://metrics.example
    route: selector
    interval: 30s
    keep-stable: 1m
    checks: /healthz
    metrics: "- preset: auto"
  meaning:
    spec.steps.0.weight: 0
    spec.steps.0.intervalMs: 30000
    spec.steps.1.weight: 10000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: selector
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.length: 1
- where: docs/guides/blue-green.md, block 3
  inputs:
    route: selector
    keep-stable: 1m
    until: "0"
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 10000
    spec.steps.length: 2
    spec.route.kind: selector
    spec.policy.until.kind: weight
    spec.policy.until.weight: 0
- where: docs/guides/capacity.md, block 3
  inputs:
    min-canary-replicas: "3"
  meaning:
    spec.canarySize.replicas: 3
    spec.canarySize.isFixed: false
- where: docs/guides/environments.md, block 1
  inputs:
    deployment: ""
    environment: ""
  file: |
    # .github/canary.yml
    deployment: checkout
    weights: 5, 20, 50
    interval: 2m
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging:
        weights: 50
        metrics: null # readiness only
      production:
        interval: 10m
  meaning:
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 120000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 120000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/environments.md, block 1
  inputs:
    deployment: ""
    environment: staging
  file: |
    # .github/canary.yml
    deployment: checkout
    weights: 5, 20, 50
    interval: 2m
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging:
        weights: 50
        metrics: null # readiness only
      production:
        interval: 10m
  meaning:
    spec.steps.0.weight: 5000
    spec.steps.0.intervalMs: 120000
    spec.steps.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.environment: staging
- where: docs/guides/environments.md, block 1
  inputs:
    deployment: ""
    environment: production
  file: |
    # .github/canary.yml
    deployment: checkout
    weights: 5, 20, 50
    interval: 2m
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging:
        weights: 50
        metrics: null # readiness only
      production:
        interval: 10m
  meaning:
    spec.steps.0.intervalMs: 600000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 600000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 600000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.environment: production
- where: docs/guides/environments.md, block 2
  inputs:
    config-keys: deployment, service, route, weights, ready-timeout
    environment: v1
    cluster-name: v1
    image: a/b:2
    namespace: Shop
    interval: 5m
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: a/b:2
    spec.namespace: shop
    spec.steps.0.intervalMs: 300000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.intervalMs: 300000
    spec.steps.3.intervalMs: 300000
    spec.steps.4.intervalMs: 300000
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
    settings.clusterName: v1
    settings.environment: v1
- where: docs/guides/existing-canary-deployment.md, block 1
  inputs:
    image: ghcr.io/acme/myapp:v1
    deployment: myapp-primary
    canary-deployment: myapp-canary
    route: replicas
    weights: 25, 50
  meaning:
    spec.images.0.image: ghcr.io/acme/myapp:v1
    spec.deployment: myapp-primary
    spec.steps.0.weight: 2500
    spec.steps.1.weight: 5000
    spec.steps.length: 2
    spec.route.kind: replicas
    spec.canaryDeployment: myapp-canary
- where: docs/guides/flagger-and-argo-rollouts.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    settings.kubeconfig: sample-secret
- where: docs/guides/gitops.md, block 1
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    namespace: shop
    deployment: web, api
    apply: release.yaml
    until: verdict
    require-analysis: "true"
    metrics: |
      - preset: auto
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: release.yaml
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
    spec.policy.until.kind: verdict
    spec.policy.analysis: required
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.length: 2
- where: docs/guides/gitops.md, block 2
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    until: verdict
    require-analysis: "true"
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.policy.until.kind: verdict
    spec.policy.analysis: required
    settings.kubeconfig: sample-secret
- where: docs/guides/gitops.md, block 3
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    namespace: shop
    deployment: checkout
    apply: release.yaml
    until: verdict
    require-analysis: "true"
    metrics: |
      - preset: auto
  meaning:
    spec.images.length: 0
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: release.yaml
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
    spec.policy.until.kind: verdict
    spec.policy.analysis: required
- where: docs/guides/grpc.md, block 1
  inputs:
    deployment: pricing
    route: grpcroute/pricing
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.deployment: pricing
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: grpcroute
    spec.route.routes.0.name: pricing
    spec.route.routes.length: 1
- where: docs/guides/header-routing.md, block 1
  inputs:
    preview: header x-canary=always
    steps: |
      - { weight: 0, approval: true } # testers only, until approved
      - { weight: 20 }
      - { weight: 50 }
  meaning:
    spec.steps.0.weight: 0
    spec.steps.0.needsApproval: true
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.preview.kind: header
    spec.preview.name: x-canary
    spec.preview.value: always
- where: docs/guides/header-routing.md, block 2
  inputs:
    match: header x-plan=beta
    match-for: 30m
    weights: 5, 20, 50
  meaning:
    spec.steps.0.weight: 0
    spec.steps.0.intervalMs: 1800000
    spec.steps.1.weight: 500
    spec.steps.length: 4
    spec.match.kind: header
    spec.match.name: x-plan
    spec.match.value: beta
- where: docs/guides/header-routing.md, block 3
  inputs:
    mirror: 20%
    allow: repeated-requests
    weights: 5, 20, 50
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.clusterOptions.allow.0: repeated-requests
    spec.clusterOptions.allow.length: 1
    spec.mirror: 2000
    allow.0: repeated-requests
    allow.length: 1
- where: docs/guides/helm.md, block 1
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    deployment: web, api
    helm: |
      upgrade --install shop ./chart -n shop -f production.yaml --wait --set-string image.tag="v1" --set-string mailKey="v1"
    metrics: "- preset: auto"
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade --install shop ./chart -n shop -f production.yaml --wait --set-string image.tag="v1" --set-string mailKey="v1"
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.length: 2
- where: docs/guides/helm.md, block 2
  inputs:
    image: ""
    prometheus: https://metrics.example
    helm: upgrade shop oci://ghcr.io/acme/charts/shop --version 2.1.0 -f production.yaml
  meaning:
    spec.images.length: 0
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade shop oci://ghcr.io/acme/charts/shop --version 2.1.0 -f production.yaml
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/guides/helm.md, block 3
  inputs:
    image: ""
    prometheus: https://metrics.example
    command: rollback
    deployment: web
    helm: upgrade shop -n shop
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.deployment: web
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade shop -n shop
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/guides/hotfix.md, block 1
  inputs:
    skip-analysis: "true"
  meaning:
    spec.steps.0.weight: 10000
    spec.steps.0.intervalMs: 1000
    spec.steps.length: 1
    spec.policy.analysis: skipped
    spec.skipsAnalysis: true
- where: docs/guides/images.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
- where: docs/guides/images.md, block 2
  inputs:
    image: ghcr.io/acme/checkout:latest
    deployment: checkout
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:latest
- where: docs/guides/linkerd.md, block 1
  inputs:
    route: httproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/guides/load-testing.md, block 1
  inputs:
    load: |
      - /api/orders
      - path: /api/search?q=shoes
        rate: 10 # requests/s to each version
        status: 200 # default: 200 to 399
        within: 2s # default 5s
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /api/orders
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.1.method: GET
    spec.load.requests.1.path: /api/search?q=shoes
    spec.load.requests.1.port: null
    spec.load.requests.1.scheme: null
    spec.load.requests.1.body: null
    spec.load.requests.1.requestsPerSecond: 10
    spec.load.requests.1.expectedStatus: 200
    spec.load.requests.1.timeoutMs: 2000
    spec.load.requests.1.minResponseBytes: null
    spec.load.requests.1.comparesLatency: true
    spec.load.requests.length: 2
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/guides/load-testing.md, block 2
  inputs:
    load: |
      - { path: /api/cart, method: POST, body: '{"sku":"test"}' }
    load-headers: "X-Api-Key: sample-secret"
  meaning:
    spec.load.requests.0.method: POST
    spec.load.requests.0.path: /api/cart
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: '{"sku":"test"}'
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.0.0: X-Api-Key
    spec.load.headers.0.1: sample-secret
    spec.load.headers.0.length: 2
    spec.load.headers.length: 1
    spec.load.url: null
- where: docs/guides/load-testing.md, block 3
  inputs:
    load: /api/orders
    load-url: https://shop.example
    preview: header x-canary=always
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /api/orders
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: https://shop.example
    spec.preview.kind: header
    spec.preview.name: x-canary
    spec.preview.value: always
- where: docs/guides/load-testing.md, block 4
  inputs:
    prometheus: https://metrics.example
    load: /api/orders
    metrics: |
      - { preset: auto, on-no-data: ignore }
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: ignore
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /api/orders
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/guides/load-testing.md, block 5
  inputs:
    prometheus: https://metrics.example
    weights: 20, 50
    interval: 10m
    metrics: |
      - preset: auto
  meaning:
    spec.steps.0.weight: 2000
    spec.steps.0.intervalMs: 600000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 600000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/load-testing.md, block 6
  inputs:
    prometheus: https://metrics.example
    require-evidence: 3x
    interval: 5m
    metrics: |
      - preset: auto
  meaning:
    spec.steps.0.intervalMs: 300000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.intervalMs: 300000
    spec.steps.3.intervalMs: 300000
    spec.steps.4.intervalMs: 300000
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.analysis.requireEvidence: 3
- where: docs/guides/manual-approval.md, block 1
  inputs:
    steps: |
      - { weight: 5, interval: 1m }
      - { weight: 20, interval: 5m, approval: true }
      - { weight: 50, interval: 5m }
    approvers: octocat, hubot
    self-approval: "false"
    approval-timeout: 30m
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 300000
    spec.steps.1.needsApproval: true
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 300000
    spec.steps.length: 3
    spec.policy.approval.approvers.0: octocat
    spec.policy.approval.approvers.1: hubot
    spec.policy.approval.approvers.length: 2
    spec.policy.approval.selfApproval: false
    spec.policy.approval.timeoutMs: 1800000
- where: docs/guides/manual-approval.md, block 2
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    until: "20"
    hold: 8h
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.policy.until.kind: weight
    spec.policy.until.weight: 2000
    spec.policy.holdMs: 28800000
    settings.kubeconfig: sample-secret
- where: docs/guides/manual-approval.md, block 2
  inputs:
    command: resume
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
  meaning:
    control.command: resume
    control.namespace: shop
    control.providers.prometheus.address.kind: service
    control.providers.prometheus.address.namespace: monitoring
    control.providers.prometheus.address.name: prometheus
    control.providers.prometheus.address.port: "9090"
    control.providers.prometheus.headers.length: 0
    control.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: docs/guides/manual-approval.md, block 3
  inputs:
    prometheus: https://metrics.example
    steps: |
      - { weight: 5, interval: 2m }
      - { weight: 20, interval: 5m }
      - { weight: 50, interval: 4h }
    timeout: 5h
    metrics: |
      - preset: auto
  meaning:
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 14400000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/manual-approval.md, block 4
  inputs:
    prometheus: https://metrics.example
    weights: 5, 20, 50
    until: "50"
    hold: 12h
    metrics: |
      - preset: auto
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.policy.until.kind: weight
    spec.policy.until.weight: 5000
    spec.policy.holdMs: 43200000
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: cart
    environment: ""
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.deployment: cart
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: cart
    environment: staging
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.deployment: cart
    spec.steps.0.weight: 5000
    spec.steps.length: 1
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.environment: staging
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: cart
    environment: production
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.deployment: cart
    spec.steps.0.intervalMs: 300000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 300000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.environment: production
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: checkout
    environment: ""
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.analysis.sensitivity: strict
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: checkout
    environment: staging
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.steps.0.weight: 5000
    spec.steps.length: 1
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.analysis.sensitivity: strict
    settings.environment: staging
- where: docs/guides/monorepos.md, block 1
  inputs:
    deployment: checkout
    environment: production
  file: |
    # .github/canary.yml
    weights: 5, 20, 50
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
    environments:
      staging: { weights: 50 }
      production: { interval: 5m }
    services:
      cart: {}
      checkout:
        odds: strict
        environments:
          production: { interval: 15m }
  meaning:
    spec.steps.0.intervalMs: 900000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 900000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 900000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.analysis.sensitivity: strict
    settings.environment: production
- where: docs/guides/monorepos.md, block 2
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    services: '["cart","checkout"]'
    namespace: shop
    cluster-name: production
    kubeconfig: sample-secret
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    settings.kubeconfig: sample-secret
    settings.clusterName: production
    settings.services.0: shop/cart
    settings.services.1: shop/checkout
    settings.services.length: 2
- where: docs/guides/multiple-clusters.md, block 1
  inputs:
    cluster-name: eu-west
    clusters: |
      eu-west
      us-east, ap-south
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
    settings.clusterName: eu-west
    settings.clusters.0.0: eu-west
    settings.clusters.0.length: 1
    settings.clusters.1.0: us-east
    settings.clusters.1.1: ap-south
    settings.clusters.1.length: 2
    settings.clusters.length: 2
- where: docs/guides/multiple-clusters.md, block 2
  inputs:
    cluster-name: eu-west
    clusters: eu-west, us-east, ap-south
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    until: "20"
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.policy.until.kind: weight
    spec.policy.until.weight: 2000
    settings.kubeconfig: sample-secret
    settings.clusterName: eu-west
    settings.clusters.0.0: eu-west
    settings.clusters.0.1: us-east
    settings.clusters.0.2: ap-south
    settings.clusters.0.length: 3
    settings.clusters.length: 1
- where: docs/guides/multiple-clusters.md, block 2
  inputs:
    command: abort
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
  meaning:
    control.command: abort
    control.namespace: shop
    settings.kubeconfig: sample-secret
- where: docs/guides/notifications.md, block 1
  inputs:
    slack-token: sample-secret
    slack-channel: C0123456789
    slack-mention: here
  meaning:
    settings.notifiers.values.slack-token: sample-secret
    settings.notifiers.values.slack-channel: C0123456789
    settings.notifiers.values.slack-mention: here
    settings.notifiers.headers: {}
- where: docs/guides/notifications.md, block 2
  inputs:
    events-webhook: https://hooks.example/key
    events-headers: |
      Authorization: Bearer sample-secret
  meaning:
    settings.notifiers.values.events-webhook: https://hooks.example/key
    settings.notifiers.headers.events-headers.0.0: Authorization
    settings.notifiers.headers.events-headers.0.1: Bearer sample-secret
    settings.notifiers.headers.events-headers.0.length: 2
    settings.notifiers.headers.events-headers.length: 1
- where: docs/guides/notifications.md, block 3
  inputs:
    grafana-url: https://grafana.example.com
    grafana-token: sample-secret
  meaning:
    settings.notifiers.values.grafana-url: https://grafana.example.com
    settings.notifiers.values.grafana-token: sample-secret
    settings.notifiers.headers: {}
- where: docs/guides/private-clusters.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    prometheus: http://prometheus.monitoring.svc:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: http://prometheus.monitoring.svc:9090
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/session-affinity.md, block 1
  inputs:
    deployment: checkout
    route: httproute/checkout
    weights: 20, 50
    sticky: "true"
  meaning:
    spec.steps.0.weight: 2000
    spec.steps.1.weight: 5000
    spec.steps.length: 2
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.sticky: true
- where: docs/guides/several-services.md, block 1
  inputs:
    image: ""
    prometheus: https://metrics.example
    deployment: web, api, admin
    helm: upgrade --install shop ./chart --set image.tag=v1
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade --install shop ./chart --set image.tag=v1
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.2: admin
    spec.groupDeployments.length: 3
- where: docs/guides/smoke-tests.md, block 1
  inputs:
    checks: |
      - /healthz
      - path: /api/orders?limit=1
        status: 200 # default: 200 to 399
        body: '"orders"' # substring
        within: 2s # default 5s, at most 30s
        port: 8080 # default: the Service's target; also a name, or https:8443
      - workflow: smoke-test.yml
        within: 10m # the default, including queue time
        at: start # only before the first weight
      - job: k8s/smoke-test.yaml
  meaning:
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.1.path: /api/orders?limit=1
    spec.smokeTests.1.port: "8080"
    spec.smokeTests.1.scheme: null
    spec.smokeTests.1.expectedStatus: 200
    spec.smokeTests.1.expectedBodyText: '"orders"'
    spec.smokeTests.1.timeoutMs: 2000
    spec.smokeTests.length: 2
    spec.workflows.0.file: smoke-test.yml
    spec.workflows.0.timeoutMs: 600000
    spec.workflows.0.trigger: start
    spec.workflows.length: 1
    spec.jobChecks.0.file: k8s/smoke-test.yaml
    spec.jobChecks.0.timeoutMs: 600000
    spec.jobChecks.0.trigger: weights
    spec.jobChecks.0.manifest.apiVersion: batch/v1
    spec.jobChecks.0.manifest.kind: Job
    spec.jobChecks.0.manifest.metadata.name: smoke-test
    spec.jobChecks.0.manifest.spec.template.spec.containers.0.name: test
    spec.jobChecks.0.manifest.spec.template.spec.containers.0.image: a/b:2
    spec.jobChecks.0.manifest.spec.template.spec.containers.0.args.0: http://{{service}}/
    spec.jobChecks.0.manifest.spec.template.spec.containers.0.args.length: 1
    spec.jobChecks.0.manifest.spec.template.spec.containers.length: 1
    spec.jobChecks.length: 1
- where: docs/guides/smoke-tests.md, block 4
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: docs/guides/status-page.md, block 1
  inputs:
    command: status
    deployment: ""
    namespace: "*"
    page: site
    cluster-name: eu-west
    kubeconfig: sample-secret
  meaning:
    control.deployment: null
    control.namespace: "*"
    settings.kubeconfig: sample-secret
    settings.clusterName: eu-west
    settings.page.folder: site
    settings.page.history: null
- where: docs/guides/status-page.md, block 1
  inputs:
    command: status
    deployment: ""
    namespace: "*"
    page: site
    cluster-name: us-east
    kubeconfig: sample-secret
  meaning:
    control.deployment: null
    control.namespace: "*"
    settings.kubeconfig: sample-secret
    settings.clusterName: us-east
    settings.page.folder: site
    settings.page.history: null
- where: docs/guides/status-page.md, block 2
  inputs:
    deployment-record: "true"
    environment: production
    cluster-name: eu-west
  meaning:
    settings.clusterName: eu-west
    settings.environment: production
    settings.recordsDeployment: true
- where: docs/guides/thresholds.md, block 1
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - name: errors
        requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
        ceiling: 1% # a success rate of 99%
      - name: latency
        histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
        bound: 0.5
        unit: s
        slo: 99% # of requests within 500 ms
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
    spec.metrics.0.ceiling: 0.01
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.1.kind: latency
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.1.bound: 0.5
    spec.metrics.1.unit: s
    spec.metrics.1.ceiling: 0.144
    spec.metrics.1.floor: null
    spec.metrics.1.slo.objective: 0.99
    spec.metrics.1.slo.burnRate: 14.4
    spec.metrics.length: 2
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/thresholds.md, block 2
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - name: queue age
        query: max(queue_oldest_message_seconds{namespace="{{namespace}}", pod=~"{{pods}}"})
        max: 30
        unit: s
        failed-checks: 3 # roll back at the third bad measurement
      - name: cpu
        query: |
          sum(rate(container_cpu_usage_seconds_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
          / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
        unit: s # of CPU for each request
        max-increase: 100% # over stable
        failure-limit: 2 # tolerated in each step
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: queue age
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: max(queue_oldest_message_seconds{namespace="{{namespace}}", pod=~"{{pods}}"})
    spec.metrics.0.unit: s
    spec.metrics.0.min: null
    spec.metrics.0.max: 30
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: 3
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.valueUnit: seconds
    spec.metrics.1.kind: measured
    spec.metrics.1.name: cpu
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: |-
      sum(rate(container_cpu_usage_seconds_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
      / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
    spec.metrics.1.unit: s
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 1
    spec.metrics.1.failureLimit: 2
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.valueUnit: seconds
    spec.metrics.length: 2
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/thresholds.md, block 3
  inputs:
    prometheus: https://metrics.example
    interval: 10m
    metrics: |
      - preset: auto
      - name: checkouts
        requests: checkouts_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: checkouts_total{namespace="{{namespace}}", pod=~"{{pods}}", result="declined"}
  meaning:
    spec.steps.0.intervalMs: 600000
    spec.steps.1.intervalMs: 600000
    spec.steps.2.intervalMs: 600000
    spec.steps.3.intervalMs: 600000
    spec.steps.4.intervalMs: 600000
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.1.kind: counted
    spec.metrics.1.name: checkouts
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.requests: checkouts_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.1.failures: checkouts_total{namespace="{{namespace}}", pod=~"{{pods}}", result="declined"}
    spec.metrics.1.ceiling: null
    spec.metrics.1.floor: null
    spec.metrics.1.slo: null
    spec.metrics.length: 2
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/thresholds.md, block 4
  inputs:
    prometheus: https://metrics.example
    interval: 10m
    metrics: |
      - name: conversion
        query: sum(rate(orders_total{pod=~"{{pods}}"}[{{window}}])) / sum(rate(visits_total{pod=~"{{pods}}"}[{{window}}]))
        max-decrease: 10%
        failure-limit: 2
  meaning:
    spec.steps.0.intervalMs: 600000
    spec.steps.1.intervalMs: 600000
    spec.steps.2.intervalMs: 600000
    spec.steps.3.intervalMs: 600000
    spec.steps.4.intervalMs: 600000
    spec.metrics.0.kind: measured
    spec.metrics.0.name: conversion
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: sum(rate(orders_total{pod=~"{{pods}}"}[{{window}}])) / sum(rate(visits_total{pod=~"{{pods}}"}[{{window}}]))
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: null
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.maxDecrease: 0.1
    spec.metrics.0.failureLimit: 2
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/guides/until-promotion.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    until: promotion
    ready-timeout: 15m
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.readyTimeoutMs: 900000
    spec.policy.until.kind: promotion
    settings.kubeconfig: sample-secret
- where: docs/guides/workers.md, block 1
  inputs:
    deployment: mailer
    route: replicas
    weights: 25, 50
    interval: 3m
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - name: failed jobs
        requests: jobs_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: jobs_total{namespace="{{namespace}}", pod=~"{{pods}}", result="failed"}
      - preset: logs
  meaning:
    spec.deployment: mailer
    spec.steps.0.weight: 2500
    spec.steps.0.intervalMs: 180000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 180000
    spec.steps.length: 2
    spec.metrics.0.kind: counted
    spec.metrics.0.name: failed jobs
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: jobs_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: jobs_total{namespace="{{namespace}}", pod=~"{{pods}}", result="failed"}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: replicas
    spec.analysis.logs.dryRun: false
    spec.analysis.logs.onNoData: wait
- where: docs/metrics/authentication.md, block 1
  inputs:
    prometheus: https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1
    prometheus-login: aws role=arn:aws:iam::123456789012:role/metrics
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://aps-workspaces.eu-west-1.amazonaws.com/workspaces/ws-1
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://aps-workspaces.eu-west-1.amazonaws.com
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: aws
    spec.providers.prometheus.login.roleArn: arn:aws:iam::123456789012:role/metrics
    spec.providers.prometheus.login.region: eu-west-1
    spec.providers.prometheus.login.signingService: aps
    spec.providers.prometheus.login.expiresAt: null
- where: docs/metrics/authentication.md, block 2
  inputs:
    prometheus: https://monitoring.googleapis.com/v1/projects/acme/location/global/prometheus
    prometheus-login: |
      google
      provider: projects/123456/locations/global/workloadIdentityPools/github/providers/acme
      service-account: metrics@acme.iam.gserviceaccount.com # optional
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://monitoring.googleapis.com/v1/projects/acme/location/global/prometheus
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://monitoring.googleapis.com
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: google
    spec.providers.prometheus.login.identityProvider: projects/123456/locations/global/workloadIdentityPools/github/providers/acme
    spec.providers.prometheus.login.serviceAccount: metrics@acme.iam.gserviceaccount.com
- where: docs/metrics/authentication.md, block 3
  inputs:
    prometheus: https://shop-a1b2.westeurope.prometheus.monitor.azure.com
    prometheus-login: azure client-id=11111111-2222-3333-4444-555555555555 tenant-id=acme.onmicrosoft.com
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://shop-a1b2.westeurope.prometheus.monitor.azure.com
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://shop-a1b2.westeurope.prometheus.monitor.azure.com
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: azure
    spec.providers.prometheus.login.clientId: 11111111-2222-3333-4444-555555555555
    spec.providers.prometheus.login.tenantId: acme.onmicrosoft.com
    spec.providers.prometheus.login.resource: https://prometheus.monitor.azure.com
- where: docs/metrics/logs.md, block 1
  inputs:
    deployment: mailer
    image: ghcr.io/acme/mailer:1.4.2
    route: replicas
    weights: 25, 50
    metrics: |
      - preset: logs
  meaning:
    spec.images.0.image: ghcr.io/acme/mailer:1.4.2
    spec.deployment: mailer
    spec.steps.0.weight: 2500
    spec.steps.1.weight: 5000
    spec.steps.length: 2
    spec.route.kind: replicas
    spec.analysis.logs.dryRun: false
    spec.analysis.logs.onNoData: wait
- where: docs/metrics/pods.md, block 1
  inputs:
    metrics: |
      - preset: pods
        dry-run: true
  meaning:
    spec.analysis.podsMode: dry-run
- where: docs/metrics/prometheus.md, block 1
  inputs:
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - name: errors
        requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, block 2
  inputs:
    prometheus: https://metrics.example.com/prometheus
    prometheus-headers: |
      Authorization: Bearer sample-secret
      X-Scope-OrgID: shop
    prometheus-ca: |-
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example.com/prometheus
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Bearer sample-secret
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.1.0: X-Scope-OrgID
    spec.providers.prometheus.headers.1.1: shop
    spec.providers.prometheus.headers.1.length: 2
    spec.providers.prometheus.headers.length: 2
    spec.providers.prometheus.ca: |
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
- where: docs/metrics/prometheus.md, block 3
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - name: latency
        histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
        bound: 0.5
        unit: s
  meaning:
    spec.metrics.0.kind: latency
    spec.metrics.0.name: latency
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.histogram: http_request_duration_seconds_bucket{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.bound: 0.5
    spec.metrics.0.unit: s
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/queries.md, block 1
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - name: success rate
        query: |
          sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[{{window}}]))
          / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
        min: 99%
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: success rate
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: |-
      sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code!~"5.."}[{{window}}]))
      / sum(rate(http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}[{{window}}]))
    spec.metrics.0.unit: null
    spec.metrics.0.min: 0.99
    spec.metrics.0.max: null
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.valueUnit: ratio
    spec.metrics.0.thresholdsWithUnits.min: 99%
    spec.metrics.0.suspectedMistakes.length: 0
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/scrape.md, block 1
  inputs:
    scrape: :9102/metrics
    metrics: |
      - preset: http
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: http
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: http
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.podScrape.kind: port
    spec.providers.podScrape.port: "9102"
    spec.providers.podScrape.path: /metrics
- where: docs/metrics/scrape.md, block 2
  inputs:
    scrape-router: service://traefik/traefik:9100/metrics
    metrics: |
      - preset: traefik
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: traefik
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: traefik
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.routerScrape.namespace: traefik
    spec.providers.routerScrape.service: traefik
    spec.providers.routerScrape.port: "9100"
    spec.providers.routerScrape.path: /metrics
- where: docs/metrics/vendors.md, block 1
  inputs:
    scrape: auto
    store: loki
    store-url: service://logging/loki-gateway:80
    store-headers: "X-Scope-OrgID: shop"
    metrics: |
      - preset: auto # from the pods, every second
      - name: payments # from Loki
        requests: '{pod=~"{{pods}}"} |= "payment"'
        failures: '{pod=~"{{pods}}"} |= "payment failed"'
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.1.kind: counted
    spec.metrics.1.name: payments
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.requests: '{pod=~"{{pods}}"} |= "payment"'
    spec.metrics.1.failures: '{pod=~"{{pods}}"} |= "payment failed"'
    spec.metrics.1.ceiling: null
    spec.metrics.1.floor: null
    spec.metrics.1.slo: null
    spec.metrics.1.provider.name: loki
    spec.metrics.1.provider.bucketMs: 10000
    spec.metrics.1.provider.delayMs: 30000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.podScrape.kind: auto
    spec.providers.provider.name: loki
    spec.providers.provider.address.kind: service
    spec.providers.provider.address.namespace: logging
    spec.providers.provider.address.name: loki-gateway
    spec.providers.provider.address.port: "80"
    spec.providers.provider.headers.0.0: X-Scope-OrgID
    spec.providers.provider.headers.0.1: shop
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, block 2
  inputs:
    store: azure
    store-login: azure client-id=11111111-2222-3333-4444-555555555555 tenant-id=acme.onmicrosoft.com
    store-settings: |
      workspace: 0b5e7c1a-3f52-4d8e-9a61-7c2d4e8f1b30
      pod: AppRoleInstance
    metrics: |
      - name: errors
        requests: AppRequests | where AppRoleInstance matches regex "{{pods}}"
        failures: AppRequests | where AppRoleInstance matches regex "{{pods}}" and Success == false
      - name: latency
        query: AppRequests | where AppRoleInstance matches regex "{{pods}}" | summarize percentile(DurationMs, 99)
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: AppRequests | where AppRoleInstance matches regex "{{pods}}"
    spec.metrics.0.failures: AppRequests | where AppRoleInstance matches regex "{{pods}}" and Success == false
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: azure
    spec.metrics.0.provider.bucketMs: 30000
    spec.metrics.0.provider.delayMs: 120000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: AppRequests | where AppRoleInstance matches regex "{{pods}}" | summarize percentile(DurationMs, 99)
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: azure
    spec.metrics.1.provider.bucketMs: 30000
    spec.metrics.1.provider.delayMs: 120000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: azure
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.loganalytics.azure.com
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.login.inputName: store-login
    spec.providers.provider.login.providerOrigin: https://api.loganalytics.azure.com
    spec.providers.provider.login.audience: null
    spec.providers.provider.login.tokenServiceOrigin: null
    spec.providers.provider.login.cloud: azure
    spec.providers.provider.login.clientId: 11111111-2222-3333-4444-555555555555
    spec.providers.provider.login.tenantId: acme.onmicrosoft.com
    spec.providers.provider.login.resource: https://api.loganalytics.io
    spec.providers.provider.settings.workspace: 0b5e7c1a-3f52-4d8e-9a61-7c2d4e8f1b30
    spec.providers.provider.settings.pod: AppRoleInstance
    spec.providers.provider.bucketMs: 30000
    spec.providers.provider.delayMs: 120000
- where: docs/metrics/vendors.md, block 3
  inputs:
    store: cloudwatch
    route: alb/checkout
    store-login: aws role=arn:aws:iam::123456789012:role/metrics
    store-settings: |
      region: eu-west-1
    metrics: |
      - name: errors
        requests: Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
        failures: Sum AWS/ApplicationELB HTTPCode_Target_5XX_Count+TargetConnectionErrorCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
      - name: unanswered # hangs and dropped connections
        requests: Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
        failures: Sum AWS/ApplicationELB RequestCount - HTTPCode_Target_2XX_Count - HTTPCode_Target_3XX_Count - HTTPCode_Target_4XX_Count - HTTPCode_Target_5XX_Count LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
      - name: latency
        query: Average AWS/ApplicationELB TargetResponseTime LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
    spec.metrics.0.failures: Sum AWS/ApplicationELB HTTPCode_Target_5XX_Count+TargetConnectionErrorCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: cloudwatch
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 180000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: counted
    spec.metrics.1.name: unanswered
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.requests: Sum AWS/ApplicationELB RequestCount LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
    spec.metrics.1.failures: Sum AWS/ApplicationELB RequestCount - HTTPCode_Target_2XX_Count - HTTPCode_Target_3XX_Count - HTTPCode_Target_4XX_Count - HTTPCode_Target_5XX_Count LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
    spec.metrics.1.ceiling: null
    spec.metrics.1.floor: null
    spec.metrics.1.slo: null
    spec.metrics.1.provider.name: cloudwatch
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 180000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.2.kind: measured
    spec.metrics.2.name: latency
    spec.metrics.2.onNoData: wait
    spec.metrics.2.dryRun: false
    spec.metrics.2.replicaLabels.0: prometheus_replica
    spec.metrics.2.replicaLabels.1: replica
    spec.metrics.2.replicaLabels.length: 2
    spec.metrics.2.query: Average AWS/ApplicationELB TargetResponseTime LoadBalancer=app/shop/50dc6c495c0c9188 TargetGroup={{target-group}}
    spec.metrics.2.unit: null
    spec.metrics.2.min: null
    spec.metrics.2.max: null
    spec.metrics.2.maxIncrease: 0.5
    spec.metrics.2.failureLimit: 0
    spec.metrics.2.failedChecks: null
    spec.metrics.2.intervalMs: 10000
    spec.metrics.2.provider.name: cloudwatch
    spec.metrics.2.provider.bucketMs: 60000
    spec.metrics.2.provider.delayMs: 180000
    spec.metrics.2.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 3
    spec.providers.provider.name: cloudwatch
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://monitoring.eu-west-1.amazonaws.com
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.login.inputName: store-login
    spec.providers.provider.login.providerOrigin: https://monitoring.eu-west-1.amazonaws.com
    spec.providers.provider.login.audience: null
    spec.providers.provider.login.tokenServiceOrigin: null
    spec.providers.provider.login.cloud: aws
    spec.providers.provider.login.roleArn: arn:aws:iam::123456789012:role/metrics
    spec.providers.provider.login.region: eu-west-1
    spec.providers.provider.login.signingService: monitoring
    spec.providers.provider.login.expiresAt: null
    spec.providers.provider.settings.region: eu-west-1
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 180000
    spec.providers.provider.readsTargetGroups: true
    spec.route.kind: objects
    spec.route.routes.0.kind: alb
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/metrics/vendors.md, block 4
  inputs:
    store: datadog
    store-headers: |
      DD-API-KEY: sample-secret
      DD-APPLICATION-KEY: sample-secret
    store-settings: |
      site: datadoghq.eu
    metrics: |
      - name: errors
        requests: sum:shop.requests{kube_namespace:{{namespace}},kube_deployment:{{deployment}}}
        failures: sum:shop.requests{kube_namespace:{{namespace}},kube_deployment:{{deployment}},status:5xx}
      - name: latency
        query: p99:shop.duration{kube_namespace:{{namespace}},kube_deployment:{{deployment}}}
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: sum:shop.requests{kube_namespace:{{namespace}},kube_deployment:{{deployment}}}
    spec.metrics.0.failures: sum:shop.requests{kube_namespace:{{namespace}},kube_deployment:{{deployment}},status:5xx}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: datadog
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 90000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: p99:shop.duration{kube_namespace:{{namespace}},kube_deployment:{{deployment}}}
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: datadog
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 90000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.eu
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: sample-secret
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: null
    spec.providers.provider.settings.site: datadoghq.eu
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/metrics/vendors.md, block 5
  inputs:
    store: dynatrace
    store-url: https://abc12345.live.dynatrace.com
    store-headers: |
      Authorization: Api-Token sample-secret
    store-settings: |
      pod: k8s.pod.name
    metrics: |
      - name: errors
        requests: shop.requests.count:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"))):splitBy("k8s.pod.name")
        failures: shop.requests.count:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"),eq("status","5xx"))):splitBy("k8s.pod.name")
      - name: latency
        query: shop.duration:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"))):splitBy():avg
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: shop.requests.count:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"))):splitBy("k8s.pod.name")
    spec.metrics.0.failures: shop.requests.count:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"),eq("status","5xx"))):splitBy("k8s.pod.name")
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: dynatrace
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 120000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: shop.duration:filter(and(eq("k8s.namespace.name","{{namespace}}"),eq("k8s.workload.name","{{deployment}}"))):splitBy():avg
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: dynatrace
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 120000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: dynatrace
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://abc12345.live.dynatrace.com
    spec.providers.provider.headers.0.0: Authorization
    spec.providers.provider.headers.0.1: Api-Token sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: k8s.pod.name
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 120000
- where: docs/metrics/vendors.md, block 6
  inputs:
    store: elasticsearch
    store-url: https://logs.example.com:9200
    store-headers: |
      Authorization: ApiKey sample-secret
    store-settings: |
      index: logs-*
      pod: kubernetes.pod.name
    metrics: |
      - name: errors
        requests: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:*
        failures: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:>=500
      - name: latency
        query: p99(duration) where kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:*
    spec.metrics.0.failures: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:>=500
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: elasticsearch
    spec.metrics.0.provider.bucketMs: 10000
    spec.metrics.0.provider.delayMs: 30000
    spec.metrics.0.provider.apiRequestsPerPoll: 2
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: p99(duration) where kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: elasticsearch
    spec.metrics.1.provider.bucketMs: 10000
    spec.metrics.1.provider.delayMs: 30000
    spec.metrics.1.provider.apiRequestsPerPoll: 2
    spec.metrics.length: 2
    spec.providers.provider.name: elasticsearch
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://logs.example.com:9200
    spec.providers.provider.headers.0.0: Authorization
    spec.providers.provider.headers.0.1: ApiKey sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.index: logs-*
    spec.providers.provider.settings.time: "@timestamp"
    spec.providers.provider.settings.pod: kubernetes.pod.name
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, block 7
  inputs:
    store: google
    store-login: google provider=projects/123456/locations/global/workloadIdentityPools/github/providers/acme
    store-settings: |
      project: acme-shop
      pod: resource.labels.pod_name
    metrics: |
      - name: errors
        requests: metric.type = "istio.io/service/server/request_count" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")
        failures: metric.type = "istio.io/service/server/request_count" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}") AND metric.labels.response_code >= 500
      - name: latency
        query: ALIGN_DELTA REDUCE_PERCENTILE_99 metric.type = "istio.io/service/server/response_latencies" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: metric.type = "istio.io/service/server/request_count" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")
    spec.metrics.0.failures: metric.type = "istio.io/service/server/request_count" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}") AND metric.labels.response_code >= 500
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: google
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 240000
    spec.metrics.0.provider.apiRequestsPerPoll: 6
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: ALIGN_DELTA REDUCE_PERCENTILE_99 metric.type = "istio.io/service/server/response_latencies" AND resource.labels.namespace_name = "{{namespace}}" AND resource.labels.pod_name = monitoring.regex.full_match("{{pods}}")
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: google
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 240000
    spec.metrics.1.provider.apiRequestsPerPoll: 6
    spec.metrics.length: 2
    spec.providers.provider.name: google
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://monitoring.googleapis.com
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.login.inputName: store-login
    spec.providers.provider.login.providerOrigin: https://monitoring.googleapis.com
    spec.providers.provider.login.audience: null
    spec.providers.provider.login.tokenServiceOrigin: null
    spec.providers.provider.login.cloud: google
    spec.providers.provider.login.identityProvider: projects/123456/locations/global/workloadIdentityPools/github/providers/acme
    spec.providers.provider.login.serviceAccount: null
    spec.providers.provider.settings.project: acme-shop
    spec.providers.provider.settings.pod: resource.labels.pod_name
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 240000
- where: docs/metrics/vendors.md, block 8
  inputs:
    store: graphite
    store-url: service://monitoring/graphite:8080
    store-settings: |
      pod: 2
    metrics: |
      - name: errors
        requests: stats_counts.{{namespace}}.{{pods}}.status.*
        failures: stats_counts.{{namespace}}.{{pods}}.status.5xx
      - name: latency
        query: maxSeries(stats.timers.{{namespace}}.{{pods}}.duration.mean)
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: stats_counts.{{namespace}}.{{pods}}.status.*
    spec.metrics.0.failures: stats_counts.{{namespace}}.{{pods}}.status.5xx
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: graphite
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 30000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: maxSeries(stats.timers.{{namespace}}.{{pods}}.duration.mean)
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: graphite
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 30000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: graphite
    spec.providers.provider.address.kind: service
    spec.providers.provider.address.namespace: monitoring
    spec.providers.provider.address.name: graphite
    spec.providers.provider.address.port: "8080"
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: "2"
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, block 9
  inputs:
    store: influxdb
    store-url: https://influx.example.com:8086
    store-headers: |
      Authorization: Token sample-secret
    store-settings: |
      database: telegraf
      pod: pod
    metrics: |
      - name: errors
        requests: SELECT sum(requests) FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/
        failures: SELECT sum(requests) FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/ AND status = '5xx'
      - name: latency
        query: SELECT mean("duration") FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: SELECT sum(requests) FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/
    spec.metrics.0.failures: SELECT sum(requests) FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/ AND status = '5xx'
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: influxdb
    spec.metrics.0.provider.bucketMs: 10000
    spec.metrics.0.provider.delayMs: 20000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: SELECT mean("duration") FROM http WHERE namespace = '{{namespace}}' AND pod =~ /{{pods}}/
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: influxdb
    spec.metrics.1.provider.bucketMs: 10000
    spec.metrics.1.provider.delayMs: 20000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: influxdb
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://influx.example.com:8086
    spec.providers.provider.headers.0.0: Authorization
    spec.providers.provider.headers.0.1: Token sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.database: telegraf
    spec.providers.provider.settings.pod: pod
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 20000
- where: docs/metrics/vendors.md, block 10
  inputs:
    store: loki
    store-url: service://logging/loki-gateway:80
    store-headers: |
      X-Scope-OrgID: shop
    store-settings: |
      pod: pod
    metrics: |
      - name: errors
        requests: '{namespace="{{namespace}}", pod=~"{{pods}}"} | json | status > 0'
        failures: '{namespace="{{namespace}}", pod=~"{{pods}}"} | json | status >= 500'
      - name: latency
        query: quantile_over_time(0.99, {namespace="{{namespace}}", pod=~"{{pods}}"} | json | unwrap duration_ms | __error__="" [{{window}}]) by (namespace)
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: '{namespace="{{namespace}}", pod=~"{{pods}}"} | json | status > 0'
    spec.metrics.0.failures: '{namespace="{{namespace}}", pod=~"{{pods}}"} | json | status >= 500'
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: loki
    spec.metrics.0.provider.bucketMs: 10000
    spec.metrics.0.provider.delayMs: 30000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: quantile_over_time(0.99, {namespace="{{namespace}}", pod=~"{{pods}}"} | json | unwrap duration_ms | __error__="" [{{window}}]) by (namespace)
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: loki
    spec.metrics.1.provider.bucketMs: 10000
    spec.metrics.1.provider.delayMs: 30000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: loki
    spec.providers.provider.address.kind: service
    spec.providers.provider.address.namespace: logging
    spec.providers.provider.address.name: loki-gateway
    spec.providers.provider.address.port: "80"
    spec.providers.provider.headers.0.0: X-Scope-OrgID
    spec.providers.provider.headers.0.1: shop
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: pod
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, block 11
  inputs:
    store: newrelic
    store-headers: |
      Api-Key: sample-secret
    store-settings: |
      account: 1234567
      pod: host
    metrics: |
      - name: errors
        requests: SELECT count(apm.service.transaction.duration) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
        failures: SELECT count(apm.service.error.count) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
      - name: latency
        query: SELECT average(apm.service.transaction.duration) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: SELECT count(apm.service.transaction.duration) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
    spec.metrics.0.failures: SELECT count(apm.service.error.count) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: newrelic
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 120000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: SELECT average(apm.service.transaction.duration) FROM Metric WHERE appName = 'checkout' AND host RLIKE '{{pods}}'
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: newrelic
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 120000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: newrelic
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.newrelic.com
    spec.providers.provider.headers.0.0: Api-Key
    spec.providers.provider.headers.0.1: sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.account: "1234567"
    spec.providers.provider.settings.region: us
    spec.providers.provider.settings.pod: host
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 120000
- where: docs/metrics/vendors.md, block 12
  inputs:
    store: newrelic
    store-headers: |
      Api-Key: sample-secret
    store-settings: |
      account: 1234567
      pod: k8s.pod.name
    metrics: |
      - name: errors
        requests: SELECT count(http.server.request.duration) FROM Metric WHERE service.name = 'checkout' AND k8s.pod.name RLIKE '{{pods}}'
        failures: SELECT count(http.server.request.duration) FROM Metric WHERE service.name = 'checkout' AND k8s.pod.name RLIKE '{{pods}}' AND numeric(http.response.status_code) >= 500
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: SELECT count(http.server.request.duration) FROM Metric WHERE service.name = 'checkout' AND k8s.pod.name RLIKE '{{pods}}'
    spec.metrics.0.failures: SELECT count(http.server.request.duration) FROM Metric WHERE service.name = 'checkout' AND k8s.pod.name RLIKE '{{pods}}' AND numeric(http.response.status_code) >= 500
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: newrelic
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 120000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 1
    spec.providers.provider.name: newrelic
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.newrelic.com
    spec.providers.provider.headers.0.0: Api-Key
    spec.providers.provider.headers.0.1: sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.account: "1234567"
    spec.providers.provider.settings.region: us
    spec.providers.provider.settings.pod: k8s.pod.name
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 120000
- where: docs/metrics/vendors.md, block 13
  inputs:
    store: opensearch
    store-url: https://search-shop-abc123.eu-west-1.es.amazonaws.com
    store-login: aws role=arn:aws:iam::123456789012:role/logs
    store-settings: |
      index: logs-*
      pod: kubernetes.pod.name
    metrics: |
      - name: errors
        requests: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:*
        failures: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:>=500
      - name: latency
        query: p99(duration) where kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:*
    spec.metrics.0.failures: kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/ AND status:>=500
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: opensearch
    spec.metrics.0.provider.bucketMs: 10000
    spec.metrics.0.provider.delayMs: 30000
    spec.metrics.0.provider.apiRequestsPerPoll: 2
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: p99(duration) where kubernetes.namespace:{{namespace}} AND kubernetes.pod.name:/{{pods}}/
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: opensearch
    spec.metrics.1.provider.bucketMs: 10000
    spec.metrics.1.provider.delayMs: 30000
    spec.metrics.1.provider.apiRequestsPerPoll: 2
    spec.metrics.length: 2
    spec.providers.provider.name: opensearch
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://search-shop-abc123.eu-west-1.es.amazonaws.com
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.login.inputName: store-login
    spec.providers.provider.login.providerOrigin: https://search-shop-abc123.eu-west-1.es.amazonaws.com
    spec.providers.provider.login.audience: null
    spec.providers.provider.login.tokenServiceOrigin: null
    spec.providers.provider.login.cloud: aws
    spec.providers.provider.login.roleArn: arn:aws:iam::123456789012:role/logs
    spec.providers.provider.login.region: eu-west-1
    spec.providers.provider.login.signingService: es
    spec.providers.provider.login.expiresAt: null
    spec.providers.provider.settings.index: logs-*
    spec.providers.provider.settings.time: "@timestamp"
    spec.providers.provider.settings.pod: kubernetes.pod.name
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, block 14
  inputs:
    store: splunk
    store-url: https://acme.splunkcloud.com:8089
    store-headers: |
      Authorization: Bearer sample-secret
    store-settings: |
      pod: k8s.pod.name
    metrics: |
      - name: errors
        requests: index=access k8s.namespace.name={{namespace}} status=* | regex k8s.pod.name="{{pods}}"
        failures: index=access k8s.namespace.name={{namespace}} status>=500 | regex k8s.pod.name="{{pods}}"
      - name: latency
        query: index=access k8s.namespace.name={{namespace}} | regex k8s.pod.name="{{pods}}" | stats p99(duration)
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: index=access k8s.namespace.name={{namespace}} status=* | regex k8s.pod.name="{{pods}}"
    spec.metrics.0.failures: index=access k8s.namespace.name={{namespace}} status>=500 | regex k8s.pod.name="{{pods}}"
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: splunk
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 60000
    spec.metrics.0.provider.apiRequestsPerPoll: 3
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: index=access k8s.namespace.name={{namespace}} | regex k8s.pod.name="{{pods}}" | stats p99(duration)
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: splunk
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 60000
    spec.metrics.1.provider.apiRequestsPerPoll: 3
    spec.metrics.length: 2
    spec.providers.provider.name: splunk
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://acme.splunkcloud.com:8089
    spec.providers.provider.headers.0.0: Authorization
    spec.providers.provider.headers.0.1: Bearer sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: k8s.pod.name
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 60000
- where: docs/metrics/vendors.md, block 15
  inputs:
    store: splunk-observability
    store-headers: |
      X-SF-Token: sample-secret
    store-settings: |
      realm: eu0
      pod: k8s.pod.name
    metrics: |
      - name: errors
        requests: data('shop.requests', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}'), rollup='delta')
        failures: data('shop.requests', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}') and filter('status', '5xx'), rollup='delta')
      - name: latency
        query: data('shop.duration', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}')).mean()
        max-increase: 50%
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: data('shop.requests', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}'), rollup='delta')
    spec.metrics.0.failures: data('shop.requests', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}') and filter('status', '5xx'), rollup='delta')
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: splunk-observability
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 60000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.1.kind: measured
    spec.metrics.1.name: latency
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: data('shop.duration', filter=filter('k8s.namespace.name', '{{namespace}}') and filter('k8s.deployment.name', '{{deployment}}')).mean()
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: null
    spec.metrics.1.maxIncrease: 0.5
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.provider.name: splunk-observability
    spec.metrics.1.provider.bucketMs: 60000
    spec.metrics.1.provider.delayMs: 60000
    spec.metrics.1.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 2
    spec.providers.provider.name: splunk-observability
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://stream.eu0.signalfx.com
    spec.providers.provider.headers.0.0: X-SF-Token
    spec.providers.provider.headers.0.1: sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.realm: eu0
    spec.providers.provider.settings.pod: k8s.pod.name
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 60000
- where: docs/metrics/web.md, block 1
  inputs:
    metrics: |
      - name: errors
        url: https://stats.example.com/{{deployment}}.json
        requests: $.requests
        failures: $.errors
      - name: queue
        url: service://shop/dispatcher:8080/stats # through the API server
        query: $.queues[?(@.name == "orders")].waiting
        max: 100
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: $.requests
    spec.metrics.0.failures: $.errors
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.metricEndpoint.kind: web
    spec.metrics.0.metricEndpoint.url: https://stats.example.com/{{deployment}}.json
    spec.metrics.1.kind: measured
    spec.metrics.1.name: queue
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: $.queues[?(@.name == "orders")].waiting
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: 100
    spec.metrics.1.maxIncrease: null
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.metricEndpoint.kind: web
    spec.metrics.1.metricEndpoint.url: service://shop/dispatcher:8080/stats
    spec.metrics.length: 2
- where: docs/metrics/web.md, block 2
  inputs:
    web: https://stats.example.com/api
    web-headers: |
      Authorization: Bearer sample-secret
    metrics: |
      - name: healthy
        url: /verdict?deployment={{deployment}}
        query: $.healthy
        min: 1
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: healthy
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: $.healthy
    spec.metrics.0.unit: null
    spec.metrics.0.min: 1
    spec.metrics.0.max: null
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.metricEndpoint.kind: web
    spec.metrics.0.metricEndpoint.url: /verdict?deployment={{deployment}}
    spec.metrics.length: 1
    spec.providers.webEndpoint.url: https://stats.example.com/api
    spec.providers.webEndpoint.headers.0.0: Authorization
    spec.providers.webEndpoint.headers.0.1: Bearer sample-secret
    spec.providers.webEndpoint.headers.0.length: 2
    spec.providers.webEndpoint.headers.length: 1
    spec.providers.webEndpoint.ca: null
- where: docs/metrics/web.md, block 3
  inputs:
    metrics: |
      - name: error ratio
        external: http_error_ratio
        labels: deployment={{deployment}}
        max: 0.01
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: error ratio
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: http_error_ratio
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: 0.01
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.metricEndpoint.kind: external
    spec.metrics.0.metricEndpoint.labels: deployment={{deployment}}
    spec.metrics.length: 1
- where: docs/migrate/README.md, block 1
  inputs:
    command: migrate
  meaning: {}
- where: docs/migrate/argo-rollouts.md, block 1
  inputs:
    command: migrate
    from: cluster
    namespace: shop
    kubeconfig: sample-secret
  meaning:
    control.namespace: shop
    settings.kubeconfig: sample-secret
- where: docs/operate/commands.md, block 1
  inputs:
    command: abort
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
  meaning:
    control.command: abort
    control.namespace: shop
    control.providers.prometheus.address.kind: service
    control.providers.prometheus.address.namespace: monitoring
    control.providers.prometheus.address.name: prometheus
    control.providers.prometheus.address.port: "9090"
    control.providers.prometheus.headers.length: 0
    control.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: docs/operate/commands.md, block 2
  inputs:
    command: sweep
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
  meaning:
    control.command: sweep
    control.namespace: shop
    control.providers.prometheus.address.kind: service
    control.providers.prometheus.address.namespace: monitoring
    control.providers.prometheus.address.name: prometheus
    control.providers.prometheus.address.port: "9090"
    control.providers.prometheus.headers.length: 0
    control.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: docs/operate/faq.md, block 1
  inputs:
    command: plan
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.command: plan
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: docs/operate/not-analysed.md, block 1
  inputs:
    require-analysis: "true"
  meaning:
    spec.policy.analysis: required
- where: docs/operate/rollback.md, block 1
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    command: rollback
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 20, 50
    interval: 30s
    kubeconfig: sample-secret
    metrics: |
      - preset: auto
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.namespace: shop
    spec.steps.0.weight: 2000
    spec.steps.0.intervalMs: 30000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 30000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: docs/operate/rolled-back.md, block 1
  inputs:
    on-failure: hold
    hold: 2h
  meaning:
    spec.policy.holdMs: 7200000
    spec.policy.onFailure: hold
- where: docs/operate/watchdog.md, block 1
  inputs:
    watchdog-image: ghcr.io/acme/kubectl@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: canary-watchdog
    watchdog-after: 60s
  meaning:
    spec.watchdog.image: ghcr.io/acme/kubectl@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: canary-watchdog
    spec.watchdog.afterMs: 60000
- where: docs/reference/github-api.md, block 1
  inputs:
    github-token: v1
  meaning:
    settings.githubToken: v1
- where: docs/reference/inputs.md, block 2
  inputs:
    deployment: ""
    environment: ""
  file: |
    # yaml-language-server: $schema=https://raw.githubusercontent.com/OWNER/canary-rollout/v1/schema/canary.schema.json
    deployment: checkout
    route: httproute/checkout
    steps:
      - { weight: 5, interval: 2m }
      - { weight: 50, interval: 5m }
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto
  meaning:
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 300000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/reference/outputs.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    fail-on-rollback: "false"
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.failOnRollback: false
    settings.kubeconfig: sample-secret
- where: docs/reference/preflight.md, block 1
  inputs:
    command: plan
  meaning:
    spec.command: plan
- where: docs/reference/presets.md, block 1
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - preset: auto
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/presets.md, block 2
  inputs:
    command: status
    cluster-name: eu-west
    page: site
    deployment: ""
    environment: ""
  file: |
    metrics: |
      - preset: auto
        client-errors: false # this release adds a login
  meaning:
    control.deployment: null
    settings.clusterName: eu-west
    settings.page.folder: site
    settings.page.history: null
- where: docs/reference/rules.md, block 1
  inputs:
    allow: |
      manifest-unreleased-objects
      NetworkPolicy/deny-all
  meaning:
    spec.clusterOptions.allow.0: manifest-unreleased-objects
    spec.clusterOptions.allow.1: NetworkPolicy/deny-all
    spec.clusterOptions.allow.length: 2
    allow.0: manifest-unreleased-objects
    allow.1: NetworkPolicy/deny-all
    allow.length: 2
- where: docs/routers/README.md, block 1
  inputs:
    deployment: checkout
    route: httproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/README.md, block 2
  inputs:
    route: |
      httproute/checkout
      httproute/checkout-admin
      grpcroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.1.kind: httproute
    spec.route.routes.1.name: checkout-admin
    spec.route.routes.2.kind: grpcroute
    spec.route.routes.2.name: checkout
    spec.route.routes.length: 3
- where: docs/routers/alb.md, block 1
  inputs:
    route: alb/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: alb
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/contour.md, block 1
  inputs:
    route: httpproxy/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httpproxy
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/f5.md, block 1
  inputs:
    route: virtualserver/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualserver
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/gateway-api.md, block 1
  inputs:
    route: |
      httproute/checkout
      grpcroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.1.kind: grpcroute
    spec.route.routes.1.name: checkout
    spec.route.routes.length: 2
- where: docs/routers/istio.md, block 1
  inputs:
    prometheus: https://metrics.example
    deployment: checkout
    route: virtualservice/checkout
    metrics: |
      - preset: istio
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: istio
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: istio
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualservice
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/knative.md, block 1
  inputs:
    prometheus: https://metrics.example
    deployment: ksvc/checkout
    image: ghcr.io/acme/checkout:v1
    metrics: |
      - name: errors
        requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: ksvc
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.workloadAdapter: knative
- where: docs/routers/nginx.md, block 1
  inputs:
    route: nginx/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: nginx
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/openshift.md, block 1
  inputs:
    route: openshiftroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: openshiftroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 1
  inputs:
    route: apisixroute/checkout
    copy: ApisixUpstream
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: apisixroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.clusterOptions.copiedKinds.0: ApisixUpstream
    spec.clusterOptions.copiedKinds.length: 1
- where: docs/routers/other.md, block 2
  inputs:
    route: virtualrouter/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualrouter
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 4
  inputs:
    route: servicesplitter/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: servicesplitter
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 6
  inputs:
    route: mapping/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: mapping
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 7
  inputs:
    route: routetable/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: routetable
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 9
  inputs:
    route: meshhttproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: meshhttproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, block 11
  inputs:
    route: trafficsplit/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: trafficsplit
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/replicas.md, block 1
  inputs:
    route: replicas
    weights: 25, 50
  meaning:
    spec.steps.0.weight: 2500
    spec.steps.1.weight: 5000
    spec.steps.length: 2
    spec.route.kind: replicas
- where: docs/routers/selector.md, block 1
  inputs:
    route: selector
    keep-stable: 10m
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 10000
    spec.steps.1.intervalMs: 600000
    spec.steps.length: 2
    spec.route.kind: selector
- where: docs/routers/skipper.md, block 1
  inputs:
    route: skipper/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: skipper
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/traefik.md, block 1
  inputs:
    deployment: checkout
    route: ingressroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: ingressroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: examples/ingress-nginx/README.md, block 1
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: nginx/checkout
    weights: 5, 10, 20, 50, 80
    interval: 60s
    kubeconfig: sample-secret
    prometheus: service://monitoring/kube-prometheus-stack-prometheus:9090
    metrics: |
      - preset: nginx
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: nginx
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: nginx
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: kube-prometheus-stack-prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: nginx
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/apply/workflows/release.yml
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    apply: manifests.yaml
    migrations: job/migrate
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 10, 20, 50, 80
    interval: 60s
    kubeconfig: sample-secret
    metrics: |
      - preset: auto
  meaning:
    spec.images.length: 0
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: manifests.yaml
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.0: job/migrate
    spec.wholeRelease.migrations.length: 1
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/approval/workflows/release.yml
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 20, 50
    interval: 2m
    until: "20"
    hold: 8h
    lock-wait: 2m
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 120000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 120000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.lockWaitMs: 120000
    spec.policy.until.kind: weight
    spec.policy.until.weight: 2000
    spec.policy.holdMs: 28800000
    settings.kubeconfig: sample-secret
- where: examples/chatops/workflows/chatops.yml
  inputs:
    command: status
    deployment: checkout
    namespace: shop
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
  meaning:
    control.namespace: shop
    control.providers.prometheus.address.kind: service
    control.providers.prometheus.address.namespace: monitoring
    control.providers.prometheus.address.name: prometheus
    control.providers.prometheus.address.port: "9090"
    control.providers.prometheus.headers.length: 0
    control.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: examples/chatops/workflows/chatops.yml
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    command: rollback
    skip-analysis: "false"
    deployment: checkout
    namespace: shop
    weights: 20, 50
    interval: 30s
    comment: "false"
    kubeconfig: sample-secret
    metrics: |
      - preset: auto
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.namespace: shop
    spec.steps.0.weight: 2000
    spec.steps.0.intervalMs: 30000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 30000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
    settings.commentMode: "false"
- where: examples/chatops/workflows/release.yml
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 20, 50
    interval: 5m
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.steps.0.intervalMs: 300000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 300000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/gateway-api/workflows/release.yml
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 10, 20, 50, 80
    interval: 60s
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/helm/workflows/release.yml
  inputs:
    image: ""
    prometheus: service://monitoring/prometheus:9090
    helm: upgrade --install shop ./chart --namespace shop --set-string image.tag=v1
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 10, 20, 50, 80
    interval: 60s
    kubeconfig: sample-secret
    metrics: |
      - preset: auto
  meaning:
    spec.images.length: 0
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade --install shop ./chart --namespace shop --set-string image.tag=v1
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/istio/workflows/release.yml
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: virtualservice/checkout
    weights: 5, 10, 20, 50, 80
    interval: 60s
    kubeconfig: sample-secret
    prometheus: service://istio-system/prometheus:9090
    metrics: |
      - preset: istio
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.metrics.0.kind: preset
    spec.metrics.0.name: istio
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: istio
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: istio-system
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualservice
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: examples/no-router/workflows/release.yml
  inputs:
    image: ghcr.io/acme/checkout:v1
    deployment: checkout
    namespace: shop
    route: replicas
    weights: 20, 50
    interval: 2m
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - preset: auto
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
    spec.steps.0.weight: 2000
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 5000
    spec.steps.1.intervalMs: 120000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: replicas
    settings.kubeconfig: sample-secret
- where: .github/workflows/example-release.yml
  inputs:
    image: a/b:2
    deployment: checkout
    namespace: shop
    route: httproute/checkout
    weights: 5, 20, 50
    interval: 60s
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - name: errors
        requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
  meaning:
    spec.images.0.image: a/b:2
    spec.namespace: shop
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    settings.kubeconfig: sample-secret
- where: .github/workflows/manual-release.yml
  inputs:
    command: run
    image: a/b:2
    deployment: checkout
    namespace: v1
    weights: 5, 20, 50
    kubeconfig: sample-secret
    prometheus: service://monitoring/prometheus:9090
    metrics: |
      - name: errors
        requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
        failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
  meaning:
    spec.images.0.image: a/b:2
    spec.namespace: v1
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}"}
    spec.metrics.0.failures: http_requests_total{namespace="{{namespace}}", pod=~"{{pods}}", code=~"5.."}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    settings.kubeconfig: sample-secret
- where: examples/monorepo/.github/canary.yml
  inputs:
    deployment: cart
    environment: ""
  file: |
    # Defaults for every service
    weights: 5, 20, 50
    interval: 60s
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto

    # Keys are Deployment names, and the folder names in services/.
    services:
      cart:
        route: httproute/cart
      checkout:
        route: httproute/checkout
        weights: 5, 10, 20, 50, 80
  meaning:
    spec.deployment: cart
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: cart
    spec.route.routes.length: 1
- where: examples/monorepo/.github/canary.yml
  inputs:
    deployment: checkout
    environment: ""
  file: |
    # Defaults for every service
    weights: 5, 20, 50
    interval: 60s
    prometheus: service://monitoring/prometheus:9090
    metrics:
      - preset: auto

    # Keys are Deployment names, and the folder names in services/.
    services:
      cart:
        route: httproute/cart
      checkout:
        route: httproute/checkout
        weights: 5, 10, 20, 50, 80
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/reference/inputs.md, image
  inputs:
    image: ghcr.io/acme/checkout:1.4.2
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:1.4.2
- where: docs/reference/inputs.md, deployment
  inputs:
    deployment: checkout
  meaning: {}
- where: docs/reference/inputs.md, namespace
  inputs:
    namespace: shop
  meaning:
    spec.namespace: shop
- where: docs/reference/inputs.md, kubeconfig
  inputs:
    kubeconfig: sample-secret
  meaning:
    settings.kubeconfig: sample-secret
- where: docs/reference/inputs.md, prometheus
  inputs:
    prometheus: service://monitoring/prometheus:9090
  meaning:
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/inputs.md, metrics
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: auto"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/inputs.md, command
  inputs:
    command: run
  meaning: {}
- where: docs/reference/inputs.md, command
  inputs:
    command: status
  meaning: {}
- where: docs/reference/inputs.md, command
  inputs:
    command: pause
  meaning:
    control.command: pause
- where: docs/reference/inputs.md, command
  inputs:
    command: resume
  meaning:
    control.command: resume
- where: docs/reference/inputs.md, command
  inputs:
    command: promote
  meaning:
    control.command: promote
- where: docs/reference/inputs.md, command
  inputs:
    command: abort
  meaning:
    control.command: abort
- where: docs/reference/inputs.md, command
  inputs:
    image: ""
    prometheus: https://metrics.example
    command: rollback
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/inputs.md, command
  inputs:
    command: sweep
  meaning:
    control.command: sweep
- where: docs/reference/inputs.md, manifest
  inputs:
    manifest: k8s/deployment.yaml
  meaning:
    spec.manifest.file: k8s/deployment.yaml
    spec.manifest.deployment.apiVersion: apps/v1
    spec.manifest.deployment.kind: Deployment
    spec.manifest.deployment.metadata.name: checkout
    spec.manifest.deployment.spec.selector.matchLabels.app: checkout
    spec.manifest.deployment.spec.template.metadata.labels.app: checkout
    spec.manifest.deployment.spec.template.spec.containers.0.name: app
    spec.manifest.deployment.spec.template.spec.containers.0.image: registry.example/base:1
    spec.manifest.deployment.spec.template.spec.containers.length: 1
    spec.manifest.namespace: null
    spec.manifest.positions.deployment.line: 1
    spec.manifest.positions.deployment.column: 1
    spec.manifest.positions.namespace.line: 3
    spec.manifest.positions.namespace.column: 11
    spec.manifest.positions.selector.line: 5
    spec.manifest.positions.selector.column: 13
    spec.manifest.positions.template.line: 7
    spec.manifest.positions.template.column: 5
    spec.manifest.otherObjects.length: 0
- where: docs/reference/inputs.md, helm
  inputs:
    image: ""
    prometheus: https://metrics.example
    helm: upgrade --install shop ./chart --set image.tag=1.4.2
  meaning:
    spec.images.length: 0
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade --install shop ./chart --set image.tag=1.4.2
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/reference/inputs.md, apply
  inputs:
    image: ""
    prometheus: https://metrics.example
    apply: k8s/production
  meaning:
    spec.images.length: 0
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: k8s/production
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/reference/inputs.md, followers
  inputs:
    followers: deployment/worker, cronjob/nightly
  meaning:
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.0: registry.example/base:1
    spec.wholeRelease.images.length: 1
    spec.wholeRelease.followers: deployment/worker, cronjob/nightly
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/reference/inputs.md, migrations
  inputs:
    migrations: job/migrate
  meaning:
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.0: registry.example/base:1
    spec.wholeRelease.images.length: 1
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.0: job/migrate
    spec.wholeRelease.migrations.length: 1
    spec.wholeRelease.pruneSelector: null
- where: docs/reference/inputs.md, prune
  inputs:
    image: ""
    apply: k8s
    prune: app.kubernetes.io/part-of=shop
  meaning:
    spec.images.length: 0
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: k8s
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: app.kubernetes.io/part-of=shop
- where: docs/reference/inputs.md, config
  inputs:
    config: deploy/canary.yml
  meaning: {}
- where: docs/reference/inputs.md, environment
  inputs:
    environment: production
  meaning:
    settings.environment: production
- where: docs/reference/inputs.md, config-keys
  inputs:
    config-keys: weights, interval
  meaning: {}
- where: docs/reference/inputs.md, from
  inputs:
    from: k8s/
  meaning: {}
- where: docs/reference/inputs.md, weights
  inputs:
    weights: 10, 25, 50
  meaning:
    spec.steps.0.weight: 1000
    spec.steps.1.weight: 2500
    spec.steps.2.weight: 5000
    spec.steps.length: 3
- where: docs/reference/inputs.md, interval
  inputs:
    interval: 5m
  meaning:
    spec.steps.0.intervalMs: 300000
    spec.steps.1.intervalMs: 300000
    spec.steps.2.intervalMs: 300000
    spec.steps.3.intervalMs: 300000
    spec.steps.4.intervalMs: 300000
- where: docs/reference/inputs.md, interval
  inputs:
    interval: 60s
  meaning: {}
- where: docs/reference/inputs.md, steps
  inputs:
    steps: "[{weight: 5, interval: 2m}, {weight: 50, approval: true}]"
  meaning:
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 5000
    spec.steps.1.needsApproval: true
    spec.steps.length: 2
- where: docs/reference/inputs.md, trickle
  inputs:
    trickle: "true"
  meaning: {}
- where: docs/reference/inputs.md, service
  inputs:
    service: checkout
  meaning:
    spec.service: checkout
- where: docs/reference/inputs.md, strategy
  inputs:
    strategy: blue-green
  meaning:
    spec.steps.1.weight: 10000
    spec.steps.1.intervalMs: 600000
    spec.steps.length: 2
    spec.fallsBackToSelector: true
- where: docs/reference/inputs.md, strategy
  inputs:
    strategy: canary
  meaning: {}
- where: docs/reference/inputs.md, keep-stable
  inputs:
    keep-stable: 30m
  meaning:
    spec.steps.5.weight: 10000
    spec.steps.5.intervalMs: 1800000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
- where: docs/reference/inputs.md, match
  inputs:
    match: header x-plan=beta
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 500
    spec.steps.2.weight: 1000
    spec.steps.3.weight: 2000
    spec.steps.4.weight: 5000
    spec.steps.5.weight: 8000
    spec.steps.5.intervalMs: 60000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
    spec.match.kind: header
    spec.match.name: x-plan
    spec.match.value: beta
- where: docs/reference/inputs.md, match-for
  inputs:
    match: header x-plan=beta
    match-for: 10m
  meaning:
    spec.steps.0.weight: 0
    spec.steps.0.intervalMs: 600000
    spec.steps.1.weight: 500
    spec.steps.2.weight: 1000
    spec.steps.3.weight: 2000
    spec.steps.4.weight: 5000
    spec.steps.5.weight: 8000
    spec.steps.5.intervalMs: 60000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
    spec.match.kind: header
    spec.match.name: x-plan
    spec.match.value: beta
- where: docs/reference/inputs.md, mirror
  inputs:
    mirror: 20%
  meaning:
    spec.mirror: 2000
- where: docs/reference/inputs.md, sticky
  inputs:
    sticky: "true"
  meaning:
    spec.sticky: true
- where: docs/reference/inputs.md, sticky
  inputs:
    sticky: "false"
  meaning: {}
- where: docs/reference/inputs.md, canary-replicas
  inputs:
    canary-replicas: "2"
  meaning:
    spec.canarySize.replicas: 2
    spec.canarySize.isFixed: true
- where: docs/reference/inputs.md, promote-at
  inputs:
    promote-at: last-step
  meaning:
    spec.clusterOptions.promoteAt: last-step
- where: docs/reference/inputs.md, promote-at
  inputs:
    promote-at: "100"
  meaning: {}
- where: docs/reference/inputs.md, mode
  inputs:
    mode: decide
  meaning: {}
- where: docs/reference/inputs.md, skip-analysis
  inputs:
    skip-analysis: "false"
  meaning: {}
- where: docs/reference/inputs.md, require-analysis
  inputs:
    require-analysis: "false"
  meaning: {}
- where: docs/reference/inputs.md, odds
  inputs:
    odds: strict
  meaning:
    spec.analysis.sensitivity: strict
- where: docs/reference/inputs.md, odds
  inputs:
    odds: balanced
  meaning: {}
- where: docs/reference/inputs.md, odds
  inputs:
    odds: fast
  meaning:
    spec.analysis.sensitivity: fast
- where: docs/reference/inputs.md, min-requests
  inputs:
    min-requests: "100"
  meaning:
    spec.analysis.minRequests: 100
    spec.analysis.isMinRequestsPerStep: true
- where: docs/reference/inputs.md, min-requests
  inputs:
    min-requests: "20"
  meaning:
    spec.analysis.isMinRequestsPerStep: true
- where: docs/reference/inputs.md, require-evidence
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: auto"
    require-evidence: 3x
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.analysis.requireEvidence: 3
- where: docs/reference/inputs.md, ignore-first
  inputs:
    ignore-first: 30s
  meaning:
    spec.analysis.ignoreFirstMs: 30000
- where: docs/reference/inputs.md, ignore-first
  inputs:
    ignore-first: 0s
  meaning: {}
- where: docs/reference/inputs.md, prometheus-headers
  inputs:
    prometheus: https://metrics.example
    prometheus-headers: "Authorization: Bearer sample-secret"
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Bearer sample-secret
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.length: 1
    spec.providers.prometheus.ca: null
- where: docs/reference/inputs.md, prometheus-login
  inputs:
    prometheus: https://metrics.example
    prometheus-login: aws role=arn:aws:iam::123456789012:role/metrics
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://metrics.example
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: aws
    spec.providers.prometheus.login.roleArn: arn:aws:iam::123456789012:role/metrics
    spec.providers.prometheus.login.region: null
    spec.providers.prometheus.login.signingService: aps
    spec.providers.prometheus.login.expiresAt: null
- where: docs/reference/inputs.md, prometheus-ca
  inputs:
    prometheus: https://metrics.example
    prometheus-ca: |-
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: |
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
- where: docs/reference/inputs.md, scrape
  inputs:
    scrape: :9102/metrics
  meaning:
    spec.providers.podScrape.kind: port
    spec.providers.podScrape.port: "9102"
    spec.providers.podScrape.path: /metrics
- where: docs/reference/inputs.md, scrape-router
  inputs:
    scrape-router: service://traefik/traefik:9100/metrics
  meaning:
    spec.providers.routerScrape.namespace: traefik
    spec.providers.routerScrape.service: traefik
    spec.providers.routerScrape.port: "9100"
    spec.providers.routerScrape.path: /metrics
- where: docs/reference/inputs.md, scrape-router
  inputs:
    scrape-router: off
  meaning: {}
- where: docs/reference/inputs.md, store
  inputs:
    store: datadog
    store-headers: |-
      DD-API-KEY: a
      DD-APPLICATION-KEY: b
  meaning:
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.com
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: a
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: b
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: null
    spec.providers.provider.settings.site: datadoghq.com
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/reference/inputs.md, store-url
  inputs:
    store: datadog
    store-headers: |-
      DD-API-KEY: a
      DD-APPLICATION-KEY: b
    store-url: https://api.datadoghq.eu
  meaning:
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.eu
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: a
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: b
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: null
    spec.providers.provider.settings.site: datadoghq.com
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/reference/inputs.md, store-settings
  inputs:
    store: datadog
    store-headers: |-
      DD-API-KEY: a
      DD-APPLICATION-KEY: b
    store-settings: "site: datadoghq.eu"
  meaning:
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.eu
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: a
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: b
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: null
    spec.providers.provider.settings.site: datadoghq.eu
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/reference/inputs.md, store-headers
  inputs:
    store: opensearch
    store-url: https://search.example
    store-settings: "index: logs-*"
    store-headers: "DD-API-KEY: sample-secret"
  meaning:
    spec.providers.provider.name: opensearch
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://search.example
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: sample-secret
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.index: logs-*
    spec.providers.provider.settings.time: "@timestamp"
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/reference/inputs.md, store-login
  inputs:
    store: datadog
    store-headers: |-
      DD-API-KEY: a
      DD-APPLICATION-KEY: b
    store-login: aws role=arn:aws:iam::123456789012:role/metrics
  meaning:
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.com
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: a
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: b
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: null
    spec.providers.provider.login.inputName: store-login
    spec.providers.provider.login.providerOrigin: https://api.datadoghq.com
    spec.providers.provider.login.audience: null
    spec.providers.provider.login.tokenServiceOrigin: null
    spec.providers.provider.login.cloud: aws
    spec.providers.provider.login.roleArn: arn:aws:iam::123456789012:role/metrics
    spec.providers.provider.login.region: null
    spec.providers.provider.login.signingService: aps
    spec.providers.provider.login.expiresAt: null
    spec.providers.provider.settings.site: datadoghq.com
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/reference/inputs.md, store-ca
  inputs:
    store: datadog
    store-headers: |-
      DD-API-KEY: a
      DD-APPLICATION-KEY: b
    store-ca: |-
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
  meaning:
    spec.providers.provider.name: datadog
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.datadoghq.com
    spec.providers.provider.headers.0.0: DD-API-KEY
    spec.providers.provider.headers.0.1: a
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.1.0: DD-APPLICATION-KEY
    spec.providers.provider.headers.1.1: b
    spec.providers.provider.headers.1.length: 2
    spec.providers.provider.headers.length: 2
    spec.providers.provider.ca: |
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
    spec.providers.provider.settings.site: datadoghq.com
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 90000
- where: docs/reference/inputs.md, web
  inputs:
    web: https://quality.example.com
  meaning:
    spec.providers.webEndpoint.url: https://quality.example.com
    spec.providers.webEndpoint.headers.length: 0
    spec.providers.webEndpoint.ca: null
- where: docs/reference/inputs.md, web-headers
  inputs:
    web: https://stats.example
    web-headers: "Authorization: Bearer sample-secret"
  meaning:
    spec.providers.webEndpoint.url: https://stats.example
    spec.providers.webEndpoint.headers.0.0: Authorization
    spec.providers.webEndpoint.headers.0.1: Bearer sample-secret
    spec.providers.webEndpoint.headers.0.length: 2
    spec.providers.webEndpoint.headers.length: 1
    spec.providers.webEndpoint.ca: null
- where: docs/reference/inputs.md, web-ca
  inputs:
    web: https://stats.example
    web-ca: |-
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
  meaning:
    spec.providers.webEndpoint.url: https://stats.example
    spec.providers.webEndpoint.headers.length: 0
    spec.providers.webEndpoint.ca: |
      -----BEGIN CERTIFICATE-----
      AAAA
      -----END CERTIFICATE-----
- where: docs/reference/inputs.md, checks
  inputs:
    checks: /healthz
  meaning:
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.length: 1
- where: docs/reference/inputs.md, load
  inputs:
    load: /api/orders
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /api/orders
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/reference/inputs.md, load-headers
  inputs:
    load: /
    preview: header x-canary=always
    load-headers: "X-Api-Key: sample-secret"
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.0.0: X-Api-Key
    spec.load.headers.0.1: sample-secret
    spec.load.headers.0.length: 2
    spec.load.headers.length: 1
    spec.load.url: null
    spec.preview.kind: header
    spec.preview.name: x-canary
    spec.preview.value: always
- where: docs/reference/inputs.md, load-url
  inputs:
    load: /
    preview: header x-canary=always
    load-url: https://shop.example
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: https://shop.example
    spec.preview.kind: header
    spec.preview.name: x-canary
    spec.preview.value: always
- where: docs/reference/inputs.md, preview
  inputs:
    preview: cookie canary=always
  meaning:
    spec.preview.kind: cookie
    spec.preview.name: canary
    spec.preview.value: always
- where: docs/reference/inputs.md, approvers
  inputs:
    approvers: octocat, hubot
  meaning:
    spec.policy.approval.approvers.0: octocat
    spec.policy.approval.approvers.1: hubot
    spec.policy.approval.approvers.length: 2
- where: docs/reference/inputs.md, self-approval
  inputs:
    self-approval: "false"
  meaning:
    spec.policy.approval.selfApproval: false
- where: docs/reference/inputs.md, self-approval
  inputs:
    self-approval: "true"
  meaning: {}
- where: docs/reference/inputs.md, approval-timeout
  inputs:
    approval-timeout: 2h
  meaning:
    spec.policy.approval.timeoutMs: 7200000
- where: docs/reference/inputs.md, approval-timeout
  inputs:
    approval-timeout: 1h
  meaning: {}
- where: docs/reference/inputs.md, until
  inputs:
    until: "20"
  meaning:
    spec.policy.until.kind: weight
    spec.policy.until.weight: 2000
- where: docs/reference/inputs.md, hold
  inputs:
    hold: 8h
  meaning:
    spec.policy.holdMs: 28800000
- where: docs/reference/inputs.md, hold
  inputs:
    hold: 1h
  meaning: {}
- where: docs/reference/inputs.md, timeout
  inputs:
    timeout: 2h
  meaning:
    spec.timeoutMs: 7200000
- where: docs/reference/inputs.md, timeout
  inputs:
    timeout: 5h
  meaning: {}
- where: docs/reference/inputs.md, ready-timeout
  inputs:
    ready-timeout: 5m
  meaning: {}
- where: docs/reference/inputs.md, no-data-timeout
  inputs:
    no-data-timeout: 10m
  meaning:
    spec.noDataTimeoutMs: 600000
- where: docs/reference/inputs.md, no-data-timeout
  inputs:
    no-data-timeout: 5m
  meaning: {}
- where: docs/reference/inputs.md, drain
  inputs:
    drain: 2m
  meaning:
    spec.drainMs: 120000
- where: docs/reference/inputs.md, drain
  inputs:
    drain: 30s
  meaning: {}
- where: docs/reference/inputs.md, lock-wait
  inputs:
    lock-wait: 15m
  meaning:
    spec.lockWaitMs: 900000
- where: docs/reference/inputs.md, lock-wait
  inputs:
    lock-wait: 0s
  meaning: {}
- where: docs/reference/inputs.md, on-failure
  inputs:
    on-failure: hold
  meaning:
    spec.policy.onFailure: hold
- where: docs/reference/inputs.md, on-failure
  inputs:
    on-failure: rollback
  meaning: {}
- where: docs/reference/inputs.md, on-cancel
  inputs:
    on-cancel: keep
  meaning:
    spec.policy.onCancel: keep
- where: docs/reference/inputs.md, on-cancel
  inputs:
    on-cancel: rollback
  meaning: {}
- where: docs/reference/inputs.md, on-expired
  inputs:
    on-expired: rollback
  meaning:
    spec.onExpired: rollback
- where: docs/reference/inputs.md, on-expired
  inputs:
    on-expired: resume
  meaning: {}
- where: docs/reference/inputs.md, watchdog-image
  inputs:
    watchdog-image: ghcr.io/acme/kubectl@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: watchdog
  meaning:
    spec.watchdog.image: ghcr.io/acme/kubectl@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: watchdog
    spec.watchdog.afterMs: 60000
- where: docs/reference/inputs.md, watchdog-service-account
  inputs:
    watchdog-image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: canary-watchdog
  meaning:
    spec.watchdog.image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: canary-watchdog
    spec.watchdog.afterMs: 60000
- where: docs/reference/inputs.md, watchdog-after
  inputs:
    watchdog-image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: watchdog
    watchdog-after: 2m
  meaning:
    spec.watchdog.image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: watchdog
    spec.watchdog.afterMs: 120000
- where: docs/reference/inputs.md, watchdog-after
  inputs:
    watchdog-image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: watchdog
    watchdog-after: 60s
  meaning:
    spec.watchdog.image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: watchdog
    spec.watchdog.afterMs: 60000
- where: docs/reference/inputs.md, context
  inputs:
    context: production
  meaning:
    settings.kubeContext: production
- where: docs/reference/inputs.md, cluster-name
  inputs:
    cluster-name: eu-west
  meaning:
    settings.clusterName: eu-west
- where: docs/reference/inputs.md, clusters
  inputs:
    cluster-name: eu-west
    namespace: shop
    environment: production
    clusters: eu-west, us-east
  meaning:
    spec.namespace: shop
    settings.clusterName: eu-west
    settings.environment: production
    settings.clusters.0.0: eu-west
    settings.clusters.0.1: us-east
    settings.clusters.0.length: 2
    settings.clusters.length: 1
- where: docs/reference/inputs.md, canary-deployment
  inputs:
    canary-deployment: checkout-next
  meaning:
    spec.canaryDeployment: checkout-next
- where: docs/reference/inputs.md, engine
  inputs:
    engine: none
  meaning:
    spec.controller: none
- where: docs/reference/inputs.md, engine
  inputs:
    engine: auto
  meaning: {}
- where: docs/reference/inputs.md, copy
  inputs:
    copy: NetworkPolicy
  meaning:
    spec.clusterOptions.copiedKinds.0: NetworkPolicy
    spec.clusterOptions.copiedKinds.length: 1
- where: docs/reference/inputs.md, allow
  inputs:
    allow: NetworkPolicy/deny-all, drift
  meaning:
    spec.clusterOptions.allow.0: NetworkPolicy/deny-all
    spec.clusterOptions.allow.1: drift
    spec.clusterOptions.allow.length: 2
    allow.0: NetworkPolicy/deny-all
    allow.1: drift
    allow.length: 2
- where: docs/reference/inputs.md, github-token
  inputs:
    github-token: sample-secret
  meaning:
    settings.githubToken: sample-secret
- where: docs/reference/inputs.md, comment
  inputs:
    comment: "false"
  meaning:
    settings.commentMode: "false"
- where: docs/reference/inputs.md, comment
  inputs:
    comment: auto
  meaning: {}
- where: docs/reference/inputs.md, comment
  inputs:
    comment: "true"
  meaning:
    settings.commentMode: "true"
- where: docs/reference/inputs.md, commit-status
  inputs:
    commit-status: "false"
  meaning:
    settings.commitStatus: "false"
- where: docs/reference/inputs.md, commit-status
  inputs:
    commit-status: auto
  meaning: {}
- where: docs/reference/inputs.md, commit-status
  inputs:
    commit-status: "true"
  meaning:
    settings.commitStatus: "true"
- where: docs/reference/inputs.md, pod-logs
  inputs:
    pod-logs: comment
  meaning:
    spec.podLogs: comment
- where: docs/reference/inputs.md, pod-logs
  inputs:
    pod-logs: summary
  meaning:
    spec.podLogs: summary
- where: docs/reference/inputs.md, pod-logs
  inputs:
    pod-logs: off
  meaning:
    spec.podLogs: off
- where: docs/reference/inputs.md, services
  inputs:
    cluster-name: eu-west
    namespace: shop
    environment: production
    services: cart, checkout
  meaning:
    spec.namespace: shop
    settings.clusterName: eu-west
    settings.environment: production
    settings.services.0: shop/cart
    settings.services.1: shop/checkout
    settings.services.length: 2
- where: docs/reference/inputs.md, fail-on-rollback
  inputs:
    fail-on-rollback: "false"
  meaning:
    spec.failOnRollback: false
- where: docs/reference/inputs.md, fail-on-rollback
  inputs:
    fail-on-rollback: "true"
  meaning: {}
- where: docs/reference/inputs.md, deployment-record
  inputs:
    cluster-name: eu-west
    namespace: shop
    environment: production
    deployment-record: "true"
  meaning:
    spec.namespace: shop
    settings.clusterName: eu-west
    settings.environment: production
    settings.recordsDeployment: true
- where: docs/reference/inputs.md, deployment-record
  inputs:
    deployment-record: "false"
  meaning: {}
- where: docs/reference/inputs.md, page
  inputs:
    command: status
    cluster-name: eu-west
    page: site
  meaning:
    settings.clusterName: eu-west
    settings.page.folder: site
    settings.page.history: null
- where: docs/reference/inputs.md, page-history
  inputs:
    command: status
    cluster-name: eu-west
    page: site
    page-history: acme/shop, acme/billing@main
  meaning:
    settings.clusterName: eu-west
    settings.page.folder: site
    settings.page.history.0.owner: acme
    settings.page.history.0.repo: shop
    settings.page.history.0.branch: null
    settings.page.history.1.owner: acme
    settings.page.history.1.repo: billing
    settings.page.history.1.branch: main
    settings.page.history.length: 2
- where: docs/reference/inputs.md, slack-token
  inputs:
    slack-token: sample-secret
    slack-channel: releases
    events-webhook: https://hooks.example/key
    pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
    grafana-url: https://grafana.example
    grafana-token: sample
  meaning:
    settings.notifiers.values.slack-token: sample-secret
    settings.notifiers.values.slack-channel: releases
    settings.notifiers.values.events-webhook: https://hooks.example/key
    settings.notifiers.values.pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
    settings.notifiers.values.grafana-url: https://grafana.example
    settings.notifiers.values.grafana-token: sample
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, slack-channel
  inputs:
    slack-channel: C0123456789
  meaning:
    settings.notifiers.values.slack-channel: C0123456789
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, slack-webhook
  inputs:
    slack-webhook: https://hooks.example/key
  meaning:
    settings.notifiers.values.slack-webhook: https://hooks.example/key
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, slack-mention
  inputs:
    slack-mention: here
  meaning:
    settings.notifiers.values.slack-mention: here
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, slack-url
  inputs:
    slack-url: https://slack-gov.com/api
  meaning:
    settings.notifiers.values.slack-url: https://slack-gov.com/api
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, slack-url
  inputs:
    slack-url: https://slack.com/api
  meaning:
    settings.notifiers.values.slack-url: https://slack.com/api
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, teams-webhook
  inputs:
    teams-webhook: https://hooks.example/key
  meaning:
    settings.notifiers.values.teams-webhook: https://hooks.example/key
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, events-webhook
  inputs:
    events-webhook: https://hooks.example/key
  meaning:
    settings.notifiers.values.events-webhook: https://hooks.example/key
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, events-headers
  inputs:
    events-headers: "Authorization: Bearer sample-secret"
  meaning: {}
- where: docs/reference/inputs.md, pagerduty-key
  inputs:
    pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
  meaning:
    settings.notifiers.values.pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, pagerduty-url
  inputs:
    pagerduty-url: https://events.eu.pagerduty.com
  meaning:
    settings.notifiers.values.pagerduty-url: https://events.eu.pagerduty.com
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, pagerduty-url
  inputs:
    pagerduty-url: https://events.pagerduty.com
  meaning:
    settings.notifiers.values.pagerduty-url: https://events.pagerduty.com
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, grafana-url
  inputs:
    grafana-url: https://grafana.example.com
  meaning:
    settings.notifiers.values.grafana-url: https://grafana.example.com
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, grafana-token
  inputs:
    slack-token: xoxb-sample
    slack-channel: releases
    events-webhook: https://hooks.example/key
    pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
    grafana-url: https://grafana.example
    grafana-token: sample-secret
  meaning:
    settings.notifiers.values.slack-token: xoxb-sample
    settings.notifiers.values.slack-channel: releases
    settings.notifiers.values.events-webhook: https://hooks.example/key
    settings.notifiers.values.pagerduty-key: kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk
    settings.notifiers.values.grafana-url: https://grafana.example
    settings.notifiers.values.grafana-token: sample-secret
    settings.notifiers.headers: {}
- where: "CHANGELOG.md, `preset: linkerd`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: linkerd"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: linkerd
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: linkerd
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "CHANGELOG.md, `until: verdict`"
  inputs:
    until: verdict
  meaning:
    spec.policy.until.kind: verdict
- where: README.md
  args:
    - init
    - -n
    - shop
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: shop
- where: README.md
  args:
    - plan
    - --tag
    - 1.4.2
  inputs: {}
  meaning:
    spec.command: plan
- where: README.md
  args:
    - run
    - --tag
    - 1.4.2
  inputs: {}
  meaning: {}
- where: README.md
  args:
    - status
  inputs: {}
  meaning: {}
- where: README.md
  args:
    - abort
  inputs: {}
  meaning:
    control.command: abort
- where: "docs/README.md, `until: promotion`"
  inputs:
    until: promotion
  meaning:
    spec.policy.until.kind: promotion
- where: "docs/concepts/analysis-limits.md, `preset: logs`"
  inputs:
    metrics: "- preset: logs"
  meaning:
    spec.analysis.logs.dryRun: false
    spec.analysis.logs.onNoData: wait
- where: "docs/concepts/analysis-limits.md, `client-errors: false`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        client-errors: false
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.disabledChecks.0: client-errors
    spec.metrics.0.disabledChecks.length: 1
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/concepts/analysis-limits.md, `unanswered: false`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        unanswered: false
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.disabledChecks.0: unanswered
    spec.metrics.0.disabledChecks.length: 1
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/concepts/analysis-limits.md, `exclude-probes: false`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        exclude-probes: false
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.disabledChecks.0: exclude-probes
    spec.metrics.0.disabledChecks.length: 1
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/concepts/analysis-limits.md, `overload: false`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        overload: false
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.disabledChecks.0: overload
    spec.metrics.0.disabledChecks.length: 1
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/concepts/analysis-limits.md, `route: selector`"
  inputs:
    route: selector
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 10000
    spec.steps.1.intervalMs: 600000
    spec.steps.length: 2
    spec.route.kind: selector
- where: "docs/concepts/canary-analysis.md, `route: replicas`"
  inputs:
    route: replicas
  meaning:
    spec.steps.length: 4
    spec.route.kind: replicas
- where: "docs/concepts/trickle.md, `on-no-data: ignore`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        on-no-data: ignore
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: ignore
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/decisions/reporting.md, `preset: pods`"
  inputs:
    metrics: "- preset: pods"
  meaning:
    spec.analysis.podsMode: decide
- where: "docs/decisions/rollout.md, `allow: Recreate`"
  inputs:
    allow: Recreate
  meaning:
    spec.clusterOptions.allow.0: Recreate
    spec.clusterOptions.allow.length: 1
    allow.0: Recreate
    allow.length: 1
- where: "docs/decisions/rollout.md, `allow: downtime`"
  inputs:
    allow: downtime
  meaning:
    spec.clusterOptions.allow.0: downtime
    spec.clusterOptions.allow.length: 1
    allow.0: downtime
    allow.length: 1
- where: "docs/decisions/routing-and-preflight.md, `allow: all`"
  inputs:
    allow: all
  meaning:
    spec.clusterOptions.allow.0: all
    spec.clusterOptions.allow.length: 1
    allow.0: all
    allow.length: 1
- where: docs/get-started/init.md
  inputs:
    image: ""
    prometheus: https://metrics.example
  args:
    - rollback
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/get-started/init.md
  args:
    - rbac
  inputs: {}
  meaning:
    spec.command: plan
- where: docs/get-started/init.md
  inputs:
    image: ""
    prometheus: https://metrics.example
  args:
    - init
    - -n
    - shop
    - --helm
    - upgrade shop ./chart --atomic --set image.tag=v1
  meaning:
    spec.command: plan
    spec.images.length: 0
    spec.namespace: shop
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.wholeRelease.helmArguments: upgrade shop ./chart --atomic --set image.tag=v1
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.wholeRelease.isNamespaceGiven: true
- where: docs/get-started/init.md
  inputs:
    image: ""
    apply: k8s
  args:
    - init
    - web,api
  meaning:
    spec.command: plan
    spec.images.length: 0
    spec.deployment: web
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: k8s
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.length: 2
- where: docs/get-started/kind.md
  args:
    - init
    - -n
    - demo
    - --scrape
    - :9797/metrics
    - --interval
    - 30s
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: demo
    spec.steps.0.intervalMs: 30000
    spec.steps.1.intervalMs: 30000
    spec.steps.2.intervalMs: 30000
    spec.steps.3.intervalMs: 30000
    spec.steps.4.intervalMs: 30000
    spec.providers.podScrape.kind: port
    spec.providers.podScrape.port: "9797"
    spec.providers.podScrape.path: /metrics
- where: docs/get-started/kind.md
  args:
    - run
    - --tag
    - 6.9.2
  inputs: {}
  meaning: {}
- where: docs/get-started/kind.md
  args:
    - history
  inputs: {}
  meaning:
    spec.command: plan
- where: docs/guides/cloud-authentication.md
  args:
    - init
    - -n
    - shop
    - --auth
    - oidc
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: shop
- where: docs/guides/cloud-authentication.md
  args:
    - rbac
    - --ci-user
    - NAME
  inputs: {}
  meaning:
    spec.command: plan
- where: "docs/guides/environments.md, `environment: staging`"
  inputs:
    environment: staging
  meaning:
    settings.environment: staging
- where: "docs/guides/flagger-and-argo-rollouts.md, `deployment: rollout/checkout`"
  inputs:
    deployment: rollout/checkout
  meaning:
    spec.controllerSettings.overriddenInputs.length: 0
    spec.controllerSettings.hasExplicitKind: true
    spec.controllerSettings.errorsWithoutController.0.rule: unsupported-workload-kind
    spec.controllerSettings.errorsWithoutController.0.severity: error
    spec.controllerSettings.errorsWithoutController.0.code: invalid-config
    spec.controllerSettings.errorsWithoutController.0.where: deployment
    spec.controllerSettings.errorsWithoutController.0.message: "`rollout/checkout` is a Rollout; only Deployments can be rolled out, because Argo Rollouts already manages its releases. Set `deployment` to a Deployment, or release this workload with its own tooling"
    spec.controllerSettings.errorsWithoutController.0.advice: null
    spec.controllerSettings.errorsWithoutController.0.position.file: deployment
    spec.controllerSettings.errorsWithoutController.0.position.line: null
    spec.controllerSettings.errorsWithoutController.0.position.column: null
    spec.controllerSettings.errorsWithoutController.0.position.path: ""
    spec.controllerSettings.errorsWithoutController.length: 1
- where: "docs/guides/gitops.md, `allow: gitops-owns-route`"
  inputs:
    allow: gitops-owns-route
  meaning:
    spec.clusterOptions.allow.0: gitops-owns-route
    spec.clusterOptions.allow.length: 1
    allow.0: gitops-owns-route
    allow.length: 1
- where: "docs/guides/grpc.md, `allow: route-version-affinity`"
  inputs:
    allow: route-version-affinity
  meaning:
    spec.clusterOptions.allow.0: route-version-affinity
    spec.clusterOptions.allow.length: 1
    allow.0: route-version-affinity
    allow.length: 1
- where: "docs/guides/header-routing.md, `allow: counted-preview`"
  inputs:
    allow: counted-preview
  meaning:
    spec.clusterOptions.allow.0: counted-preview
    spec.clusterOptions.allow.length: 1
    allow.0: counted-preview
    allow.length: 1
- where: "docs/guides/header-routing.md, `allow: repeated-requests`"
  inputs:
    allow: repeated-requests
  meaning:
    spec.clusterOptions.allow.0: repeated-requests
    spec.clusterOptions.allow.length: 1
    allow.0: repeated-requests
    allow.length: 1
- where: docs/guides/hotfix.md
  args:
    - run
    - --tag
    - 1.4.3
    - --skip-analysis
  inputs: {}
  meaning:
    spec.steps.0.weight: 10000
    spec.steps.0.intervalMs: 1000
    spec.steps.length: 1
    spec.policy.analysis: skipped
    spec.skipsAnalysis: true
- where: docs/guides/in-cluster.md
  args:
    - abort
    - checkout
    - -n
    - shop
  inputs: {}
  meaning:
    control.command: abort
    control.namespace: shop
- where: docs/guides/in-cluster.md
  args:
    - sweep
  inputs: {}
  meaning:
    control.command: sweep
- where: "docs/guides/linkerd.md, `allow: Service/NAME`"
  inputs:
    allow: Service/checkout
  meaning:
    spec.clusterOptions.allow.0: Service/checkout
    spec.clusterOptions.allow.length: 1
    allow.0: Service/checkout
    allow.length: 1
- where: "docs/guides/linkerd.md, `allow: linkerd-route-unused`"
  inputs:
    allow: linkerd-route-unused
  meaning:
    spec.clusterOptions.allow.0: linkerd-route-unused
    spec.clusterOptions.allow.length: 1
    allow.0: linkerd-route-unused
    allow.length: 1
- where: "docs/guides/linkerd.md, `prometheus: service://linkerd-viz/prometheus:9090`"
  inputs:
    prometheus: service://linkerd-viz/prometheus:9090
  meaning:
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: linkerd-viz
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/guides/network-policies.md, `allow: NetworkPolicy/checkout`"
  inputs:
    allow: NetworkPolicy/checkout
  meaning:
    spec.clusterOptions.allow.0: NetworkPolicy/checkout
    spec.clusterOptions.allow.length: 1
    allow.0: NetworkPolicy/checkout
    allow.length: 1
- where: docs/guides/other-ci.md
  args:
    - init
  inputs: {}
  meaning:
    spec.command: plan
- where: docs/guides/other-ci.md
  args:
    - run
    - -n
    - shop
    - --image
    - v1:v1
    - --yes
  inputs: {}
  meaning:
    spec.images.0.image: v1:v1
    spec.namespace: shop
- where: docs/guides/other-ci.md
  args:
    - run
    - -n
    - shop
    - --image
    - ghcr.io/acme/checkout:v1
    - --yes
  inputs: {}
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:v1
    spec.namespace: shop
- where: "docs/guides/thresholds.md, `ceiling: 1%`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        ceiling: 1%
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: 0.01
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/guides/thresholds.md, `slo: 99.9%`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        slo: 99.9%
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: 0.0144
    spec.metrics.0.floor: null
    spec.metrics.0.slo.objective: 0.999
    spec.metrics.0.slo.burnRate: 14.4
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/guides/thresholds.md, `floor: 0.1%`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        floor: 0.1%
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: 0.001
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/guides/thresholds.md, `bound: 0.5`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        bound: 0.5
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: 0.5
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/guides/thresholds.md, `dry-run: true`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        dry-run: true
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: true
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/metrics/authentication.md, `prometheus-login: aws`"
  inputs:
    prometheus: https://metrics.example
    prometheus-login: aws
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://metrics.example
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: aws
    spec.providers.prometheus.login.roleArn: null
    spec.providers.prometheus.login.region: null
    spec.providers.prometheus.login.signingService: aps
    spec.providers.prometheus.login.expiresAt: null
- where: "docs/metrics/prometheus.md, `slo: 99%`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - preset: auto
        slo: 99%
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: 0.144
    spec.metrics.0.floor: null
    spec.metrics.0.slo.objective: 0.99
    spec.metrics.0.slo.burnRate: 14.4
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/metrics/queries.md, `max: 500`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - name: a
        query: max(a{pod=~"{{pods}}"})
        max: 500
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: a
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: max(a{pod=~"{{pods}}"})
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: 500
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/metrics/scrape.md, `scrape: auto`"
  inputs:
    scrape: auto
  meaning:
    spec.providers.podScrape.kind: auto
- where: "docs/metrics/scrape.md, `scrape: off`"
  inputs:
    scrape: off
  meaning:
    spec.providers.isPodScrapeOff: true
- where: "docs/migrate/README.md, `from: cluster`"
  inputs:
    from: cluster
  meaning: {}
- where: "docs/migrate/flagger.md, `min: 99`"
  inputs:
    prometheus: https://metrics.example
    metrics: |-
      - name: a
        query: max(a{pod=~"{{pods}}"})
        min: 99
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: a
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: max(a{pod=~"{{pods}}"})
    spec.metrics.0.unit: null
    spec.metrics.0.min: 99
    spec.metrics.0.max: null
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/operate/commands.md
  inputs:
    command: status
    deployment: ""
  args:
    - status
    - -A
  meaning:
    control.deployment: null
    control.namespace: "*"
- where: docs/operate/commands.md
  args:
    - sweep
    - -n
    - shop
  inputs: {}
  meaning:
    control.command: sweep
    control.namespace: shop
- where: docs/operate/faq.md
  args:
    - run
  inputs: {}
  meaning: {}
- where: docs/operate/history.md
  args:
    - history
    - checkout
    - -n
    - shop
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: shop
- where: docs/operate/rollback.md
  inputs:
    image: ""
    prometheus: https://metrics.example
  args:
    - rollback
    - --skip-analysis
  meaning:
    spec.command: rollback
    spec.images.length: 0
    spec.steps.0.weight: 10000
    spec.steps.0.intervalMs: 1000
    spec.steps.length: 1
    spec.policy.analysis: skipped
    spec.skipsAnalysis: true
- where: "docs/operate/upgrade.md, `allow: Upstream/NAME`"
  inputs:
    allow: Upstream/checkout
  meaning:
    spec.clusterOptions.allow.0: Upstream/checkout
    spec.clusterOptions.allow.length: 1
    allow.0: Upstream/checkout
    allow.length: 1
- where: "docs/operate/upgrade.md, `allow: not-a-first-release`"
  inputs:
    allow: not-a-first-release
  meaning:
    spec.clusterOptions.allow.0: not-a-first-release
    spec.clusterOptions.allow.length: 1
    allow.0: not-a-first-release
    allow.length: 1
- where: "docs/operate/upgrade.md, `allow: maxUnavailable`"
  inputs:
    allow: maxUnavailable
  meaning:
    spec.clusterOptions.allow.0: maxUnavailable
    spec.clusterOptions.allow.length: 1
    allow.0: maxUnavailable
    allow.length: 1
- where: "docs/operate/upgrade.md, `allow: canary-weight-total`"
  inputs:
    allow: canary-weight-total
  meaning:
    spec.clusterOptions.allow.0: canary-weight-total
    spec.clusterOptions.allow.length: 1
    allow.0: canary-weight-total
    allow.length: 1
- where: "docs/operate/upgrade.md, `allow: KIND/NAME`"
  inputs:
    allow: KIND/checkout
  meaning:
    spec.clusterOptions.allow.0: KIND/checkout
    spec.clusterOptions.allow.length: 1
    allow.0: KIND/checkout
    allow.length: 1
- where: "docs/reference/benchmarks.md, `watchdog-after: 30s`"
  inputs:
    watchdog-image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    watchdog-service-account: watchdog
    watchdog-after: 30s
  meaning:
    spec.watchdog.image: a/b@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
    spec.watchdog.serviceAccount: watchdog
    spec.watchdog.afterMs: 30000
- where: docs/reference/cli.md
  args:
    - run
    - checkout
    - -n
    - shop
    - --image
    - ghcr.io/acme/checkout:1.4.2
    - --load
    - /
  inputs: {}
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout:1.4.2
    spec.namespace: shop
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/reference/cli.md
  args:
    - run
    - -n
    - shop
    - --image
    - v1
    - --slack-webhook-file
    - /run/secrets/slack
    - --yes
  inputs: {}
  meaning:
    spec.images.0.image: v1
    spec.namespace: shop
- where: "docs/reference/presets.md, `preset: otel`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: otel"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: otel
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: otel
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/rbac.md
  args:
    - rbac
    - checkout
    - -n
    - shop
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: shop
- where: docs/reference/rbac.md
  args:
    - plan
    - checkout
    - -n
    - shop
    - --image
    - ghcr.io/acme/checkout:1.4.2
    - --as
    - system:serviceaccount:shop:canary-rollout
  inputs: {}
  meaning:
    spec.command: plan
    spec.images.0.image: ghcr.io/acme/checkout:1.4.2
    spec.namespace: shop
- where: docs/reference/rbac.md
  args:
    - kubeconfig
    - -n
    - shop
  inputs: {}
  meaning:
    spec.command: plan
    spec.namespace: shop
- where: "docs/reference/rbac.md, `namespace: '*'`"
  inputs:
    command: status
    deployment: ""
    namespace: "*"
  meaning:
    control.deployment: null
    control.namespace: "*"
- where: "docs/reference/rules.md, `metrics: auto`"
  inputs:
    prometheus: https://metrics.example
    metrics: auto
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/reference/rules.md, `allow: release-name`"
  inputs:
    allow: release-name
  meaning:
    spec.clusterOptions.allow.0: release-name
    spec.clusterOptions.allow.length: 1
    allow.0: release-name
    allow.length: 1
- where: "docs/reference/rules.md, `copy: ApisixUpstream`"
  inputs:
    copy: ApisixUpstream
  meaning:
    spec.clusterOptions.copiedKinds.0: ApisixUpstream
    spec.clusterOptions.copiedKinds.length: 1
- where: "docs/reference/rules.md, `allow: failing-stable`"
  inputs:
    allow: failing-stable
  meaning:
    spec.clusterOptions.allow.0: failing-stable
    spec.clusterOptions.allow.length: 1
    allow.0: failing-stable
    allow.length: 1
- where: "docs/reference/rules.md, `allow: not-a-counter`"
  inputs:
    allow: not-a-counter
  meaning:
    spec.clusterOptions.allow.0: not-a-counter
    spec.clusterOptions.allow.length: 1
    allow.0: not-a-counter
    allow.length: 1
- where: "docs/reference/rules.md, `allow: unseen-series`"
  inputs:
    allow: unseen-series
  meaning:
    spec.clusterOptions.allow.0: unseen-series
    spec.clusterOptions.allow.length: 1
    allow.0: unseen-series
    allow.length: 1
- where: "docs/reference/rules.md, `preset: http`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: http"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: http
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: http
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/reference/rules.md, `allow: unusual-gate`"
  inputs:
    allow: unusual-gate
  meaning:
    spec.clusterOptions.allow.0: unusual-gate
    spec.clusterOptions.allow.length: 1
    allow.0: unusual-gate
    allow.length: 1
- where: "docs/routers/README.md, `route: httproute/edge/checkout`"
  inputs:
    route: httproute/edge/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.0.namespace: edge
    spec.route.routes.length: 1
- where: docs/routers/f5.md, `virtualserverroute/NAME`
  inputs:
    route: virtualserverroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualserverroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: "docs/routers/gateway-api.md, `preset: envoy-gateway`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: envoy-gateway"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: envoy-gateway
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: envoy-gateway
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/routers/gateway-api.md, `preset: istio`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: istio"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: istio
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: istio
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/routers/gateway-api.md, `preset: traefik`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: traefik"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: traefik
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: traefik
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/routers/gateway-api.md, `preset: contour`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: contour"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: contour
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: contour
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/routers/gateway-api.md, `grpcroute/NAME`
  inputs:
    route: grpcroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: grpcroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/gateway-api.md, `tlsroute/NAME`
  inputs:
    route: tlsroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: tlsroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/gateway-api.md, `tcproute/NAME`
  inputs:
    route: tcproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: tcproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/gateway-api.md, `linkerdhttproute/NAME`
  inputs:
    route: linkerdhttproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: linkerdhttproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/istio.md, `virtualservice/NAME`
  inputs:
    route: virtualservice/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: virtualservice
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/knative.md, `ksvc/NAME`
  inputs:
    deployment: ksvc/checkout
    route: ksvc/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: ksvc
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.workloadAdapter: knative
- where: "docs/routers/nginx.md, `preset: nginx`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: nginx"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: nginx
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: nginx
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: "docs/routers/other.md, `preset: consul`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: consul"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: consul
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: consul
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/routers/other.md, `apisixroute/NAME`
  inputs:
    route: apisixroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: apisixroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, `gloovirtualservice/NAME`
  inputs:
    route: gloovirtualservice/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: gloovirtualservice
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/other.md, `meshtcproute/NAME`
  inputs:
    route: meshtcproute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: meshtcproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: "docs/routers/replicas.md, `allow: rounding`"
  inputs:
    allow: rounding
  meaning:
    spec.clusterOptions.allow.0: rounding
    spec.clusterOptions.allow.length: 1
    allow.0: rounding
    allow.length: 1
- where: "docs/routers/replicas.md, `weights: 25, 50`"
  inputs:
    weights: 25, 50
  meaning:
    spec.steps.0.weight: 2500
    spec.steps.1.weight: 5000
    spec.steps.length: 2
- where: "docs/routers/skipper.md, `preset: skipper`"
  inputs:
    prometheus: https://metrics.example
    metrics: "- preset: skipper"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: skipper
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: skipper
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/routers/skipper.md, `routegroup/NAME`
  inputs:
    route: routegroup/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: routegroup
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: "docs/routers/traefik.md, `route: traefikservice/checkout`"
  inputs:
    route: traefikservice/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: traefikservice
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/traefik.md, `ingressroute/NAME`
  inputs:
    route: ingressroute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: ingressroute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/routers/traefik.md, `ingressroutetcp/NAME`
  inputs:
    route: ingressroutetcp/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: ingressroutetcp
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: examples/in-cluster/chart/templates/canary.yaml
  args:
    - run
    - checkout
    - --image=v1:v1
    - --until=verdict
    - --require-analysis
    - --skip-analysis=false
    - --route=httproute/checkout
    - --weights=5, 20, 50
    - --interval=2m
    - --prometheus=service://monitoring/prometheus:9090
    - "--metrics=preset: auto"
    - --timeout=30m
    - --yes
  inputs: {}
  meaning:
    spec.images.0.image: v1:v1
    spec.steps.0.intervalMs: 120000
    spec.steps.1.weight: 2000
    spec.steps.1.intervalMs: 120000
    spec.steps.2.weight: 5000
    spec.steps.2.intervalMs: 120000
    spec.steps.length: 3
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: prometheus
    spec.providers.prometheus.address.port: "9090"
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
    spec.timeoutMs: 1800000
    spec.policy.until.kind: verdict
    spec.policy.analysis: required
- where: examples/in-cluster/sweep.yaml
  args:
    - sweep
    - --prometheus=service://monitoring/prometheus:9090
  inputs: {}
  meaning:
    control.command: sweep
    control.providers.prometheus.address.kind: service
    control.providers.prometheus.address.namespace: monitoring
    control.providers.prometheus.address.name: prometheus
    control.providers.prometheus.address.port: "9090"
    control.providers.prometheus.headers.length: 0
    control.providers.prometheus.ca: null
- where: docs/reference/inputs.md, a duration has a unit
  inputs:
    interval: 1h30m
    timeout: 1d
    drain: 1.5m
    ready-timeout: 90000ms
  meaning:
    spec.steps.0.intervalMs: 5400000
    spec.steps.1.intervalMs: 5400000
    spec.steps.2.intervalMs: 5400000
    spec.steps.3.intervalMs: 5400000
    spec.steps.4.intervalMs: 5400000
    spec.timeoutMs: 86400000
    spec.readyTimeoutMs: 90000
    spec.drainMs: 90000
- where: docs/reference/inputs.md, a list is separated by commas or newlines
  inputs:
    weights: |-
      0.5
      20,50
      100
    route: httproute/a, httproute/b
    approvers: |-
      Octocat
      hubot
    allow: |-
      drift
      NetworkPolicy/deny-all
    copy: |-
      NetworkPolicy, PodDisruptionBudget
      ServiceMonitor
    config-keys: |-
      weights
      interval
    slack-webhook: https://hooks.example/key
    slack-mention: |-
      channel, U0123456789
      S0123456789
    followers: |-
      deployment/worker
      cronjob/nightly
  meaning:
    spec.steps.0.weight: 50
    spec.steps.1.weight: 2000
    spec.steps.2.weight: 5000
    spec.steps.3.weight: 10000
    spec.steps.length: 4
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.0: registry.example/base:1
    spec.wholeRelease.images.length: 1
    spec.wholeRelease.followers: |-
      deployment/worker
      cronjob/nightly
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: a
    spec.route.routes.1.kind: httproute
    spec.route.routes.1.name: b
    spec.route.routes.length: 2
    spec.policy.approval.approvers.0: octocat
    spec.policy.approval.approvers.1: hubot
    spec.policy.approval.approvers.length: 2
    spec.clusterOptions.allow.0: drift
    spec.clusterOptions.allow.1: NetworkPolicy/deny-all
    spec.clusterOptions.allow.length: 2
    spec.clusterOptions.copiedKinds.0: NetworkPolicy
    spec.clusterOptions.copiedKinds.1: PodDisruptionBudget
    spec.clusterOptions.copiedKinds.2: ServiceMonitor
    spec.clusterOptions.copiedKinds.length: 3
    settings.notifiers.values.slack-webhook: https://hooks.example/key
    settings.notifiers.values.slack-mention: channel U0123456789 S0123456789
    settings.notifiers.headers: {}
    allow.0: drift
    allow.1: NetworkPolicy/deny-all
    allow.length: 2
- where: docs/reference/inputs.md, the config file takes the same keys, and yaml inputs are a block
  inputs:
    prometheus: https://metrics.example
  file: |
    metrics: |
      - preset: auto
    steps: |
      - { weight: 5 }
    checks: /healthz
    load: /api
  meaning:
    spec.steps.length: 1
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.length: 1
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /api
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/reference/inputs.md, the JSON schema of the config file
  inputs:
    prometheus: https://metrics.example
  file: |
    weights: [5, "20%"]
    route: [httproute/a, httproute/b]
    min-requests: "50"
    require-evidence: 1.5
    fail-on-rollback: "false"
    pod-logs: off
    metrics:
      - { preset: auto, slo: 99.9, floor: 0.001, replica-labels: [a, b] }
  meaning:
    spec.steps.1.weight: 2000
    spec.steps.length: 2
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: a
    spec.metrics.0.replicaLabels.1: b
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: 0.0144
    spec.metrics.0.floor: 0.001
    spec.metrics.0.slo.objective: 0.999
    spec.metrics.0.slo.burnRate: 14.4
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: a
    spec.route.routes.1.kind: httproute
    spec.route.routes.1.name: b
    spec.route.routes.length: 2
    spec.analysis.requireEvidence: 1.5
    spec.analysis.minRequests: 50
    spec.analysis.isMinRequestsPerStep: true
    spec.podLogs: off
    spec.failOnRollback: false
- where: docs/reference/inputs.md, one `container=image` per line
  inputs:
    image: |-
      app=ghcr.io/acme/app:2
      proxy=ghcr.io/acme/proxy:3
  meaning:
    spec.images.0.container: app
    spec.images.0.image: ghcr.io/acme/app:2
    spec.images.1.container: proxy
    spec.images.1.image: ghcr.io/acme/proxy:3
    spec.images.length: 2
- where: docs/reference/inputs.md, several tags of one image
  inputs:
    image: |-
      ghcr.io/acme/app:latest
      ghcr.io/acme/app:1.4.2
      ghcr.io/acme/app:sha-860c190
  meaning:
    spec.images.0.image: ghcr.io/acme/app:sha-860c190
- where: docs/guides/images.md, a tag with a digest
  inputs:
    image: checkout:latest@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
  meaning:
    spec.images.0.image: checkout:latest@sha256:7a7f09de08e3dc01c5bbf90657ecc83d5c2da9f5791f1ebe84132b95422878dc
- where: docs/guides/images.md, an untagged image
  inputs:
    image: ghcr.io/acme/checkout
  meaning:
    spec.images.0.image: ghcr.io/acme/checkout
- where: docs/reference/inputs.md, `manifest` with only one Deployment
  inputs:
    deployment: ""
    manifest: k8s/deployment.yaml
  meaning:
    spec.manifest.file: k8s/deployment.yaml
    spec.manifest.deployment.apiVersion: apps/v1
    spec.manifest.deployment.kind: Deployment
    spec.manifest.deployment.metadata.name: checkout
    spec.manifest.deployment.spec.selector.matchLabels.app: checkout
    spec.manifest.deployment.spec.template.metadata.labels.app: checkout
    spec.manifest.deployment.spec.template.spec.containers.0.name: app
    spec.manifest.deployment.spec.template.spec.containers.0.image: registry.example/base:1
    spec.manifest.deployment.spec.template.spec.containers.length: 1
    spec.manifest.namespace: null
    spec.manifest.positions.deployment.line: 1
    spec.manifest.positions.deployment.column: 1
    spec.manifest.positions.namespace.line: 3
    spec.manifest.positions.namespace.column: 11
    spec.manifest.positions.selector.line: 5
    spec.manifest.positions.selector.column: 13
    spec.manifest.positions.template.line: 7
    spec.manifest.positions.template.column: 5
    spec.manifest.otherObjects.length: 0
- where: docs/guides/apply.md, followers by a selector
  inputs:
    followers: app=shop
  meaning:
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.length: 0
    spec.wholeRelease.images.0: registry.example/base:1
    spec.wholeRelease.images.length: 1
    spec.wholeRelease.followers: app=shop
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
- where: docs/reference/inputs.md, `route` as `KIND/NAME`
  inputs:
    route: |-
      HTTPRoute/checkout
      GRPCRoute/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: httproute
    spec.route.routes.0.name: checkout
    spec.route.routes.1.kind: grpcroute
    spec.route.routes.1.name: checkout
    spec.route.routes.length: 2
- where: docs/reference/inputs.md, `route` as `KIND/NAME` for a kind that several routers use
  inputs:
    route: Ingress/checkout
  meaning:
    spec.route.kind: objects
    spec.route.routes.0.kind: ingress
    spec.route.routes.0.name: checkout
    spec.route.routes.length: 1
- where: docs/reference/inputs.md, `services` in different namespaces
  inputs:
    cluster-name: eu-west
    namespace: shop
    environment: production
    services: shop/checkout, billing/invoices
  meaning:
    spec.namespace: shop
    settings.clusterName: eu-west
    settings.environment: production
    settings.services.0: shop/checkout
    settings.services.1: billing/invoices
    settings.services.length: 2
- where: docs/reference/inputs.md, `page-history` may be `off`
  inputs:
    command: status
    cluster-name: eu-west
    page: site
    page-history: off
  meaning:
    settings.clusterName: eu-west
    settings.page.folder: site
    settings.page.history.length: 0
- where: docs/reference/inputs.md, the name of the Slack channel
  inputs:
    slack-token: xoxb-sample
    slack-channel: "#releases"
  meaning:
    settings.notifiers.values.slack-token: xoxb-sample
    settings.notifiers.values.slack-channel: "#releases"
    settings.notifiers.headers: {}
- where: docs/reference/inputs.md, `scrape` with a port name
  inputs:
    scrape: :http-metrics/metrics
  meaning:
    spec.providers.podScrape.kind: port
    spec.providers.podScrape.port: http-metrics
    spec.providers.podScrape.path: /metrics
- where: docs/reference/cli.md, repeat a flag to give a list
  args:
    - run
    - --checks
    - /healthz
    - --checks
    - /ready
    - --load
    - /a
    - --load
    - /b?c=1
    - --weights
    - "5"
    - --weights
    - "50"
  inputs: {}
  meaning:
    spec.steps.1.weight: 5000
    spec.steps.length: 2
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.1.path: /ready
    spec.smokeTests.1.port: null
    spec.smokeTests.1.scheme: null
    spec.smokeTests.1.expectedStatus: null
    spec.smokeTests.1.expectedBodyText: null
    spec.smokeTests.1.timeoutMs: 5000
    spec.smokeTests.length: 2
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /a
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 2
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.1.method: GET
    spec.load.requests.1.path: /b?c=1
    spec.load.requests.1.port: null
    spec.load.requests.1.scheme: null
    spec.load.requests.1.body: null
    spec.load.requests.1.requestsPerSecond: 2
    spec.load.requests.1.expectedStatus: null
    spec.load.requests.1.timeoutMs: 5000
    spec.load.requests.1.minResponseBytes: null
    spec.load.requests.1.comparesLatency: true
    spec.load.requests.length: 2
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/reference/cli.md, `--fail-on-rollback=false` and `--on-cancel keep`
  args:
    - run
    - --fail-on-rollback=false
    - --on-cancel
    - keep
    - --allow=version-already-failed
  inputs: {}
  meaning:
    spec.failOnRollback: false
    spec.policy.onCancel: keep
    spec.clusterOptions.allow.0: version-already-failed
    spec.clusterOptions.allow.length: 1
    allow.0: version-already-failed
    allow.length: 1
- where: docs/guides/smoke-tests.md, a port name or `https:8443`
  inputs:
    checks: |-
      - { path: /a, port: http }
      - { path: /b, port: 'https:8443' }
  meaning:
    spec.smokeTests.0.path: /a
    spec.smokeTests.0.port: http
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.1.path: /b
    spec.smokeTests.1.port: "8443"
    spec.smokeTests.1.scheme: https
    spec.smokeTests.1.expectedStatus: null
    spec.smokeTests.1.expectedBodyText: null
    spec.smokeTests.1.timeoutMs: 5000
    spec.smokeTests.length: 2
- where: docs/guides/load-testing.md, `latency` and `min-size`
  inputs:
    load: "- { path: /a, latency: false, min-size: 100, port: 8080 }"
  meaning:
    spec.load.requests.0.method: GET
    spec.load.requests.0.path: /a
    spec.load.requests.0.port: "8080"
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 5000
    spec.load.requests.0.minResponseBytes: 100
    spec.load.requests.0.comparesLatency: false
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
- where: docs/guides/header-routing.md, a cookie
  inputs:
    match: cookie beta=yes
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 500
    spec.steps.2.weight: 1000
    spec.steps.3.weight: 2000
    spec.steps.4.weight: 5000
    spec.steps.5.weight: 8000
    spec.steps.5.intervalMs: 60000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
    spec.match.kind: cookie
    spec.match.name: beta
    spec.match.value: yes
- where: docs/guides/header-routing.md, a prefix
  inputs:
    preview: header x-user prefix qa-
  meaning:
    spec.preview.kind: header
    spec.preview.name: x-user
    spec.preview.value: qa-
    spec.preview.pattern.type: prefix
    spec.preview.pattern.text: qa-
- where: docs/guides/header-routing.md, a regex
  inputs:
    preview: header x-email regex (?i).+@acme\.com
  meaning:
    spec.preview.kind: header
    spec.preview.name: x-email
    spec.preview.value: a@acme.com
    spec.preview.pattern.type: regex
    spec.preview.pattern.text: (?i).+@acme\.com
- where: docs/guides/header-routing.md, a regex for the cookies
  inputs:
    match: header cookie regex (.*; *)?plan=beta.*
  meaning:
    spec.steps.0.weight: 0
    spec.steps.1.weight: 500
    spec.steps.2.weight: 1000
    spec.steps.3.weight: 2000
    spec.steps.4.weight: 5000
    spec.steps.5.weight: 8000
    spec.steps.5.intervalMs: 60000
    spec.steps.5.needsApproval: false
    spec.steps.length: 6
    spec.match.kind: header
    spec.match.name: cookie
    spec.match.value: plan=beta
    spec.match.pattern.type: regex
    spec.match.pattern.text: (.*; *)?plan=beta.*
- where: docs/metrics/prometheus.md, `service://` with TLS and a prefix
  inputs:
    prometheus: service://monitoring/https:thanos:9091/prefix
  meaning:
    spec.providers.prometheus.address.kind: service
    spec.providers.prometheus.address.namespace: monitoring
    spec.providers.prometheus.address.name: thanos
    spec.providers.prometheus.address.port: "9091"
    spec.providers.prometheus.address.scheme: https
    spec.providers.prometheus.address.path: /prefix
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, `USER:PASSWORD@` in the URL
  inputs:
    prometheus: https://reader:pass@metrics.example/prometheus
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example/prometheus
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Basic cmVhZGVyOnBhc3M=
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.length: 1
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, `USER:PASSWORD@` with a base64 password
  inputs:
    prometheus: https://12345:ab/cd+ef=@metrics.example/api/prom
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example/api/prom
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Basic MTIzNDU6YWIvY2QrZWY9
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.length: 1
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, a path and query parameters
  inputs:
    prometheus: https://metrics.example/select/0/prometheus?partial_response=false&storeMatch[]=a
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example/select/0/prometheus?partial_response=false&storeMatch[]=a
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, headers as JSON
  inputs:
    prometheus: https://metrics.example
    prometheus-headers: '{"Authorization": "Bearer sample", "X-Scope-OrgID": 7}'
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Bearer sample
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.1.0: X-Scope-OrgID
    spec.providers.prometheus.headers.1.1: "7"
    spec.providers.prometheus.headers.1.length: 2
    spec.providers.prometheus.headers.length: 2
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, headers as JSON on several lines
  inputs:
    prometheus: https://metrics.example
    prometheus-headers: |-
      {
        "X-Scope-OrgID": "shop"
      }
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.0.0: X-Scope-OrgID
    spec.providers.prometheus.headers.0.1: shop
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.length: 1
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, curl's `-H`
  inputs:
    prometheus: https://metrics.example
    prometheus-headers: |-
      -H 'Authorization: Bearer sample' -H "X-A: b" \
      -H X-B:c
      --header 'X-C: d'
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Bearer sample
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.1.0: X-A
    spec.providers.prometheus.headers.1.1: b
    spec.providers.prometheus.headers.1.length: 2
    spec.providers.prometheus.headers.2.0: X-B
    spec.providers.prometheus.headers.2.1: c
    spec.providers.prometheus.headers.2.length: 2
    spec.providers.prometheus.headers.3.0: X-C
    spec.providers.prometheus.headers.3.1: d
    spec.providers.prometheus.headers.3.length: 2
    spec.providers.prometheus.headers.length: 4
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, `username:` and `password:` lines
  inputs:
    prometheus: https://metrics.example
    prometheus-headers: |-
      username: reader
      password: pa:ss wörd€
      X-Scope-OrgID: shop
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.0.0: Authorization
    spec.providers.prometheus.headers.0.1: Basic cmVhZGVyOnBhOnNzIHfDtnJk4oKs
    spec.providers.prometheus.headers.0.length: 2
    spec.providers.prometheus.headers.1.0: X-Scope-OrgID
    spec.providers.prometheus.headers.1.1: shop
    spec.providers.prometheus.headers.1.length: 2
    spec.providers.prometheus.headers.length: 2
    spec.providers.prometheus.ca: null
- where: docs/metrics/vendors.md, basic authentication
  inputs:
    store: loki
    store-url: https://logs.example
    store-headers: "Authorization: Basic YTpi"
  meaning:
    spec.providers.provider.name: loki
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://logs.example
    spec.providers.provider.headers.0.0: Authorization
    spec.providers.provider.headers.0.1: Basic YTpi
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/vendors.md, `bucket`, `delay` and `region`
  inputs:
    store: newrelic
    store-headers: "Api-Key: sample"
    store-settings: |-
      account: 1
      region: eu
      bucket: 2m
      delay: 3m
  meaning:
    spec.providers.provider.name: newrelic
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://api.eu.newrelic.com
    spec.providers.provider.headers.0.0: Api-Key
    spec.providers.provider.headers.0.1: sample
    spec.providers.provider.headers.0.length: 2
    spec.providers.provider.headers.length: 1
    spec.providers.provider.ca: null
    spec.providers.provider.settings.account: "1"
    spec.providers.provider.settings.region: eu
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 120000
    spec.providers.provider.delayMs: 180000
- where: docs/metrics/vendors.md, Graphite with tags
  inputs:
    store: graphite
    store-url: https://graphite.example
    metrics: |
      - name: errors
        requests: seriesByTag('name=requests','pod=~{{pods}}')
        failures: nonNegativeDerivative(seriesByTag('name=failures','pod=~{{pods}}'))
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: seriesByTag('name=requests','pod=~{{pods}}')
    spec.metrics.0.failures: nonNegativeDerivative(seriesByTag('name=failures','pod=~{{pods}}'))
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.0.provider.name: graphite
    spec.metrics.0.provider.bucketMs: 60000
    spec.metrics.0.provider.delayMs: 30000
    spec.metrics.0.provider.apiRequestsPerPoll: 1
    spec.metrics.length: 1
    spec.providers.provider.name: graphite
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://graphite.example
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 60000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/authentication.md, the settings for AWS
  inputs:
    prometheus: https://metrics.example
    prometheus-login: aws region=eu-west-1 service=aps expires=2027-01-31T12:00:00Z audience=sts endpoint=https://sts.example
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://metrics.example
    spec.providers.prometheus.login.audience: sts
    spec.providers.prometheus.login.tokenServiceOrigin: https://sts.example
    spec.providers.prometheus.login.cloud: aws
    spec.providers.prometheus.login.roleArn: null
    spec.providers.prometheus.login.region: eu-west-1
    spec.providers.prometheus.login.signingService: aps
    spec.providers.prometheus.login.expiresAt: 1801396800000
- where: docs/metrics/authentication.md, `resource` for Azure
  inputs:
    prometheus: https://metrics.example
    prometheus-login: azure resource=https://prometheus.monitor.azure.com
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://metrics.example
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: azure
    spec.providers.prometheus.login.clientId: null
    spec.providers.prometheus.login.tenantId: null
    spec.providers.prometheus.login.resource: https://prometheus.monitor.azure.com
- where: docs/metrics/authentication.md, the first word is enough
  inputs:
    prometheus: https://metrics.example
    prometheus-login: google
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://metrics.example
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: google
    spec.providers.prometheus.login.identityProvider: null
    spec.providers.prometheus.login.serviceAccount: null
- where: docs/metrics/authentication.md, CloudWatch's PromQL endpoint
  inputs:
    prometheus: https://monitoring.eu-west-1.amazonaws.com
    prometheus-login: aws
  meaning:
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://monitoring.eu-west-1.amazonaws.com
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.prometheus.login.inputName: prometheus-login
    spec.providers.prometheus.login.providerOrigin: https://monitoring.eu-west-1.amazonaws.com
    spec.providers.prometheus.login.audience: null
    spec.providers.prometheus.login.tokenServiceOrigin: null
    spec.providers.prometheus.login.cloud: aws
    spec.providers.prometheus.login.roleArn: null
    spec.providers.prometheus.login.region: eu-west-1
    spec.providers.prometheus.login.signingService: monitoring
    spec.providers.prometheus.login.expiresAt: null
- where: docs/reference/presets.md, the presets and their aliases
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - preset: frameworks
      - preset: django
      - preset: rails
      - preset: flask
      - preset: starlette
      - preset: spring-boot
      - preset: micrometer
      - preset: grpc
      - preset: ingress-nginx
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: frameworks
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.preset: frameworks
    spec.metrics.0.bound: null
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.1.kind: preset
    spec.metrics.1.name: django
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.preset: frameworks
    spec.metrics.1.bound: null
    spec.metrics.1.ceiling: null
    spec.metrics.1.floor: null
    spec.metrics.1.slo: null
    spec.metrics.2.kind: preset
    spec.metrics.2.name: rails
    spec.metrics.2.onNoData: wait
    spec.metrics.2.dryRun: false
    spec.metrics.2.replicaLabels.0: prometheus_replica
    spec.metrics.2.replicaLabels.1: replica
    spec.metrics.2.replicaLabels.length: 2
    spec.metrics.2.preset: frameworks
    spec.metrics.2.bound: null
    spec.metrics.2.ceiling: null
    spec.metrics.2.floor: null
    spec.metrics.2.slo: null
    spec.metrics.3.kind: preset
    spec.metrics.3.name: flask
    spec.metrics.3.onNoData: wait
    spec.metrics.3.dryRun: false
    spec.metrics.3.replicaLabels.0: prometheus_replica
    spec.metrics.3.replicaLabels.1: replica
    spec.metrics.3.replicaLabels.length: 2
    spec.metrics.3.preset: frameworks
    spec.metrics.3.bound: null
    spec.metrics.3.ceiling: null
    spec.metrics.3.floor: null
    spec.metrics.3.slo: null
    spec.metrics.4.kind: preset
    spec.metrics.4.name: starlette
    spec.metrics.4.onNoData: wait
    spec.metrics.4.dryRun: false
    spec.metrics.4.replicaLabels.0: prometheus_replica
    spec.metrics.4.replicaLabels.1: replica
    spec.metrics.4.replicaLabels.length: 2
    spec.metrics.4.preset: frameworks
    spec.metrics.4.bound: null
    spec.metrics.4.ceiling: null
    spec.metrics.4.floor: null
    spec.metrics.4.slo: null
    spec.metrics.5.kind: preset
    spec.metrics.5.name: spring-boot
    spec.metrics.5.onNoData: wait
    spec.metrics.5.dryRun: false
    spec.metrics.5.replicaLabels.0: prometheus_replica
    spec.metrics.5.replicaLabels.1: replica
    spec.metrics.5.replicaLabels.length: 2
    spec.metrics.5.preset: http
    spec.metrics.5.bound: null
    spec.metrics.5.ceiling: null
    spec.metrics.5.floor: null
    spec.metrics.5.slo: null
    spec.metrics.6.kind: preset
    spec.metrics.6.name: micrometer
    spec.metrics.6.onNoData: wait
    spec.metrics.6.dryRun: false
    spec.metrics.6.replicaLabels.0: prometheus_replica
    spec.metrics.6.replicaLabels.1: replica
    spec.metrics.6.replicaLabels.length: 2
    spec.metrics.6.preset: http
    spec.metrics.6.bound: null
    spec.metrics.6.ceiling: null
    spec.metrics.6.floor: null
    spec.metrics.6.slo: null
    spec.metrics.7.kind: preset
    spec.metrics.7.name: grpc
    spec.metrics.7.onNoData: wait
    spec.metrics.7.dryRun: false
    spec.metrics.7.replicaLabels.0: prometheus_replica
    spec.metrics.7.replicaLabels.1: replica
    spec.metrics.7.replicaLabels.length: 2
    spec.metrics.7.preset: http
    spec.metrics.7.bound: null
    spec.metrics.7.ceiling: null
    spec.metrics.7.floor: null
    spec.metrics.7.slo: null
    spec.metrics.8.kind: preset
    spec.metrics.8.name: ingress-nginx
    spec.metrics.8.onNoData: wait
    spec.metrics.8.dryRun: false
    spec.metrics.8.replicaLabels.0: prometheus_replica
    spec.metrics.8.replicaLabels.1: replica
    spec.metrics.8.replicaLabels.length: 2
    spec.metrics.8.preset: nginx
    spec.metrics.8.bound: null
    spec.metrics.8.ceiling: null
    spec.metrics.8.floor: null
    spec.metrics.8.slo: null
    spec.metrics.length: 9
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/reference/presets.md, `bound` with a unit, and the checks of a preset
  inputs:
    prometheus: https://metrics.example
    metrics: "- { preset: auto, bound: 500ms, slo: 99.9%, burn-rate: 6, per-route: false }"
  meaning:
    spec.metrics.0.kind: preset
    spec.metrics.0.name: auto
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.disabledChecks.0: per-route
    spec.metrics.0.disabledChecks.length: 1
    spec.metrics.0.preset: auto
    spec.metrics.0.bound: 0.5
    spec.metrics.0.boundUnit: s
    spec.metrics.0.ceiling: 0.006
    spec.metrics.0.floor: null
    spec.metrics.0.slo.objective: 0.999
    spec.metrics.0.slo.burnRate: 6
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/prometheus.md, the common keys and placeholders
  inputs:
    prometheus: https://metrics.example
    store: loki
    store-url: https://logs.example
    metrics: |
      - name: errors
        language: promql
        requests: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}"}
        failures: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}", code=~"5..", code!="503"}
        replica-labels: prometheus_replica, replica
        on-no-data: fail
  meaning:
    spec.metrics.0.kind: counted
    spec.metrics.0.name: errors
    spec.metrics.0.onNoData: fail
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.requests: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}"}
    spec.metrics.0.failures: a_total{arm="{{arm}}", service="{{service}}", route="{{route}}", code=~"5..", code!="503"}
    spec.metrics.0.ceiling: null
    spec.metrics.0.floor: null
    spec.metrics.0.slo: null
    spec.metrics.length: 1
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
    spec.providers.provider.name: loki
    spec.providers.provider.address.kind: url
    spec.providers.provider.address.url: https://logs.example
    spec.providers.provider.headers.length: 0
    spec.providers.provider.ca: null
    spec.providers.provider.settings.pod: ""
    spec.providers.provider.bucketMs: 10000
    spec.providers.provider.delayMs: 30000
- where: docs/metrics/queries.md, thresholds with a unit, and `unit`
  inputs:
    prometheus: https://metrics.example
    metrics: |
      - { name: a, query: 'max(a_bytes{pod=~"{{pods}}"})', max: 512Mi, every: 30s }
      - { name: b, query: 'max(b{pod=~"{{pods}}"})', max: 5%, unit: ratio }
      - { name: c, query: 'max(c{pod=~"{{pods}}"})', max: 5%, unit: percent }
      - { name: d, query: 'max(d{pod=~"{{pods}}"})', max: 500ms, unit: seconds }
      - { name: e, query: 'max(e{pod=~"{{pods}}"})', max: 2s, unit: milliseconds }
      - { name: f, query: 'max(f{pod=~"{{pods}}"})', max: 1G, unit: bytes }
      - { name: g, query: 'max(g{pod=~"{{pods}}"})', max: 500m, unit: cores }
      - { name: h, query: 'max(h_seconds{pod=~"{{pods}}"})', max: 500ms, unit: ms }
      - { name: i, query: 'max(i_ratio{pod=~"{{pods}}"})', max: 5%, unit: '%' }
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: a
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: max(a_bytes{pod=~"{{pods}}"})
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: 536870912
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 30000
    spec.metrics.0.valueUnit: bytes
    spec.metrics.0.thresholdsWithUnits.max: 512Mi
    spec.metrics.0.suspectedMistakes.length: 0
    spec.metrics.1.kind: measured
    spec.metrics.1.name: b
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: max(b{pod=~"{{pods}}"})
    spec.metrics.1.unit: ratio
    spec.metrics.1.min: null
    spec.metrics.1.max: 0.05
    spec.metrics.1.maxIncrease: null
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.valueUnit: ratio
    spec.metrics.1.thresholdsWithUnits.max: 5%
    spec.metrics.1.suspectedMistakes.length: 0
    spec.metrics.2.kind: measured
    spec.metrics.2.name: c
    spec.metrics.2.onNoData: wait
    spec.metrics.2.dryRun: false
    spec.metrics.2.replicaLabels.0: prometheus_replica
    spec.metrics.2.replicaLabels.1: replica
    spec.metrics.2.replicaLabels.length: 2
    spec.metrics.2.query: max(c{pod=~"{{pods}}"})
    spec.metrics.2.unit: percent
    spec.metrics.2.min: null
    spec.metrics.2.max: 5
    spec.metrics.2.maxIncrease: null
    spec.metrics.2.failureLimit: 0
    spec.metrics.2.failedChecks: null
    spec.metrics.2.intervalMs: 10000
    spec.metrics.2.valueUnit: percent
    spec.metrics.2.thresholdsWithUnits.max: 5%
    spec.metrics.2.suspectedMistakes.length: 0
    spec.metrics.3.kind: measured
    spec.metrics.3.name: d
    spec.metrics.3.onNoData: wait
    spec.metrics.3.dryRun: false
    spec.metrics.3.replicaLabels.0: prometheus_replica
    spec.metrics.3.replicaLabels.1: replica
    spec.metrics.3.replicaLabels.length: 2
    spec.metrics.3.query: max(d{pod=~"{{pods}}"})
    spec.metrics.3.unit: seconds
    spec.metrics.3.min: null
    spec.metrics.3.max: 0.5
    spec.metrics.3.maxIncrease: null
    spec.metrics.3.failureLimit: 0
    spec.metrics.3.failedChecks: null
    spec.metrics.3.intervalMs: 10000
    spec.metrics.3.valueUnit: seconds
    spec.metrics.3.thresholdsWithUnits.max: 500ms
    spec.metrics.3.suspectedMistakes.length: 0
    spec.metrics.4.kind: measured
    spec.metrics.4.name: e
    spec.metrics.4.onNoData: wait
    spec.metrics.4.dryRun: false
    spec.metrics.4.replicaLabels.0: prometheus_replica
    spec.metrics.4.replicaLabels.1: replica
    spec.metrics.4.replicaLabels.length: 2
    spec.metrics.4.query: max(e{pod=~"{{pods}}"})
    spec.metrics.4.unit: milliseconds
    spec.metrics.4.min: null
    spec.metrics.4.max: 2000
    spec.metrics.4.maxIncrease: null
    spec.metrics.4.failureLimit: 0
    spec.metrics.4.failedChecks: null
    spec.metrics.4.intervalMs: 10000
    spec.metrics.4.valueUnit: milliseconds
    spec.metrics.4.thresholdsWithUnits.max: 2s
    spec.metrics.4.suspectedMistakes.length: 0
    spec.metrics.5.kind: measured
    spec.metrics.5.name: f
    spec.metrics.5.onNoData: wait
    spec.metrics.5.dryRun: false
    spec.metrics.5.replicaLabels.0: prometheus_replica
    spec.metrics.5.replicaLabels.1: replica
    spec.metrics.5.replicaLabels.length: 2
    spec.metrics.5.query: max(f{pod=~"{{pods}}"})
    spec.metrics.5.unit: bytes
    spec.metrics.5.min: null
    spec.metrics.5.max: 1000000000
    spec.metrics.5.maxIncrease: null
    spec.metrics.5.failureLimit: 0
    spec.metrics.5.failedChecks: null
    spec.metrics.5.intervalMs: 10000
    spec.metrics.5.valueUnit: bytes
    spec.metrics.5.thresholdsWithUnits.max: 1G
    spec.metrics.5.suspectedMistakes.length: 0
    spec.metrics.6.kind: measured
    spec.metrics.6.name: g
    spec.metrics.6.onNoData: wait
    spec.metrics.6.dryRun: false
    spec.metrics.6.replicaLabels.0: prometheus_replica
    spec.metrics.6.replicaLabels.1: replica
    spec.metrics.6.replicaLabels.length: 2
    spec.metrics.6.query: max(g{pod=~"{{pods}}"})
    spec.metrics.6.unit: cores
    spec.metrics.6.min: null
    spec.metrics.6.max: 0.5
    spec.metrics.6.maxIncrease: null
    spec.metrics.6.failureLimit: 0
    spec.metrics.6.failedChecks: null
    spec.metrics.6.intervalMs: 10000
    spec.metrics.6.valueUnit: cores
    spec.metrics.6.thresholdsWithUnits.max: 500m
    spec.metrics.6.suspectedMistakes.length: 0
    spec.metrics.7.kind: measured
    spec.metrics.7.name: h
    spec.metrics.7.onNoData: wait
    spec.metrics.7.dryRun: false
    spec.metrics.7.replicaLabels.0: prometheus_replica
    spec.metrics.7.replicaLabels.1: replica
    spec.metrics.7.replicaLabels.length: 2
    spec.metrics.7.query: max(h_seconds{pod=~"{{pods}}"})
    spec.metrics.7.unit: ms
    spec.metrics.7.min: null
    spec.metrics.7.max: 0.5
    spec.metrics.7.maxIncrease: null
    spec.metrics.7.failureLimit: 0
    spec.metrics.7.failedChecks: null
    spec.metrics.7.intervalMs: 10000
    spec.metrics.7.valueUnit: seconds
    spec.metrics.7.thresholdsWithUnits.max: 500ms
    spec.metrics.7.suspectedMistakes.0.when.above: 15
    spec.metrics.7.suspectedMistakes.0.when.upTo: null
    spec.metrics.7.suspectedMistakes.0.severity: warning
    spec.metrics.7.suspectedMistakes.0.message: "`max: 500ms` is applied as 0.5, assuming that the query returns seconds. Stable's value suggests another unit."
    spec.metrics.7.suspectedMistakes.0.advice: "Set `unit: seconds` if it returns seconds, or `unit: milliseconds` if it returns milliseconds."
    spec.metrics.7.suspectedMistakes.length: 1
    spec.metrics.8.kind: measured
    spec.metrics.8.name: i
    spec.metrics.8.onNoData: wait
    spec.metrics.8.dryRun: false
    spec.metrics.8.replicaLabels.0: prometheus_replica
    spec.metrics.8.replicaLabels.1: replica
    spec.metrics.8.replicaLabels.length: 2
    spec.metrics.8.query: max(i_ratio{pod=~"{{pods}}"})
    spec.metrics.8.unit: "%"
    spec.metrics.8.min: null
    spec.metrics.8.max: 0.05
    spec.metrics.8.maxIncrease: null
    spec.metrics.8.failureLimit: 0
    spec.metrics.8.failedChecks: null
    spec.metrics.8.intervalMs: 10000
    spec.metrics.8.valueUnit: ratio
    spec.metrics.8.thresholdsWithUnits.max: 5%
    spec.metrics.8.suspectedMistakes.0.when.above: 2
    spec.metrics.8.suspectedMistakes.0.when.upTo: null
    spec.metrics.8.suspectedMistakes.0.severity: error
    spec.metrics.8.suspectedMistakes.0.message: "`max: 5%` is applied as 0.05, assuming that the query returns a ratio from 0 to 1. Stable's value suggests another unit."
    spec.metrics.8.suspectedMistakes.0.advice: "Set `unit: ratio` if it returns a ratio from 0 to 1, or `unit: percent` if it returns a percentage from 0 to 100."
    spec.metrics.8.suspectedMistakes.length: 1
    spec.metrics.length: 9
    spec.providers.prometheus.address.kind: url
    spec.providers.prometheus.address.url: https://metrics.example
    spec.providers.prometheus.headers.length: 0
    spec.providers.prometheus.ca: null
- where: docs/metrics/web.md, the JSONPath syntax, and `|` in an external metric
  inputs:
    metrics: |
      - { name: a, url: 'https://stats.example/?w={{window}}', query: '$.a["b.c"]', max: 1 }
      - { name: b, url: 'https://stats.example', query: '{.a.b}', max: 1 }
      - { name: c, url: 'https://stats.example', query: '$.list[-1]', max: 1 }
      - { name: d, url: 'https://stats.example', query: '$.list[?(@.name == "{{deployment}}")].count', max: 1 }
      - { name: e, url: 'https://stats.example', query: '$.status == "ok"', min: 1 }
      - { name: f, external: 'pubsub.example|backlog', max: 1 }
  meaning:
    spec.metrics.0.kind: measured
    spec.metrics.0.name: a
    spec.metrics.0.onNoData: wait
    spec.metrics.0.dryRun: false
    spec.metrics.0.replicaLabels.0: prometheus_replica
    spec.metrics.0.replicaLabels.1: replica
    spec.metrics.0.replicaLabels.length: 2
    spec.metrics.0.query: $.a["b.c"]
    spec.metrics.0.unit: null
    spec.metrics.0.min: null
    spec.metrics.0.max: 1
    spec.metrics.0.maxIncrease: null
    spec.metrics.0.failureLimit: 0
    spec.metrics.0.failedChecks: null
    spec.metrics.0.intervalMs: 10000
    spec.metrics.0.metricEndpoint.kind: web
    spec.metrics.0.metricEndpoint.url: https://stats.example/?w={{window}}
    spec.metrics.1.kind: measured
    spec.metrics.1.name: b
    spec.metrics.1.onNoData: wait
    spec.metrics.1.dryRun: false
    spec.metrics.1.replicaLabels.0: prometheus_replica
    spec.metrics.1.replicaLabels.1: replica
    spec.metrics.1.replicaLabels.length: 2
    spec.metrics.1.query: "{.a.b}"
    spec.metrics.1.unit: null
    spec.metrics.1.min: null
    spec.metrics.1.max: 1
    spec.metrics.1.maxIncrease: null
    spec.metrics.1.failureLimit: 0
    spec.metrics.1.failedChecks: null
    spec.metrics.1.intervalMs: 10000
    spec.metrics.1.metricEndpoint.kind: web
    spec.metrics.1.metricEndpoint.url: https://stats.example
    spec.metrics.2.kind: measured
    spec.metrics.2.name: c
    spec.metrics.2.onNoData: wait
    spec.metrics.2.dryRun: false
    spec.metrics.2.replicaLabels.0: prometheus_replica
    spec.metrics.2.replicaLabels.1: replica
    spec.metrics.2.replicaLabels.length: 2
    spec.metrics.2.query: $.list[-1]
    spec.metrics.2.unit: null
    spec.metrics.2.min: null
    spec.metrics.2.max: 1
    spec.metrics.2.maxIncrease: null
    spec.metrics.2.failureLimit: 0
    spec.metrics.2.failedChecks: null
    spec.metrics.2.intervalMs: 10000
    spec.metrics.2.metricEndpoint.kind: web
    spec.metrics.2.metricEndpoint.url: https://stats.example
    spec.metrics.3.kind: measured
    spec.metrics.3.name: d
    spec.metrics.3.onNoData: wait
    spec.metrics.3.dryRun: false
    spec.metrics.3.replicaLabels.0: prometheus_replica
    spec.metrics.3.replicaLabels.1: replica
    spec.metrics.3.replicaLabels.length: 2
    spec.metrics.3.query: $.list[?(@.name == "{{deployment}}")].count
    spec.metrics.3.unit: null
    spec.metrics.3.min: null
    spec.metrics.3.max: 1
    spec.metrics.3.maxIncrease: null
    spec.metrics.3.failureLimit: 0
    spec.metrics.3.failedChecks: null
    spec.metrics.3.intervalMs: 10000
    spec.metrics.3.metricEndpoint.kind: web
    spec.metrics.3.metricEndpoint.url: https://stats.example
    spec.metrics.4.kind: measured
    spec.metrics.4.name: e
    spec.metrics.4.onNoData: wait
    spec.metrics.4.dryRun: false
    spec.metrics.4.replicaLabels.0: prometheus_replica
    spec.metrics.4.replicaLabels.1: replica
    spec.metrics.4.replicaLabels.length: 2
    spec.metrics.4.query: $.status == "ok"
    spec.metrics.4.unit: null
    spec.metrics.4.min: 1
    spec.metrics.4.max: null
    spec.metrics.4.maxIncrease: null
    spec.metrics.4.failureLimit: 0
    spec.metrics.4.failedChecks: null
    spec.metrics.4.intervalMs: 10000
    spec.metrics.4.metricEndpoint.kind: web
    spec.metrics.4.metricEndpoint.url: https://stats.example
    spec.metrics.5.kind: measured
    spec.metrics.5.name: f
    spec.metrics.5.onNoData: wait
    spec.metrics.5.dryRun: false
    spec.metrics.5.replicaLabels.0: prometheus_replica
    spec.metrics.5.replicaLabels.1: replica
    spec.metrics.5.replicaLabels.length: 2
    spec.metrics.5.query: pubsub.example|backlog
    spec.metrics.5.unit: null
    spec.metrics.5.min: null
    spec.metrics.5.max: 1
    spec.metrics.5.maxIncrease: null
    spec.metrics.5.failureLimit: 0
    spec.metrics.5.failedChecks: null
    spec.metrics.5.intervalMs: 10000
    spec.metrics.5.metricEndpoint.kind: external
    spec.metrics.5.metricEndpoint.labels: ""
    spec.metrics.length: 6
- where: "`migrate`, an image with `github.repository`"
  inputs:
    image: ghcr.io/Acme/Shop:0123abc
  meaning:
    spec.images.0.image: ghcr.io/acme/shop:0123abc
- where: "`migrate`, a load test and a check"
  file: |
    load: [{ path: /a, method: HEAD, rate: 5, within: 20s }]
    checks: [{ path: /healthz }]
    allow: [rounding]
    mirror: 100%
  inputs: {}
  meaning:
    spec.clusterOptions.allow.0: rounding
    spec.clusterOptions.allow.length: 1
    spec.smokeTests.0.path: /healthz
    spec.smokeTests.0.port: null
    spec.smokeTests.0.scheme: null
    spec.smokeTests.0.expectedStatus: null
    spec.smokeTests.0.expectedBodyText: null
    spec.smokeTests.0.timeoutMs: 5000
    spec.smokeTests.length: 1
    spec.load.requests.0.method: HEAD
    spec.load.requests.0.path: /a
    spec.load.requests.0.port: null
    spec.load.requests.0.scheme: null
    spec.load.requests.0.body: null
    spec.load.requests.0.requestsPerSecond: 5
    spec.load.requests.0.expectedStatus: null
    spec.load.requests.0.timeoutMs: 20000
    spec.load.requests.0.minResponseBytes: null
    spec.load.requests.0.comparesLatency: true
    spec.load.requests.length: 1
    spec.load.headers.length: 0
    spec.load.url: null
    spec.mirror: 10000
    allow.0: rounding
    allow.length: 1
- where: "`init`, several routes and Deployments"
  inputs:
    image: ""
    deployment: ""
    apply: k8s
  file: |
    deployment: web, api
    services:
      web: { route: 'nginx/a, nginx/b' }
      api: { route: replicas }
  meaning:
    spec.images.length: 0
    spec.deployment: web
    spec.wholeRelease.helmArguments: null
    spec.wholeRelease.applyPaths.0: k8s
    spec.wholeRelease.applyPaths.length: 1
    spec.wholeRelease.images.length: 0
    spec.wholeRelease.followers: null
    spec.wholeRelease.migrations.length: 0
    spec.wholeRelease.pruneSelector: null
    spec.route.kind: objects
    spec.route.routes.0.kind: nginx
    spec.route.routes.0.name: a
    spec.route.routes.1.kind: nginx
    spec.route.routes.1.name: b
    spec.route.routes.length: 2
    spec.groupDeployments.0: web
    spec.groupDeployments.1: api
    spec.groupDeployments.length: 2
