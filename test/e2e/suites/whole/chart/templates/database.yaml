{{- if .Values.database }}
apiVersion: v1
kind: Secret
# The action has to let a tool convert this document, because of the colon.
metadata: { name: db, annotations: { scheme: postgres:, port: "5432" } }
stringData:
  password: "{{ randAlphaNum 16 }}"
  {{- if contains "never" .Values.tag }}
  BROKEN: "true"
  {{- end }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: uploads }
spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { selector: { app: db }, ports: [{ port: 5432 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: db, image: "registry.example/postgres:17", envFrom: [{ secretRef: { name: db } }] }] }
{{- end }}
