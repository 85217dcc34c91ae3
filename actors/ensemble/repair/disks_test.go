package repair

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/logtest"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/ensemble/resolver"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// The histories of a disk, and the peers, that the tables of this package share.

type steps = []func(*datatest.Disk)

func build(t *testing.T, history steps) *datatest.Disk {
	d := datatest.New(t)
	for _, step := range history {
		step(d)
	}
	return d
}

func standalone(d *datatest.Disk) { d.Write(3) }

func member(d *datatest.Disk) {
	d.Join("ours", 1, 2, 3)
	d.Write(3)
	d.Configure(d.Lines(1, 2, 3))
}

var (
	checkpointed    = (*datatest.Disk).Checkpoint
	trimmed         = (*datatest.Disk).Trim
	damagedLog      = (*datatest.Disk).DamageLog
	damagedSnapshot = (*datatest.Disk).DamageSnapshot
)

func lostTwoWrites(d *datatest.Disk) { d.LoseWrites(2) }

func damagedSideFile(d *datatest.Disk) { d.DamageFile(metadata.RestoreRecordFile) }

// lostID makes the server self-managed, and deletes the file with its id.
func lostID(d *datatest.Disk) {
	d.Must(metadata.SetMembership(d.Config.DataDir, nil, metadata.Membership{ServerID: 1}))
	d.Write(1)
	d.Must(os.Remove(filepath.Join(d.Config.StateDir(), metadata.MembershipFile.Name)))
	d.SelfManage()
}

// startError returns the error with which a start fails.
func startError(t *testing.T, d *datatest.Disk) error {
	_, err := logreplay.Verify(d.Config, true)
	if err == nil {
		t.Fatal("the disk is not damaged")
	}
	return err
}

// readable returns how many of the acknowledged writes a start finds.
func readable(d *datatest.Disk) int {
	data, err := logreplay.ReadOfflineData(d.Config, unlocked.New().Options(), zerolog.Nop())
	d.Must(err)
	return len(d.Acknowledged) - len(d.Missing(data.Tree))
}

// survivesExpiry reports whether a directory with damaged files is still there after the time of a quarantine.
func survivesExpiry(d *datatest.Disk, dir, clusterID string) bool {
	_, err := persistence.TrimQuarantine(d.Config.DataDir, d.Config.DataLogDir, clusterID, time.Now().Add(2*persistence.QuarantineRetention))
	d.Must(err)
	_, err = os.Stat(dir)
	return err == nil
}

// fakePeers answers health checks by address.
type fakePeers struct {
	disk  *datatest.Disk
	names *resolver.Resolver

	mu      sync.Mutex
	answers map[string]peermsg.Health
	asked   []string
}

func newPeers(t *testing.T, d *datatest.Disk) *fakePeers {
	p := &fakePeers{disk: d, names: resolver.New(resolver.Options{}), answers: make(map[string]peermsg.Health)}
	t.Cleanup(p.names.Close)
	return p
}

// serve makes some of the voters 1 to 3 serve with a log that ends at last.
func (p *fakePeers) serve(clusterID string, last wire.Zxid, ids ...wire.ServerID) {
	for _, id := range ids {
		p.answer(peermsg.Health{Server: id, ClusterID: clusterID, Membership: p.disk.Lines(1, 2, 3), LastZxidPerEpoch: []wire.Zxid{last},
			LogIntact: true, Serving: true})
	}
}

func (p *fakePeers) answer(h peermsg.Health) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answers[p.disk.Address(h.Server)] = h
}

func (p *fakePeers) Health(_ context.Context, address string) (*peermsg.Health, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked = append(p.asked, address)
	if h, ok := p.answers[address]; ok {
		return &h, nil
	}
	return nil, errors.New("connection refused")
}

func (p *fakePeers) Resolver() *resolver.Resolver { return p.names }

func newRepairer(d *datatest.Disk) (*Repairer, *logtest.Buffer) {
	log := new(logtest.Buffer)
	s := state.New()
	return &Repairer{Config: d.Config, State: s, Metrics: metrics.NewRegistryOf(s), Log: zerolog.New(log),
		LogWait: func() time.Duration { return 0 }, FilesUnusable: new(atomic.Bool)}, log
}
