package chaos

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"troupe/bench/servers"
)

const diskOK, clockOK = "disk ok", "clock ok"

// commandFault returns a fault that sends a fault-injection command to the selected servers. If heal is not empty, the repair
// sends it as a second command. Servers that exit because of the fault are restarted.
func commandFault(w victimSelector, command func(*Injector) string, heal string) func(*Injector) error {
	return func(s *Injector) error {
		for _, v := range s.victims(w) {
			server := s.Servers[v]
			if heal != "" {
				s.undo = append(s.undo, func() error { return SendCommand(server, heal) })
			}
			s.starts = append(s.starts, func() error { return s.awaitOrStart(v) })
			if err := SendCommand(server, command(s)); err != nil {
				return err
			}
		}
		return nil
	}
}

// SendCommand sends a fault-injection command to a server. It is not an error if the server has exited.
func SendCommand(server *servers.Server, command string) error {
	return unlessExited(server, server.InjectFault(command))
}

// unlessExited returns the error of a fault-injection command, or nil if the server has exited.
func unlessExited(server *servers.Server, err error) error {
	if err == nil {
		return nil
	}
	select {
	case <-server.Exited():
		return nil
	case <-time.After(time.Second): // give a server that is about to exit time to do so
		return err
	}
}

// awaitOrStart waits until a server serves clients. If the server exits first, awaitOrStart restarts it.
func (s *Injector) awaitOrStart(v int) error {
	err := s.Servers[v].WaitServing(s.ctx)
	if err == nil || s.Servers[v].Running() {
		return err
	}
	return s.StartServers(v)
}

// losePower simulates a simultaneous power loss on several servers, which discards their unsynced data.
func losePower(s *Injector) error {
	v := s.victims(randomSubset)
	s.starts = append(s.starts, s.restart(v...))
	errs := make([]error, len(v))
	var losing sync.WaitGroup
	for i, server := range v {
		losing.Go(func() { errs[i] = s.Servers[server].InjectFault("disk lose") })
	}
	losing.Wait()
	return errors.Join(errs...)
}

func fixedCommand(command string) func(*Injector) string {
	return func(*Injector) string { return command }
}

func slowDisk(s *Injector) string {
	return fmt.Sprintf("disk slow %d", s.RandomDuration(20*time.Millisecond, 500*time.Millisecond).Milliseconds())
}

func clockJumpCommand(sign string) func(*Injector) string {
	return func(s *Injector) string {
		by := s.RandomDuration(time.Second, time.Minute)
		if s.rnd.IntN(2) == 0 {
			by = s.RandomDuration(time.Hour, 48*time.Hour)
		}
		return "clock " + sign + by.Round(time.Millisecond).String()
	}
}

// ActorKinds lists the actors that a fault can target. The chosen actor may not exist on the server at that moment. If the
// fault makes the server exit, the server is restarted.
var ActorKinds = strings.Fields("txlog checkpoint tree peer elector leader follower link session replica gateway server")

func (s *Injector) kind(of []string) string { return of[s.rnd.IntN(len(of))] }

func delayCommand(s *Injector) string {
	return fmt.Sprintf("delay %s %d", s.kind(append([]string{"frame"}, ActorKinds...)),
		s.RandomDuration(time.Millisecond, 200*time.Millisecond).Milliseconds())
}

// dropFramesCommand returns the fault-injection command that drops up to 20 frames on a server's links to its peers. Messages
// between the actors of one server are never dropped.
func dropFramesCommand(s *Injector) string { return fmt.Sprintf("drop frame %d", 1+s.rnd.IntN(20)) }
