package keeper

import (
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// Paths of Keeper settings that package config refers to.
const (
	CertificateFile = openSSL + "certificateFile"
	HTTPSPort       = keeperServer + "http_control.secure_port"
	RaftKey         = keeperServer + "raft_configuration"
)

// AnyRaftServer is the name in Translation.RejectedKeys that stands for any server of raft_configuration.
const AnyRaftServer = "server.N"

// Translation is a ClickHouse Keeper configuration converted to zoo.cfg keys, with the resulting warnings and errors.
type Translation struct {
	Entries     []Entry // each ZooCfgKey occurs once
	Diagnostics []Diagnostic
	// RejectedKeys has the zoo.cfg keys that already have a Diagnostic, so that they are not also reported as missing.
	// MissingEntries has placeholder entries for those that later validation expects to find.
	RejectedKeys   map[string]bool
	MissingEntries []Entry

	// Values has all of the file's values, in order, after merging and substitution.
	Values []Value

	ID             wire.ServerID // wire.Nobody if it is not known
	HiddenFeatures wire.Features
	Settings       Settings

	KeyFile     string // the private key of CertificateFile, if it is in another file
	Certificate Entry  // the element that names the key store of Settings.HTTPS
}

// Entry is a zoo.cfg key and value, together with the Keeper element that it was translated from.
type Entry struct {
	ZooCfgKey, Value       string // the key and its value in zoo.cfg terms
	KeeperKey, KeeperValue string // the element's path and text in Keeper's file
	File                   string
	Line                   int // 0 for a default
}

// Value is a leaf element of a Keeper configuration, with its dotted path and text.
type Value struct {
	Path, Text string
	Used       bool // the translation has read the element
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
	Warning  Severity = iota // the server starts
	BadValue                 // the server does not start, and the message shows the value
	Refused                  // the server does not start, and the message hides the value, which may be secret
)

// Settings holds the Keeper settings that have no zoo.cfg key.
type Settings struct {
	File bool // the configuration is Keeper's; the fields below are zero otherwise

	ListenHosts map[string][]string // listen hosts by zoo.cfg address key; see config.Binding
	ListenTry   bool
	RaftHosts   []string // where the quorum port listens; nil for the default
	RaftIPv4    bool     // the quorum port accepts no IPv6

	PriorityZeroServers []wire.ServerID // the servers with priority 0
	Umask               int             // permission bits that the server's files must not have

	AllowList              string // four_letter_word_allow_list, as written
	ReadyPath, MetricsPath string // further paths of /ready and /metrics; "" for none
	HTTPSPort              int    // a second port of the admin server; 0 for none
	HTTPS                  *tlsserver.HTTPS
	MemorySoftLimit        int64 // memory use in bytes at which the server is full; 0 if unset
}

// KeyNames maps zoo.cfg keys to their Keeper equivalents, for keys that messages may mention even if they are not set.
func KeyNames() map[string]string {
	return map[string]string{
		"myid": keeperServer + "server_id", "reconfigEnabled": keeperServer + "enable_reconfiguration", "sslQuorum": RaftKey + ".secure",
		"clientPort": keeperServer + "tcp_port", "secureClientPort": keeperServer + "tcp_port_secure", "admin.serverPort": keeperServer + "http_control.port",
		"metricsProvider.httpPort": "prometheus.port", "linearizableReads": coordination + "quorum_reads", "startAsFollower": RaftKey + ".server.start_as_follower",
		"dataDir": keeperServer + "snapshot_storage_path", "dataLogDir": keeperServer + "log_storage_path",
	}
}
