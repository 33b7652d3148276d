apiVersion: v1
kind: ConfigMap
metadata: { name: settings }
data: {{ toJson .Values.settings }}
{{- with .Values.payments }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: payments }
data: { PAYMENTS_HOST: payments }
---
apiVersion: v1
kind: Secret
metadata: { name: payments, labels: {{ toJson .labels }} }
data: { PAYMENTS_KEY: {{ b64enc .key }} }
---
apiVersion: v1
kind: Service
metadata: { name: payments }
spec:
  selector: { app: payments }
  ports: [{ name: http, port: 80 }]
{{- end }}
