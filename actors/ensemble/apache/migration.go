package apache

import (
	"fmt"
	"slices"
	"sync"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// MigrationOptions configure a Migration.
type MigrationOptions struct {
	Config *config.Config
	State  *state.Server // receives the reason for being unavailable, and the warnings
	Events *event.Bus
	Log    zerolog.Logger
	Peers  PeerClient // nil for a standalone server
}

// Migration is what a server knows about a live migration. It outlives restarts of the replica, and is safe for
// concurrent use.
type Migration struct {
	config *config.Config
	state  *state.Server
	events *event.Bus
	log    zerolog.Logger
	client PeerClient
	dialer *dialer

	preparation *Preparation // nil unless the migration is in place

	mu              sync.Mutex
	progress        peermsg.Migration
	peers           map[wire.ServerID]Peer // the latest answer of each other new server
	old             oldMembership
	lastAdmission   *admission // nil before the first check
	expectedSchemes []string   // see apache.Learner.ExpectSchemes

	recording         sync.Mutex // it is held during a write to disk, so no actor takes it
	recordedAdmission *admission // nil if there is none
}

// NewMigration returns the state of a server that has not begun to follow an old ensemble.
func NewMigration(o MigrationOptions) *Migration {
	c := o.Config
	return &Migration{config: c, state: o.State, events: o.Events, log: o.Log, client: o.Peers, peers: make(map[wire.ServerID]Peer),
		preparation:       loadPreparation(o),
		recordedAdmission: loadAdmission(o),
		dialer:            &dialer{config: c, log: o.Log, events: o.Events},
		progress:          peermsg.Migration{Server: c.MyID, Phase: peermsg.MigrationNone, Members: memberSummary(c)}}
}

// memberSummary describes the voters and observers, on which the new servers must agree.
func memberSummary(c *config.Config) string {
	return fmt.Sprintf("voters %v and observers %v", c.Voters(), c.Observers())
}

// Progress returns what this server tells the other new servers.
func (m *Migration) Progress() peermsg.Migration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.progress
}

func (m *Migration) update(change func(*peermsg.Migration)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.progress)
}

// setPhase records a step before the cutover, under the old leader of an epoch.
func (m *Migration) setPhase(phase peermsg.MigrationPhase, epoch wire.Epoch) {
	m.update(func(p *peermsg.Migration) {
		p.Phase = phase
		p.Epoch = epoch
	})
}

// SetEmptied records whether this server starts without data, beside ZooKeeper files that it has once imported.
func (m *Migration) SetEmptied(is bool) {
	m.update(func(p *peermsg.Migration) { p.IsEmptied = is })
}

// SetOpened records that this server has opened its data, and where their import ends.
func (m *Migration) SetOpened(imported wire.Zxid) {
	m.update(func(p *peermsg.Migration) {
		p.IsEmptied = false
		p.ImportedZxid = imported
	})
}

// SetHandedOver records the cutover. The zxid is 0 if it is not known.
func (m *Migration) SetHandedOver(cutover wire.Zxid) {
	m.update(func(p *peermsg.Migration) {
		p.Phase = peermsg.MigrationHandedOver
		p.CutoverZxid = cutover
	})
	m.setWarnings(nil, "")
}

// SetTakenOver records that this server serves migrated data under a leader of its own ensemble.
func (m *Migration) SetTakenOver() {
	m.update(func(p *peermsg.Migration) { p.Phase = peermsg.MigrationTakenOver })
}

func (m *Migration) oldMembership() oldMembership {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.old
}

func (m *Migration) setOldMembership(old oldMembership) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.old = old
}

// expectSchemes adds to the ACL schemes that the old leader should support, and returns all of them.
func (m *Migration) expectSchemes(schemes ...string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.expectedSchemes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.expectedSchemes, schemes))))
	return m.expectedSchemes
}

func (m *Migration) setDigestMismatch(differs bool) {
	m.update(func(p *peermsg.Migration) { p.DigestMismatch = differs })
}
