package server

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"troupe/actors"
	"troupe/actors/sys/shellword"
	"troupe/persistence/fileid"
)

// shellCommand returns the 'troupe cli' command line that connects to addr, for the startup log.
func shellCommand(addr net.Addr) string {
	command := selfCommand() + " cli"
	if at := actors.LocalAddress(addr); at != "127.0.0.1:2181" {
		command += " --server " + at
	}
	return command
}

// selfCommand returns how a user invokes this binary from a shell.
func selfCommand() string {
	self, err := os.Executable()
	if err != nil {
		return "troupe"
	}
	if found, err := exec.LookPath("troupe"); err == nil && fileid.Same(found, self) {
		return "troupe"
	}
	source, err := os.Stat(filepath.Join("cmd", "troupe"))
	if err == nil && source.IsDir() && strings.Contains(self, string(filepath.Separator)+"go-build") { // "go run" deletes its temporary binary
		return "go run ./cmd/troupe"
	}
	return shellword.Quote(self)
}
