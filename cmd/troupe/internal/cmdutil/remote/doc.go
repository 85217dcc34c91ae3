// Package remote talks to a server whose address is known: it has the flags for TLS and authentication (Flags), the client
// of the admin API (AdminClient), and the probes of client ports. Commands get their clients from package target, which
// finds the server.
//
// Credentials has the policy on passwords in clear text.
package remote
