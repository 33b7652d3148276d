apiVersion: v1
kind: Secret
metadata: { name: keys }
data:
  {{- range $key, $value := .Values.keys }}
  {{ $key }}: {{ b64enc $value }}
  {{- end }}
{{- range $name, $data := .Values.configMaps }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ $name }} }
data: {{ toJson $data }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reader }
rules:
  - { apiGroups: [""], resources: {{ toJson .Values.readableResources }}, verbs: [get] }
