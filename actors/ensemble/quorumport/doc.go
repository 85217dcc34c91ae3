// Package quorumport makes authenticated connections between servers. It does not know what they carry.
//
// A Port listens, limits what a connection may cost until its user trusts it, and passes it on to package link or to
// package peerrpc. Dialer.Dial opens every connection to another server's quorum port. Security is how the two ends
// authenticate each other, and knows which connections rest on credentials that have changed since.
package quorumport
