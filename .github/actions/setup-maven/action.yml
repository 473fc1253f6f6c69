name: Set up Maven
description: Installs the Maven release that the build needs. The runners and Debian have older ones.
runs:
  using: composite
  steps:
    - shell: bash
      env:
        VERSION: 3.10.3
        SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
      run: |
        cd "$RUNNER_TEMP"
        curl -fsSL --retry 3 -o maven.tar.gz "https://archive.apache.org/dist/maven/maven-3/$VERSION/binaries/apache-maven-$VERSION-bin.tar.gz"
        sha512sum --check <<<"$SHA512  maven.tar.gz"
        tar -xf maven.tar.gz
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
