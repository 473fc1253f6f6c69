# For the etcd of a default Milvus, installed as the release "my-release". Install Quorate in the same namespace.
# etcd holds only Milvus' metadata. Back up Milvus' object store too, and do not keep these backups in its MinIO.
cluster:
  spec:
    external:
      statefulSet: {name: my-release-etcd}
    backup:
      store: s3://etcd-backups
      # The age public key of your recovery kit; see docs/start/helm.md.
      encryption: {recipients: [BACKUP_RECIPIENT]}
# A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
store: {existingSecret: store}
# Allows repairs and a restore in place. These rights amount to control of the namespace, and backups do not need them.
rbac: {restoreStatefulSet: true}
