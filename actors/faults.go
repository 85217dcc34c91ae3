//go:build faults

package actors

import "troupe/actors/inject"

// Crash injects a panic into every running actor of the given kind: txlog, checkpoint, tree, leader, session or
// gateway.
func (s *Server) Crash(kind, reason string) {
	for _, pid := range s.pidsOfKind(kind) {
		s.current().system.Root.Send(pid, &inject.Crash{Reason: reason})
	}
}
