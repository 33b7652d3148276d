{{- range $name, $workload := .Values.workloads }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  {{- with $workload.labels }}
  labels: {{ toJson . }}
  {{- end }}
spec:
  selector: { matchLabels: { app: {{ $name }} } }
  {{- with $workload.revisionHistoryLimit }}
  revisionHistoryLimit: {{ . }}
  {{- end }}
  template:
    metadata: { labels: { app: {{ $name }} }, annotations: { farm/stop-delay: 1s } }
    spec:
      {{- with $workload.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      containers:
        - name: app
          image: "registry.example/shop:{{ $.Values.tag }}"
          ports: {{ toJson $workload.ports }}
          readinessProbe: { httpGet: { path: /, port: http } }
          envFrom:
            - secretRef: { name: keys }
            {{- range $config, $_ := $.Values.configMaps }}
            - configMapRef: { name: {{ $config }} }
            {{- end }}
          {{- with $workload.env }}
          env: {{ toJson . }}
          {{- end }}
          {{- with $workload.requests }}
          resources: { requests: {{ toJson . }} }
          {{- end }}
{{- end }}
{{- range $name := .Values.services }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }} }
spec: { selector: { app: {{ $name }} }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
{{- end }}
{{- if has "api" .Values.services }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: api }
spec:
  parentRefs: [{ name: canary-gateway, namespace: default }]
  hostnames: [api.{{ .Release.Namespace }}.example]
  rules: [{ backendRefs: [{ name: api, port: 80 }] }]
{{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: cache }
spec: { selector: {{ toJson .Values.cacheSelector }}, ports: [{ port: 6379 }] }
