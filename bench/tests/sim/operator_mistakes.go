package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/wire"
)

// OperatorErrorKind is an operator action that can harm an ensemble.
type OperatorErrorKind int

// The kinds of operator mistakes. In a statically configured ensemble, the mistakes that concern peer discovery only
// restart the server.
const (
	WipeDisk                    OperatorErrorKind = iota
	RestoreOldestVolumeSnapshot                   // restore the server's first volume snapshot
	RestoreAnyVolumeSnapshot                      // restore a volume snapshot of any age
	CloneServer                                   // also start a volume snapshot on a second machine
	RunStandalone                                 // replace the server by a machine that runs standalone first
	SetEnsembleSizeToOne                          // set ensemble.size=1
	SetSelfAsOnlySeed                             // configure the server as the only seed
	ScaleUp                                       // start a further server
	ScaleDown                                     // make the server leave the ensemble, and stop it
	ScaleDownAbrupt                               // stop the server without leaving the ensemble
	StaleDNS                                      // for a while, discovery finds only the server itself
	MoveServer                                    // restart the server at a new address
	SwapAddresses                                 // restart the server and the next one with swapped addresses
	MoveAllServers                                // restart all servers at new addresses
	RestoreOneServer                              // restore a backup on this server only
	RestoreAllServers                             // restore a backup on all servers, in place
	RestoreOnEmptyDisks                           // restore a backup on all servers, on empty disks
	ReplaceFailedMachines                         // restore a backup on this server and two new machines, and power the old two on again
	CloneMajority                                 // also start copies of two servers' disks, as an ensemble of their own
	RollingRestart                                // restart the servers one at a time, which is harmless unless a copy waits
	ListOtherEnsemble                             // configure the servers with an address of the bystander
	ListedByOtherEnsemble                         // configure the bystander with the server's address
	CloneAtSameAddress                            // also start a current copy at the same address; the server is counted from the leader
	CloneFormerSoleVoter                          // also start the first volume snapshot, which leads if it is a sole voter's
	NumOperatorErrorKinds

	// CloneBeforeFirstWrite is the case of CloneServer in which the snapshot has no record. Only explicit plans have it.
	CloneBeforeFirstWrite
)

func (k OperatorErrorKind) String() string {
	return [...]string{"wipe the disk", "restore the oldest snapshot", "restore a snapshot", "clone", "run standalone", "edit the size",
		"edit the seeds", "scale up", "scale down", "scale down without leave", "stale DNS",
		"change the address", "swap addresses", "change all addresses", "restore a backup", "restore a backup on all", "restore a backup on empty disks",
		"replace failed machines", "clone a majority", "restart in turn", "list another ensemble", "be listed by another ensemble",
		"clone at the same address", "clone a former sole voter", CloneBeforeFirstWrite: "clone before the first write"}[k]
}

// isMaintenance reports whether an action is part of ordinary operation, and so must raise no alarm.
func (k OperatorErrorKind) isMaintenance() bool {
	switch k {
	case ScaleUp, ScaleDown, ScaleDownAbrupt, StaleDNS, MoveServer, SwapAddresses, MoveAllServers, RestoreAllServers, RollingRestart:
		return true
	}
	return false
}

// OperatorError is one harmful operator action, and the server that it affects.
type OperatorError struct {
	Kind                  OperatorErrorKind
	Server                int  // the server's index
	PartitionedAfterwards bool // the server cannot reach the others for a while afterwards
}

func (m OperatorError) String() string {
	if m.PartitionedAfterwards {
		return fmt.Sprintf("%v on h%d, partitioned", m.Kind, m.Server)
	}
	return fmt.Sprintf("%v on h%d", m.Kind, m.Server)
}

const (
	partitionTime  = 6 * time.Second // long enough for a lone server to accept writes
	standaloneTime = 2 * time.Second
)

// makeMistake carries out one operator mistake, such as wiping a disk or cloning a server.
func (w *world) makeMistake(m OperatorError) {
	n := w.nodes[m.Server]
	w.interruptRestore(m.Kind)
	switch m.Kind {
	case WipeDisk:
		w.replaceDisk(n, newDisk(w, n).clone())
	case RestoreOldestVolumeSnapshot:
		w.replaceDisk(n, w.snapshots[n][0])
	case RestoreAnyVolumeSnapshot:
		w.replaceDisk(n, pick(w, w.snapshots[n]))
	case CloneServer:
		n = w.cloneServer(n, pick(w, w.snapshots[n]))
	case CloneBeforeFirstWrite:
		n = w.cloneUnwritten(n)
	case CloneAtSameAddress:
		n = w.cloneAtSameAddress(m.Server)
	case CloneFormerSoleVoter:
		n = w.cloneFormerSoleVoter(n)
	case CloneMajority:
		w.cloneMajority(m.Server, m.PartitionedAfterwards)
		return
	case RollingRestart:
		w.restartInTurn(m.Server)
	case ListOtherEnsemble:
		w.listBystander(n)
	case ListedByOtherEnsemble:
		w.listInBystander(n)
	case RunStandalone:
		w.replaceDisk(n, newDisk(w, n).clone())
		n.idle = w.o.Seed%3 == 1
		w.runStandalone(n)
	case SetEnsembleSizeToOne, SetSelfAsOnlySeed:
		w.misconfigure(n, m.Kind)
	case ScaleUp:
		n = w.addServer()
	case ScaleDown, ScaleDownAbrupt:
		w.removeServer(n, m.Kind == ScaleDown)
	case StaleDNS:
		n.staleUntil = w.now + partitionTime
		w.healed = max(w.healed, n.staleUntil)
	case MoveServer:
		w.readdress([]*node{n}, w.newHosts(1))
	case SwapAddresses:
		next := w.nodes[(m.Server+1)%w.plan.Servers]
		w.readdress([]*node{n, next}, []int{next.host, n.host})
	case MoveAllServers:
		w.readdress(w.servers(), w.newHosts(len(w.servers())))
	case RestoreOneServer:
		w.restoreBackup([]*node{n}, false)
		w.damaged[n] = true
	case RestoreAllServers, RestoreOnEmptyDisks:
		w.restoreEnsemble(m.Kind == RestoreOnEmptyDisks)
	case ReplaceFailedMachines:
		w.retireMachines(m.Server)
		w.restoreEnsemble(true)
	}
	// A clone lacks the writes that its original has acknowledged since, and may form a quorum without them. If the mistake
	// has stopped the servers before any disk recorded such a write's commit, the write looks like an uncommitted proposal.
	if slices.ContainsFunc(w.nodes, func(o *node) bool { return o.isClone && o.alive }) {
		w.forgetDestroyedWrites()
	}
	if m.PartitionedAfterwards && n != nil {
		isolationFault(w, n, partitionTime)
		w.healed, w.splitBrainPossible = max(w.healed, w.now+partitionTime), true
	}
}

// restoreEnsemble restores the backup on all servers. If empty is true, their disks are replaced first.
func (w *world) restoreEnsemble(empty bool) {
	// Replaced machines may have come back, and admitted their replacements as further voters. The restore leaves those
	// machines out, so the restored servers that are intact need not be a quorum.
	for _, n := range w.servers() {
		if !n.isRunningMember() {
			continue
		}
		voters, restored := len(n.servers().Voters), len(w.servers())
		if voters > restored && restored-len(w.damaged) <= voters/2 {
			w.damaged[n] = true
		}
	}
	w.restoreBackup(w.servers(), empty)
	// A restore in place keeps a server's id, but one that an earlier restore has left without an id still has to bootstrap.
	w.restoring = slices.DeleteFunc(w.servers(), func(n *node) bool { return !n.selfManaged || n.hasMemberID() })
	if !empty || !w.nodes[0].selfManaged {
		return
	}
	w.restoring = w.servers()
	leftover := func(o *node) bool {
		// With ensemble.size=1, a restored server takes a probe as a sign that it belongs to a running ensemble.
		probed := o.size == 1 && w.plan.includes(ReplaceFailedMachines, ListedByOtherEnsemble)
		return probed || w.listsBystander(o) || o.isClone && o.alive || w.damaged[o] && !slices.Contains(w.dnsRecords, o.address())
	}
	if slices.ContainsFunc(w.nodes, leftover) {
		w.interruptRestore(ScaleDown) // count as damaged: the new bootstrap needs every server, and no member of the old ensemble
	}
}

// interruptRestore models a documented limitation: self-managed servers that are restored on empty disks bootstrap,
// which needs all of them. So if a mistake removes or adds a server before they have served, they count as damaged too.
func (w *world) interruptRestore(kind OperatorErrorKind) {
	switch kind {
	case SetEnsembleSizeToOne, StaleDNS, MoveServer, SwapAddresses, MoveAllServers, RestoreAllServers, RestoreOnEmptyDisks, RollingRestart:
		return
	}
	for _, n := range w.restoring {
		w.damaged[n] = true
	}
	for _, n := range w.nodes { // after a bootstrap from a restore, the first voter may still be the only one
		if n.serving && n.selfManaged && n.disk.restore.ID != "" && !n.servers().IsVoter(n.id) &&
			len(n.servers().Voters) < membership.TargetVoterCount(len(n.servers().AllServers())) {
			w.damaged[n] = true
		}
	}
}

// replaceDisk restarts a server with another disk. If the old disk had the last copy of a write, the loss is the
// operator's fault.
func (w *world) replaceDisk(n *node, d disk) {
	w.stop(n)
	n.install(d)
	w.damaged[n] = true
	w.splitBrainPossible = w.splitBrainPossible || w.isSoleVoterFromBeforeRestore(n)
	w.forgetDestroyedWrites()
	w.after(w.randUpTo(500*time.Millisecond), n.boot)
}

func (n *node) install(d disk) {
	*n.disk = d
	n.disk.node, n.disk.queue = n, nil
	n.disk.crash() // a simulated crash resets the disk's in-memory view to the copied log
}

// spare returns a machine that has never run, or nil.
func (w *world) spare() *node {
	if i := slices.IndexFunc(w.nodes[w.plan.Servers:], func(n *node) bool { return n.tree == nil }); i >= 0 {
		return w.nodes[w.plan.Servers+i]
	}
	return nil
}

// runStandalone restarts a server in standalone mode, and after standaloneTime restarts it with its previous
// configuration.
func (w *world) runStandalone(n *node) {
	if n.standalone {
		return
	}
	w.stop(n)
	n.standalone = true
	n.boot()
	w.healed = max(w.healed, w.now+standaloneTime)
	w.after(standaloneTime, func() {
		w.stop(n)
		n.standalone = false
		n.boot()
	})
}

// misconfigure restarts a server with a wrong configuration that lets it form an ensemble on its own.
func (w *world) misconfigure(n *node, kind OperatorErrorKind) {
	w.stop(n)
	n.size = 1
	if kind == SetSelfAsOnlySeed {
		n.seeds = []string{n.address()}
		if !n.selfManaged {
			n.file, w.damaged[n], w.splitBrainPossible = singleServerConfig(wire.ServerID(n.slot)), true, true
		}
	}
	n.boot()
}

func (w *world) addServer() *node {
	n := w.spare()
	if n == nil || !w.nodes[0].selfManaged {
		return nil
	}
	w.configure(n)
	w.dnsRecords = append(slices.Clip(w.dnsRecords), n.address())
	n.boot()
	return n
}

// removeServer stops a server and takes it out of DNS, as scaling down a StatefulSet does. Its disk stays.
func (w *world) removeServer(n *node, leave bool) {
	const grace = 4 * time.Second
	inc := n.incarnation
	remove := func() {
		if n.incarnation == inc {
			w.stop(n)
			w.dnsRecords = slices.DeleteFunc(slices.Clone(w.dnsRecords), func(address string) bool { return address == n.address() })
		}
	}
	w.damaged[n] = true
	if !leave || !n.selfManaged || !n.serving || n.standalone {
		remove()
		return
	}
	w.healed = max(w.healed, w.now+grace)
	w.after(grace, remove)
	n.leave(remove)
}
