package procedure

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"

	"troupe/actors/telemetry/event"
	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
)

// repairFollower deletes the newest file of a stopped follower's log, and repairs the follower before it starts.
func (p *procedure) repairFollower() error {
	machine := p.pickMachine(isFollower)
	if err := p.kill(machine); err != nil {
		return err
	}
	if err := removeNewestJournal(p.File(machine, "data"), p.rnd); err != nil {
		return err
	}
	wasIntact, err := p.hasIntactFiles(machine) // the file may have held no write yet
	if err != nil {
		return err
	}
	if err := p.perform(machine, "repair", "zoo.cfg"); err != nil {
		return err
	}
	if err := p.verifyRepaired(machine); err != nil {
		return err
	}
	if !wasIntact && !p.killedCommand { // the command records the event last
		p.ExpectEvent(event.DiskRepairedByOperator)
	}
	return p.start(machine)
}

func (p *procedure) hasIntactFiles(machine int) (bool, error) {
	var checked struct{ Outcome, Damage string }
	err := p.Query(p.ctx, &checked, machine, "check", "zoo.cfg")
	if errors.Is(err, operator.ErrCommandFailed) {
		return false, nil
	}
	return checked.Outcome == "start" && checked.Damage == "", err
}

// repairRunningServer damages the files of a running server, which rewrites them from memory. A restart then has to find
// them intact.
func (p *procedure) repairRunningServer() error {
	machine := p.rnd.IntN(len(p.Servers))
	p.Touched = append(p.Touched, machine)
	damage := operator.Pick(p.rnd, chaos.FlipBit, removeNewestJournal, removeAllFiles)
	// The server may delete the chosen file first.
	if err := p.Eventually(p.ctx, func(context.Context) error { return damage(p.File(machine, "data"), p.rnd) }); err != nil {
		return err
	}
	var err error
	// The status has no advice if the damage is latent, or if the server has begun to repair itself.
	if status, _ := p.RunOnTerminal(p.ctx, machine, "status", "zoo.cfg"); production.AdvisedCommand(status) != "" {
		err = p.performAdvice(machine, status)
	} else {
		err = p.perform(machine, "repair", "zoo.cfg")
	}
	if err != nil {
		return err
	}
	if _, err := p.AwaitHealthy(p.ctx); err != nil {
		return err
	}
	if err := p.kill(machine); err != nil {
		return err
	}
	if err := p.verifyRepaired(machine); err != nil {
		return err
	}
	return p.start(machine)
}

func (p *procedure) verifyRepaired(machine int) error {
	isIntact, err := p.hasIntactFiles(machine)
	if err != nil {
		return err
	}
	return p.verifyEffect(isIntact, "repair", "troupe check still finds damage on server.%d", machine+1)
}

func removeNewestJournal(data string, _ *rand.Rand) error {
	journal, err := chaos.NewestJournal(filepath.Join(data, "troupe"))
	if err != nil {
		return err
	}
	return os.Remove(journal)
}

func removeAllFiles(data string, _ *rand.Rand) error {
	return os.RemoveAll(filepath.Join(data, "troupe"))
}
