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
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: cache }
spec: { selector: {{ toJson .Values.cacheSelector }}, ports: [{ port: 6379 }] }
