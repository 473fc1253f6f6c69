---
galaxy_info:
  namespace: quorate
  role_name: quorate
  author: The Quorate authors
  description: Installs Quorate, protects an etcd cluster, and runs the daemon
  license: Apache-2.0
  min_ansible_version: "2.19"
  platforms:
    - name: Debian
      versions: [bookworm]
dependencies: []
