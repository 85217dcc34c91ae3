package backup

import "time"

// toleratedStep is the largest step of the leader's clock, in milliseconds, that casts no doubt on the timestamps around
// it. Two leaders' clocks may differ by that much.
const toleratedStep = 1000

// maxUncertainty is by how much a restore point may miss the requested time before the restore asks for a zxid.
const maxUncertainty = time.Minute + toleratedStep*time.Millisecond

// ClockStep records that the leader's clock has advanced by Millis more than the clock of the backup's machine, between
// two backups that ended at these zxids. In a log, a forward step looks like a pause, and no step shows how long the
// clock was wrong.
type ClockStep struct {
	AfterZxid Zxid  `json:"after"`
	LastZxid  Zxid  `json:"last"`
	Millis    int64 `json:"ms"`
	// OffBefore and OffAfter say on which sides of the step the two clocks disagreed.
	OffBefore bool `json:"off_before,omitempty"`
	OffAfter  bool `json:"off_after,omitempty"`
	// AgreedAt is the zxid of the first later backup at which they agreed again, or 0.
	AgreedAt Zxid `json:"agreed_at,omitempty"`
}

func (s *ClockStep) explains(skew time.Duration) bool {
	return skew.Abs().Milliseconds() > max(s.Millis, -s.Millis)/2
}
