package chaos

import (
	"fmt"
	"slices"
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
	needs       requirement
	traits      trait
	// inject injects the fault, and registers the functions that repair it with the injector.
	inject func(*injector) error
}

// trait is a set of properties of a fault.
type trait int

const (
	// exclusive marks a fault that must not overlap with another, because a server loses acknowledged data, or because
	// the fault hits all servers.
	exclusive trait = 1 << iota
	// total marks a fault during which no server serves clients.
	total
	// optIn marks a fault that runs only if the user names it, so that seeds keep producing the plans of earlier
	// releases.
	optIn
	// pauses marks a fault that suspends processes and later resumes them.
	pauses
	// silent marks a fault during which servers receive nothing from each other, while their connections stay open.
	silent
	// hitsClients marks a fault that hits the client machines of the workload "recipes".
	hitsClients
)

// clientFault has the traits of every fault that hits clients.
const clientFault = hitsClients | exclusive | optIn

// has reports whether a fault has a trait.
func (f *FaultInfo) has(t trait) bool { return f.traits&t != 0 }

// requirement is a capability that the test ensemble must have for a fault to be injectable.
type requirement int

const (
	nothing          requirement = iota
	cuts                         // the fault needs links between servers that can be partitioned
	network                      // the fault needs a private network that can drop and delay packets
	troupeFiles                  // the fault needs Troupe's on-disk format
	commands                     // the fault needs a binary built with fault injection: see servers.CheckFaultInjectionBuild
	certificates                 // the fault needs servers that authenticate each other with certificates
	sharedMembership             // the fault needs one reconfigurable membership that all servers share
)

// Faults lists every fault with its description, requirement, traits and implementation.
var Faults = []FaultInfo{
	{KillLeader, "SIGKILL for the leader; it is started again", nothing, 0, end(leader, syscall.SIGKILL)},
	{KillFollower, "SIGKILL for a follower; it is started again", nothing, 0, end(follower, syscall.SIGKILL)},
	{KillAll, "SIGKILL for all servers at once; they are started again", nothing, exclusive | total, end(everybody, syscall.SIGKILL)},
	{StopLeader, "SIGTERM for the leader; it is started again", nothing, 0, end(leader, syscall.SIGTERM)},
	{PauseLeader, "SIGSTOP for the leader, whose connections stay open; later SIGCONT", nothing, pauses, pause(leader)},
	{PauseFollower, "SIGSTOP for a follower; later SIGCONT", nothing, pauses, pause(follower)},
	{PauseAll, "SIGSTOP for all servers; later SIGCONT", nothing, exclusive | total | pauses, pause(everybody)},
	{IsolateLeader, "all data between the leader and the other servers is lost", cuts, silent, cut(leader, both)},
	{IsolateFollower, "the same for a follower", cuts, silent, cut(follower, both)},
	{IsolateMinority, "the same for several followers; the others still have a quorum", cuts, silent, cut(minority, both)},
	{IsolateMajority, "the same for so many followers that the leader loses its quorum", cuts, silent, cut(majority, both)},
	{BridgePartition, "the network is split into two halves, and only one server reaches both", cuts, silent, bridge},
	{DropLeaderInbound, "all data that other servers send to the leader is lost", cuts, silent, cut(leader, in)},
	{DropLeaderOutbound, "all data that the leader sends to other servers is lost", cuts, silent, cut(leader, out)},
	{FlappingPartition, "a server is cut off and connected again, several times a second", cuts, 0, flap},
	{PacketDelay, "all packets between servers are delayed by 10 to 100 ms", network, 0, degrade(everybody, slow)},
	{DelayOneLink, "packets from the leader to one follower are delayed by 0.2 to 2 s", network, 0, delayOneLink},
	{PacketLoss, "5 to 30 % of all packets between servers are lost", network, 0, degrade(everybody, lossy)},
	{WipeFollower, "SIGKILL for a follower; it is started again without its data", nothing, exclusive, wipe},
	{TruncateFollowerWAL, "SIGKILL for a follower; the end of its log is cut off before it is started again", troupeFiles, exclusive, damage(truncateWAL)},
	{CorruptFollowerWAL, "SIGKILL for a follower; a bit in its files is flipped. If it then refuses to start, it is started without its data", troupeFiles, exclusive, damage(flipBit)},
	{RestartStaleServerFirst, "SIGKILL for a follower, later for all others; the follower, whose data is older, is started first", nothing, exclusive, restartOrder(true)},
	{RestartStaleServerLast, "the same; the follower is started last", nothing, exclusive, restartOrder(false)},
	{RollingRestart, "SIGTERM for one server after the other; each is started again before the next", nothing, exclusive, rollingRestart},
	{DiskSlow, "each sync of a server's disk takes 20 to 500 ms longer", commands, 0, inject(anyServer, slowDisk, diskOK)},
	{DiskFull, "a server's disk is full; the server is started again if it ends", commands, 0, inject(anyServer, always("disk full"), diskOK)},
	{DiskError, "syncs of a server's disk fail; the server is started again when it has ended", commands, 0, inject(anyServer, always("disk error"), diskOK)},
	{LoseUnsynced, "some or all servers lose power, and all data that was not synced; they are started again", commands, exclusive, losePower},
	{ClockForward, "the wall clock of a server jumps forward, by up to two days, and later back", commands, 0, inject(anyServer, jump("+"), clockOK)},
	{ClockBack, "the wall clock of a server jumps back, and later forward", commands, 0, inject(anyServer, jump("-"), clockOK)},
	{PanicActor, "an actor of a server panics", commands, 0, inject(anyServer, panics, "")},
	{DelayActor, "each message to an actor of a server takes 1 to 200 ms longer, for a second", commands, 0, inject(anyServer, delays, "")},
	{DropMessages, "a server loses 1 to 20 frames from other servers", commands, 0, inject(anyServer, dropFramesCommand, "")},
	{DemoteFollower, "a reconfiguration makes a follower an observer, and later a follower again", sharedMembership, exclusive, demote},
	{RemoveFollower, "a reconfiguration removes a follower, which ends; later it is started and added again", sharedMembership, exclusive | optIn, remove},
	{RenewCertificates, "all servers get certificates of a new authority while they run, and one is killed and started again (needs --tls)", certificates, optIn, rotateCA},
	{IsolateHolder, "recipes: the lock's holder is partitioned from all servers", nothing, clientFault, againstHolder(isolateHolder)},
	{IsolateHolderServer, "recipes: the holder reaches only one follower, which is partitioned from the other servers",
		cuts, clientFault, againstHolder(isolateHolderServer)},
	{KillHolder, "recipes: SIGKILL for the holder's troupe lock, but not for its command", nothing, clientFault, againstHolder(killHolder)},
	{PauseHolder, "recipes: SIGSTOP for all processes of the holder; later SIGCONT", nothing, clientFault, againstHolder(pauseHolder)},
	{PauseWrapper, "recipes: SIGSTOP for the holder's troupe lock, but not for its command", nothing, clientFault, againstHolder(pauseWrapper)},
	{LoseReplies, "recipes: clients lose one reply in four, with its connection", nothing, clientFault, loseReplies},
	{EmptyLock, "recipes: all contenders exit, and start again when the lock's directory is gone", nothing, clientFault, emptyLock},
}

// allFaultNames returns the names of all faults of a workload.
func allFaultNames(workload string) (all []Fault) {
	for _, f := range Faults {
		if workload == RecipesWorkload || !f.has(hitsClients) {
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
	case info == nil:
		return fmt.Errorf("there is no fault %q; see --list", f)
	case info.needs == sharedMembership && (target != string(servers.Troupe) || n == ProxyNetwork):
		return fmt.Errorf("fault %s needs Troupe's servers, and a network in which a server has the same address for all others, which proxies do not provide", f)
	case info.needs == troupeFiles && target != string(servers.Troupe):
		return fmt.Errorf("fault %s can damage only the files of Troupe's servers", f)
	case info.needs == commands && target != string(servers.Troupe):
		return fmt.Errorf("fault %s needs Troupe's servers, which take commands that inject it", f)
	case info.needs == network && n != NamespaceNetwork:
		return fmt.Errorf("fault %s needs a network of the servers' own (--network lan), which can lose and delay packets", f)
	case info.needs == cuts && n == ProxyNetwork && target != string(servers.Troupe):
		return fmt.Errorf("fault %s: Apache's servers do not form an ensemble again after proxies have held their connections back", f)
	case info.needs == cuts && n == LoopbackNetwork:
		return fmt.Errorf("fault %s needs a network that can be cut, which loopback cannot", f)
	}
	return nil
}

// CheckInjectable returns an error that says why a fault cannot be injected with these options, or nil.
func (o *Options) CheckInjectable(f Fault) error {
	err := CheckInjectable(f, o.Target, o.Network)
	switch {
	case err != nil:
		return err
	case f.info().has(hitsClients) && o.Workload != RecipesWorkload:
		return fmt.Errorf("fault %s needs --workload recipes", f)
	case f.info().needs == certificates && !o.TLS:
		return fmt.Errorf("fault %s needs servers that authenticate each other with certificates (--tls)", f)
	case f.info().needs != commands:
		return nil
	}
	if err := servers.CheckFaultInjectionBuild(o.Binary); err != nil {
		return fmt.Errorf("fault %s: %w", f, err)
	}
	return nil
}

// selector picks the servers that a fault hits.
type selector func(*injector) []int

func leader(s *injector) []int { return []int{s.leader} }

func everybody(s *injector) (all []int) {
	for i := range s.Servers {
		all = append(all, i)
	}
	return all
}

// followers returns the indexes of all followers in random order. Observers are not included.
func followers(s *injector) []int {
	all := slices.DeleteFunc(everybody(s), func(i int) bool { return i == s.leader || i >= s.voters })
	s.rnd.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func follower(s *injector) []int { return followers(s)[:1] }

func minority(s *injector) []int { return followers(s)[:(s.voters-1)/2] }

func majority(s *injector) []int { return followers(s)[:s.voters/2+1] }

// anyServer selects a random server, preferably one that no concurrent fault has hit.
func anyServer(s *injector) []int {
	unhit := slices.DeleteFunc(everybody(s), func(i int) bool { return slices.Contains(s.hit, i) })
	if len(unhit) == 0 {
		unhit = everybody(s)
	}
	return []int{unhit[s.rnd.IntN(len(unhit))]}
}

// some selects a random, non-empty subset of the servers.
func some(s *injector) []int { return s.rnd.Perm(len(s.Servers))[:1+s.rnd.IntN(len(s.Servers))] }

// both, in and out are the directions in which a partition drops traffic.
var both, in, out = [2]bool{true, true}, [2]bool{true, false}, [2]bool{false, true}

func slow(s *injector) lan.LinkQuality {
	d := s.between(10*time.Millisecond, 100*time.Millisecond)
	return lan.LinkQuality{Delay: d, Jitter: d / 2}
}

func lossy(s *injector) lan.LinkQuality { return lan.LinkQuality{Loss: 0.05 + 0.25*s.rnd.Float64()} }
