package state

import "errors"

// ErrNotServing is returned while the server is not serving clients.
var ErrNotServing = errors.New("this server is not serving clients")
