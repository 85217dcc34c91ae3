// Package data is the layer that stores the clients' data.
//
// It appends transactions to the WAL, applies committed ones to the tree, and writes checkpoints. Package tree/znode is
// the state machine. Package tree/responder produces the replies and watch events. The actors of the tree and the WAL are
// in actors/internal/data.
package data
