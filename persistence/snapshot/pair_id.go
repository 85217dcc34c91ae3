package snapshot

import "troupe/persistence/internal/ldb"

var keyPairID = ldb.MetaKey("pair")

// PairID returns the random id that the snapshot shares with its log, or "" if it has none yet.
func (s *Snapshot) PairID() (string, error) {
	v, err := s.db.Get(keyPairID)
	return string(v), err
}

// SetPairID durably stores the id that the snapshot shares with its log.
func (s *Snapshot) SetPairID(id string) error {
	return s.storeInTransaction(func(yield func(key, value []byte) bool) { yield(keyPairID, []byte(id)) })
}

// Dir returns the snapshot's directory.
func (s *Snapshot) Dir() string { return s.db.Dir }
