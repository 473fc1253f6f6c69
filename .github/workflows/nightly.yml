name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  full:
    uses: ./.github/workflows/full.yml
  test:
    strategy:
      fail-fast: false
      matrix:
        tier: [explore, soak]
    uses: ./.github/workflows/test.yml
    with:
      tier: ${{ matrix.tier }}
