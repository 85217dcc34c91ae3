# The gate upgrades only from recent releases. This workflow upgrades from all of them: every night, when the formats
# or the tests change, and before a release is published.
name: Upgrades

on:
  schedule:
    - cron: "13 1 * * *"
  workflow_dispatch:
  workflow_call:
  push:
    branches: [main]
    paths: &upgrade-code
      - wire/schema/**
      - wire/peermsg/**
      - persistence/**
      - cluster/zab/**
      - cluster/handshake/**
      - actors/data/tree/znode/**
      - actors/internal/ensemble/link/**
      - actors/ensemble/peerrpc/**
      - actors/ensemble/quorumport/**
      - actors/ensemble/members/**
      - actors/ensemble/logreplay/**
      - cmd/troupe/internal/data/backup/**
      - bench/tests/servertest/earlier_releases.go
      - "**/*upgrade*_test.go"
      - "**/*_compat_test.go"
      - "**/rollback_test.go"
      - .github/workflows/upgrades.yml
  pull_request:
    paths: *upgrade-code

permissions:
  contents: read

jobs:
  upgrades:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: # as in the gate
      image: debian:12
      options: --privileged
    steps:
      - name: Install what the checkout and the gate need
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends bzip2 ca-certificates curl gcc git libatomic1 libc6-dev
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # for the earlier releases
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
      - run: .ci/run upgrades
