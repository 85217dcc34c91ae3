package httpapi

import (
	"context"
	"net/http"
)

// The default of admin.superUsersOnly has exceptions, in which the root's ACL decides. They are uses that need no super
// user, and whose callers gain nothing. An explicit admin.superUsersOnly=true has none.

type otherWayKey struct{}

// withOtherWay marks a request whose caller could get the same result without the admin server: a backup that the quorum
// port has admitted could replicate the data, and anybody may send a whitelisted four-letter word to the client port.
func withOtherWay(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), otherWayKey{}, true))
}

func hasOtherWay(r *http.Request) bool { return r.Context().Value(otherWayKey{}) != nil }

// repeatsKeeperWords reports whether a command does what a Keeper configuration lets anybody do with four-letter words.
func (s *backend) repeatsKeeperWords(command string) bool {
	f := s.o.Info
	mayYield := f.Config.Keeper.File && f.IsWhitelisted("ydld")
	return mayYield && (command == "handover" || command == "transfer_leadership" && f.IsWhitelisted("rqld"))
}
