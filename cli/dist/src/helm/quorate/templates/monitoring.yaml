{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: v1
kind: Service
{{ include "quorate.metadata" . }}
spec:
  clusterIP: None
  # A daemon that is not ready still has metrics.
  publishNotReadyAddresses: true
  selector:
    {{- include "quorate.selector" . | nindent 4 }}
    app.kubernetes.io/component: daemon
  ports: [{name: http, port: {{ int .Values.daemon.port }}}]
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "quorate.metadata" . }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  # The rules and the dashboard need Quorate's own "cluster" label.
  endpoints: [{port: http, path: /metrics, honorLabels: true}]
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "quorate.metadata" . }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- /* Each release alerts on its own daemon. Otherwise one running daemon would hide the loss of another. */}}
  {{- $own := printf "namespace=%q, service=%q" .Release.Namespace (include "quorate.name" .) }}
  {{- $rules := .Files.Get "files/quorate.rules.yml" | fromYaml }}
  {{- range $rules.groups }}
    {{- range .rules }}
      {{- if $.Values.prometheusRule.runbookUrl }}
        {{- $_ := set .annotations "runbook_url" (regexReplaceAllLiteral "^[^#]+" .annotations.docs $.Values.prometheusRule.runbookUrl) }}
      {{- end }}
      {{- $selected := regexReplaceAll "\\b(quorate_\\w+)\\{?" .expr "${0}\x00" }}
      {{- $_ := set . "expr" ($selected | replace "{\x00" (printf "{%s, " $own) | replace "\x00" (printf "{%s}" $own)) }}
    {{- end }}
  {{- end }}
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if .Values.grafanaDashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-dashboard
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    {{- with .Values.grafanaDashboard.labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  quorate.json: |
    {{- .Files.Get "files/grafana-dashboard.json" | nindent 4 }}
{{- end }}
