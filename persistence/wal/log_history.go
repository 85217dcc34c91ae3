package wal

import (
	"encoding/binary"
	"slices"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// EpochHistory returns the epoch history, which identifies the leader of each epoch in the log, as far as that is known.
// Servers compare it to detect diverged logs.
func (l *Log) EpochHistory() peermsg.EpochHistory {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.history.ValidUpToEpoch(max(l.current, l.last.zxid.Epoch()))
}

// SetEpochHistory durably stores the epoch history.
func (l *Log) SetEpochHistory(h peermsg.EpochHistory) error {
	l.write.Lock()
	defer l.write.Unlock()
	if slices.Equal(h, l.history) {
		return nil
	}
	return l.set(keyHistory, encodeHistory(h), func() { l.history = h })
}

// keyHistory holds the epoch history: the first epoch (u32) and the random id (u64) of each leader's tenure, in order.
var keyHistory = ldb.MetaKey("history")

func encodeHistory(h peermsg.EpochHistory) (b []byte) {
	for _, t := range h {
		b = binary.BigEndian.AppendUint64(append(b, encodeEpoch(t.First)...), t.Number)
	}
	return b
}

func decodeHistory(v []byte) (h peermsg.EpochHistory, err error) {
	const size = 4 + 8
	if len(v)%size != 0 {
		return nil, diskerr.Corruptf("epoch history has an invalid length of %d bytes", len(v))
	}
	for ; len(v) > 0; v = v[size:] {
		h = append(h, peermsg.LeaderTenure{First: wire.Epoch(binary.BigEndian.Uint32(v)), Number: binary.BigEndian.Uint64(v[4:])})
	}
	return h, nil
}

// StandaloneRuns returns the runs of a standalone server that have written the log's records, as far as they are known.
func (l *Log) StandaloneRuns() peermsg.StandaloneRuns {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.runs
}

// SetStandaloneRuns durably stores the runs.
func (l *Log) SetStandaloneRuns(runs peermsg.StandaloneRuns) error {
	l.write.Lock()
	defer l.write.Unlock()
	if slices.Equal(runs, l.runs) {
		return nil
	}
	return l.set(keyRuns, encodeRuns(runs), func() { l.runs = runs })
}

// keyRuns holds the first zxid (u64) and the random id (u64) of each standalone run, in order.
var keyRuns = ldb.MetaKey("runs")

func encodeRuns(runs peermsg.StandaloneRuns) (b []byte) {
	for _, run := range runs {
		b = append(b, ldb.EncodeUint64Pair(uint64(run.First), run.ID)...)
	}
	return b
}

func decodeRuns(v []byte) (runs peermsg.StandaloneRuns, err error) {
	const size = 8 + 8
	for entry := range slices.Chunk(v, size) {
		first, id, err := ldb.DecodeUint64Pair(entry)
		if err != nil {
			return nil, err
		}
		runs = append(runs, peermsg.StandaloneRun{First: wire.Zxid(first), ID: id})
	}
	return runs, nil
}
