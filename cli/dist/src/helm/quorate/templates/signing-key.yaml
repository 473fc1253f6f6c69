{{- if not .Values.signingKey.existingSecret -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "quorate.keySecret" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    # Only this key can continue the backups.
    helm.sh/resource-policy: keep
# "helm template" generates another key each time. Applying its output must not replace this one.
immutable: true
data:
  key.pem: {{ include "quorate.key" . | b64enc }}
{{- end }}
