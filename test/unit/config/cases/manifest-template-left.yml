inputs:
  manifest: templates/deployment.yaml
workspace:
  templates/deployment.yaml: |
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: {{ .Release.Name }}
      labels: {{- include "labels" . | nindent 4 }}
