package apache

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

const (
	preflightFileName       = "troupe_takeover.check"
	preflightAnswerFileName = "troupe_takeover.checked"
	// preflightSyncTimeout is how long a dry run waits for the old leader.
	preflightSyncTimeout = 5 * time.Second
)

// Preflight is the result of checking the preconditions of a takeover.
type Preflight struct {
	RequestID int64    `json:"Number"`
	Following []string `json:"Following"` // the addresses of the other new servers that are ready
	Obstacles []string `json:"Obstacles"` // why the takeover would be refused
	Warnings  []string `json:"Warnings"`
	Notes     []string `json:"Notes"` // information that calls for no correction
}

// RequestPreflight asks a server to check the preconditions of a takeover, and changes nothing. A request without a
// method checks what both methods need.
func RequestPreflight(ctx context.Context, dataDir string, q TakeoverRequest) (Preflight, error) {
	q.RequestID = time.Now().UnixNano()
	request := filepath.Join(dataDir, preflightFileName)
	if err := writeJSONFile(request, q); err != nil {
		return Preflight{}, err
	}
	for ctxtime.Sleep(ctx, requestEvery/2) == nil {
		var p Preflight
		found, err := readJSONFile(filepath.Join(dataDir, preflightAnswerFileName), &p)
		if found && err == nil && p.RequestID == q.RequestID {
			return p, nil
		}
		if !found && err != nil { // the server replaces a damaged answer, but not a forbidden one
			return Preflight{}, err
		}
	}
	unread := os.Remove(request) == nil
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return Preflight{}, errors.New(reasonInterrupted)
	case unread:
		return Preflight{}, errors.New("the server has not read the request: see 'troupe status'")
	}
	return Preflight{}, errors.New("the server has not finished checking the preconditions: see its log")
}

// pollPreflight answers a request for a dry run, if there is one.
func (w *requestWatcher) pollPreflight(ctx context.Context) error {
	var q TakeoverRequest
	found, err := readJSONFile(w.file(preflightFileName), &q)
	if !found {
		return err
	}
	if err := errors.Join(err, os.Remove(w.file(preflightFileName))); err != nil {
		return err
	}
	if !q.hasMethod() {
		w.repeatFailedAdmissionCheck()
		w.awaitAdmissionChecks(ctx)
	}
	p := w.checkOtherServers(ctx, q)
	own := make(chan Preflight, 1)
	w.root.Send(w.follower, &dryRun{request: q, result: own})
	select {
	case <-ctx.Done():
		p.Obstacles = append(p.Obstacles, "this server is restarting: try again")
	case <-time.After(preflightSyncTimeout):
		p.Obstacles = append(p.Obstacles, "the leader of the old ensemble does not answer")
	case o := <-own:
		p.Obstacles = append(p.Obstacles, o.Obstacles...)
		p.Warnings = append(p.Warnings, o.Warnings...)
		p.Notes = o.Notes
	}
	return writeJSONFile(w.file(preflightAnswerFileName), p)
}

// repeatFailedAdmissionCheck tries the old client ports again if none has answered. The operator may have opened one.
func (w *requestWatcher) repeatFailedAdmissionCheck() {
	if w.admission().unchecked != "" && !w.Progress().CheckingAdmission {
		w.update(func(p *peermsg.Migration) { p.CheckingAdmission = true })
		w.root.Send(w.follower, &checkAdmissionAgain{})
	}
}

// awaitAdmissionChecks waits, for a limited time, until no new server is still trying the old client ports.
func (e *OldEnsemble) awaitAdmissionChecks(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	isChecking := func(p Peer) bool { return p.CheckingAdmission }
	for e.Progress().CheckingAdmission || slices.ContainsFunc(AskPeers(ctx, e.client, e.config), isChecking) {
		if ctxtime.Sleep(ctx, minPeerPollInterval) != nil {
			return
		}
	}
}

// checkOtherServers checks the preconditions that need the network: the old client ports, and the other new servers.
func (e *OldEnsemble) checkOtherServers(ctx context.Context, q TakeoverRequest) Preflight {
	p := Preflight{RequestID: q.RequestID}
	if err := verifyOldClientPortsClosed(ctx, e.config, e.oldMembership(), q.ClosedOldClientAddrs); err != nil {
		p.Obstacles = append(p.Obstacles, err.Error())
	}
	peers := AskPeers(ctx, e.client, e.config)
	if q.InPlace {
		own := Peer{Line: e.config.Self()}
		if e.preparation != nil {
			own.InPlace = e.preparation.Inspect(ctx, e.config)
		}
		p.Obstacles = append(p.Obstacles, inPlaceObstacles(e.oldMembership(), append(peers, own))...)
	}
	for _, peer := range peers {
		if e.awaitsItsTurn(peer) && (q.InPlace || !q.hasMethod()) { // "start it" is bad advice for a machine that is not prepared
			continue
		}
		if why := peer.obstacle(e.Progress()); why != "" {
			p.Obstacles = append(p.Obstacles, why)
			continue
		}
		port := e.config.ClientPortOf(peer.Line)
		if port == 0 {
			port = peer.Line.QuorumPort
		}
		p.Following = append(p.Following, net.JoinHostPort(peer.Line.Host, strconv.Itoa(port)))
	}
	return p
}

// lagObstacle returns why a server whose sync has taken so long must not take over, or "".
func lagObstacle(behind time.Duration) string {
	if behind <= maxLag {
		return ""
	}
	return fmt.Sprintf("this server is %v behind the old ensemble; try again when there is less load on this server or on the old ensemble, "+
		"or on a server that is closer to the old leader", behind.Round(time.Millisecond))
}
