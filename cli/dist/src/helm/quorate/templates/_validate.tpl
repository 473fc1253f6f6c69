{{/* Fails with every problem that values.schema.json cannot express. */}}
{{- define "quorate.validate" -}}
{{- $spec := .Values.cluster.spec }}
{{- $etcd := .Values.etcd }}
{{- $endpoints := dig "external" "endpoints" list $spec }}
{{- $problems := list }}

{{- if not (regexMatch "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$" (include "quorate.cluster" .)) }}
  {{- $problems = append $problems "cluster.name: required, because the release's name is not a valid cluster name" }}
{{- end }}

{{- $store := include "quorate.store" . }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (include "quorate.name" .) | dig "data" "cluster.yaml" "" | fromYaml }}
{{- $before := dig "spec" "backup" "store" "" $installed }}
{{- if not $store }}
  {{- /* An upgrade without --reuse-values must not end the backups. */}}
  {{- if and $before (ne $before (include "quorate.scratchStore" .)) }}
    {{- $problems = append $problems (printf "cluster.spec.backup.store: required, because this release backs up to %s; add --reuse-values" $before) }}
  {{- else if or $spec.backup $spec.drills $spec.objectives .Values.store.existingSecret .Values.identity.existingSecret }}
    {{- $problems = append $problems "cluster.spec.backup.store: required, because other values configure backups" }}
  {{- else if not .Values.rbac.restoreStatefulSet }}
    {{- $problems = append $problems "cluster.spec.backup.store: required, for example s3://etcd-backups; to repair a StatefulSet without backups, set rbac.restoreStatefulSet=true instead" }}
  {{- end }}
{{- end }}
{{- $temporary := list }}
{{- range .Values.extraVolumes }}
  {{- if or (hasKey . "emptyDir") (hasKey . "ephemeral") (eq (len .) 1) }}
    {{- /* Kubernetes makes an emptyDir of a volume that has only a name. */}}
    {{- $temporary = append $temporary .name }}
  {{- end }}
{{- end }}
{{- range $value, $url := dict "store" $store "secondary.store" (dig "backup" "secondary" "store" "" $spec) }}
  {{- $durable := not (hasPrefix "file://" $url) }}
  {{- $innermost := "" }}
  {{- range $.Values.extraVolumeMounts }}
    {{- $mount := printf "file://%s/" (clean .mountPath) }}
    {{- if and (hasPrefix $mount (print $url "/")) (gt (len $mount) (len $innermost)) }}
      {{- $innermost = $mount }}
      {{- $durable = not (has .name $temporary) }}
    {{- end }}
  {{- end }}
  {{- if not $durable }}
    {{- $problems = append $problems (printf "cluster.spec.backup.%s: %s would be deleted with the pod; use s3://, azure://, or a directory on a persistent volume in extraVolumeMounts" $value $url) }}
  {{- end }}
{{- end }}

{{- if and (ne .Values.mode "controlPlane") (include "quorate.encryptionUndecided" .) }}
  {{- /* Only the pod can tell whether an earlier key has a repository. It refuses the uploads to a new one. */}}
  {{- $hasKey := or .Values.signingKey.existingSecret (lookup "v1" "Secret" .Release.Namespace (include "quorate.keySecret" .)) }}
  {{- if or (not $hasKey) (eq $before (include "quorate.scratchStore" .)) }}
    {{- $problems = append $problems "cluster.spec.backup.encryption.recipients: required for a new repository, because the backups contain every secret in etcd; see docs/start/helm.md, or set cluster.spec.backup.encryption.enabled=false" }}
  {{- end }}
{{- end }}

{{- if eq .Values.mode "controlPlane" }}
  {{- if not (include "quorate.encrypted" .) }}
    {{- $problems = append $problems "cluster.spec.backup.encryption.recipients: required in controlPlane mode, because the backups contain every Secret; create a key with age-keygen" }}
  {{- end }}
  {{- $unsupported := dict "etcd.tlsSecret" $etcd.tlsSecret "networkPolicy.enabled" .Values.networkPolicy.enabled }}
  {{- range $value, $given := set $unsupported "cluster.spec.external.statefulSet" (dig "external" "statefulSet" dict $spec) }}
    {{- if $given }}
      {{- $problems = append $problems (printf "%s: not allowed in controlPlane mode" $value) }}
    {{- end }}
  {{- end }}
{{- else if not (or $endpoints (dig "external" "statefulSet" "name" "" $spec)) }}
  {{- $problems = append $problems "cluster.spec.external.endpoints: required, unless cluster.spec.external.statefulSet.name names etcd's StatefulSet" }}
{{- end }}

{{- $plain := contains "http://" (join "," $endpoints) }}
{{- if and $plain (or $etcd.tlsSecret (eq .Values.mode "controlPlane") (contains "https://" (join "," $endpoints))) }}
  {{- $problems = append $problems "cluster.spec.external.endpoints: with TLS, every endpoint must start with https://" }}
{{- end }}
{{- if ne (empty $etcd.certKey) (empty $etcd.keyKey) }}
  {{- $problems = append $problems "etcd.certKey and etcd.keyKey: set both or neither" }}
{{- end }}
{{- if and $etcd.tlsSecret (not (or $etcd.caKey $etcd.certKey)) }}
  {{- $problems = append $problems "etcd.tlsSecret: needs etcd.caKey or etcd.certKey" }}
{{- end }}

{{- if and .Values.rbac.restoreStatefulSet (not (dig "external" "statefulSet" "name" "" $spec)) }}
  {{- $problems = append $problems "cluster.spec.external.statefulSet.name: required with rbac.restoreStatefulSet" }}
{{- end }}
{{- if and $spec.drills (dig "drills" "enabled" true $spec) (include "quorate.encrypted" .) (not .Values.identity.existingSecret) }}
  {{- $problems = append $problems "identity.existingSecret: required, because cluster.spec.drills must decrypt the backups" }}
{{- end }}

{{- if $problems }}
  {{- fail (printf "invalid values:\n- %s" (join "\n- " $problems)) }}
{{- end }}
{{- end }}
