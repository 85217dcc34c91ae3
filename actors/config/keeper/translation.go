package keeper

import (
	"troupe/actors/security/tlsserver"
	"troupe/wire"
)

// Keys of Keeper that package config needs.
const (
	CertificateFile = openSSL + "certificateFile"
	HTTPSPort       = keeperServer + "http_control.secure_port"
	RaftKey         = keeperServer + "raft_configuration"
)

// AnyRaftServer is the name in Translation.RejectedKeys that stands for any server of raft_configuration.
const AnyRaftServer = "server.N"

// Translation is what a Keeper configuration means.
type Translation struct {
	Entries     []Entry // each ZooCfgKey occurs once
	Diagnostics []Diagnostic
	// RejectedKeys has the zoo.cfg keys that a Diagnostic already explains, so that their absence needs no further message.
	// MissingEntries has those of them that other checks expect to find.
	RejectedKeys   map[string]bool
	MissingEntries []Entry

	// Values has all of the file's values, in order, after merging and substitution.
	Values []Value

	ID             wire.ServerID // wire.Nobody if it is not known
	HiddenFeatures wire.Features
	Settings       Settings

	KeyFile     string // the private key of CertificateFile, if it is in another file
	Certificate Entry  // where Settings.HTTPS has its key store from
}

// Entry is a key of a zoo.cfg, and the element that it comes from.
type Entry struct {
	ZooCfgKey, Value       string // the key and its value in zoo.cfg terms
	KeeperKey, KeeperValue string // the element's path and text in Keeper's file
	File                   string
	Line                   int // 0 for a default
}

// Value is an element without children.
type Value struct {
	Path, Text string
	Used       bool // it has an effect
}

// Diagnostic is a message about an element.
type Diagnostic struct {
	Entry
	Severity Severity
	Reason   string
}

// Severity says whether a Diagnostic prevents the server from starting.
type Severity int

// The severities.
const (
	Warning  Severity = iota // the server starts
	BadValue                 // the server does not start, and the message shows the value
	Refused                  // the server does not start, and the message hides the value, which may be secret
)

// Settings holds the Keeper settings that have no zoo.cfg key.
type Settings struct {
	File bool // the configuration is Keeper's; the fields below are zero otherwise

	ListenHosts map[string][]string // by the zoo.cfg key of a port's address: see config.Binding
	ListenTry   bool
	RaftHosts   []string // where the quorum port listens; nil for the default
	RaftIPv4    bool     // the quorum port accepts no IPv6

	PriorityZeroServers []wire.ServerID // the servers with priority 0
	Umask               int             // permission bits that the server's files must not have

	AllowList              string // four_letter_word_allow_list, as written
	ReadyPath, MetricsPath string // further paths of /ready and /metrics; "" for none
	HTTPSPort              int    // a second port of the admin server; 0 for none
	HTTPS                  *tlsserver.HTTPS
	MemorySoftLimit        int64 // bytes from which on the server counts as full; 0 if only memory.fullAt decides
}

// KeyNames returns Keeper's keys for the keys of a zoo.cfg that messages may name although the file does not set them.
func KeyNames() map[string]string {
	return map[string]string{
		"myid": keeperServer + "server_id", "reconfigEnabled": keeperServer + "enable_reconfiguration", "sslQuorum": RaftKey + ".secure",
		"clientPort": keeperServer + "tcp_port", "secureClientPort": keeperServer + "tcp_port_secure", "admin.serverPort": keeperServer + "http_control.port",
		"metricsProvider.httpPort": "prometheus.port", "linearizableReads": coordination + "quorum_reads", "startAsFollower": RaftKey + ".server.start_as_follower",
		"dataDir": keeperServer + "snapshot_storage_path", "dataLogDir": keeperServer + "log_storage_path",
	}
}
