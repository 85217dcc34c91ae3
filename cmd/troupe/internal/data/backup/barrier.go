package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// barrier is a server's reply to backup_barrier, with what the backup has observed about the request.
type barrier struct {
	adminapi.BackupBarrier

	serverTime  time.Time     // the server's own clock
	requested   time.Time     // when the request was sent, for measuring durations
	received    time.Time     // when the response arrived
	skew        time.Duration // like leaderAhead, but without the tolerance
	leaderAhead time.Duration // how far the leader's clock is ahead of this machine's; 0 within clockTolerance
}

func (b *barrier) history() peermsg.EpochHistory { return epochHistory(b.Tenures...) }

func epochHistory(tenures ...adminapi.Tenure) (h peermsg.EpochHistory) {
	for _, t := range tenures {
		h = append(h, peermsg.LeaderTenure{First: t.Epoch, Number: t.ID})
	}
	return h
}

// currentTenure returns the tenure in which the barrier was committed, or nil if that is unknown.
func (b *barrier) currentTenure() *adminapi.Tenure {
	epoch := wire.Zxid(b.Zxid).Epoch()
	for _, t := range slices.Backward(b.Tenures) {
		if t.Epoch <= epoch {
			return &adminapi.Tenure{Epoch: epoch, ID: t.ID}
		}
	}
	return nil
}

// coveredUntil returns the time before which every acknowledged write is in a copy that was made after the barrier, and
// that ends with the given transaction, which may be nil. A committed transaction follows all writes that were
// acknowledged before its timestamp, so the result is true even if the server lags behind its leader.
func (b *barrier) coveredUntil(last *TxnID) time.Time {
	millis := b.TimeMillis
	if last != nil {
		millis = max(millis, last.Time)
	}
	if millis == 0 {
		return b.serverTime.UTC()
	}
	return time.UnixMilli(millis).UTC()
}

// leaderNow estimates the current time on the leader's clock.
func (b *barrier) leaderNow() time.Time { return b.coveredUntil(nil).Add(time.Since(b.received)) }

// errUnconfirmed means that a server may lack the latest writes.
var errUnconfirmed = errors.New("no quorum has confirmed that the server has the latest writes")

func (b *barrier) errUnconfirmed() error { return fmt.Errorf("%w: %s", errUnconfirmed, b.Unconfirmed) }

// clockTolerance is how far the clocks of the leader and of the backup's machine may differ without a warning.
const clockTolerance = time.Minute

// commitBarrier has the server commit a barrier.
func (s *backupSource) commitBarrier(ctx context.Context, o *Options) (*barrier, error) {
	b, before, requested := new(barrier), o.localTime(), time.Now()
	err := s.callJSON(ctx, "backup_barrier", &b.BackupBarrier)
	if err != nil {
		return nil, err
	}
	b.serverTime = s.serverTime
	b.requested, b.received = requested, time.Now()
	if b.Unconfirmed != "" {
		return b, nil
	}
	leader := b.coveredUntil(nil)
	if ahead := leader.Sub(o.localTime()); ahead > 0 {
		b.skew = ahead
	} else if behind := before.Sub(leader); behind > 0 {
		b.skew = -behind
	}
	if b.skew.Abs() > clockTolerance {
		b.leaderAhead = b.skew
	}
	return b, nil
}

// history returns what the manifest knows of its ensemble's epoch history. Earlier releases recorded only the last leader.
func (m *Manifest) history() peermsg.EpochHistory {
	if len(m.Tenures) == 0 && m.Tenure != nil {
		return epochHistory(*m.Tenure)
	}
	return epochHistory(m.Tenures...)
}
