package production

import (
	"errors"
	"fmt"
	"slices"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/recipes"
	"troupe/bench/cmd/chaos/internal/stuck"
	"troupe/bench/servers"
)

// Name is the value of --workload.
const Name = "production"

// Options configure one run.
type Options struct {
	*chaos.Options
	Recipes        recipes.Settings
	Stuck          stuck.Settings
	PreviousBinary string  // absolute path of the previous release's binary
	ManualProfile  bool    // the servers are configured like the manual's production ensemble
	Profile        Profile // see DrawProfile

	stuckFaults *stuck.Runner
}

// Check returns what is wrong with the options on any machine.
func (o Options) Check() error {
	var wrong []error
	if o.Target != string(servers.Troupe) {
		wrong = append(wrong, errors.New("--workload production needs Troupe's servers"))
	}
	if o.Network != chaos.NamespaceNetwork {
		wrong = append(wrong, errors.New("--workload production needs a network namespace for each machine (--network lan)"))
	}
	return errors.Join(wrong...)
}

// CheckFault returns why a fault cannot be injected with these options, or nil.
func (o Options) CheckFault(f chaos.Fault) error {
	switch {
	case f == RollBack && o.PreviousBinary == "":
		return errors.New("needs the binary of the previous release (--previous)")
	case f == chaos.RenewCertificates:
		return fmt.Errorf("--workload production has %s instead", RotateCredentials)
	case f.Needs() == chaos.NeedsSharedMembership && o.Profile.SelfManaged:
		return errors.New("needs a static ensemble, and this seed draws a self-managed one")
	}
	return nil
}

// CheckPrevious returns an error if a fault hits actors, and a rolled-back server would not accept it.
func (o Options) CheckPrevious(f chaos.Fault) error {
	if f.Needs() == chaos.NeedsFaultSocket && o.PreviousBinary != "" && slices.Contains(o.Faults, RollBack) {
		return servers.CheckActorFaults(o.PreviousBinary)
	}
	return nil
}

func (o Options) checkPreviousBuild() error {
	injectsInProcess := slices.ContainsFunc(o.Faults, func(f chaos.Fault) bool { return f.Needs() == chaos.NeedsFaultBinary })
	if injectsInProcess && slices.Contains(o.Faults, RollBack) && servers.CheckFaultInjectionBuild(o.PreviousBinary) != nil {
		return errors.New("the faults also hit rolled-back servers: build the binary of --previous with -tags faults too")
	}
	return nil
}
