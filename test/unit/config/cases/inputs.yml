# Tests the spelling of inputs, object names and durations. The results are in inputs.golden.txt.

typical release with two metrics:
  inputs:
    namespace: "shop"
    route: "httproute/checkout"
    weights: "5, 10, 20, 50, 80"
    interval: "60s"
    metrics: "- name: errors\n  requests: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\"}\n  failures: http_requests_total{namespace=\"{{namespace}}\", pod=~\"{{pods}}\", code=~\"5..\"}\n- name: p99 latency\n  query: histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket{pod=~\"{{pods}}\"}[{{window}}])))\n  max: 0.5\n  unit: s\n"

undocumented spellings of values:
  bare: true
  inputs:
    command: Plan
    image: "\"ghcr.io/Acme/checkout:1.4.2\""
    deployment: deployment.apps/checkout
    service: svc/checkout
    namespace: "'shop'"
    route: '["httproute/checkout", "grpcroute/checkout"]'
    weights: "5%, 20 %, 50%"
    interval: "`60 s`"
    timeout: 1.5 hours
    ready-timeout: 2min 30sec
    drain: "30000ms"
    until: 20%
    fail-on-rollback: "FALSE"
    comment: "no"
    approvers: |
      - octocat
      - "@hubot"

synonyms and unknown values of choices:
  inputs:
    comment: "yes"
    commit-status: "ture"
    pod-logs: "everything"
    fail-on-rollback: "no"

unknown inputs:
  unknown: [weigths, xyzzy, wieghts]

inputs of the k8s-deploy action:
  unknown: [percentage, traffic-split-method, images]
  inputs:
    strategy: basic

inputs of other deployment tools:
  unknown: [action, stepWeight, image_tag, container, app-name, values, ingress, dry_run, wait, kube_config_data, prometheus-url, token, error-threshold, bake-time, health-url, baseline-and-canary-replicas, prometheus-password]

expressions without toJSON:
  inputs: { weights: Array, metrics: Object, deployment: Checkout_Web, manifest: "k8s/*.yaml" }

unexpanded shell variables:
  inputs: { image: "ghcr.io/acme/checkout:$TAG", namespace: "${NAMESPACE}", interval: "30s, 2m, 5m" }

credentials in the wrong inputs:
  inputs:
    deployment: "Xk29fLq7Zw01mNb4Rt"
    context: "Bearer Xk29fLq7Zw01mNb4Rt"
    weights: "Bearer t0ps3cret-t0ps3cret"
    image: "ghcr.io/acme//checkout:3f2a91c2b7d4e5f60718293a4b5c6d7e8f901234"

markup, control characters and workflow commands:
  inputs:
    deployment: "x`|<img src=x>\n::error::owned\u001b[31m"
    weights: "5 7"
    image: "a\n::set-output name=x::y"
    route: "httproute/`$(id)`"

non-breaking spaces copied from a web page:
  inputs:
    metrics: "- name:\u00a0queue\n  query:\u00a0max(a{pod=~\"{{pods}}\"})\n\u00a0\u00a0max: 5\n"

invalid durations:
  inputs: { interval: "30s 1h", drain: "0.3s", ready-timeout: "5 apples", hold: "s" }

invalid object names:
  inputs:
    deployment: "Checkout"
    service: "check_out"
    namespace: "a.b"

names in the formats of kubectl:
  inputs:
    deployment: deployment checkout
    service: checkout.shop.svc.cluster.local:80
    route: httproute.v1.gateway.networking.k8s.io/checkout, httproute admin
    copy: pdb, networkpolicies
    allow: NetworkPolicy "deny-all"
    strategy: Blue/Green
    scrape: http://localhost:9102/metrics
    metrics: http

Deployment name with capitals:
  inputs:
    deployment: "MyCheckoutService2"

names that are too long:
  inputs:
    deployment: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
    service: "yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy"
    namespace: "-a"

file name as the Deployment, and other misplaced values:
  inputs: { deployment: k8s/deployment.yaml, route: traefik, service: checkout.other, namespace: shop, command: dry-run }

invalid name that is not mistaken for a secret:
  inputs:
    deployment: "do_fra1_k8s_shop"

StatefulSet as the Deployment:
  inputs: { deployment: statefulset/checkout }

Knative Service:
  inputs: { deployment: ksvc/checkout }

Knative Service with inputs that need a Deployment:
  inputs:
    deployment: ksvc/checkout
    canary-deployment: checkout-next
    service: checkout
    route: httproute/checkout
    until: promotion
    promote-at: last-step
    copy: NetworkPolicy

rollback of a Knative Service:
  inputs: { command: rollback, deployment: services.serving.knative.dev/checkout, image: '' }

Knative Service as the route of a Deployment:
  inputs: { route: ksvc/checkout }

cluster name with surrounding spaces:
  inputs: { cluster-name: " gke_acme-shop_europe-west1-b_production " }

invalid cluster name, and one in the config file:
  inputs: { cluster-name: "EU West --> <b>" }
  file: |
    cluster-name: eu

allow, copy, promote-at and canary-deployment:
  inputs:
    image: "ghcr.io/acme/checkout:2"
    allow: |
      NetworkPolicy/deny-all
      drift
    copy: networkpolicy, PodDisruptionBudget
    promote-at: "last-step"
    canary-deployment: "checkout-next"

invalid allow, copy, promote-at and canary-deployment:
  inputs:
    image: "ghcr.io/acme/checkout:2"
    allow: |
      NetworkPolicy/
      Network Policy
    copy: NetworkPolicies, Secret
    promote-at: "50"
    canary-deployment: "Check out"

canary-deployment that equals deployment, along with a manifest:
  bare: true
  inputs:
    deployment: myapp-primary
    canary-deployment: myapp-primary
    metrics: |
      - name: errors
        query: sum(up)
        max: 1
    prometheus: https://prometheus.example
    manifest: k8s/myapp.yaml
  workspace:
    k8s/myapp.yaml: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: myapp-primary
      spec:
        selector:
          matchLabels:
            app: myapp
        template:
          metadata:
            labels: {app: myapp}
          spec:
            containers:
              - name: app
                image: registry.example/myapp:2
