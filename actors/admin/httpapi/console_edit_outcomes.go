package httpapi

import (
	"crypto/sha256"
	"errors"
	"sync"

	"troupe/wire/client"
)

// maxEditOutcomes is how many edits are remembered. A repetition follows within seconds.
const maxEditOutcomes = 1000

var errEarlierAttempt = errors.New("an earlier attempt may have been applied")

// editOutcomes remembers what became of the latest edits, by the random ids that the page gives them. If a reply is lost,
// the page sends the edit again, and a browser or a proxy may do so without telling the page. The repetition would fail on
// the version that the edit itself has changed, and the user would read that nothing was saved.
type editOutcomes struct {
	mu    sync.Mutex
	byID  map[[sha256.Size]byte]*editOutcome // the hash bounds the size of a key
	order [][sha256.Size]byte                // the oldest first
}

type editOutcome struct {
	mu           sync.Mutex // held during an attempt
	isApplied    bool
	mayBeApplied bool
}

// register returns the outcome of an edit, and reports whether the edit is new. One without an id always is.
func (o *editOutcomes) register(id string) (_ *editOutcome, isNew bool) {
	if id == "" {
		return new(editOutcome), true
	}
	key := sha256.Sum256([]byte(id))
	o.mu.Lock()
	defer o.mu.Unlock()
	if known := o.byID[key]; known != nil {
		return known, false
	}
	if o.byID == nil {
		o.byID = make(map[[sha256.Size]byte]*editOutcome)
	}
	if len(o.order) == maxEditOutcomes {
		delete(o.byID, o.order[0])
		o.order = o.order[1:]
	}
	o.byID[key] = new(editOutcome)
	o.order = append(o.order, key)
	return o.byID[key], true
}

// applyOnce calls apply unless an earlier attempt has succeeded. After an attempt whose outcome is unknown, a failure proves
// nothing.
func (o *editOutcomes) applyOnce(id string, apply func() error) error {
	outcome, _ := o.register(id)
	outcome.mu.Lock()
	defer outcome.mu.Unlock()
	if outcome.isApplied {
		return nil
	}
	err := apply()
	if err != nil && outcome.mayBeApplied {
		return errEarlierAttempt
	}
	outcome.isApplied = err == nil
	outcome.mayBeApplied = client.OutcomeUnknown(err)
	return err
}

func isOutcomeUnknown(err error) bool {
	return errors.Is(err, errEarlierAttempt) || client.OutcomeUnknown(err)
}
