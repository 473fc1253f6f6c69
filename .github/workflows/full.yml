# Runs the full tier on one commit in parallel jobs, and combines their reports.
name: Full tier
on:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    uses: ./.github/workflows/test.yml
    with:
      tier: part
      part: ${{ matrix.part }}
      parts: 8
  report:
    needs: part
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: "25"}
      - uses: ./.github/actions/setup-maven
      - uses: actions/download-artifact@v8
        with: {pattern: reports-part-*, path: target/parts}
      - name: Check that each class ran in exactly one job, and write the report
        run: src/test/run combine target/parts/*/target/tests/part-*
      - name: Show the report
        if: ${{ !cancelled() }}
        run: cat target/quorate-test-report.md >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: {name: report-full, path: target/quorate-test-report.md}
