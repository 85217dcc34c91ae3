package procedure

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/servers"
	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/client"
)

// transferLeadership makes a follower the leader.
func (p *procedure) transferLeadership() error {
	before, err := p.commitWrite()
	if err != nil {
		return err
	}
	operatorAt := p.rnd.IntN(len(p.Servers))
	choice := p.rnd.IntN(p.Options.Voters - 1)
	id := wire.Nobody
	err = p.performAttempts(func(ctx context.Context) error {
		listed := p.before
		if isRetry := id != wire.Nobody; isRetry { // a self-managed server that has lost its disk returns under another id
			listed = health.Report{}
			if out, err := p.Command(ctx, operatorAt, "ensemble", "health", "zoo.cfg", "--json"); json.Unmarshal(out, &listed) != nil {
				return cmp.Or(err, fmt.Errorf("troupe ensemble health --json has printed %q", out))
			}
		}
		if target, isMember := listed.Member(id); !isMember || !target.Voter {
			followers := slices.DeleteFunc(slices.Clone(listed.Members), func(m health.Member) bool { return !isFollower(m) })
			if len(followers) == 0 {
				return errors.New("troupe ensemble health lists no follower")
			}
			id = followers[choice%len(followers)].ID
		}
		_, err := p.Command(ctx, operatorAt, "ensemble", "transfer-leadership", "zoo.cfg", "--to", fmt.Sprint(id))
		return err
	})
	if err != nil {
		return err
	}
	now, err := p.AwaitHealthy(p.ctx)
	if err != nil {
		return err
	}
	after, err := p.commitWrite()
	if err != nil {
		return err
	}
	mayHaveLedMeanwhile := after.Epoch() > before.Epoch()+1
	return p.verifyEffect(now.LeaderID == id || mayHaveLedMeanwhile, "ensemble transfer-leadership", "server %d leads instead of %d", now.LeaderID, id)
}

// commitWrite waits until a write succeeds, and returns its zxid.
func (p *procedure) commitWrite() (zxid wire.Zxid, err error) {
	err = p.WithSession(p.ctx, func(ctx context.Context, conn *client.Conn) error {
		stat, err := conn.Set(ctx, "/", nil, client.AnyVersion)
		zxid = stat.Mzxid
		return err
	})
	return zxid, err
}

// safeStop asks each server during a fault whether it can be stopped, stops one that says so, and checks that the quorum remains.
func (p *procedure) safeStop() error {
	order := p.rnd.Perm(len(p.Servers))
	err := p.withFault(p.rnd.Uint64(), func(ctx context.Context, affected []int) error {
		// Health may be wrong until the servers can have noticed the fault. Waiting for a report of the fault instead would
		// trust the very thing that is checked.
		if err := servers.Sleep(p.ctx, p.faultDetectionTime()); err != nil {
			return err
		}
		for _, machine := range order {
			hitsAll := len(affected) == len(p.Servers)
			if !hitsAll && slices.Contains(affected, machine) {
				continue
			}
			switch _, err := p.Command(ctx, machine, "ensemble", "health", "zoo.cfg", "--can-stop", "self"); {
			case err == nil:
				return p.stopAndWrite(machine)
			case !errors.Is(err, operator.ErrCommandFailed):
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return p.start()
}

// faultDetectionTime is how long a fault may take to show in every server's health report.
func (p *procedure) faultDetectionTime() time.Duration {
	peerTimeout := time.Second
	for _, line := range p.Options.ExtraConfig {
		var millis int
		if _, err := fmt.Sscanf(line, "peerTimeout=%d", &millis); err == nil {
			peerTimeout = time.Duration(millis) * time.Millisecond
		}
	}
	return 2*peerTimeout + checks.TickTime
}

func (p *procedure) stopAndWrite(machine int) error {
	if err := p.stop(machine); err != nil {
		return err
	}
	p.Report.Checked[production.CheckCanStop]++
	if _, err := p.commitWrite(); err != nil {
		return production.Violated(production.CheckCanStop, "health has said that server.%d can be stopped, but no write succeeds without it: %v", machine+1, err)
	}
	return nil
}

// stop runs "troupe stop" on a machine. That is no fault, so the server must raise no alarm.
func (p *procedure) stop(machine int, flags ...string) error {
	if err := p.RunUntilSuccess(p.ctx, machine, append([]string{"stop", "zoo.cfg"}, flags...)...); err != nil {
		return err
	}
	reaping, cancel := context.WithTimeout(p.ctx, p.Options.RecoveryTimeout)
	defer cancel()
	return p.verifyEffect(p.Servers[machine].WaitExited(reaping) == nil, "stop", "server.%d still runs", machine+1)
}

// restart is one step of a rolling restart.
func (p *procedure) restart(machine int) error {
	if _, err := p.Command(p.ctx, machine, "ensemble", "health", "zoo.cfg", "--can-stop", "self", "--wait", p.waitLimit()); err != nil {
		return err
	}
	if err := p.stop(machine, "--keep-quorum"); err != nil {
		return err
	}
	if err := p.start(machine); err != nil {
		return err
	}
	_, err := p.Command(p.ctx, machine, "ensemble", "health", "zoo.cfg", "--wait", p.waitLimit())
	return err
}

// waitLimit returns the value for a flag --wait.
func (p *procedure) waitLimit() string { return p.Options.RecoveryTimeout.String() }
