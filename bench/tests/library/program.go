package library

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"

	"troupe/actors/sys/subprocess"
)

// program is a running process of a library, whose output is checked line by line.
type program struct {
	Kind    Kind
	process *subprocess.Child
	logPath string        // gets the standard error
	ended   chan struct{} // closed when all output has been checked

	mu  sync.Mutex // also guards the fields of the struct that embeds program
	err error
}

func (p *program) start(cmd *exec.Cmd, checkLine func(string)) error {
	log, err := os.Create(p.logPath)
	if err != nil {
		return err
	}
	defer log.Close() // the process has its own descriptor
	output, stdout, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdout.Close()
	cmd.Stdout = stdout
	cmd.Stderr = log
	p.process, err = subprocess.Spawn(cmd)
	if err != nil {
		return errors.Join(err, output.Close())
	}
	p.ended = make(chan struct{})
	go func() {
		defer close(p.ended)
		defer output.Close()
		p.checkOutput(output, checkLine)
	}()
	return nil
}

func (p *program) checkOutput(output io.Reader, checkLine func(string)) {
	for lines := bufio.NewScanner(output); lines.Scan(); {
		checkLine(lines.Text())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fail("has exited")
}

// fail records the first failure. The caller holds the mutex.
func (p *program) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf("the %s client %s; see %s", p.Kind, fmt.Sprintf(format, args...), p.logPath)
	}
}

// Kill ends the process. Its sessions expire.
func (p *program) Kill() error {
	if err := p.process.Kill(); err != nil {
		return err
	}
	<-p.ended
	return nil
}
