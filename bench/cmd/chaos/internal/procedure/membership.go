package procedure

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/servers"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
)

// replaceMember moves a member to a spare machine and back, each time as if its machine had failed.
func (p *procedure) replaceMember() error {
	failed := p.pickMachine(func(m health.Member) bool { return !m.Leader })
	old := p.member(failed)
	operatorAt := p.pickMachine(func(m health.Member) bool { return m.ID != old.ID })
	spare := p.FirstSpare()
	if err := errors.Join(p.kill(failed), p.Wipe(failed)); err != nil {
		return err
	}
	if err := p.DeploySpare(p.ctx, spare, old.ID, old.Voter); err != nil {
		return err
	}
	if p.Options.Profile.SelfManaged {
		return p.replaceSelfManaged(operatorAt, failed)
	}
	if err := p.replace(operatorAt, old, spare); err != nil {
		return err
	}
	if err := errors.Join(p.KillSpares(), p.StartWithoutWaitingForQuorum(p.ctx, failed)); err != nil {
		return err
	}
	p.joining = []int{failed}
	return p.replace(operatorAt, old, failed)
}

// replace gives a failed member's id to the server on another machine. Sometimes the operator first mistypes the address.
func (p *procedure) replace(operatorAt int, old health.Member, machine int) error {
	if p.rnd.IntN(3) == 0 {
		mistyped := p.MemberLine(old.ID, p.FirstSpare()+1)
		_, err := p.Command(p.ctx, operatorAt, "ensemble", "replace", mistyped, "zoo.cfg", "--wait", "2s")
		if !errors.Is(err, operator.ErrCommandFailed) {
			return cmp.Or(err, p.verifyEffect(false, "ensemble replace", "no server runs at %s", mistyped))
		}
	}
	if err := p.perform(operatorAt, "ensemble", "replace", p.MemberLine(old.ID, machine), "zoo.cfg"); err != nil {
		return err
	}
	return p.verifyMember("ensemble replace", machine, old.ID, old.Voter)
}

func (p *procedure) replaceSelfManaged(operatorAt, failed int) error {
	if err := p.remove(failed, operatorAt, "ensemble", "force-leave", fmt.Sprint(p.member(failed).ID), "zoo.cfg"); err != nil {
		return err
	}
	if err := p.start(failed); err != nil {
		return err
	}
	return p.removeSpares(operatorAt)
}

// scale adds one or two servers, and removes them again.
func (p *procedure) scale() error {
	operatorAt := p.rnd.IntN(len(p.Servers))
	for i := range 1 + p.rnd.IntN(production.SpareMachines) {
		spare := p.FirstSpare() + i
		id := wire.ServerID(spare + 1)
		isVoter := p.rnd.IntN(4) > 0
		line := p.MemberLine(id, spare) + production.RoleSuffix(isVoter)
		if err := p.DeploySpare(p.ctx, spare, id, isVoter); err != nil {
			return err
		}
		if p.Options.Profile.SelfManaged {
			continue
		}
		if err := p.perform(operatorAt, "ensemble", "add", line, "zoo.cfg"); err != nil {
			return err
		}
		if err := p.verifyMember("ensemble add", spare, id, isVoter); err != nil {
			return err
		}
	}
	return p.removeSpares(operatorAt)
}

// removeSpares waits until the servers on the spare machines have joined, and then removes and stops each.
func (p *procedure) removeSpares(operatorAt int) error {
	err := p.duringFault(func() error {
		_, err := p.AwaitHealthy(p.ctx)
		return err
	})
	if err != nil {
		return err
	}
	for _, spare := range slices.Sorted(maps.Keys(p.Spares)) {
		if p.Options.Profile.SelfManaged {
			err = p.remove(spare, spare, "ensemble", "leave", "zoo.cfg")
		} else {
			err = p.remove(spare, operatorAt, "ensemble", "remove", fmt.Sprint(spare+1), "zoo.cfg")
		}
		if err != nil {
			return err
		}
		if err := p.Spares[spare].Kill(); err != nil {
			return err
		}
		delete(p.Spares, spare)
		delete(p.PrintedLines, wire.ServerID(spare+1))
	}
	return nil
}

// remove performs a command that removes a machine's member.
func (p *procedure) remove(machine, operatorAt int, args ...string) error {
	if _, err := p.ReadMembership(p.ctx); err != nil { // so that the removal shows as a change
		return err
	}
	if err := p.perform(operatorAt, args...); err != nil {
		return err
	}
	members, err := p.ReadMembership(p.ctx)
	if err != nil {
		return err
	}
	remains := slices.ContainsFunc(members, func(s membership.Server) bool { return p.IsHostOf(machine, s.Host) })
	command := strings.Join(args, " ")
	return errors.Join(p.verifyEffect(!remains, command, "%s is still a member", p.HostOf(machine)), p.verifyAddresses(command, members))
}

func (p *procedure) verifyMember(command string, machine int, id wire.ServerID, isVoter bool) error {
	members, err := p.ReadMembership(p.ctx)
	if err != nil {
		return err
	}
	found := slices.ContainsFunc(members, func(s membership.Server) bool {
		return s.ID == id && p.IsHostOf(machine, s.Host) && (s.Role == membership.Participant) == isVoter
	})
	return errors.Join(
		p.verifyEffect(found, command, "the membership lacks %s%s: %q", p.MemberLine(id, machine), production.RoleSuffix(isVoter), membership.FormatLines(members)),
		p.verifyAddresses(command, members),
		p.usePrintedLine(command, machine, id))
}

// usePrintedLine puts the line that the last command has printed into the zoo.cfg of the servers that start from now on.
// The server on the machine must be able to start with it too.
func (p *procedure) usePrintedLine(command string, machine int, id wire.ServerID) error {
	output := strings.Split(strings.TrimSpace(string(p.output)), "\n")
	line := output[len(output)-1]
	if err := p.verifyEffect(strings.HasPrefix(line, fmt.Sprintf("server.%d=", id)), command, "its last line is %q", line); err != nil {
		return err
	}
	p.PrintedLines[id] = line
	text, err := os.ReadFile(p.ZooCfg(machine))
	if err != nil {
		return err
	}
	edited := servers.MergeConfig(strings.Split(string(text), "\n"), []string{line})
	if err := chaos.InstallStore(p.File(machine, "printed.cfg"), []byte(strings.Join(edited, "\n"))); err != nil {
		return err
	}
	_, err = p.Command(p.ctx, machine, "check", "printed.cfg")
	return p.verifyEffect(err == nil, command, "server.%d would not start with the printed line: %v", machine+1, err)
}

// verifyAddresses checks a membership that a command has stored.
func (p *procedure) verifyAddresses(command string, members []membership.Server) error {
	// Curator uses only the servers whose lines have a client port, unless no line has one.
	portInLine := p.Options.Profile.ClientPortInLine || p.Options.Profile.SelfManaged
	isWrong := func(s membership.Server) bool { return s.HasWildcard() || s.HasClientPort() != portInLine }
	return p.verifyEffect(!slices.ContainsFunc(members, isWrong), command, "the membership is %q", membership.FormatLines(members))
}
