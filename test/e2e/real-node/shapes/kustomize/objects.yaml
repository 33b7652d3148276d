apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: 2
  selector: { matchLabels: { app: checkout } }
  template:
    metadata:
      labels: { app: checkout }
    spec:
      containers:
        - name: app
          image: api
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2, timeoutSeconds: 5 }
          resources: { requests: { cpu: 0.025 } }
          envFrom: [{ configMapRef: { name: checkout } }]
---
apiVersion: v1
kind: Service
metadata: { name: checkout }
spec: { selector: { app: checkout }, ports: [{ name: http, port: 80, targetPort: http }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: checkout }
spec:
  parentRefs: [{ name: web, namespace: canary-e2e }]
  hostnames: ["${namespace}.test"]
  rules:
    - backendRefs: [{ name: checkout, port: 80 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: queue }
spec:
  replicas: 1
  minReadySeconds: 10
  selector: { matchLabels: { app: queue } }
  template:
    metadata:
      labels: { app: queue }
    spec:
      containers:
        - name: app
          image: queue
          args: [sh, -c, 'test $FAULT != bad-worker || exit 1; trap exit TERM; sleep 2147483647 & wait']
          resources: { requests: { cpu: 5m } }
          envFrom: [{ configMapRef: { name: checkout } }]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 600
  template:
    spec:
      restartPolicy: Never
      containers: [{ name: app, image: api, args: [sh, -c, 'sleep 2; test $FAULT != bad-migration'] }]
