// Package wrapped runs a command so that none of its processes outlives the wrapper, or a deadline.
//
//	wrapper (troupe lock)                    in its caller's process group
//	|- /bin/sh                               in the same group
//	|  '- witness (a subshell)               in the same group
//	'- supervisor (this binary again)        in a session of its own; has a socket to the wrapper
//	   '- the command                        in the caller's group again
//
// The decisions are made by two pure state machines, in the packages sigtarget and job. This package drives them.
//
// # Signals
//
// The command stays in its caller's process group, as under flock(1). The kernel therefore delivers the terminal's signals
// and those to the group, and does all job control. The wrapper forwards only a signal that was sent to it alone, and only
// to the command's main process. It tells the two kinds apart by asking the witness, an idle member of the group.
//
// # Stopping the command
//
// The supervisor is a separate process, outside of the group, so that it acts when the wrapper cannot: it kills the command
// when the socket closes because the wrapper was killed, and at the deadline if the wrapper or the whole group is paused.
// It also leaves the session, because a parent in another group of the same session would keep the group from counting as
// orphaned. Ctrl-Z would then suspend a job that no shell can continue, as under "ssh -t".
//
// The group has other members, so the command's processes are signalled one by one. On Linux the supervisor is a child
// subreaper, and finds all of them in /proc. If the supervisor is killed, the wrapper, which is a subreaper too, kills the
// rest. If both are killed, the kernel kills the group if that is the wrapper's own (see groupKiller), and the main process
// unless that has changed its user.
// macOS has no subreapers, so a process escapes if its parent exits before the supervisor has seen it.
//
// Until a deadline passes, the command runs as it would without a supervisor, and the processes that it leaves behind have
// a grace period to finish. A process that refuses signals is reported, and waited for.
package wrapped
