apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: 2
  selector: { matchLabels: { app: checkout } }
  template:
    metadata:
      labels: { app: checkout }
      annotations: { rollme: {{ randAlphaNum 5 | quote }} }
    spec:
      containers:
        - name: app
          image: "{{ .Values.image }}"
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
  hostnames: ["{{ .Release.Namespace }}.test"]
  rules:
    - backendRefs: [{ name: checkout, port: 80 }]
      matches: [{ path: { type: PathPrefix, value: "{{ .Values.path }}" } }]
