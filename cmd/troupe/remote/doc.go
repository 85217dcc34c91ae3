// Package remote is shared by all commands that talk to a running server: the flags for TLS and authentication (Flags),
// the client of the admin API (AdminClient), and the error codes of --json (output.CodeOf). Package selection finds the server.
//
// A command binds Flags, calls Resolve once, and connects with the Identity:
//
//	id, err := flags.Resolve(cmd.ErrOrStderr())
//	options, addAuth := id.ClientOptions()  // the client port
//	admin, err := id.LocalAdminClient(ctx, cfg) // or id.AdminClientAt(url)
//
// Credentials has the policy on passwords in clear text.
package remote
