version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      # These libraries must agree on the versions of Netty and protobuf.
      grpc:
        patterns: ["io.grpc:*", "io.netty:*", "io.etcd:*", "io.vertx:*", "com.google.protobuf:*"]
      others:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
  - package-ecosystem: gomod
    directory: /src/test/oracle
    schedule: {interval: monthly}
    groups:
      etcd:
        patterns: ["*"]
  - package-ecosystem: pip
    directory: /src/test/ansible
    schedule: {interval: monthly}
    groups:
      ansible:
        patterns: ["*"]
  - package-ecosystem: pip
    directory: /.github/site
    schedule: {interval: monthly}
    groups:
      site:
        patterns: ["*"]
