# Only where it is switched on.
{{- if .Values.canary.enabled }}
apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: {{ include "shop.name" . }}
spec:
  analysis: {{- toYaml .Values.canary.analysis | nindent 4 }}
{{- end }}
