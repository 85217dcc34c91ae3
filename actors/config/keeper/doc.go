// Package keeper translates a configuration of ClickHouse Keeper into the keys of a zoo.cfg. Package keeperfile parses
// the file, and package config applies and validates the Translation, by the same rules as for a zoo.cfg.
//
//	translate.go     the order of the steps, and how elements are read
//	keys.go          directories, members, limits and features
//	listen.go        addresses and ports
//	tls.go           certificates
//	ignored_keys.go  the keys that no step reads: each is refused, or gets a warning
package keeper
