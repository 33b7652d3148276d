{{- if .Values.claim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: {{ .Values.claim }} }
spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } } }
{{- end }}
{{- if .Values.queueReplicas }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queue }
spec:
  replicas: {{ .Values.queueReplicas }}
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Delete, whenScaled: Delete }
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec: { containers: [{ name: queue, image: "registry.example/queue:1" }] }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
{{- end }}
