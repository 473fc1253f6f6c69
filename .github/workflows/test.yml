name: Test
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      tier: {type: string, required: true}
      # For the tier "part": its number, and the number of parts.
      part: {type: number, default: 0}
      parts: {type: number, default: 0}
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # Test hosts need Debian, namespaces, loop devices, and a /var/lib that is not on overlayfs.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init --volume /var/lib --volume /dev:/dev
    timeout-minutes: ${{ (inputs.tier == 'part' || inputs.tier == 'explore') && 360 || 90 }}
    env:
      TIER: ${{ inputs.tier || 'ci' }}
      PART: ${{ inputs.part }}/${{ inputs.parts }}
      QUORATE_COVERAGE: "true"
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: "25"}
      - uses: ./.github/actions/setup-maven
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", cache: false}
      - uses: actions/setup-node@v7
        with: {node-version: "26"}
      - uses: mamba-org/setup-micromamba@v3
        with: {init-shell: none}
      - run: git config --global --add safe.directory "$PWD"
      - name: Test
        run: |
          case $TIER in
            ci) .ci/run ;;
            explore) src/test/run explore 240 ;;
            part) src/test/run part "$PART" ;;
            *) src/test/run "$TIER" ;;
          esac
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: reports-${{ env.TIER }}-${{ inputs.part || 0 }}
          path: |
            target/tests
            !target/tests/scratch
            src/test/failed-seeds
            src/test/target/coverage
            src/test/target/soak.md
