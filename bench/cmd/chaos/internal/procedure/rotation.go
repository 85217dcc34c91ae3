package procedure

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// rotateCredentials replaces the quorum secret or the CA. The restart at the end needs links with the new credentials.
func (p *procedure) rotateCredentials() error {
	phases, err := p.NewQuorumCredentials()
	if err != nil {
		return err
	}
	for _, phase := range phases {
		if err := p.OnAllMachines(phase); err != nil {
			return err
		}
		if err := p.reloadAll(); err != nil {
			return err
		}
	}
	return p.restart(p.rnd.IntN(len(p.Servers)))
}

// reloadAll changes a setting in every zoo.cfg, and reloads each server, one of them during the fault.
func (p *procedure) reloadAll() error {
	p.MaxClientCnxns++
	setting := p.ConnectionLimitLine()
	disturbed := p.rnd.IntN(len(p.Servers))
	for machine := range p.Servers {
		err := p.EditConfig(machine, setting)
		if err != nil {
			return err
		}
		if machine == disturbed {
			err = p.perform(machine, "reload", "zoo.cfg")
		} else {
			err = p.RunUntilSuccess(p.ctx, machine, "reload", "zoo.cfg")
		}
		if err != nil {
			return err
		}
		if err := p.verifySetting(machine, setting); err != nil {
			return err
		}
	}
	return nil
}

func (p *procedure) verifySetting(machine int, setting string) error {
	key, _, _ := strings.Cut(setting, "=")
	var conf string
	err := p.Eventually(p.ctx, func(ctx context.Context) (err error) {
		conf, err = p.Servers[machine].FourLetterWord(ctx, "conf")
		if err == nil && !strings.Contains(conf, key+"=") { // a server without a leader lists no settings
			return fmt.Errorf("server.%d answers conf with %q", machine+1, conf)
		}
		return err
	})
	if err != nil {
		return err
	}
	return p.verifyEffect(slices.Contains(strings.Fields(conf), setting), "reload", "server.%d does not have %s", machine+1, setting)
}
