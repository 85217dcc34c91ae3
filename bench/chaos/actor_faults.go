package chaos

import (
	"context"
	"slices"
	"time"

	"troupe/actors/admin/faultsocket"
)

// supervisorTimeout is how long PanicActor waits to learn what the supervisor does. A concurrent fault may hold that up.
const supervisorTimeout = 5 * time.Second

// panicFault makes a running actor of a server panic. If the server exits, the repair starts it again.
func panicFault(s *Injector) error {
	v := s.victims(anyServer)[0]
	server := s.Servers[v]
	s.starts = append(s.starts, func() error { return s.awaitOrStart(v) })
	kinds := slices.Clone(ActorKinds)
	s.rnd.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	view, err := faultsocket.View(s.ctx, server.Dir)
	if err != nil {
		return unlessExited(server, err)
	}
	running := view.Kinds()
	kinds = slices.DeleteFunc(kinds, func(kind string) bool { return !slices.Contains(running, kind) })
	if len(kinds) == 0 {
		s.detail = "no actor was running"
		return nil
	}
	ctx, cancel := context.WithTimeout(s.ctx, supervisorTimeout)
	defer cancel()
	outcome, err := server.CrashActor(ctx, kinds[0])
	if err != nil {
		return unlessExited(server, err)
	}
	s.detail = outcome.String()
	if outcome.Exited {
		s.detail += ", so the whole server is restarted"
	}
	return nil
}

// UsesFaultSocket reports whether the run has a fault that hits actors.
func (o *Options) UsesFaultSocket() bool {
	return slices.ContainsFunc(o.Faults, func(f Fault) bool { return f.info().needs == NeedsFaultSocket })
}
