// Package members is a server's knowledge of its ensemble: the active membership, the other members' addresses, what the
// server says about itself in handshakes and discovery, and the files that record this. A self-managed server that is
// not a member yet runs Bootstrap first.
//
// The goroutines of the links read this state at every handshake, and cannot wait for an actor. So it is published as
// immutable values, each with one writer:
//
//   - The peer actor owns the active membership, which must change in step with its links.
//
//   - The members actor owns everything else: membership requests, address discovery, warnings, and the order of the
//     writes to the metadata files.
//
//     replica --RoleServing, Request--> members --Removed--> replica
//     peer, links --changes and observations, through Ensemble's parts--> members
package members
