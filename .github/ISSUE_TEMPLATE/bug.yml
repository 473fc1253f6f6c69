name: Bug report
description: Quorate failed, or reported something false.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here; see docs/SECURITY.md. Remove passwords, private keys and etcd's values from what you paste.
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: The command, its output, and what you expected.
    validations: {required: true}
  - type: textarea
    id: version
    attributes:
      label: Output of `quorate version`
      render: console
    validations: {required: true}
  - type: textarea
    id: status
    attributes:
      label: Output of `quorate cluster status -c NAME`
      description: Paste the error if the command fails.
      render: console
    validations: {required: true}
  - type: textarea
    id: installation
    attributes:
      label: Installation
      description: How Quorate and etcd are installed, such as the .deb and kubeadm, and the kind of backup store.
