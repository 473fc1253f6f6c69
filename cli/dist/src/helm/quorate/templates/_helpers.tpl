{{- define "quorate.name" -}}
{{- contains "quorate" .Release.Name | ternary .Release.Name (printf "%s-quorate" .Release.Name) -}}
{{- end }}

{{- define "quorate.cluster" -}}
{{- .Values.cluster.name | default .Release.Name -}}
{{- end }}

{{- define "quorate.image" -}}
{{- .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion -}}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The metadata of an object that has the release's name. It ends with the labels, so that more can follow. */}}
{{- define "quorate.metadata" -}}
metadata:
  name: {{ include "quorate.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
{{- end }}

{{/*
The client URL of the StatefulSet in the given "external". Its headless Service is preferred, because that usually includes
pods that are not ready. A tool that only renders the chart cannot look it up, and gets the Service with the StatefulSet's name.
*/}}
{{- define "quorate.endpoint" -}}
{{- $wanted := .statefulSet }}
{{- $service := $wanted.name }}
{{- $listen := "" }}
{{- with lookup "apps/v1" "StatefulSet" $wanted.namespace "" }}
  {{- $sets := dict }}
  {{- range .items }}
    {{- $_ := set $sets .metadata.name .spec }}
  {{- end }}
  {{- if not (hasKey $sets $wanted.name) }}
    {{- $found := keys $sets | sortAlpha | join ", " | default "none" }}
    {{- fail (printf "cluster.spec.external.statefulSet.name: namespace %s has no StatefulSet %q (found: %s); if it is created later, also set cluster.spec.external.endpoints" $wanted.namespace $wanted.name $found) }}
  {{- end }}
  {{- $set := get $sets $wanted.name }}
  {{- $service = $set.serviceName | default $service }}
  {{- /* The first URL in etcd's flag or variable. */}}
  {{- $listen = toJson $set.template.spec.containers | regexFind `(?i)listen.client.urls(=| |","|","value":")[^\s,"\\]+` }}
{{- end }}
{{- $scheme := or (not (empty .tls)) (contains "https://" $listen) | ternary "https" "http" }}
{{- printf "%s://%s.%s.svc%s" $scheme $service $wanted.namespace (regexFind `:\d+$` $listen | default ":2379") }}
{{- end }}

{{/* The backup store. It is empty in a release that only repairs a StatefulSet. */}}
{{- define "quorate.store" -}}
{{- dig "backup" "store" "" .Values.cluster.spec }}
{{- end }}

{{/* Where a release without a store keeps the snapshots that an operation takes for itself. */}}
{{- define "quorate.scratchStore" -}}
file:///var/lib/quorate/store
{{- end }}

{{/* The user's spec, completed with the mode's defaults and the paths of the mounted credentials. */}}
{{- define "quorate.spec" -}}
{{- $spec := deepCopy .Values.cluster.spec }}
{{- $external := $spec.external | default dict }}
{{- $etcd := .Values.etcd }}
{{- $files := dict }}
{{- if eq .Values.mode "controlPlane" }}
  {{- $_ := set $external "endpoints" ($external.endpoints | default (list "https://127.0.0.1:2379")) }}
  {{- $_ := set $external "installation" ($external.installation | default "kubeadm") }}
  {{- $files = dict "caFile" "ca.crt" "certFile" "healthcheck-client.crt" "keyFile" "healthcheck-client.key" }}
{{- else if $etcd.tlsSecret }}
  {{- $files = dict "caFile" $etcd.caKey "certFile" $etcd.certKey "keyFile" $etcd.keyKey }}
{{- end }}
{{- range $field, $file := $files }}
  {{- if $file }}
    {{- $_ := set $external "tls" (set ($external.tls | default dict) $field (print "/etc/quorate/etcd-tls/" $file)) }}
  {{- end }}
{{- end }}
{{- if $etcd.passwordSecret }}
  {{- $_ := set $external "auth" (dict "user" $etcd.user "passwordFile" "/etc/quorate/etcd-password/password") }}
{{- end }}
{{- with $external.statefulSet }}
  {{- $_ := merge . (dict "namespace" $.Release.Namespace "image" (include "quorate.image" $)) }}
  {{- if not $external.endpoints }}
    {{- $_ := set $external "endpoints" (list (include "quorate.endpoint" $external)) }}
  {{- end }}
{{- end }}
{{- $_ := set $spec "external" $external }}
{{- if not (include "quorate.store" .) }}
  {{- $off := dict "enabled" false }}
  {{- $_ := set $spec "backup" (dict "store" (include "quorate.scratchStore" .) "snapshots" $off "archive" $off "verification" $off) }}
{{- end }}
{{- $metadata := dict "name" (include "quorate.cluster" .) }}
{{- dict "apiVersion" "quorate.dev/v1" "kind" "EtcdCluster" "metadata" $metadata "spec" $spec | toYaml }}
{{- end }}

{{/* The options that let a command without a state directory read the store. */}}
{{- define "quorate.storeOptions" -}}
--store {{ .Values.cluster.spec.backup.store }}
{{- with .Values.cluster.spec.backup.s3 }}
  {{- with .endpoint }} --s3-endpoint {{ . }}{{ end }}
  {{- with .region }} --s3-region {{ . }}{{ end }}
  {{- if .pathStyle }} --s3-path-style{{ end }}
  {{- if .caFile }} --s3-ca {{ base .caFile }}{{ end }}
  {{- with .profile }} --s3-profile {{ . }}{{ end }}
{{- end }}
{{- with dig "backup" "azure" "endpoint" "" .Values.cluster.spec }} --azure-endpoint {{ . }}{{ end }}
{{- end }}

{{/* Not empty if a store is in S3 or Azure, and the spec does not say whether to encrypt. */}}
{{- define "quorate.encryptionUndecided" -}}
{{- $backup := dig "backup" dict .Values.cluster.spec }}
{{- $stores := list (include "quorate.store" .) }}
{{- if dig "secondary" "enabled" true $backup }}
  {{- $stores = append $stores (dig "secondary" "store" "" $backup) }}
{{- end }}
{{- if and (dig "encryption" "enabled" true $backup) (not (include "quorate.encrypted" .)) }}
  {{- range $stores }}{{ if and . (not (hasPrefix "file://" .)) }}true{{ end }}{{ end }}
{{- end }}
{{- end }}

{{/* Not empty if new backups are encrypted. */}}
{{- define "quorate.encrypted" -}}
{{- $encryption := dig "backup" "encryption" dict .Values.cluster.spec }}
{{- if and $encryption.recipients (dig "enabled" true $encryption) }}true{{ end }}
{{- end }}
