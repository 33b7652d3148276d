# The canary reads its own copy when this changes.
apiVersion: v1
kind: ConfigMap
metadata: { name: checkout }
data:
  PAGE_SIZE: "{{ .Values.pageSize }}"
