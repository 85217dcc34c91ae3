package recipe

// These bugs prove that the checks of "troupe chaos --workload recipes" work. They exist only in a binary that was built
// with the tag "faults", where the environment variable TROUPE_PLANTED_BUG selects one.
const (
	bugRenewsWithRead    = "renews-with-read"    // a holder takes any reply as proof that its session is alive
	bugNoLease           = "no-lease"            // a holder stops only when a server says that its session has expired
	bugTokenFromSequence = "token-from-sequence" // tokens start again when the empty lock directory has been deleted
	bugForgetsLostCreate = "forgets-lost-create" // a contender creates a second znode after a lost reply
	bugIgnoresReconnect  = "ignores-reconnect"   // waiters and watchers keep waiting for the watches of a lost connection
)
