package client

import (
	"context"

	"troupe/wire/probe"
)

// askWord returns the first bytes of a server's answer to a four-letter word, or "" after any failure.
func askWord(ctx context.Context, server string, opts Options, word string, limit int64) string {
	ctx, cancel := context.WithTimeout(ctx, opts.ConnectTimeout)
	defer cancel()
	socket, err := opts.Dial(ctx, server)
	if err == nil && opts.TLS != nil {
		socket, err = startTLS(ctx, socket, server, opts.TLS)
	}
	if err != nil {
		return ""
	}
	answer, _ := probe.Exchange(ctx, socket, []byte(word), limit) // a reset may follow a whole answer
	return string(answer)
}
