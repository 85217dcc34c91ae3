package keeper

import (
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// Paths of Keeper settings that package config refers to.
const (
	CertificateFilePath   = openSSL + "certificateFile"
	HTTPSPort             = keeperServer + "http_control.secure_port"
	RaftConfigurationPath = keeperServer + "raft_configuration"
)

// AnyServerKey is the placeholder key in Translation.RejectedKeys which says that some server in Keeper's
// raft_configuration is invalid.
const AnyServerKey = "server.N"

// Translation is a ClickHouse Keeper configuration converted to zoo.cfg keys, with the resulting warnings and errors.
type Translation struct {
	ZooCfgEntries []Entry // the translated settings, at most one per zoo.cfg key
	Diagnostics   []Diagnostic
	// RejectedKeys has the zoo.cfg keys that already have a Diagnostic, so that they are not also reported as missing.
	// PlaceholderEntries has placeholder entries for those that later validation expects to find.
	RejectedKeys       map[string]bool
	PlaceholderEntries []Entry

	// LeafElements has all of the file's values, in order, after merging and substitution.
	LeafElements []Value

	ServerID       wire.ServerID // this server's id; wire.Nobody if it is not known
	HiddenFeatures wire.Features
	Settings       Settings

	PrivateKeyFile        string // path of the private key, if it is not in the certificate file
	HTTPSCertificateEntry Entry  // the Keeper setting that names the HTTPS port's certificate, for error messages
}

// Entry is a zoo.cfg key and value, together with the Keeper element that it was translated from.
type Entry struct {
	ZooCfgKey, Value       string // the key and its value in zoo.cfg terms
	KeeperKey, KeeperValue string // the element's path and text in Keeper's file
	File                   string
	Line                   int // line in the file; 0 for a default value
}

// Value is a leaf element of a Keeper configuration, with its dotted path and text.
type Value struct {
	Path, Text string
	Translated bool // the translation has read the element
}

// Diagnostic is a warning or error about an element of a Keeper configuration.
type Diagnostic struct {
	Entry
	Severity Severity
	Reason   string
}

// Severity says whether a Diagnostic prevents the server from starting.
type Severity int

// The severities of a Diagnostic.
const (
	SeverityWarning  Severity = iota // the server starts
	SeverityBadValue                 // the server does not start, and the message shows the value
	SeverityRefused                  // the server does not start, and the message hides the value, which may be secret
)

// Settings holds the Keeper settings that have no zoo.cfg key.
type Settings struct {
	File bool // true if the server was started from a Keeper configuration file; otherwise the other fields are zero

	ListenHosts map[string][]string // listen hosts by zoo.cfg address key; see config.Binding
	ListenTry   bool
	RaftHosts   []string // where the quorum port listens; nil for the default
	RaftIPv4    bool     // the quorum port accepts no IPv6

	PriorityZeroServers []wire.ServerID // the servers with priority 0
	Umask               int             // permission bits that the server's files must not have

	AllowList              string // four_letter_word_allow_list, as written
	ReadyPath, MetricsPath string // custom URL paths that also serve /ready and /metrics; "" for none
	HTTPSPort              int    // a second port of the admin server; 0 for none
	HTTPS                  *tlsserver.HTTPS
	MemorySoftLimit        int64 // memory use in bytes at which writes that add data are refused; 0 if unset
}

// KeeperKeysByZooCfgKey maps zoo.cfg keys to their Keeper equivalents, for keys that messages may mention even if they are not set.
func KeeperKeysByZooCfgKey() map[string]string {
	return map[string]string{
		"myid": keeperServer + "server_id", "reconfigEnabled": keeperServer + "enable_reconfiguration", "sslQuorum": RaftConfigurationPath + ".secure",
		"clientPort": keeperServer + "tcp_port", "secureClientPort": keeperServer + "tcp_port_secure", "admin.serverPort": keeperServer + "http_control.port",
		"metricsProvider.httpPort": "prometheus.port", "linearizableReads": coordinationSettingsPath + "quorum_reads",
		"startAsFollower": RaftConfigurationPath + ".server.start_as_follower",
		"dataDir":         keeperServer + "snapshot_storage_path", "dataLogDir": keeperServer + "log_storage_path",
	}
}
