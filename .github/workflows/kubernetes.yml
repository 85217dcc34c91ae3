name: Kubernetes

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Hosted runners have no cgroup v1, which the local cluster needs. A test that lacks a prerequisite fails here.
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade tests build the previous release
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
      - name: Install the tool that downloads the image's packages
        run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends mmdebstrap debian-archive-keyring
      - name: Install kind
        run: |
          GOBIN="$RUNNER_TEMP/bin" go install sigs.k8s.io/kind@v0.30.0
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
      - name: Get Bitnami's chart
        run: |
          cd "$RUNNER_TEMP"
          git clone --quiet --depth 1 --filter=blob:none --sparse --branch zookeeper/13.8.7 https://github.com/bitnami/charts
          git -C charts sparse-checkout set bitnami/zookeeper bitnami/common
          mkdir charts/bitnami/zookeeper/charts
          mv charts/bitnami/common charts/bitnami/zookeeper/charts/
      - run: .ci/run kubernetes-all
        env:
          TROUPE_BITNAMI_CHART: ${{ runner.temp }}/charts/bitnami/zookeeper
