apiVersion: v2
name: quorate
description: Continuous, verified backups and point-in-time restore for an existing etcd cluster
type: application
version: 0.4.0-SNAPSHOT
appVersion: 0.4.0-SNAPSHOT
kubeVersion: ">=1.25.0-0"
keywords: [etcd, backup]
