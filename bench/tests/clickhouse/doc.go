// Package clickhouse holds no code, only tests of what ClickHouse needs, with real servers.
//
// With TROUPE_LONG=1, ClickHouse's own engine is the client: the Python package chdb-core, which pip installs into the user's
// cache (clickhouse_process_test.go). It cannot activate a replica, so of ReplicatedMergeTree it has only the metadata. Where it can't be had, its
// tests are skipped, and a recorded session of it stands in (recording_test.go), which is always played.
//
// model_test.go compares Keeper's requests with a model, upgrade_test.go sees the features appear in a rolling upgrade, and
// config_test.go starts servers from Keeper's own configuration. runbook_test.go follows what Keeper's operators do, and
// migrate_test.go migrates from a model of Keeper (testdata/keeper.py).
package clickhouse
