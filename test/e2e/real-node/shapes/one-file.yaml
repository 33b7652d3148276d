apiVersion: v1
kind: ConfigMap
metadata: { name: checkout }
data: { PAGE_SIZE: "${pageSize}", FOOTER: "<b>a & b</b>", ${key}: "1" }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata:
      labels: { app: checkout }
    spec:
      containers:
        - name: app
          image: "${image}"
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2, timeoutSeconds: 5 }
          resources: { requests: { cpu: 0.025 } }
          envFrom: [{ configMapRef: { name: checkout } }]
          env: [{ name: ${key}, value: "1" }]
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
      matches: [{ path: { type: PathPrefix, value: "${path}" } }]
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: { name: checkout }
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: checkout }
  minReplicas: 2
  maxReplicas: ${maxReplicas}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  replicas: 1
  minReadySeconds: 10
  selector: { matchLabels: { app: worker } }
  template:
    metadata:
      labels: { app: worker }
    spec:
      containers:
        - name: app
          image: "${image}"
          args: [sh, -c, 'test $FAULT != bad-worker || exit 1; trap exit TERM; sleep 2147483647 & wait']
          resources: { requests: { cpu: 5m } }
          envFrom: [{ configMapRef: { name: checkout } }]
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
