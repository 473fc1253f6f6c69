# See docs/start/helm.md and docs/reference/helm.md. Every Secret that is named here must be in the release's namespace.
# The chart's directory "examples" has values for Milvus, APISIX and Bitnami's etcd.

# endpoints: any etcd that the pod can reach. The pod passes the "restricted" pod security standard.
# controlPlane: the etcd of a kubeadm control plane. The pod runs as root in the network of a control plane node.
mode: endpoints

image:
  repository: localhost/quorate
  # Default: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

cluster:
  # The cluster's name in commands and in the store. Default: the release's name.
  name: ""
  # The spec of an adopted cluster, as in docs/reference/specification.md. The chart adds the paths of the credentials.
  #   external:
  #     statefulSet: {name: my-release-etcd}          # the chart finds its endpoint
  #     endpoints: ["http://etcd.example.com:2379"]   # required for any other etcd in endpoints mode
  #   backup:
  #     store: s3://etcd-backups                      # required, unless rbac.restoreStatefulSet is set
  #     encryption: {recipients: [age1...]}           # required for S3 and Azure, or {enabled: false} in endpoints mode
  spec: {}

signingKey:
  # A Secret with the key "key.pem", from "quorate certs signing-key". If this is empty, the first installation generates
  # a Secret that Helm never deletes. Set it if a tool only renders the chart, as Argo CD does.
  existingSecret: ""

store:
  # A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or
  # AZURE_STORAGE_KEY.
  existingSecret: ""

identity:
  # A Secret with the key "identity.txt", from age-keygen. Backups do not need it. With it, drills and restores in the
  # pod can read encrypted backups, and so can everyone who can read the Secret.
  existingSecret: ""

# Credentials for endpoints mode.
etcd:
  # A Secret with etcd's CA and a client certificate. Only the three keys below are mounted.
  tlsSecret: ""
  # Empty for the system's CAs.
  caKey: ca.crt
  # Both empty if etcd requires no client certificate.
  certKey: tls.crt
  keyKey: tls.key
  # A Secret with the password of a user that has the root role.
  passwordSecret: ""
  passwordKey: password
  user: root

controlPlane:
  # The node's directory with ca.crt, healthcheck-client.crt and healthcheck-client.key. Only these files are mounted.
  certificatesDir: /etc/kubernetes/pki/etcd

rbac:
  # Experimental. Allows "member replace", "dr recover-quorum" and "restore run --in-place" in the pod. These rights amount to
  # control of the StatefulSet's namespace. With this and no cluster.spec.backup, the pod only repairs, and takes no backups.
  restoreStatefulSet: false
  # Allows "kube restore" in the pod. These rights amount to control of the Kubernetes cluster.
  restoreObjects: false
  # Allows "kube revert" in the pod: the rights of restoreObjects, and the right to delete every object.
  revertObjects: false

serviceAccount:
  # For example, a cloud role that grants access to the store.
  annotations: {}

daemon:
  # The port of the probes, the metrics and the dashboard.
  port: 7380
  # text or json.
  logFormat: json
  # A Secret with the key "daemon.yaml", for notifications and the heartbeat.
  existingSecret: ""

# The state directory holds history and logins, and is the scratch space of snapshots, drills and restores. Allow for four
# times the size of the database. Backups continue without a gap when it is lost.
persistence:
  # Uses a persistent volume instead of an emptyDir.
  existingClaim: ""
  # The limit of the emptyDir, such as 40Gi. Kubernetes evicts a pod that exceeds it.
  sizeLimit: ""

# Fields of the security context of the chart's pods. Set this to null if the platform assigns the IDs, as OpenShift does.
# controlPlane mode ignores the three IDs.
podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# Commands under "kubectl exec" count toward the limit.
resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 1Gi}

# The time after which a pod on a lost node is replaced. Kubernetes' default is 300.
lostNodeSeconds: 30

# These two need the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
prometheusRule:
  enabled: false
  # The page that alerts link to, such as https://docs.example.com/reference/conditions.html. Without it, they have no link.
  runbookUrl: ""
  labels: {}

# A ConfigMap for Grafana's dashboard sidecar.
grafanaDashboard:
  enabled: false
  labels: {grafana_dashboard: "1"}

networkPolicy:
  enabled: false
  # The peers that may reach daemon.port, as in the "from" of a rule. Empty allows none.
  ingressFrom: []
  # Egress rules for etcd, the store and, with rbac, the API server. DNS is added. Empty allows all egress.
  egress: []

extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
