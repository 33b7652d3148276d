{{- range .Values.hooks }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .name }}
  annotations:
    helm.sh/hook: {{ .events }}
    helm.sh/hook-weight: "{{ .weight }}"
    helm.sh/hook-delete-policy: {{ .policy }}
spec:
  template:
    # This label is valid only while it equals the Job's name.
    metadata: { labels: { job-name: {{ .name }} } }
    spec:
      restartPolicy: Never
      containers: [{ name: job, image: "registry.example/job:1", args: [{{ $.Values.tag }}] }]
{{- end }}
