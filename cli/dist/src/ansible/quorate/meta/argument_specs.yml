---
argument_specs:
  main:
    short_description: Install Quorate, protect an etcd cluster, and run the daemon
    description:
      - Run the role as root on one host for each cluster. Set either O(quorate_adopt) or O(quorate_spec).
      - The role is experimental. Its variables may change in a minor release.
    options:
      quorate_cluster:
        description: The name of the cluster.
        type: str
        required: true
      quorate_recovery_kit:
        description:
          - The absolute path of the recovery kit on the controller. Its directory must exist.
          - The role creates the file once and never changes it. You may encrypt it with C(ansible-vault).
        type: str
        required: true
      quorate_keep_kit_on_host:
        description:
          - Keep a new recovery kit on the host after it was copied to the controller, which may be temporary.
          - The kit gives full control of the cluster. Once it is in a safe place, set this to V(false) to delete it on the host.
        type: bool
        default: true
      quorate_packages:
        description: The C(.deb) files on the controller to install. Leave it empty if Quorate is installed in another way.
        type: list
        elements: str
        default: []
      quorate_adopt:
        description:
          - Options of C(quorate cluster adopt), without the leading hyphens. A flag has the value V(true).
          - The options that confirm a change or take over other backups are refused.
        type: dict
        default: {}
      quorate_spec:
        description: The C(spec) section of a cluster spec. The role adds the recipients of the recovery kit.
        type: dict
        default: {}
      quorate_credentials:
        description: Environment variables with secrets, such as E(AWS_SECRET_ACCESS_KEY) and E(ETCDCTL_PASSWORD).
        type: dict
        default: {}
        no_log: true
