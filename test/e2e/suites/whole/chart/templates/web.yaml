{{- range .Values.deployments }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ . }} }
spec:
  replicas: 1
  selector: { matchLabels: { app: {{ . }} } }
  template:
    metadata:
      labels: { app: {{ . }} }
      annotations: { farm/stop-delay: 1s, farm/start-delay: {{ $.Values.startDelay }} }
    spec:
      containers:
        - name: app
          image: "registry.example/{{ . }}:{{ $.Values.tag }}"
          ports: [{ name: http, containerPort: 8080 }]
          readinessProbe: { httpGet: { path: /, port: http } }
          {{- if $.Values.database }}
          envFrom: [{ secretRef: { name: db } }]
          {{- end }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ . }} }
spec: { selector: { app: {{ . }} }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
{{- end }}
{{- if .Values.worker }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: worker }
spec:
  selector: { matchLabels: { app: worker } }
  template:
    metadata: { labels: { app: worker }, annotations: { farm/stop-delay: 1s } }
    spec: { containers: [{ name: worker, image: "registry.example/worker:{{ .Values.worker }}" }] }
{{- end }}
{{- if .Values.flags }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: flags }
data: { SIZE: "{{ .Values.flags }}" }
{{- end }}
