package apache

import (
	"context"
	"errors"
	"net"
	"regexp"
	"strconv"
	"time"

	"troupe/wire/probe"
)

// ErrTakenOver reports that the other servers have taken over from the old ensemble while this one was down.
var ErrTakenOver = errors.New("this server's ensemble has taken over from the old one")

// ownEnsembleMode matches the srvr response of a Troupe server that leads or follows in its own ensemble. A server that
// still follows the old ensemble reports that it is an observer.
var ownEnsembleMode = regexp.MustCompile(`(?s)^Zookeeper version: [^\n]*-troupe.*\nMode: (leader|follower)\n`)

const askTimeout = time.Second

// takenOver asks the other new servers whether they have already taken over. A server that was down during the cutover
// cannot infer that from the old leader's absence, which may have another cause.
func (e *OldEnsemble) takenOver(ctx context.Context) bool {
	for _, s := range e.config.OtherServers() {
		if port := e.config.ClientPortOf(s); port != 0 && ownEnsembleMode.MatchString(srvr(ctx, net.JoinHostPort(s.Host, strconv.Itoa(port)))) {
			return true
		}
	}
	return false
}

// srvr returns a server's answer to the four-letter word srvr, or "" if there is none.
func srvr(ctx context.Context, address string) string {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, _ := probe.FourLetterWord(ctx, address, "srvr") // the answer is empty after an error
	return answer
}
