scenario: "a `container=image` release with `until: 20` pauses after the first weight and ends the job"
source: https://github.com/argoproj/argo-rollouts/pull/535
base: [auto-metrics]
with:
  image: rollouts-demo=argoproj/rollouts-demo:yellow
  deployment: rollouts-demo
  route: replicas
  weights: 20, 40, 60, 80
  until: 20
users: service/rollouts-demo
ends: paused paused
rules: [preset-auto-selected]
shows: [resume]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: rollouts-demo }
spec:
  replicas: 5
  revisionHistoryLimit: 2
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
metadata: { name: rollouts-demo }
spec: { selector: { app: rollouts-demo }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
