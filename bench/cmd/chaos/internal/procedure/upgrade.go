package procedure

import (
	"errors"
	"fmt"

	"troupe/bench/cmd/chaos/internal/operator"
)

// rollBackAndUpgrade restarts some or all servers with the previous release, lets the fault hit them, and upgrades them.
func (p *procedure) rollBackAndUpgrade() error {
	machines := p.rnd.Perm(len(p.Servers))[:1+p.rnd.IntN(len(p.Servers))]
	p.Touched = append(p.Touched, machines...)
	for _, isRolledBack := range []bool{true, false} {
		for _, machine := range machines {
			p.RolledBack[machine] = isRolledBack
			if err := p.restart(machine); err != nil {
				return err
			}
		}
		if err := p.duringFault(func() error { return p.changeLeader(machines[0]) }); err != nil {
			return err
		}
	}
	return nil
}

// changeLeader tries to make a machine's server the leader, so that the other release sees it elected, and then waits for
// the clients. The command may fail, because of the fault or because the server has no vote.
func (p *procedure) changeLeader(machine int) error {
	_, err := p.Command(p.ctx, machine, "ensemble", "transfer-leadership", "zoo.cfg", "--to", fmt.Sprint(p.member(machine).ID))
	if err != nil && !errors.Is(err, operator.ErrCommandFailed) {
		return err
	}
	return p.AwaitClients(p.ctx)
}
