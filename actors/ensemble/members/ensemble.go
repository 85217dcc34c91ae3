package members

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/recovery"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/membership"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Options configure an Ensemble, or a Bootstrap.
type Options struct {
	Config      *config.Config
	Persistence persistence.Options
	State       *state.Server
	Metrics     *metrics.Registry
	Log         zerolog.Logger
	Events      *event.Bus
	Network     *link.Network
	ProcessID   uint64 // identifies this OS process
	// HasClientWrites reports whether a client has ever changed the tree. Any goroutine may call it.
	HasClientWrites func() bool
}

// Ensemble implements peer.Ensemble. The membership comes from the configuration file until the first dynamic
// reconfiguration, and from the tree after that. Once Connect has returned, any goroutine may call its methods.
type Ensemble struct {
	o        Options
	data     *recovery.Data
	stored   metadata.Membership // the membership file, as of startup
	restored restoreOrigin
	// sharedSettings returns the settings that a handshake compares.
	sharedSettings func() []peermsg.Setting

	// These fields are set by Spawn and Connect.
	root          *actor.RootContext
	members, peer *actor.PID
	diskUsers     *sync.WaitGroup // goroutines that must end before the data files close
	importedZxid  wire.Zxid       // last zxid of the imported data; 0 if nothing was imported

	active     atomic.Pointer[membership.View]   // written by the peer actor
	ownLine    atomic.Pointer[membership.Server] // for the dynamicConfigFile; it has the addresses on which the server listens
	admission  membership.Admission
	published  atomic.Pointer[publishedState] // written by the members actor
	lostWrites lostWritesLocks
	proofs     addressProofs
}

// Load reads a member's metadata files, and returns its ensemble with the membership from the tree, if that has one.
func Load(o Options, data *recovery.Data) (e *Ensemble, err error) {
	e = &Ensemble{o: o, data: data, importedZxid: data.ImportedZxid, sharedSettings: config.MemoizePerCredentials(o.Config, (*config.Config).SharedSettings)}
	e.admission = membership.Admission{ReconfigEnabled: o.Config.Reconfig, PeersKnowSecret: o.Config.QuorumTLS == nil && len(o.Config.QuorumSecret) > 0}
	e.published.Store(new(publishedState))
	steps := []func() error{e.discardDamagedFiles, data.ComputeFingerprint, e.loadMemberState, e.loadRestored, e.loadMembership,
		e.loadLostWrites}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	o.State.Addresses.Store(new(state.MemberAddresses(e)))
	return e, nil
}

// discardDamagedFiles removes the damaged metadata files that a server can do without.
func (e *Ensemble) discardDamagedFiles() error {
	removed, err := metadata.RemoveDamagedAdvisoryFiles(e.o.Config.DataDir, e.o.Persistence.Files)
	if len(removed) > 0 {
		e.logDiscarded(removed...)
	}
	return err
}

func (e *Ensemble) logDiscarded(files ...string) {
	e.o.Log.Warn().Str("code", "metadata_file_discarded").Strs("files", files).
		Msg("these files in dataDir were damaged, and are discarded; they hold no data, and the server starts without them")
}

// PostdatesFirstRelease reports whether this server was restored from a backup, or has bootstrapped a self-managed ensemble.
func (e *Ensemble) PostdatesFirstRelease() bool {
	return e.restored.point.ID != "" || e.stored.InitialCluster != ""
}
