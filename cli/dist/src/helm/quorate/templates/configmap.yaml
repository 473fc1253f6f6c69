apiVersion: v1
kind: ConfigMap
{{ include "quorate.metadata" . }}
data:
  cluster.yaml: |
    {{- include "quorate.spec" . | nindent 4 }}
