name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        tier: [full, explore, soak]
    uses: ./.github/workflows/test.yml
    with:
      tier: ${{ matrix.tier }}
