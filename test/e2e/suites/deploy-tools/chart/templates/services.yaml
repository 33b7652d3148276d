{{- range $name := list "web" "api" }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }} }
spec:
  replicas: 2
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels: { app: {{ $name }} }
    spec:
      containers:
        - name: {{ $name }}
          image: "ghcr.io/acme/{{ $name }}:{{ $.Values.tag }}"
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /ready, port: http } }
          {{- with $.Values.env }}
          env: {{ toJson . }}
          {{- end }}
          envFrom:
            - configMapRef: { name: settings }
            {{- if $.Values.payments }}
            - configMapRef: { name: payments }
            - secretRef: { name: payments }
            {{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec:
  selector: { app: {{ $name }} }
  ports: [{ name: http, port: 80, targetPort: http }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: {{ $name }} }
spec:
  parentRefs: [{ name: canary-gateway, namespace: default }]
  hostnames: [{{ $.Release.Namespace }}.example]
  rules:
    - matches: [{ path: { value: /{{ $name }} } }]
      backendRefs: [{ name: {{ $name }}, port: 80 }]
{{- end }}
