package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/actors/config/serverlist"
	"troupe/cluster/health"
	"troupe/wire"
)

// replaceMember moves a member to a spare machine and back, each time as if its machine had failed.
func (p *procedure) replaceMember() error {
	failed := p.pickMachine(func(m health.Member) bool { return !m.Leader })
	old := p.member(failed)
	operatorAt := p.pickMachine(func(m health.Member) bool { return m.ID != old.ID })
	spare := p.firstSpare()
	if err := errors.Join(p.kill(failed), p.Wipe(failed)); err != nil {
		return err
	}
	if err := p.deploySpare(p.ctx, spare, old.ID, old.Voter); err != nil {
		return err
	}
	if p.options.profile.SelfManaged {
		return p.replaceSelfManaged(operatorAt, failed)
	}
	if err := p.replace(operatorAt, old, spare); err != nil {
		return err
	}
	if err := errors.Join(p.killSpares(), p.StartWithoutWaitingForQuorum(p.ctx, failed)); err != nil {
		return err
	}
	p.joining = []int{failed}
	return p.replace(operatorAt, old, failed)
}

func roleSuffix(isVoter bool) string {
	if isVoter {
		return ""
	}
	return ":observer"
}

// replace gives a failed member's id to the server on another machine. Sometimes the operator first mistypes the address.
func (p *procedure) replace(operatorAt int, old health.Member, machine int) error {
	if p.rnd.IntN(3) == 0 {
		mistyped := p.memberLine(old.ID, p.firstSpare()+1)
		_, err := p.run(p.ctx, operatorAt, "ensemble", "replace", mistyped, "zoo.cfg", "--wait", "2s")
		if !errors.Is(err, errCommandFailed) {
			return cmp.Or(err, p.verifyEffect(false, "ensemble replace", "no server runs at %s", mistyped))
		}
	}
	if err := p.perform(operatorAt, "ensemble", "replace", p.memberLine(old.ID, machine), "zoo.cfg"); err != nil {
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
	for i := range 1 + p.rnd.IntN(spareMachines) {
		spare := p.firstSpare() + i
		id := wire.ServerID(spare + 1)
		isVoter := p.rnd.IntN(4) > 0
		line := p.memberLine(id, spare) + roleSuffix(isVoter)
		if err := p.deploySpare(p.ctx, spare, id, isVoter); err != nil {
			return err
		}
		if p.options.profile.SelfManaged {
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
		_, err := p.awaitHealthy(p.ctx)
		return err
	})
	if err != nil {
		return err
	}
	for _, spare := range slices.Sorted(maps.Keys(p.spares)) {
		if p.options.profile.SelfManaged {
			err = p.remove(spare, spare, "ensemble", "leave", "zoo.cfg")
		} else {
			err = p.remove(spare, operatorAt, "ensemble", "remove", fmt.Sprint(spare+1), "zoo.cfg")
		}
		if err != nil {
			return err
		}
		if err := p.spares[spare].Kill(); err != nil {
			return err
		}
		delete(p.spares, spare)
		delete(p.printedLines, wire.ServerID(spare+1))
	}
	return nil
}

// remove performs a command that removes a machine's member.
func (p *procedure) remove(machine, operatorAt int, args ...string) error {
	if _, err := p.readMembership(p.ctx); err != nil { // so that the removal shows as a change
		return err
	}
	if err := p.perform(operatorAt, args...); err != nil {
		return err
	}
	members, err := p.readMembership(p.ctx)
	if err != nil {
		return err
	}
	remains := slices.ContainsFunc(members, func(s serverlist.Server) bool { return p.isHostOf(machine, s.Host) })
	command := strings.Join(args, " ")
	return errors.Join(p.verifyEffect(!remains, command, "%s is still a member", p.hostOf(machine)), p.verifyAddresses(command, members))
}

func (p *procedure) verifyMember(command string, machine int, id wire.ServerID, isVoter bool) error {
	members, err := p.readMembership(p.ctx)
	if err != nil {
		return err
	}
	found := slices.ContainsFunc(members, func(s serverlist.Server) bool {
		return s.ID == id && p.isHostOf(machine, s.Host) && (s.Role == serverlist.Participant) == isVoter
	})
	return errors.Join(
		p.verifyEffect(found, command, "the membership lacks %s%s: %q", p.memberLine(id, machine), roleSuffix(isVoter), serverlist.FormatLines(members)),
		p.verifyAddresses(command, members),
		p.usePrintedLine(command, machine, id))
}
