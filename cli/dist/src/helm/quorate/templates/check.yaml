# Only Quorate knows all rules of the spec. This Job fails before an invalid spec or a missing image stops a running daemon.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "quorate.name" . | trunc 57 | trimSuffix "-" }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "quorate.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- include "quorate.labels" . | nindent 8 }}
        app.kubernetes.io/component: check
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      # A sidecar would keep the Job from ending.
      annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "quorate.placement" . | nindent 6 }}
      volumes: [{name: tmp, emptyDir: {}}]
      containers:
        - name: quorate
          {{- include "quorate.program" . | nindent 10 }}
          volumeMounts: [{name: tmp, mountPath: /tmp}]
          # The release's ConfigMap and Secret do not exist yet. Kubernetes reads $$ as $.
          env: [{name: SPEC, value: {{ include "quorate.spec" . | replace "$" "$$" | toJson }}}]
          command:
            - sh
            - -c
            - |
              cd /tmp && printf %s "$SPEC" >cluster.yaml
              export QUORATE_HOME=/tmp/state QUORATE_CACHE=/tmp/cache
              { quorate certs signing-key --to-file key.pem >/dev/null && quorate cluster adopt -f cluster.yaml --signing-key key.pem --dry-run; } >log 2>&1 && exit
              sed -n 's/^.*cluster\.yaml:[0-9:]* /invalid value: cluster./p' log | grep . || cat log
              exit 2
