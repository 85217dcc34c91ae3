// Package config reads a zoo.cfg into the Config with which the whole program is started.
//
// It decides what every key means: which ones work, which ones are accepted without effect (a Warning),
// and which ones prevent the start (a Problem). A key prevents the start if ignoring it would let in
// clients that the file keeps out, or change which servers make a quorum. The package reads the
// environment and the files that the configuration names. It opens no listener, and creates no directory.
//
// Data flows one way: bytes -> package properties -> one rule for each key (keys_*.go) -> checks across
// keys (validate.go) -> Config. No other package parses or validates settings. Files by their names:
//
//	keys_*.go     what the keys mean: a row for each, with its text in the manual and its rule
//	key_prerequisites.go  the conditions without which some keys have no effect
//	client_*.go   what a client takes from the files and variables of zkCli.sh
//	keeper_*.go   applies a configuration of ClickHouse Keeper, which package keeper translates into these keys
//	jvm_flags.go  the JVM flags, which shell_script.go finds in shell scripts
//
// A file may write a key as in the administrator's guide (snapCount), as the Java system property
// (zookeeper.snapCount) or as the flag that sets it (-Dzookeeper.snapCount). Some keys (jute.maxbuffer,
// znode.container.checkIntervalMs) work in the file, although Apache ZooKeeper reads them only from the
// command line. The flags that its scripts would pass to Java, from the environment and from files
// next to the zoo.cfg, count like lines of the file (jvm_flags.go).
//
// Server lines are parsed by package membership. A file with no server line, or with one, belongs to a single server. Of the two ports in a server
// line, servers use the first for everything; the second one is for Apache ZooKeeper's elections. Keys
// that Apache does not have: peerTimeout, in milliseconds, after which a quorum does without a silent server;
// quorumSecret or quorumSecretFile, the secret that all servers of an ensemble share (the environment
// variable TROUPE_QUORUM_SECRET can also set it); trustEmptyServers, for one start, which lets servers
// vote that have lost their data.
//
// Differences from Apache ZooKeeper, on purpose: without a clientPort the server does not start, since
// nobody could reach it; numbers that do not parse are refused, and not replaced by a default; every
// switch takes true, false, yes and no; TTL nodes are on unless extendedTypesEnabled=false. But only
// ZooKeeper's spelling of a key and of its value lifts a protection (protections.go).
package config
