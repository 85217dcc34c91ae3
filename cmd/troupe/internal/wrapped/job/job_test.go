package job

import (
	"cmp"
	"slices"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/transcript"
)

const (
	caller  = 1 // the id of its group and of its session
	mainPID = 10
)

// Inputs that change what the system lists.
type (
	// Run configures the machine, and starts the process "main".
	Run Config
	// Gone is the exit of a process. Its children are adopted.
	Gone struct{ PID int }
	// Hidden is a child that the system does not list.
	Hidden struct{}
)

// system answers the machine's requests for a listing.
type system struct {
	machine   *Machine
	processes []Process
	hidden    bool
	killed    map[int]bool
	finished  bool
}

func (s *system) Step(now time.Duration, input any) any {
	switch in := input.(type) {
	case Config:
		in.Deadline = cmp.Or(in.Deadline, NoDeadline)
		in.CallerGroup = caller
		in.CallerSession = caller
		s.machine = New(in)
	case Run:
		s.Step(now, Config(in))
		s.Step(now, Ready{})
		s.Step(now, Process{PID: mainPID, Name: "main"})
		s.Step(now, Started{PID: mainPID})
	case Process:
		in.Session = cmp.Or(in.Session, caller)
		in.Group = cmp.Or(in.Group, in.Session)
		s.processes = append(slices.DeleteFunc(s.processes, func(p Process) bool { return p.PID == in.PID }), in)
	case Hidden:
		s.hidden = true
	case Gone:
		return s.remove(now, in.PID)
	case MainExited:
		return append(s.step(now, in), s.remove(now, mainPID)...)
	case Signalled:
		in.ReceivedAt = cmp.Or(in.ReceivedAt, now)
		return s.step(now, in)
	default:
		return s.step(now, input.(Event))
	}
	return nil
}

func (s *system) remove(now time.Duration, pid int) []Effect {
	s.processes = slices.DeleteFunc(s.processes, func(p Process) bool { return p.PID == pid })
	if len(s.processes) > 0 || s.hidden {
		return nil
	}
	return s.step(now, ChildrenGone{})
}

// step leaves out the repetitions of SIGKILL.
func (s *system) step(now time.Duration, event Event) (shown []Effect) {
	for _, effect := range s.machine.Step(now, event) {
		if send, ok := effect.(Send); ok && send.Signal == syscall.SIGKILL {
			if s.killed[send.PID] {
				continue
			}
			s.killed[send.PID] = true
		}
		_, s.finished = effect.(Finish)
		shown = append(shown, effect)
	}
	return shown
}

func (s *system) Due() (time.Duration, any) {
	if s.machine == nil || s.finished || !s.machine.result.Started {
		return Never, nil
	}
	return s.machine.ListAt(), Listed{Processes: slices.Clone(s.processes), HasChildren: s.hidden || len(s.processes) > 0}
}

func TestTranscripts(t *testing.T) {
	transcript.Run(t, func() transcript.Driver { return &system{killed: map[int]bool{}} },
		Config{}, Run{}, Process{}, Gone{}, Hidden{},
		Ready{}, Started{}, Signalled{}, DeadlineSet{}, WrapperDied{}, MainExited{}, ChildrenGone{}, Listed{})
}
