package chaos

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"troupe/bench/servers"
	"troupe/bench/servers/lan"
)

// Fault is the name of a fault.
type Fault string

// The faults. Most of them last for a while and are then repaired.
const (
	KillLeader              Fault = "kill-leader"
	KillFollower            Fault = "kill-follower"
	KillAll                 Fault = "kill-all"
	StopLeader              Fault = "stop-leader"
	PauseLeader             Fault = "pause-leader"
	PauseFollower           Fault = "pause-follower"
	PauseAll                Fault = "pause-all"
	IsolateLeader           Fault = "isolate-leader"
	IsolateFollower         Fault = "isolate-follower"
	IsolateMinority         Fault = "isolate-minority"
	IsolateMajority         Fault = "isolate-majority"
	BridgePartition         Fault = "bridge"
	DropLeaderInbound       Fault = "deaf-leader"
	DropLeaderOutbound      Fault = "mute-leader"
	FlappingPartition       Fault = "flapping"
	PacketDelay             Fault = "delay"
	DelayOneLink            Fault = "late-link"
	PacketLoss              Fault = "loss"
	WipeFollower            Fault = "wipe-follower"
	TruncateFollowerWAL     Fault = "tear-follower"
	CorruptFollowerWAL      Fault = "flip-follower"
	RestartStaleServerFirst Fault = "older-first"
	RestartStaleServerLast  Fault = "newest-first"
	RollingRestart          Fault = "rolling-restart"
	DiskSlow                Fault = "disk-slow"
	DiskFull                Fault = "disk-full"
	DiskError               Fault = "disk-error"
	LoseUnsynced            Fault = "lose-unsynced"
	ClockForward            Fault = "clock-forward"
	ClockBack               Fault = "clock-back"
	PanicActor              Fault = "panic-actor"
	DelayActor              Fault = "delay-actor"
	DropMessages            Fault = "drop-messages"
	DemoteFollower          Fault = "demote-follower"
	RemoveFollower          Fault = "remove-follower"
	RenewCertificates       Fault = "renew-certificates"
)

// FaultInfo describes a fault that a chaos run can inject, and holds its implementation.
type FaultInfo struct {
	Fault       Fault
	Description string
	needs       Requirement
	traits      faultTrait
	// inject injects the fault, and registers the functions that repair it with the injector. It is nil for an
	// application's fault, and for one that an Extension has registered.
	inject func(*Injector) error
}

// faultTrait is a set of properties of a fault.
type faultTrait int

const (
	// traitExclusive marks a fault that must not overlap with another, because a server loses acknowledged data, or because
	// the fault hits all servers.
	traitExclusive faultTrait = 1 << iota
	// traitOptIn marks a fault that runs only if the user names it, so that seeds keep producing the plans of earlier
	// releases.
	traitOptIn
	// traitPauses marks a fault that suspends processes and later resumes them.
	traitPauses
	// traitSilencesPeers marks a fault during which servers receive nothing from each other, while their connections stay open.
	traitSilencesPeers
	// hitsClients marks a registered fault that hits the clients of its workload.
	hitsClients
	// hitsApplication marks a fault that hits the user's command: see applicationFaults.
	hitsApplication
	// traitProcedure marks a registered step that has no repair, and so no time to recover.
	traitProcedure
)

// applicationFault has the traits of every fault that hits the user's command.
const applicationFault = hitsApplication | traitExclusive | traitOptIn

// has reports whether a fault has a trait.
func (f *FaultInfo) has(t faultTrait) bool { return f.traits&t != 0 }

// Requirement is a capability that the test ensemble must have for a fault to be injectable.
type Requirement int

const (
	needsNothing          Requirement = iota
	NeedsPartitions                   // the fault needs links between servers that can be partitioned
	needsPrivateNetwork               // the fault needs a private network that can drop and delay packets
	troupeFiles                       // the fault needs Troupe's on-disk format
	NeedsFaultBinary                  // the fault needs a binary built with fault injection: see servers.CheckFaultInjectionBuild
	NeedsFaultSocket                  // the fault needs test servers: see servers.CheckActorFaults
	needsCertificates                 // the fault needs servers that authenticate each other with certificates
	NeedsSharedMembership             // the fault needs one reconfigurable membership that all servers share
)

// Faults lists every fault with its description, requirement, traits and implementation.
var Faults = []FaultInfo{
	{KillLeader, "SIGKILL for the leader; it is started again", needsNothing, 0, signalFault(leader, syscall.SIGKILL)},
	{KillFollower, "SIGKILL for a follower; it is started again", needsNothing, 0, signalFault(oneFollower, syscall.SIGKILL)},
	{KillAll, "SIGKILL for all servers at once; they are started again",
		needsNothing, traitExclusive, signalFault(allServers, syscall.SIGKILL)},
	{StopLeader, "SIGTERM for the leader; it is started again", needsNothing, 0, signalFault(leader, syscall.SIGTERM)},
	{PauseLeader, "SIGSTOP for the leader, whose connections stay open; later SIGCONT", needsNothing, traitPauses, pauseFault(leader)},
	{PauseFollower, "SIGSTOP for a follower; later SIGCONT", needsNothing, traitPauses, pauseFault(oneFollower)},
	{PauseAll, "SIGSTOP for all servers; later SIGCONT", needsNothing, traitExclusive | traitPauses, pauseFault(allServers)},
	{IsolateLeader, "all data between the leader and the other servers is lost", NeedsPartitions, traitSilencesPeers, partitionFault(leader, dropBothWays)},
	{IsolateFollower, "a follower is partitioned from the other servers", NeedsPartitions, traitSilencesPeers, partitionFault(oneFollower, dropBothWays)},
	{IsolateMinority, "several followers are partitioned; the others still have a quorum",
		NeedsPartitions, traitSilencesPeers, partitionFault(minority, dropBothWays)},
	{IsolateMajority, "so many followers are partitioned that the leader loses its quorum",
		NeedsPartitions, traitSilencesPeers, partitionFault(majority, dropBothWays)},
	{BridgePartition, "the network is split into two halves, and only one server reaches both", NeedsPartitions, traitSilencesPeers, bridgeFault},
	{DropLeaderInbound, "all data that other servers send to the leader is lost", NeedsPartitions, traitSilencesPeers, partitionFault(leader, dropInbound)},
	{DropLeaderOutbound, "all data that the leader sends to other servers is lost", NeedsPartitions, traitSilencesPeers, partitionFault(leader, dropOutbound)},
	{FlappingPartition, "a server is cut off and connected again, several times a second", NeedsPartitions, 0, flapFault},
	{PacketDelay, "all packets between servers are delayed by 10 to 100 ms", needsPrivateNetwork, 0, degradeFault(allServers, slowLink)},
	{DelayOneLink, "packets from the leader to one follower are delayed by 0.2 to 2 s", needsPrivateNetwork, 0, delayOneLink},
	{PacketLoss, "5 to 30 % of all packets between servers are lost", needsPrivateNetwork, 0, degradeFault(allServers, lossyLink)},
	{WipeFollower, "SIGKILL for a follower; it is started again without its data", needsNothing, traitExclusive, wipeFault},
	{TruncateFollowerWAL, "SIGKILL for a follower; the end of its log is cut off before it is started again",
		troupeFiles, traitExclusive, damageFault(truncateWAL)},
	{CorruptFollowerWAL, "SIGKILL for a follower; a bit in its files is flipped. If it then refuses to start, it is started without its data",
		troupeFiles, traitExclusive, damageFault(FlipBit)},
	{RestartStaleServerFirst, "SIGKILL for a follower, later for all others; the follower, whose data is older, is started first",
		needsNothing, traitExclusive, restartOrder(true)},
	{RestartStaleServerLast, "SIGKILL for a follower, later for all others; the follower, whose data is older, is started last",
		needsNothing, traitExclusive, restartOrder(false)},
	{RollingRestart, "SIGTERM for one server after the other; each is started again before the next", needsNothing, traitExclusive, rollingRestart},
	{DiskSlow, "each sync of a server's disk takes 20 to 500 ms longer", NeedsFaultBinary, 0, commandFault(anyServer, slowDisk, diskOK)},
	{DiskFull, "a server's disk is full; the server is started again if it ends",
		NeedsFaultBinary, 0, commandFault(anyServer, fixedCommand("disk full"), diskOK)},
	{DiskError, "syncs of a server's disk fail; the server is started again when it has ended",
		NeedsFaultBinary, 0, commandFault(anyServer, fixedCommand("disk error"), diskOK)},
	{LoseUnsynced, "some or all servers lose power, and all data that was not synced; they are started again", NeedsFaultBinary, traitExclusive, losePower},
	{ClockForward, "the wall clock of a server jumps forward, by up to two days, and later back",
		NeedsFaultBinary, 0, commandFault(anyServer, clockJumpCommand("+"), clockOK)},
	{ClockBack, "the wall clock of a server jumps back, and later forward", NeedsFaultBinary, 0, commandFault(anyServer, clockJumpCommand("-"), clockOK)},
	{PanicActor, "an actor of a server panics, and its supervisor recovers; the server is started again if it ends", NeedsFaultSocket, 0, panicFault},
	{DelayActor, "each message to an actor of a server takes 1 to 200 ms longer, for a second", NeedsFaultSocket, 0, commandFault(anyServer, delayCommand, "")},
	{DropMessages, "a server loses 1 to 20 frames from other servers", NeedsFaultBinary, 0, commandFault(anyServer, dropFramesCommand, "")},
	{DemoteFollower, "a reconfiguration makes a follower an observer, and later a follower again", NeedsSharedMembership, traitExclusive, demoteFault},
	{RemoveFollower, "a reconfiguration removes a follower, which ends; later it is started and added again",
		NeedsSharedMembership, traitExclusive | traitOptIn, remove},
	{RenewCertificates, "all servers get certificates of a new authority while they run, and one is killed and started again (needs --tls)",
		needsCertificates, traitOptIn, rotateCA},
	{LoseReplies, "a command: one request in four is applied, but its reply is lost with the connection", needsNothing, applicationFault, nil},
	{ExpireSession, "a command: its clients are disconnected, and their sessions expire at once", needsNothing, applicationFault, nil},
	{DropConnections, "a command: its connections are closed, and its sessions stay", needsNothing, applicationFault, nil},
	{ShortPartition, "a command: it reaches no server for a quarter of its session timeout", needsNothing, applicationFault, nil},
	{LongPartition, "a command: its connections are silent until its sessions have expired", needsNothing, applicationFault, nil},
	{IsolateSession, "a command: the session that seems to lead is partitioned until after its expiry; the others go on", needsNothing, applicationFault, nil},
	{LaggingServer, "a command: a session that reads is moved to a follower that lags by 500 ms", needsNothing, applicationFault, nil},
	{LongOutage, "a command: all servers are down for three session timeouts, and at least 20 s", needsNothing, applicationFault, nil},
	{PauseClient, "a command: SIGSTOP for its process that seems to lead, until after its session's expiry (needs Linux)", needsNothing, applicationFault, nil},
}

func (f *FaultInfo) worksWith(workload string) bool {
	if r, isRegistered := registered[f.Fault]; isRegistered {
		return slices.Contains(r.Workloads, workload)
	}
	return workload == applicationWorkload || !f.has(hitsApplication)
}

// needsOwnNetwork reports whether a fault is impossible between proxies.
func (f *FaultInfo) needsOwnNetwork() bool {
	return f.needs == needsPrivateNetwork || f.needs == NeedsSharedMembership
}

// AllFaultNames returns the names of all faults of a workload.
func AllFaultNames(workload string) (all []Fault) {
	for _, f := range Faults {
		if f.worksWith(workload) {
			all = append(all, f.Fault)
		}
	}
	return all
}

// info describes the fault; nil if there is no fault with this name.
func (f Fault) info() *FaultInfo {
	for i := range Faults {
		if Faults[i].Fault == f {
			return &Faults[i]
		}
	}
	return nil
}

// Needs returns what an ensemble must have for the fault.
func (f Fault) Needs() Requirement { return f.info().needs }

// Network is the kind of network between the servers of a run.
type Network string

// The kinds of network over which the servers of a run can be connected.
const (
	LoopbackNetwork  Network = "loopback" // direct connections on loopback, which cannot be partitioned
	ProxyNetwork     Network = "proxies"  // connections through proxies on loopback, which can be partitioned
	NamespaceNetwork Network = "lan"      // a private network with a namespace per server; see package lan
)

// CheckInjectable returns an error that says why a fault cannot be injected into a target on this network, or nil.
func CheckInjectable(f Fault, target string, n Network) error {
	info := f.info()
	switch {
	case info == nil && slices.Contains(ToolFaults, f):
		return errToolOnly
	case info == nil:
		return errors.New("there is no such fault; see --list")
	case info.needs == NeedsSharedMembership && (target != string(servers.Troupe) || n == ProxyNetwork):
		return errors.New("needs Troupe's servers, and a network in which a server has the same address for all others, " +
			"which proxies do not provide")
	case info.needs == troupeFiles && target != string(servers.Troupe):
		return errors.New("can damage only the files of Troupe's servers")
	case slices.Contains([]Requirement{NeedsFaultBinary, NeedsFaultSocket}, info.needs) && target != string(servers.Troupe):
		return errors.New("needs Troupe's servers, which take commands that inject it")
	case info.needs == needsPrivateNetwork && n != NamespaceNetwork:
		return errors.New("needs a network of the servers' own (--network lan), which can lose and delay packets")
	case info.needs == NeedsPartitions && n == ProxyNetwork && target != string(servers.Troupe):
		return errors.New("ZooKeeper's servers do not form an ensemble again after proxies have held their connections back")
	case info.needs == NeedsPartitions && n == LoopbackNetwork:
		return errors.New("needs a network that can be cut, which loopback cannot")
	}
	return nil
}

// CheckInjectable returns an error that says why a fault cannot be injected with these options, or nil.
func (o *Options) CheckInjectable(f Fault) error {
	err := o.checkFaultOptions(f)
	switch {
	case err != nil:
	case f == PauseClient && runtime.GOOS != "linux":
		err = errors.New("needs Linux, to find the process that has a session")
	case f.info().needs == NeedsFaultSocket:
		err = servers.CheckActorFaults(o.Binary)
	case f.info().needs == NeedsFaultBinary:
		err = servers.CheckFaultInjectionBuild(o.Binary)
	}
	if err == nil && o.runner != nil {
		return o.runner.CheckMachine(o, f)
	}
	return err
}

// checkFaultOptions is the part of CheckInjectable that does not depend on the machine or the binaries.
func (o *Options) checkFaultOptions(f Fault) error {
	err := CheckInjectable(f, o.Target, o.Network)
	switch {
	case f.info() == nil:
		return err
	case o.Workload == applicationWorkload && f.info().needsOwnNetwork():
		return errors.New("needs a private network, but a run with a command keeps the machine's network")
	case err != nil:
		return err
	case f.info().has(hitsApplication) && o.Workload != applicationWorkload:
		return errors.New("needs a command after --")
	case !f.info().worksWith(o.Workload):
		return fmt.Errorf("needs --workload %s", strings.Join(registered[f].Workloads, " or "))
	case f == LaggingServer && o.Network == LoopbackNetwork:
		return errors.New("needs a network that can delay data, which loopback cannot")
	}
	if o.runner != nil {
		if err := o.runner.CheckFault(o, f); err != nil {
			return err
		}
	}
	if f.Needs() == needsCertificates && !o.TLS {
		return errors.New("needs servers that authenticate each other with certificates (--tls)")
	}
	return nil
}

// victimSelector picks the servers that a fault hits.
type victimSelector func(*Injector) []int

func leader(s *Injector) []int { return []int{s.leader} }

func allServers(s *Injector) (all []int) {
	for i := range s.Servers {
		if !slices.Contains(s.offline, i) {
			all = append(all, i)
		}
	}
	return all
}

// followers returns the indexes of all followers in random order. Observers are not included.
func followers(s *Injector) []int {
	all := slices.DeleteFunc(allServers(s), func(i int) bool { return i == s.leader || i >= s.voters })
	s.rnd.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func oneFollower(s *Injector) []int { return followers(s)[:1] }

func minority(s *Injector) []int { return followers(s)[:(s.voters-1)/2] }

func majority(s *Injector) []int {
	all := followers(s)
	return all[:min(len(all), s.voters/2+1)]
}

// anyServer selects a random server, preferably one that no concurrent fault has hit.
func anyServer(s *Injector) []int {
	unhit := slices.DeleteFunc(allServers(s), func(i int) bool { return slices.Contains(s.affected, i) })
	if len(unhit) == 0 {
		unhit = allServers(s)
	}
	return []int{unhit[s.rnd.IntN(len(unhit))]}
}

// randomSubset selects a random, non-empty subset of the servers.
func randomSubset(s *Injector) []int {
	all := slices.DeleteFunc(s.rnd.Perm(len(s.Servers)), func(i int) bool { return slices.Contains(s.offline, i) })
	return all[:1+s.rnd.IntN(len(all))]
}

// dropBothWays, in and out are the directions in which a partition drops traffic.
var dropBothWays, dropInbound, dropOutbound = [2]bool{true, true}, [2]bool{true, false}, [2]bool{false, true}

func slowLink(s *Injector) lan.LinkQuality {
	d := s.RandomDuration(10*time.Millisecond, 100*time.Millisecond)
	return lan.LinkQuality{Delay: d, Jitter: d / 2}
}

func lossyLink(s *Injector) lan.LinkQuality {
	return lan.LinkQuality{Loss: 0.05 + 0.25*s.rnd.Float64()}
}
