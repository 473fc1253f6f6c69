# docs/RELEASING.md lists the variables and the secret.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/test.yml
    with: {tier: ci}
  full:
    uses: ./.github/workflows/full.yml
  build:
    needs: test
    # The Java runtime and the image's programs come from the build machine.
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: "25", check-latest: true}
      - uses: ./.github/actions/setup-maven
      - run: sudo apt-get update && sudo apt-get install -y rpm libc6 openssh-client ca-certificates
      - name: Build
        env:
          MAINTAINER: ${{ vars.RELEASE_MAINTAINER }}
          IMAGE: ${{ vars.IMAGE_REPOSITORY || 'localhost/quorate' }}
        run: cli/dist/src/release "-Drelease.maintainer=$MAINTAINER" "-Drelease.url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "-Dimage.repository=$IMAGE"
      - name: Check that the tag matches the version
        run: ls "target/release/quorate-${GITHUB_REF_NAME#v}-chart.tgz"
      - uses: actions/upload-artifact@v7
        with: {name: "release-${{ matrix.architecture }}", path: target/release, if-no-files-found: error}
  # A build plugin can leave a process behind, so the key and the write token go to a machine that runs none of the project's code.
  sign:
    needs: [build, full]
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with: {pattern: release-*, path: built}
      - uses: actions/download-artifact@v8
        with: {name: report-full, path: report}
      - name: Add the report of the full tier
        run: install -D -m 644 -t target/release report/quorate-test-report.md
      # Both builds have the chart, the role and the licenses, which do not depend on the architecture.
      - name: Check and combine the files
        run: |
          mkdir -p target/release
          for build in built/release-arm64 built/release-amd64; do
            (cd "$build" && sha256sum --check --strict SHA256SUMS)
            cp "$build"/quorate* target/release
          done
          cd target/release
          sha256sum quorate* >SHA256SUMS
      - name: Sign
        env:
          KEY: ${{ secrets.RELEASE_SIGNING_KEY }}
        run: |
          gpg --batch --import <<<"$KEY"
          gpg --batch --armor --detach-sign target/release/SHA256SUMS
      - name: Create a draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes target/release/*
