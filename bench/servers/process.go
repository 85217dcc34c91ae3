package servers

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"troupe/actors/admin/faultsocket"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers/alarms"
)

// Kind identifies a server implementation: Troupe or Apache ZooKeeper.
type Kind string

const (
	// Troupe is this module's own server.
	Troupe Kind = "troupe"
	// Apache is Apache ZooKeeper as Debian packages it.
	Apache Kind = "apache"
)

const (
	configName   = "zoo.cfg"
	logName      = "server.log"
	readyTimeout = 30 * time.Second // startup timeout if the context has no deadline; a JVM takes 2 s to start
	pollInterval = 5 * time.Millisecond
	logTailBytes = 4096 // bytes of the log that an error quotes
)

// ServerSpec describes a server to run.
type ServerSpec struct {
	Kind Kind
	// Dir is an absolute path, created if missing. It holds the server's zoo.cfg, data and log; data that is
	// there already is used.
	Dir string
	// Config has extra "key=value" lines for zoo.cfg. They replace the generated lines with the same key: tickTime,
	// dataDir, clientPort, clientPortAddress and 4lw.commands.whitelist. Without admin.serverPort, Troupe's admin server
	// gets a free port on loopback, unless the server has a network namespace.
	Config []string
	// Binary is the path of the troupe binary or, for Apache, of the java executable, which defaults to "java".
	Binary string
	// Args are extra command-line arguments for "troupe server", or for the JVM.
	Args []string
	// Env is added to this process's environment, "NAME=value".
	Env []string
	// FaultSocket makes Troupe a test server, whose actors InjectFault can crash and delay.
	FaultSocket bool
	// Output says how the server's log gets into its file.
	Output Output
	// ClassPath is the class path of Apache ZooKeeper; that of Debian's packages if empty.
	ClassPath string
	// JVMHeap is the JVM's -Xmx, "512m" if empty. Apache only.
	JVMHeap string
	// WaitOnlyForPort lets Start and Restart return when the port accepts connections, even if the server does not
	// serve yet. It is for servers whose ensemble has no majority yet, and for those that refuse four-letter words.
	WaitOnlyForPort bool
	// Host is the server's address for clients; 127.0.0.1 if empty.
	Host string
	// Port, if not 0, is the port at which the server takes plaintext clients. Config then has to say so itself: the
	// client port and the whitelist of four-letter words are not generated.
	Port int
	// EnterNamespace, if not nil, is called on the thread that then starts the process. It may move the thread into a
	// network namespace, which the process inherits. The thread is used for nothing else.
	EnterNamespace func() error
}

// Server is a server that has been started. Its methods may be called from any goroutine, but only one of
// Kill, Stop and Restart at a time.
type Server struct {
	// Addr is the client address, host:port. It stays the same after a restart.
	Addr string
	// Dir is the directory with zoo.cfg, data and log.
	Dir string
	// LogPath is the file with the server's output. Restarts append to it.
	LogPath string

	spec       ServerSpec
	pipeReader pipeReader // used only with OutputPipe

	mu    sync.Mutex
	child *subprocess.Child

	expectedAlarms []string
}

// Start writes zoo.cfg, starts the server and waits until it serves clients. The context limits the wait, not
// the server's life. If the server does not serve, it is killed, and the error quotes its log.
func Start(ctx context.Context, spec ServerSpec) (*Server, error) {
	s, err := prepare(spec)
	if err != nil {
		return nil, err
	}
	if err := s.launch(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

func (spec ServerSpec) host() string { return cmp.Or(spec.Host, "127.0.0.1") }

// Restart starts the server again with the same port and data, and waits until it serves. If it still runs, it
// is stopped first.
func (s *Server) Restart(ctx context.Context) error {
	if s.Running() {
		if err := s.Stop(ctx); err != nil {
			return err
		}
	}
	return s.launch(ctx)
}

// SetBinary sets the binary that the next Restart runs, to simulate an upgrade.
func (s *Server) SetBinary(binary string) { s.spec.Binary = binary }

// Kill kills the server and reaps it. It returns nil if the server has ended already.
func (s *Server) Kill() error {
	if err := s.currentProcess().Kill(); err != nil {
		return fmt.Errorf("kill server: %w", err)
	}
	return nil
}

// Stop sends SIGTERM to the server and reaps it. If the context ends first, it kills the server and returns an
// error. It returns nil if the server has ended already.
func (s *Server) Stop(ctx context.Context) error {
	c := s.currentProcess()
	if err := c.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop server: %w", err)
	}
	select {
	case <-c.Exited():
		return nil
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("server has not ended after SIGTERM: %w", ctx.Err()), s.Kill())
	}
}

// Signal sends a signal to the server. It returns nil if the server has already exited. After SIGSTOP, it waits until
// the process is stopped.
func (s *Server) Signal(sig os.Signal) error {
	if err := s.currentProcess().Signal(sig); err != nil {
		return fmt.Errorf("signal server: %w", err)
	}
	if sig == syscall.SIGSTOP {
		alarms.Tests.Expect(s.LogPath, alarms.OfStall...) // the pause may fall into a write
		awaitStopped(s.Pid())
	}
	return nil
}

// Pid is the id of the server's process, or, if it has ended, of its last process.
func (s *Server) Pid() int { return s.currentProcess().Pid() }

// Running reports whether the server's process runs.
func (s *Server) Running() bool { return s.currentProcess().Running() }

// Exited returns a channel that is closed when the server's current process has exited. After a Restart, call it again.
func (s *Server) Exited() <-chan struct{} { return s.currentProcess().Exited() }

// WaitExited waits until the server's present process has ended.
func (s *Server) WaitExited(ctx context.Context) error {
	select {
	case <-s.Exited():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("server at %s does not end: %w", s.Addr, context.Cause(ctx))
	}
}

// ExitCode is the exit status of the last process after Exited is closed; -1 if a signal has ended it.
func (s *Server) ExitCode() int { return s.currentProcess().ExitCode() }

// currentProcess is the server's present or last process.
func (s *Server) currentProcess() *subprocess.Child {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.child
}

// StartWithoutWaiting starts a stopped server again, and does not wait for it to serve. Use it for a start that is
// expected to fail.
func (s *Server) StartWithoutWaiting() error {
	child, err := s.spawn()
	if err != nil {
		return fmt.Errorf("start %s server: %w", s.spec.Kind, err)
	}
	s.mu.Lock()
	s.child = child
	s.mu.Unlock()
	return nil
}

// launch starts the process and waits until it is ready. If that fails, it kills the process.
func (s *Server) launch(ctx context.Context) error {
	logOffset := s.logSize()
	if err := s.StartWithoutWaiting(); err != nil {
		return err
	}
	ready := s.WaitServing
	if s.spec.WaitOnlyForPort {
		ready = s.WaitListening
	}
	if err := ready(ctx); err != nil {
		return errors.Join(fmt.Errorf("%w\n%s", err, s.LogTail()), s.Kill())
	}
	if s.spec.Kind != Troupe {
		return nil
	}
	if err := alarms.Tests.Track(s.LogPath, logOffset, s.Exited()); err != nil {
		return errors.Join(err, s.Kill())
	}
	return nil
}

// spawn starts the server's process with its output appended to the log.
func (s *Server) spawn() (*subprocess.Child, error) {
	cmd, err := command(s.spec)
	if err != nil {
		return nil, err
	}
	out, err := openLog(s.LogPath)
	if err != nil {
		return nil, err
	}
	defer out.Close() // the child process has its own copy of the descriptor
	cmd.Stdout = out
	switch s.spec.Output {
	case OutputLogFile:
		cmd.Args = append(cmd.Args, "--log-file", s.LogPath)
	case OutputPipe:
		cmd.Stdout = pipedLog{s}
	}
	cmd.Stderr = cmd.Stdout
	if s.spec.FaultSocket && s.spec.Kind == Troupe && inheritsFaultSocket(s.spec.Binary) {
		socket, err := faultsocket.Pass(cmd, s.Dir)
		if err != nil {
			return nil, err
		}
		defer socket.Close()
	}
	return subprocess.SpawnWithThreadSetup(s.spec.EnterNamespace, cmd)
}

// LogTail is the last 4 KiB of the log, for errors.
func (s *Server) LogTail() []byte {
	log, err := os.ReadFile(s.LogPath)
	if err != nil {
		return []byte(err.Error())
	}
	return bytes.TrimSpace(log[max(0, len(log)-logTailBytes):])
}
