package peermsg

// LeaseRenewalBit marks the request id of a sync that only acknowledges the TouchSessions before it.
const LeaseRenewalBit = 1 << 62

// IsUrgent reports whether session leases depend on a message. Urgent messages keep their order among themselves, but
// may overtake others, and may arrive twice.
func IsUrgent(m PeerMessage) bool {
	switch m := m.(type) {
	case *TouchSessions, *VerifyLeader, *VerifyLeaderAck:
		return true
	case *SyncRequest:
		return m.RequestID&LeaseRenewalBit != 0
	case *SyncReply:
		return m.RequestID&LeaseRenewalBit != 0
	}
	return false
}
