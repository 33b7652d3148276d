scenario: "`command: abort` with no rollout in progress is rejected, and the error suggests `rollback`"
source: https://github.com/argoproj/argo-rollouts/issues/1292
with:
  command: abort
  deployment: rollouts-demo
users: virtualservice/rollouts-demo-vsvc
ends: rejected no-rollout
shows: [rollback]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: rollouts-demo }
spec:
  replicas: 5
  selector: { matchLabels: { app: rollouts-demo } }
  template:
    metadata: { labels: { app: rollouts-demo } }
    spec:
      containers:
        - name: rollouts-demo
          image: "argoproj/rollouts-demo:blue"
          ports: [{ name: http, containerPort: 8080 }]
---
apiVersion: v1
kind: Service
metadata: { name: rollouts-demo-stable }
spec: { selector: { app: rollouts-demo }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: rollouts-demo-canary }
spec: { selector: { app: rollouts-demo }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: { name: rollouts-demo-vsvc }
spec:
  hosts: [demo.shop.example]
  gateways: [rollouts-demo-gateway]
  http:
    - name: primary
      route: [{ destination: { host: rollouts-demo-stable, port: { number: 80 } }, weight: 100 }, { destination: { host: rollouts-demo-canary, port: { number: 80 } }, weight: 0 }]
