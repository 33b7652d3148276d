# A typical Deployment: no preStop hook, the default strategy and grace period. scene.ts fills in the ${…}.
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: checkout } }
  template:
    metadata:
      labels: { app: checkout }
      annotations: ${annotations}
    spec:
      containers:
        - name: app
          image: ${image}
          ports: [{ name: http, containerPort: 8080 }]
          env: [{ name: WEB_CONCURRENCY, value: "${workers}" }]
          resources: { requests: { cpu: 25m }, limits: { memory: 512Mi, cpu: "${cpu}" } }
          readinessProbe: ${probe}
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
  hostnames: [${namespace}.test]
  rules: [{ backendRefs: [{ name: checkout, port: 80 }] }]
