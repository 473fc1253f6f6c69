apiVersion: quorate.dev/v1
kind: EtcdCluster
metadata:
  name: prod
spec:
  version: 3.6.18
  members: 3
  hosts:
    - name: h1
      address: 127.0.0.1
      zone: a
      local: true
      clientPort: 23790
      peerPort: 23791
      dataDir: /var/lib/etcd/h1
    - name: h2
      local: true
      clientPort: 23792
      peerPort: 23793
      dataDir: /var/lib/etcd/h2
    - name: h3
      local: true
      clientPort: 23794
      peerPort: 23795
      dataDir: /var/lib/etcd/h3
  etcd:
    quota: 8GiB
    flags:
      heartbeat-interval: 100ms
      election-timeout: 1s
  tls:
    leafValidity: 90d
    caValidity: 10y
  backup:
    store: file:///srv/backups
    retention:
      keep: 7
      window: 14d
      daily: 30
      weekly: 12
    snapshots:
      cron: "0 * * * *"
      timeZone: Europe/Berlin
    archive:
      flushEvery: 5s
      flushBytes: 4MiB
    verification:
      cron: 30 4 * * *
      timeZone: UTC
      share: 10%
  objectives:
    rpo: 30s
    rto: 10m
  drills:
    cron: 0 2 * * 0
    timeZone: Europe/Berlin
