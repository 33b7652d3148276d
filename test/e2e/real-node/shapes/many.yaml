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
      initContainers: [{ name: wait-for-schema, image: "${image}", args: ["true"] }]
      containers:
        - name: app
          image: "${image}"
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2, timeoutSeconds: 5 }
          resources: { requests: { cpu: 0.025 } }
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
metadata: { name: import }
spec:
  replicas: 1
  minReadySeconds: 10
  selector: { matchLabels: { app: import } }
  template:
    metadata:
      labels: { app: import }
    spec:
      containers:
        - name: app
          image: "${image}"
          args: [sh, -c, 'test $FAULT != bad-worker || exit 1; trap exit TERM; sleep 2147483647 & wait']
          resources: { requests: { cpu: 5m } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: export }
spec:
  replicas: 1
  minReadySeconds: 10
  selector: { matchLabels: { app: export } }
  template:
    metadata:
      labels: { app: export }
    spec:
      containers:
        - name: app
          image: "${image}"
          args: [sh, -c, 'test $FAULT != bad-worker || exit 1; trap exit TERM; sleep 2147483647 & wait']
          resources: { requests: { cpu: 5m } }
---
apiVersion: batch/v1
kind: CronJob
metadata: { name: tidy }
spec:
  schedule: "17 3 1 1 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{ name: app, image: "${image}", args: ["true"] }]
