package connection

import "troupe/actors/data/tree/responder"

// onVerifiedReadOnly handles the tree's verdict in read-only mode, where it is final. A global session is refused: the
// quorum may have expired it, and its client would wrongly believe that it still holds its locks.
func (c *Conn) onVerifiedReadOnly(v *responder.ConnectResult, do []Effect) []Effect {
	switch {
	case v.ConnectVerdict == responder.ClientAhead:
		return c.stop(closeWithReason(ClientSeenLaterZxid, "zxid", c.connectRequest.LastZxidSeen.String(), "last_zxid", v.AppliedZxid.String()), do)
	case c.connectRequest.Session != 0 && v.ConnectVerdict != responder.SessionNotFound:
		return c.stop(closeWithReason(GlobalSessionInReadOnlyMode, "session", c.connectRequest.Session.String()), do)
	}
	return c.requestSession(true, do)
}

// OnRedirectToOtherServer disconnects a client whose local session may have become global.
func (c *Conn) OnRedirectToOtherServer(do []Effect) []Effect {
	switch c.state {
	case OpeningSession:
		return c.stop(closeWithReason(GlobalSessionInReadOnlyMode, "session", c.connectRequest.Session.String()), do)
	case ReclaimingLocalSession: // the upgrade was lost with a leader, and is in flight again
		return c.stop(closeWithReason(LostLeader), do)
	}
	return do
}

// closeLocal closes a session that only this server knows.
func (c *Conn) closeLocal(f *Frame, b *batch) {
	b.writes = append(b.writes, c.newRecord(f))
	c.replyAndClose(f, b, &responder.PrecomputedReply{Zxid: responder.UseLastAppliedZxid}, nil)
}
