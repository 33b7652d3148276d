scenario: "`command: plan` warns that required anti-affinity leaves no node for the canary with three pods on three nodes"
source: https://github.com/DandyDeveloper/charts/issues/249
with:
  image: ghcr.io/acme/web:2
  deployment: web
  route: replicas
  weights: "25"
  command: plan
ends: planned planned
rules: [helm-managed, pod-anti-affinity]
shows:
  - node
  - ffinity
---
apiVersion: v1
kind: Node
metadata: { name: a, labels: { kubernetes.io/hostname: a } }
status:
  allocatable: { cpu: "4", memory: 16Gi, pods: "110" }
  conditions: [ { type: Ready, status: "True" } ]
---
apiVersion: v1
kind: Node
metadata: { name: b, labels: { kubernetes.io/hostname: b } }
status:
  allocatable: { cpu: "4", memory: 16Gi, pods: "110" }
  conditions: [ { type: Ready, status: "True" } ]
---
apiVersion: v1
kind: Node
metadata: { name: c, labels: { kubernetes.io/hostname: c } }
status:
  allocatable: { cpu: "4", memory: 16Gi, pods: "110" }
  conditions: [ { type: Ready, status: "True" } ]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  labels: { app.kubernetes.io/managed-by: Helm }
  annotations: { meta.helm.sh/release-name: web, meta.helm.sh/release-namespace: shop }
spec:
  replicas: 3
  selector: { matchLabels: { app: web, release: shop } }
  template:
    metadata: { labels: { app: web, release: shop } }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app: web, release: shop } }
      containers: [ { name: web, image: ghcr.io/acme/web:1, ports: [ { name: http, containerPort: 8080 } ] } ]
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web, release: shop }, ports: [ { name: http, port: 80, targetPort: 8080 } ] }
