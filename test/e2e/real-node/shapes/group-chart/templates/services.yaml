{{- range $name := list "web" "api" "admin" }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
spec:
  replicas: 2
  selector:
    matchLabels: { app: "{{ $name }}" }
  template:
    metadata:
      labels: { app: "{{ $name }}" }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
    spec:
      containers:
        - name: app
          image: {{ get $.Values.images $name | default $.Values.image }}
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /healthz, port: http }, periodSeconds: 2 }
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: { app: "{{ $name }}" }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $name }}
spec:
  parentRefs: [{ name: web, namespace: canary-e2e }]
  hostnames: ["{{ $name }}.group.test"]
  rules:
    - backendRefs: [{ name: "{{ $name }}", port: 80 }]
{{- end }}
