{{- $name := include "quorate.name" . }}
{{- /* The roles are outside the release's namespace, where the release's name alone is not unique. */}}
{{- $role := printf "%s:%s" .Release.Namespace $name -}}
apiVersion: v1
kind: ServiceAccount
{{ include "quorate.metadata" . }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
automountServiceAccountToken: false
{{- if .Values.rbac.restoreStatefulSet }}
{{- $statefulSet := dig "external" "statefulSet" dict .Values.cluster.spec }}
{{- $namespace := $statefulSet.namespace | default .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $role }}:restore-statefulset
  namespace: {{ quote $namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ quote $statefulSet.name }}], verbs: [get, patch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, delete]}
  # A finalizer keeps a pod stopped during its repair. The number of replicas can change, and is at most 7.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ range $ordinal := until 7 }}{{ if $ordinal }}, {{ end }}"{{ $statefulSet.name }}-{{ $ordinal }}"{{ end }}]
    verbs: [patch]
  - {apiGroups: [""], resources: [pods/exec], verbs: [get, create]}
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [persistentvolumeclaims, configmaps], verbs: [get]}
  - {apiGroups: [batch], resources: [jobs], verbs: [get, list, create, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}:restore-statefulset
  namespace: {{ quote $namespace }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "{{ $role }}:restore-statefulset"}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }}}]
{{- end }}
{{- range $action, $verbs := dict "restore" "get, create, patch" "revert" "get, create, patch, delete" }}
{{- if get $.Values.rbac (print $action "Objects") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}:{{ $action }}-objects
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
rules:
  - {apiGroups: ["*"], resources: ["*"], verbs: [{{ $verbs }}]}
  # A namespace's Roles and RoleBindings may grant rights that this account lacks.
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, clusterroles], verbs: [bind, escalate]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}:{{ $action }}-objects
  labels:
    {{- include "quorate.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "{{ $role }}:{{ $action }}-objects"}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace | quote }}}]
{{- end }}
{{- end }}
