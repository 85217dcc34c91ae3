// Package clickhouse has only tests. They check what ClickHouse needs from its Keeper, against real servers.
//
// With TROUPE_LONG=1, the client is ClickHouse's own engine: the Python package chdb-core, which pip installs into the
// user's cache (clickhouse_process_test.go). That engine cannot activate a replica, so only the metadata of
// ReplicatedMergeTree are tested. If the package is unavailable, its tests are skipped. A recorded session of the
// engine is always replayed.
//
// model_test.go compares Keeper's requests with a model, upgrade_test.go checks that the features appear in a rolling
// upgrade, and config_test.go starts servers from Keeper's own configuration. runbook_test.go follows the procedures of
// Keeper's operators, and migrate_test.go migrates from a fake Keeper (testdata/keeper.py).
package clickhouse
