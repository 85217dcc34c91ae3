# The steps of ".ci/run long", which the gate leaves out: the slow tests, and new seeds every night.
name: Nightly

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  steps:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      # Two steps have workflows of their own.
      - id: list
        run: echo "names=$(.ci/run list long | grep -vxE 'upgrades|kubernetes-all' | jq -Rsc 'split("\n")[:-1]')" >>"$GITHUB_OUTPUT"

  long:
    name: ${{ matrix.step }}
    needs: steps
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.steps.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 210
    container: # as in the gate
      image: debian:12
      options: --privileged --shm-size 2g
    env:
      TROUPE_MINUTES: "120"
      TROUPE_FAILURES: /tmp/troupe-failures
    steps:
      - name: Install what the checkout and the gate need
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends bzip2 ca-certificates curl gcc git libatomic1 libc6-dev
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the previous release
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/run "$STEP"
        env:
          STEP: ${{ matrix.step }}
      - name: Pack the reports and logs
        if: failure() || cancelled()
        run: | # status 1 means only that a surviving server has written to its log meanwhile
          mkdir -p "$TROUPE_FAILURES"
          tar -czf failures.tar.gz -C "$TROUPE_FAILURES" --exclude='data/troupe' --exclude='data/troupe.*' --exclude=backup . || [ $? = 1 ]
      - uses: actions/upload-artifact@v7
        if: failure() || cancelled()
        with:
          name: ${{ matrix.step }}
          path: failures.tar.gz
