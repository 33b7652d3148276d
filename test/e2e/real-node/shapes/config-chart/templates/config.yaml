apiVersion: v1
kind: ConfigMap
metadata: { name: checkout }
data: { PAGE_SIZE: "{{ .Values.pageSize }}" }
---
{{- $now := lookup "v1" "Secret" .Release.Namespace "checkout" }}
apiVersion: v1
kind: Secret
metadata: { name: checkout }
data:
  MAIL_KEY: {{ .Values.mailKey | b64enc | quote }}
  COOKIE_KEY: {{ if $now }}{{ $now.data.COOKIE_KEY }}{{ else }}{{ randAlphaNum 24 | b64enc }}{{ end }}
