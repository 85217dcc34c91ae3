// Package fourletter answers the four-letter words in the format of Apache ZooKeeper
// 3.9, which probes and monitors parse.
//
// It decides whether the whitelist allows a word, which of the data tree's
// statistics the answer needs, and what the answer is. It knows neither
// sockets nor actors: a session actor reads the word, asks the tree for its
// statistics if NeedsTreeStats says so, and sends what Answer returns.
//
//	config, metrics.Registry, responder.TreeStats -> Answer -> bytes
//
// Differences from ZooKeeper, on purpose:
//   - conf, dirs, crst and srst are answered before the server serves, too;
//   - dump lists sessions with their timeouts, as ZooKeeper's followers do,
//     rather than by the moment at which each would expire;
//   - hash has one line, for the last zxid applied, and our digest;
//   - mntr has ZooKeeper's names for what exists here, and names of our own
//     for the rest;
//   - envi has java.version=<NA>, in ZooKeeper's spelling of what is not there.
package fourletter
