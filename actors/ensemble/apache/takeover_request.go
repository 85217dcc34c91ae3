package apache

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"troupe/persistence/durable"
	"troupe/wire"
)

// 'troupe takeover' talks to the server through files in its dataDir, so only users who can write the data can request
// a takeover. The server renames the request file when it starts the takeover, and removes that file once it has
// written the answer file. The answer file stays until the next request.
const (
	requestFileName  = "troupe_takeover.request"
	workingFileName  = "troupe_takeover.working"
	withdrawFileName = "troupe_takeover.withdraw" // holds the id of a request to cancel
	answerFileName   = "troupe_takeover.answer"
	requestEvery     = 100 * time.Millisecond
	// withdrawTimeout is how long an interrupted command waits for the server to abort the takeover.
	withdrawTimeout = 2 * time.Second
)

// TakeoverRequest asks the server of a dataDir to take over from the ensemble that it follows.
type TakeoverRequest struct {
	RequestID            int64     `json:"Number"` // request id, which the answer repeats
	Reconfigure          bool      `json:"Reconfigure"`
	ClosedOldClientAddrs []string  `json:"Closed"`            // the old servers' client addresses, as the operator has named them
	InPlace              bool      `json:"InPlace,omitempty"` // the new servers prove that they have the old client ports
	Deadline             time.Time `json:"Until"`             // the request is not valid after this time
	withdrawn            bool      // the user has interrupted 'troupe takeover'
}

// closesPorts reports whether the takeover relies on closed client ports.
func (q TakeoverRequest) closesPorts() bool { return q.InPlace || len(q.ClosedOldClientAddrs) > 0 }

func (q TakeoverRequest) hasMethod() bool { return q.Reconfigure || q.closesPorts() }

// reasonInterrupted is the failure reason of a withdrawn takeover.
const reasonInterrupted = "the command was interrupted"

// takeoverResult is the result of a takeover, as the server writes it to the answer file for 'troupe takeover'.
type takeoverResult struct {
	RequestID     int64     `json:"Number"`
	Zxid          wire.Zxid `json:"Zxid"`
	FailureReason string    `json:"Why"` // why the takeover failed, with nothing changed; "" on success
}

// ErrTakeoverInProgress reports that a takeover has not finished yet. Scripts match its text, because the exit
// status is the same as for a failure.
var ErrTakeoverInProgress = errors.New("the takeover is still at work")

// result converts the answer to the cutover's zxid, or to an error.
func (r *takeoverResult) result() (wire.Zxid, error) {
	if r.FailureReason != "" {
		return 0, errors.New(r.FailureReason)
	}
	return r.Zxid, nil
}

// RequestTakeover asks a server to take over, and returns the old ensemble's last zxid. The error is ErrTakeoverInProgress if
// ctx ends first. After any other error except ErrOutcomeUnknown, nothing has changed. interrupt aborts the takeover if
// that is still possible.
func RequestTakeover(ctx context.Context, interrupt <-chan struct{}, dataDir string, q TakeoverRequest) (wire.Zxid, error) {
	if _, err := TakeoverResult(dataDir); errors.Is(err, ErrTakeoverInProgress) || errors.Is(err, ErrOutcomeUnknown) {
		return 0, err
	}
	q.RequestID = time.Now().UnixNano()
	request := filepath.Join(dataDir, requestFileName)
	if err := writeJSONFile(request, q); err != nil {
		return 0, err
	}
	for {
		var a takeoverResult
		found, err := readJSONFile(filepath.Join(dataDir, answerFileName), &a)
		if err != nil {
			return 0, errors.Join(err, ErrTakeoverInProgress)
		}
		if found && a.RequestID == q.RequestID {
			return a.result()
		}
		select {
		case <-ctx.Done():
			if os.Remove(request) == nil { // the server has not picked up the request yet
				return 0, errors.New("the server has not read the takeover request: check that it is running, and see its log")
			}
			return 0, ErrTakeoverInProgress
		case <-interrupt:
			interrupt = nil
			late, cancel := context.WithTimeout(ctx, withdrawTimeout)
			defer cancel()
			ctx = late
			if err := writeJSONFile(filepath.Join(dataDir, withdrawFileName), q.RequestID); err != nil {
				return 0, errors.Join(err, ErrTakeoverInProgress)
			}
		case <-time.After(requestEvery):
		}
	}
}

// inProgress returns the request of the takeover in progress, if there is one.
func inProgress(dataDir string) (q TakeoverRequest, found bool, err error) {
	found, err = readJSONFile(filepath.Join(dataDir, workingFileName), &q)
	return q, found, err
}

// storeResult stores the result of the takeover in progress.
func storeResult(dataDir string, a takeoverResult) error {
	if err := writeJSONFile(filepath.Join(dataDir, answerFileName), a); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dataDir, workingFileName))
}

// ErrNotRequested reports that no takeover was requested.
var ErrNotRequested = errors.New("no takeover has been requested on this server")

// ErrOutcomeUnknown reports that a file about an earlier takeover cannot be read, so that takeover may have happened.
var ErrOutcomeUnknown = errors.New("cannot tell whether a takeover has happened")

// TakeoverResult returns the result of the last takeover that was requested of a server, like RequestTakeover.
func TakeoverResult(dataDir string) (wire.Zxid, error) {
	// The server renames the request to the working file, and removes that after it has answered, so look in that order.
	var queued TakeoverRequest
	unknown := func(err error) (wire.Zxid, error) { return 0, fmt.Errorf("%w: %w", ErrOutcomeUnknown, err) }
	if found, err := readJSONFile(filepath.Join(dataDir, requestFileName), &queued); err != nil {
		return unknown(err)
	} else if found && time.Now().Before(queued.Deadline) {
		return 0, ErrTakeoverInProgress
	}
	if _, found, err := inProgress(dataDir); err != nil {
		return unknown(err)
	} else if found {
		return 0, ErrTakeoverInProgress
	}
	var a takeoverResult
	if found, err := readJSONFile(filepath.Join(dataDir, answerFileName), &a); err != nil {
		return unknown(err)
	} else if !found {
		return 0, ErrNotRequested
	}
	return a.result()
}

// RecordTakeoverSuccess stores that the ensemble has taken over, for a request that the server received before it restarted.
func RecordTakeoverSuccess(dataDir string, last wire.Zxid) error {
	q, found, err := inProgress(dataDir)
	if !found || err != nil {
		return err
	}
	return storeResult(dataDir, takeoverResult{RequestID: q.RequestID, Zxid: last})
}

// writeJSONFile writes a file atomically and durably: after a power loss, only these files record a takeover's result.
// They hold no secret, and the command and the server may run as different users.
func writeJSONFile(path string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, b, 0o644)
}

func readJSONFile(path string, v any) (found bool, err error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return true, fmt.Errorf("%s is damaged: %w", path, err)
	}
	return true, nil
}

// ForgetTakeover removes the result of the last takeover, which a second attempt would take for its own.
func ForgetTakeover(dataDir string) error {
	return durable.RemoveAll(filepath.Join(dataDir, answerFileName))
}
