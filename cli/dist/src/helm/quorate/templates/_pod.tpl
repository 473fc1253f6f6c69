{{/* Where and as whom every pod runs. */}}
{{- define "quorate.placement" -}}
{{- $controlPlane := eq .Values.mode "controlPlane" -}}
# Service links would set variables such as QUORATE_PORT.
enableServiceLinks: false
{{- range $field, $value := pick .Values "imagePullSecrets" "affinity" "priorityClassName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- /* Without this policy, each start would make the private files on a persistent volume readable by the group. */}}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- range $field, $value := .Values.podSecurityContext }}
  {{- if not (kindIs "invalid" $value) }}
    {{- $_ := set $security $field $value }}
  {{- end }}
{{- end }}
{{- if $controlPlane }}
  {{- /* Only root can read the node's client key. */}}
  {{- $security = omit $security "runAsNonRoot" "fsGroup" "fsGroupChangePolicy" }}
  {{- $_ := set (set $security "runAsUser" 0) "runAsGroup" 0 }}
{{- end }}
securityContext: {{ toJson $security }}
{{- $nodes := deepCopy .Values.nodeSelector }}
{{- if $controlPlane }}
{{- $_ := set $nodes "node-role.kubernetes.io/control-plane" "" }}
hostNetwork: true
# The node's resolver works while the cluster's DNS is down.
dnsPolicy: Default
{{- end }}
nodeSelector: {{ toJson $nodes }}
tolerations:
  {{- range list "not-ready" "unreachable" }}
  - {key: node.kubernetes.io/{{ . }}, operator: Exists, effect: NoExecute, tolerationSeconds: {{ int $.Values.lostNodeSeconds }}}
  {{- end }}
  {{- if $controlPlane }}
  - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
  {{- end }}
  {{- range .Values.tolerations }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The fields that the daemon's pod shares with the test's pod. They end with the volumes, except for "state". */}}
{{- define "quorate.pod" -}}
{{- $controlPlane := eq .Values.mode "controlPlane" -}}
serviceAccountName: {{ include "quorate.name" . }}
{{ include "quorate.placement" . }}
volumes:
  - {name: cache, emptyDir: {}}
  - {name: tmp, emptyDir: {}}
  - {name: spec, configMap: {name: {{ include "quorate.name" . }}}}
  - {name: signing-key, secret: {secretName: {{ include "quorate.keySecret" . | quote }}, items: [{key: key.pem, path: key.pem}]}}
  {{- with .Values.etcd }}
  {{- if .tlsSecret }}
  - name: etcd-tls
    secret:
      secretName: {{ .tlsSecret | quote }}
      items:
        {{- range list .caKey .certKey .keyKey | compact | uniq }}
        - {key: {{ quote . }}, path: {{ quote . }}}
        {{- end }}
  {{- end }}
  {{- if .passwordSecret }}
  - {name: etcd-password, secret: {secretName: {{ .passwordSecret | quote }}, items: [{key: {{ .passwordKey | quote }}, path: password}]}}
  {{- end }}
  {{- end }}
  {{- if $controlPlane }}
  # The directory also has the CA's key, so each file is mounted separately.
  {{- range list "ca.crt" "healthcheck-client.crt" "healthcheck-client.key" }}
  - {name: {{ replace "." "-" . }}, hostPath: {type: File, path: {{ printf "%s/%s" $.Values.controlPlane.certificatesDir . | quote }}}}
  {{- end }}
  {{- end }}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The fields of every container. */}}
{{- define "quorate.program" -}}
image: {{ include "quorate.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
resources: {{ toJson .Values.resources }}
{{- end }}

{{/* The fields that the daemon's container shares with the test's. They end with the mounts, so that more can follow. */}}
{{- define "quorate.container" -}}
{{ include "quorate.program" . }}
{{- with .Values.store.existingSecret }}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{- end }}
volumeMounts:
  - {name: state, mountPath: /var/lib/quorate}
  - {name: cache, mountPath: /var/cache/quorate}
  - {name: tmp, mountPath: /tmp}
  - {name: spec, mountPath: /etc/quorate/spec, readOnly: true}
  - {name: signing-key, mountPath: /etc/quorate/signing-key, readOnly: true}
  {{- if .Values.etcd.tlsSecret }}
  - {name: etcd-tls, mountPath: /etc/quorate/etcd-tls, readOnly: true}
  {{- end }}
  {{- if .Values.etcd.passwordSecret }}
  - {name: etcd-password, mountPath: /etc/quorate/etcd-password, readOnly: true}
  {{- end }}
  {{- if eq .Values.mode "controlPlane" }}
  {{- range list "ca.crt" "healthcheck-client.crt" "healthcheck-client.key" }}
  - {name: {{ replace "." "-" . }}, mountPath: /etc/quorate/etcd-tls/{{ . }}, readOnly: true}
  {{- end }}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}
