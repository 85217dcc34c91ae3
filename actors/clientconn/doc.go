// Package clientconn is the layer that serves client connections.
//
// The gateway owns the client ports, and starts a session actor for each connection. A session sends writes to the
// ensemble and reads to the tree, and returns the replies. Package audit writes the audit log. Their
// listeners and the compression of frames are in actors/internal/clientconn.
package clientconn
