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
          - Copy a new recovery kit to the controller, and keep it on the host too. Use this if the controller is temporary.
          - The kit gives full control of the cluster, and is lost with the host. Save it elsewhere, and delete it there.
        type: bool
        default: false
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
