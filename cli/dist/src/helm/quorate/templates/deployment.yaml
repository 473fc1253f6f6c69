{{- include "quorate.validate" . }}
{{- $controlPlane := eq .Values.mode "controlPlane" }}
{{- /* In the node's network, the port is open to other machines only if Prometheus needs it. */}}
{{- $loopback := and $controlPlane (not .Values.serviceMonitor.enabled) }}
{{- $probe := printf "port: %d%s" (int .Values.daemon.port) (ternary ", host: 127.0.0.1" "" $loopback) -}}
apiVersion: apps/v1
kind: Deployment
{{ include "quorate.metadata" . }}
spec:
  # Two pods would both archive, because each has its own lock.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: daemon
  template:
    metadata:
      labels:
        {{- include "quorate.labels" . | nindent 8 }}
        app.kubernetes.io/component: daemon
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        checksum/spec: {{ include "quorate.spec" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: {{ or .Values.rbac.restoreStatefulSet .Values.rbac.restoreObjects .Values.rbac.revertObjects | default false }}
      # The daemon takes up to 50s to upload pending changes and stop.
      terminationGracePeriodSeconds: 60
      {{- include "quorate.pod" . | nindent 6 }}
        - name: state
          {{- if .Values.persistence.existingClaim }}
          persistentVolumeClaim: {claimName: {{ .Values.persistence.existingClaim | quote }}}
          {{- else }}
          emptyDir: { {{- with .Values.persistence.sizeLimit }}sizeLimit: {{ quote . }}{{ end -}} }
          {{- end }}
        {{- with .Values.identity.existingSecret }}
        - {name: identity, secret: {secretName: {{ quote . }}, items: [{key: identity.txt, path: identity.txt}]}}
        {{- end }}
        {{- with .Values.daemon.existingSecret }}
        - {name: daemon, secret: {secretName: {{ quote . }}, items: [{key: daemon.yaml, path: daemon.yaml}]}}
        {{- end }}
      containers:
        - name: quorate
          args:
            - daemon
            - run
            - --spec=/etc/quorate/spec/cluster.yaml
            - --signing-key=/etc/quorate/signing-key/key.pem
            - --listen={{ ternary "127.0.0.1" "0.0.0.0" $loopback }}:{{ int .Values.daemon.port }}
            - --log-format={{ .Values.daemon.logFormat }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            {{- if .Values.identity.existingSecret }}
            - {name: QUORATE_IDENTITY, value: /etc/quorate/identity/identity.txt}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports: [{name: http, containerPort: {{ int .Values.daemon.port }}}]
          # No probe depends on etcd or the store: a restart would not fix either.
          startupProbe: {httpGet: {path: /healthz, {{ $probe }}}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150}
          livenessProbe: {httpGet: {path: /healthz, {{ $probe }}}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, {{ $probe }}}, periodSeconds: 5, timeoutSeconds: 5}
          {{- include "quorate.container" . | nindent 10 }}
            {{- if .Values.identity.existingSecret }}
            - {name: identity, mountPath: /etc/quorate/identity, readOnly: true}
            {{- end }}
            {{- if .Values.daemon.existingSecret }}
            - {name: daemon, mountPath: /var/lib/quorate/daemon.yaml, subPath: daemon.yaml, readOnly: true}
            {{- end }}
