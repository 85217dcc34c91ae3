# The gate's fixed seeds can find only regressions. These runs use new seeds every night.
name: Nightly

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  PREVIOUS_RELEASE: "747df6db"

jobs:
  production:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: many configurations
            flags: --rounds 12 --for 10m
          - name: faults inside the servers
            flags: --rounds 4 --for 30m --binary ./troupe-faults
          - name: one long run
            flags: --for 2h
          - name: no restarts # a restart hides a leak
            flags: --for 2h --faults scale,transfer-leadership,undo-deletion,restore-drill,bulk-load,diagnose,end-session,isolate-leader,pause-follower,flapping
          - name: stuck servers
            flags: --rounds 8 --for 15m --binary ./troupe-faults --faults hang-disk,block-output,stall-actor
          - name: stuck servers, as the manual deploys them
            flags: --rounds 20 --for 5m --manual-profile --faults hang-disk,block-output
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # for the previous release
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Install the client libraries
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends default-jdk-headless libzookeeper-java libslf4j-java \
            python3-kazoo python3-pure-sasl libcurator-recipes-java
      - name: Build
        run: |
          go build -o troupe ./cmd/troupe
          go build -tags faults -o troupe-faults ./cmd/troupe
          git worktree add --detach "$RUNNER_TEMP/previous" "$PREVIOUS_RELEASE"
          go build -C "$RUNNER_TEMP/previous" -tags faults -o "$PWD/troupe-previous" ./cmd/troupe
      # As root, for the network namespaces and loop devices. A run that hangs must fail before the job's timeout, which
      # would skip the upload. SIGQUIT makes the harness print its stacks.
      - name: Run
        run: |
          mkdir "$RUNNER_TEMP/chaos"
          sudo timeout --signal QUIT --kill-after 1m 160m \
            ./troupe chaos --workload production --previous ./troupe-previous --dir "$RUNNER_TEMP/chaos" \
            --seed "$((GITHUB_RUN_NUMBER * 1000 + ${{ strategy.job-index }} * 100))" ${{ matrix.flags }}
      - name: Pack the reports and logs
        if: failure() || cancelled()
        run: | # status 1 means only that a surviving server has written to its log meanwhile
          sudo tar -czf chaos.tar.gz -C "$RUNNER_TEMP" --exclude='data/troupe' --exclude='data/troupe.*' --exclude=backup chaos || [ $? = 1 ]
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: chaos-${{ strategy.job-index }}
          path: chaos.tar.gz

  backup-model:
    name: backup model
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Run # on tmpfs, because fsync would take most of the time
        run: |
          TROUPE_BACKUP_SEED=$((GITHUB_RUN_NUMBER * 10000)) TROUPE_BACKUP_SEEDS=500 TMPDIR=/dev/shm \
            go test ./cmd/troupe/backup -run '^TestModel_' -timeout 80m

  procedures:
    name: the manual's procedures
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container: # as in the gate: the test boots copies of this Debian release
      image: debian:12
      options: --privileged
    steps:
      - name: Install what boots the machines
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git mmdebstrap systemd-container
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # for the previous release
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Run
        run: |
          for i in $(seq 10); do
            TROUPE_LONG=1 go test ./bench/tests/pages -run '^TestProcedures_' -timeout 30m -args -pages.seed=$((GITHUB_RUN_NUMBER * 100 + i))
          done

  live-migration:
    name: live migration
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container: # as in the gate: the test needs Debian's kazoo, and network namespaces
      image: debian:12
      options: --privileged
    steps:
      - name: Install Java, Maven and kazoo
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git default-jdk-headless maven python3-kazoo
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: Run
        run: |
          TROUPE_LONG=1 TROUPE_TAKEOVER_SEED=$((GITHUB_RUN_NUMBER * 100 + 10000)) TROUPE_TAKEOVER_SEEDS=60 \
            go test ./bench/tests/takeover/live -v -parallel 3 -timeout 140m
      - name: Pack the configurations and logs
        if: failure() || cancelled()
        run: cd /tmp && tar -czf "$GITHUB_WORKSPACE/live-migration.tar.gz" troupe-takeover-*
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: live-migration
          path: live-migration.tar.gz
