# For the etcd of a default APISIX, installed as the release "apisix". Install Quorate in the same namespace.
cluster:
  spec:
    external:
      statefulSet: {name: apisix-etcd}
    backup:
      store: s3://etcd-backups
      # The age public key of your recovery kit; see docs/start/helm.md.
      encryption: {recipients: [BACKUP_RECIPIENT]}
# A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
store: {existingSecret: store}
# Allows repairs and a restore in place. These rights amount to control of the namespace, and backups do not need them.
rbac: {restoreStatefulSet: true}
