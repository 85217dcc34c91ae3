package keeper

import (
	"slices"
	"strings"
)

// ignoredKeyGroup is a group of Keeper keys that Troupe does not translate, with the warning or error that they cause.
type ignoredKeyGroup struct {
	severity       Severity
	reason         string
	keys           string // space-separated; a trailing * matches any suffix
	harmlessValues string // space-separated values that match Troupe's behaviour, and need no message
}

const trueSpellings, falseSpellings = "true 1 yes on", "false 0 no off"

// ignoredKeys lists the Keeper keys that are not translated. A key is refused if ignoring it would admit a client that
// Keeper rejects, or weaken the protection of the data. The first matching row applies.
var ignoredKeys = []ignoredKeyGroup{
	{SeverityRefused,
		"Troupe does not support a password in the handshake, so every client would be admitted: " +
			"use ACLs, or require client certificates with verificationMode strict",
		"client_password* keeper_server.client_password*", ""},
	{SeverityRefused, "a delete checks only the parent's ACL, as in ZooKeeper, so deletes that this key forbids would succeed",
		coordinationSettingsPath + "check_node_acl_on_remove", falseSpellings},
	{SeverityRefused, "Troupe does not recover a lost quorum through a setting: remove this key, and see 'troupe help recovery'",
		keeperServer + "force_recovery", falseSpellings},
	{SeverityRefused, "snapshots are not uploaded, so there would be no backups: remove it, and schedule 'troupe backup', which writes to S3",
		keeperServer + "s3_snapshot", ""},
	{SeverityRefused, "Troupe cannot limit the length of certificate chains, so longer ones would be accepted: remove this key",
		openSSL + "verificationDepth " + openSSLClient + "verificationDepth", "9"},

	{SeverityWarning, "Troupe logs to standard error or to --log-file, at the level of --log-level",
		"logger " + coordinationSettingsPath + "raft_logs_level", ""},
	{SeverityWarning, "Troupe uses log_storage_path and snapshot_storage_path instead", "path keeper_server.storage_path", ""},
	{SeverityWarning, "all data are in the directories for logs and snapshots",
		"storage_configuration keeper_server.state_storage_disk keeper_server.log_storage_disk " +
			"keeper_server.snapshot_storage_disk keeper_server.latest_* keeper_server.old_* keeper_server.rocksdb*", ""},
	{SeverityWarning, "Troupe keeps a single snapshot, which it updates in place, and always purges old logs",
		coordinationSettingsPath + "snapshots_to_keep " + coordinationSettingsPath + "reserved_log_items " +
			coordinationSettingsPath + "rotate_log_storage_interval " + coordinationSettingsPath + "compress_* keeper_server.create_snapshot_on_exit", ""},
	{SeverityWarning, "failure detection uses troupe.peerTimeout, in milliseconds",
		coordinationSettingsPath + "heart_beat_interval_ms " + coordinationSettingsPath + "election_timeout_* " +
			coordinationSettingsPath + "leadership_expiry_ms", ""},
	{SeverityWarning, "the server does not time requests out; only the client's timeout applies", coordinationSettingsPath + "operation_timeout_ms", ""},
	{SeverityWarning, "each client negotiates 32-bit or 64-bit xids", coordinationSettingsPath + "use_xid_64 keeper_server.use_xid_64", trueSpellings},
	{SeverityWarning, "expired TTL nodes are removed together with containers, every container_gc_period_ms", coordinationSettingsPath + "ttl_gc_*", ""},
	{SeverityWarning, "the setting tunes Keeper's Raft or storage engine", coordinationSettingsPath + "*", ""},
	{SeverityWarning, "every voter with a priority above 0 is as likely to become the leader; the four-letter word rqld transfers leadership",
		keeperServer + "raft_configuration.server.priority", "1"},
	{SeverityWarning, "the digest of the data tree is always computed", keeperServer + "digest_enabled", trueSpellings},
	{SeverityWarning, "servers check each other's ids, so no server can vote twice under two names", keeperServer + "hostname_checks_enabled", falseSpellings},
	{SeverityWarning, "the zone is not detected automatically: set keeper_server.availability_zone.value",
		keeperServer + "availability_zone.* placement.*", falseSpellings},
	{SeverityWarning, "all metrics are always exported to Prometheus", "prometheus.*", trueSpellings},
	{SeverityWarning, "Troupe does not have this feature", keeperServer + "feature_flags.*", falseSpellings},
	{SeverityWarning, "only the CAs in caConfig are trusted", openSSL + "loadDefaultCAFile " + openSSLClient + "loadDefaultCAFile", falseSpellings},
	{SeverityWarning, "TLS 1.2 and 1.3 are accepted, and nothing earlier", openSSL + "requireTLSv1*", trueSpellings},
	{SeverityWarning, "quorum connections always use TLS 1.3, and both sides verify the certificate of openSSL.server", openSSLClient + "*", ""},
	{SeverityWarning, "the setting tunes OpenSSL, which Troupe does not use", openSSL + "*", ""},
	{SeverityWarning, "the setting does not apply to Troupe", "*", ""},
}

// reportUnread warns about, or refuses, a Keeper setting that the translation did not use. isRepeated is true if the element
// repeats an earlier sibling's name.
func (t *translator) reportUnread(s setting, isRepeated bool) {
	path := genericPath(s.path)
	row := ignoredKeys[slices.IndexFunc(ignoredKeys, func(r ignoredKeyGroup) bool {
		return slices.ContainsFunc(strings.Fields(r.keys), func(key string) bool {
			prefix, more := strings.CutSuffix(key, "*")
			return key == path || more && strings.HasPrefix(path, prefix)
		})
	})]
	switch {
	case slices.Contains(strings.Fields(row.harmlessValues), strings.ToLower(s.Text)):
	case row.severity == SeverityRefused:
		t.refuse(t.entry(s), row.reason)
	case isRepeated:
		t.warn(t.entry(s), "ignored: only the first element with this name is used")
	default:
		t.warn(t.entry(s), "ignored: "+row.reason)
	}
}
