scenario: a metric selected by a Service that also fronts other versions gets a warning to select by pod
source: docs/metrics/prometheus.md
with:
  command: plan
  image: ghcr.io/acme/reviews-v2:2
  deployment: reviews-v2
  metrics: |
    - name: errors
      requests: http_requests_total{app="{{service}}"}
      failures: http_requests_total{app="{{service}}", code=~"5.."}
users: virtualservice/reviews
ends: planned planned
rules: [service-split-by-subset, selector-unknown-value]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: reviews-v1 }
spec:
  replicas: 1
  selector: { matchLabels: { app: reviews, version: v1 } }
  template:
    metadata: { labels: { app: reviews, version: v1 } }
    spec:
      containers:
        - name: reviews
          image: "ghcr.io/acme/reviews-v1:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: reviews-v2 }
spec:
  replicas: 1
  selector: { matchLabels: { app: reviews, version: v2 } }
  template:
    metadata: { labels: { app: reviews, version: v2 } }
    spec:
      containers:
        - name: reviews
          image: "ghcr.io/acme/reviews-v2:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: reviews-v3 }
spec:
  replicas: 1
  selector: { matchLabels: { app: reviews, version: v3 } }
  template:
    metadata: { labels: { app: reviews, version: v3 } }
    spec:
      containers:
        - name: reviews
          image: "ghcr.io/acme/reviews-v3:1"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: reviews }
spec: { selector: { app: reviews }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: { name: reviews }
spec:
  host: reviews
  trafficPolicy: { loadBalancer: { simple: RANDOM } }
  subsets:
    - { name: v1, labels: { version: v1 } }
    - { name: v2, labels: { version: v2 } }
    - { name: v3, labels: { version: v3 } }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: reviews }
spec: { hosts: [reviews], http: [{ route: [{ destination: { host: reviews, subset: v2 } }] }] }
