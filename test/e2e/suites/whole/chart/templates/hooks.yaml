{{- if .Values.jobHook }}
---
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, annotations: { helm.sh/hook: "{{ .Values.jobHook | replace "+" "," }}" } }
spec:
  template: { spec: { restartPolicy: Never, containers: [{ name: migrate, image: "registry.example/migrate:1" }] } }
{{- end }}
{{- if .Values.crdHook }}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: tenants.{{ .Values.crdHook }}
  labels: { version: {{ .Values.tag }} }
  annotations: { helm.sh/hook: "pre-install,pre-upgrade" }
spec:
  group: {{ .Values.crdHook }}
  scope: Namespaced
  names: { kind: Tenant, plural: tenants }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
{{- end }}
{{- if .Values.claimHook }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: backups, annotations: { helm.sh/hook: "pre-install,pre-upgrade,pre-rollback" } }
spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } } }
{{- end }}
{{- if .Values.secretHook }}
---
apiVersion: v1
kind: Secret
metadata: { name: token, annotations: { helm.sh/hook: "pre-install,pre-rollback" } }
{{- end }}
