package zkscript

import (
	"cmp"
	"context"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"troupe/cmd/troupe/internal/cli"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// cli replaces zkCli.sh. Unless it runs on a terminal, it prints zkCli.sh's preamble before a command's result, because
// scripts expect and strip it.
func (s *Script) cli(ctx context.Context, args []string) int {
	out, errs := s.Out, s.Errs
	f, ok := out.(*os.File)
	server, command := zkCliServer(args)
	args = append([]string{"cli", "--" + cli.ZkCliFlag, "--server", server}, args...) // like Apache's script, this one ignores the zoo.cfg
	if !command || ok && term.IsTerminal(int(f.Fd())) {
		return s.Commands.Run(ctx, args, out, errs)
	}
	io.WriteString(out, "Connecting to "+server+"\n")
	connected := &zkCliPreamble{w: out}
	status := s.Commands.Run(ctx, args, connected, errs)
	if status == 0 {
		connected.printOnce() // print zkCli's preamble even if the command has printed nothing
	}
	return status
}

// zkCliServer returns the server that zkCli's arguments name, and whether they contain a command.
func zkCliServer(args []string) (server string, command bool) {
	contextFile := ""
	valued := []string{"-server", "-timeout", "-client-configuration"}
	for _, name := range remote.FlagsWithValue {
		valued = append(valued, "-"+name)
	}
	for i := 0; i < len(args) && !command; i++ {
		name, value, inOne := strings.Cut("-"+strings.TrimLeft(args[i], "-"), "=")
		switch {
		case !strings.HasPrefix(args[i], "-"):
			command = true
			continue
		case slices.Contains(valued, name) && !inOne && i+1 < len(args):
			i++
			value = args[i]
		}
		switch name {
		case "-server":
			server = value
		case "-context":
			contextFile = value
		}
	}
	if server == "" {
		server, _ = remote.ForContext(contextFile).Select("", io.Discard) // the shell reports an invalid context
	}
	return cmp.Or(server, os.Getenv(remote.ServerVariable), "localhost:2181"), command
}

// zkCliPreamble writes zkCli's "connected" lines before any other output.
type zkCliPreamble struct {
	w       io.Writer
	printed bool
}

func (g *zkCliPreamble) printOnce() {
	if !g.printed {
		g.printed = true
		io.WriteString(g.w, "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null zxid: -1\n")
	}
}

// Write implements io.Writer.
func (g *zkCliPreamble) Write(p []byte) (int, error) {
	g.printOnce()
	return g.w.Write(p)
}
