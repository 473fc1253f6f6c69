{{- if include "quorate.store" . -}}
# The daemon is ready even while etcd or the store is unreachable. This pod takes a backup with the same spec and Secrets.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "quorate.name" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
    app.kubernetes.io/component: test
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "quorate.pod" . | nindent 2 }}
    - {name: state, emptyDir: {}}
  containers:
    - name: quorate
      command:
        - sh
        - -ec
        - |
          quorate cluster adopt -f /etc/quorate/spec/cluster.yaml --signing-key /etc/quorate/signing-key/key.pem >/tmp/log 2>&1 ||
            { cat /tmp/log; exit 2; }
          {{- if dig "backup" "archive" "enabled" true .Values.cluster.spec }}
          exec quorate backup now -c {{ include "quorate.cluster" . }}
          {{- else }}
          # Only an archiver could confirm a snapshot of this second writer, so the snapshot stays in this pod.
          quorate backup list -c {{ include "quorate.cluster" . }} >/dev/null
          mkdir -m 700 /var/lib/quorate/test
          exec quorate backup now -c {{ include "quorate.cluster" . }} --store file:///var/lib/quorate/test
          {{- end }}
      env: {{ toJson .Values.extraEnv }}
      {{- include "quorate.container" . | nindent 6 }}
{{- end }}
