package members

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	// proofTimeout limits the proof that a server answers at one address, which takes several round trips.
	proofTimeout = 8 * time.Second
	// proofLifetime is how long the result of a proof waits for the change to be requested again.
	proofLifetime = 30 * time.Second
)

// addressProofs has the proofs that are in progress or have just ended. They outlast the request that has started them.
type addressProofs struct {
	mu  sync.Mutex
	all map[provenAddress]*addressProof
}

// provenAddress is the claim that a process answers at a quorum address.
type provenAddress struct {
	address string
	process uint64
}

type addressProof struct {
	done chan struct{}
	err  error // set before done is closed
}

// Reaches implements leader.AddressBook.
func (b *addressBook) Reaches(ctx context.Context, s membership.Server) error {
	claim := provenAddress{s.QuorumAddress(), b.o.ProcessID}
	if h := b.o.Network.PeerHello(s.ID); h != nil {
		claim.process = h.ProcessID
	}
	return b.proofs.result(ctx, claim, b.prove)
}

func (b *addressBook) prove(claim provenAddress) (err error) {
	query := peermsg.NodeInfo{ProcessID: b.o.ProcessID, SplitBrainInfo: &peermsg.SplitBrainInfo{Server: wire.Nobody}}
	addresses := strings.Split(claim.address, "|")
	for _, address := range addresses {
		ctx, cancel := context.WithTimeout(context.Background(), proofTimeout/time.Duration(len(addresses)))
		var answer peermsg.NodeInfo
		answer, err = b.o.Network.Requests().Probe(ctx, address, query)
		cancel()
		if err == nil && answer.ProcessID == claim.process {
			return nil
		}
		if err == nil {
			err = fmt.Errorf("another server answers at %s", address)
		}
	}
	return err
}

// result returns the result of a proof, or wire.ReconfigInProgress. Only the call that starts the proof waits for it,
// until ctx ends. A failure is returned once, since the operator may correct its cause.
func (p *addressProofs) result(ctx context.Context, claim provenAddress, prove func(provenAddress) error) error {
	proof, isNew := p.start(claim, prove)
	if isNew {
		select {
		case <-proof.done:
		case <-ctx.Done():
		}
	}
	select {
	case <-proof.done:
	default:
		return wire.ReconfigInProgress
	}
	if proof.err != nil {
		p.forget(claim, proof)
	}
	return proof.err
}

func (p *addressProofs) start(claim provenAddress, prove func(provenAddress) error) (proof *addressProof, isNew bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.all[claim]; known != nil {
		return known, false
	}
	if p.all == nil {
		p.all = make(map[provenAddress]*addressProof)
	}
	started := &addressProof{done: make(chan struct{})}
	p.all[claim] = started
	go func() {
		started.err = prove(claim)
		close(started.done)
		time.AfterFunc(proofLifetime, func() { p.forget(claim, started) })
	}()
	return started, true
}

func (p *addressProofs) forget(claim provenAddress, proof *addressProof) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all[claim] == proof {
		delete(p.all, claim)
	}
}
