package recipes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// Operator changes the configuration, and reads the tree. No fault hits its network. It uses package recipe only to
// stay connected, and none of its recipes.
type Operator struct {
	Client  *recipe.Client
	version int // the last value that it has tried to write
}

// ChangeConfig writes the next number to the configuration's znode.
func (op *Operator) ChangeConfig(ctx context.Context) error {
	conn, err := op.Client.Conn(ctx)
	if err != nil {
		return err
	}
	op.version++
	value := []byte(strconv.Itoa(op.version))
	_, err = conn.Set(ctx, configPath, value, client.AnyVersion)
	if errors.Is(err, wire.NoNode) {
		_, err = conn.Create(ctx, configPath, value, wire.OpenACL, wire.ModePersistent)
	}
	return err
}

// readLatest returns a znode's value, after a sync.
func (op *Operator) readLatest(ctx context.Context, path string) (string, wire.Stat, error) {
	conn, err := op.Client.Conn(ctx)
	if err == nil {
		err = conn.Sync(ctx, path)
	}
	if err != nil {
		return "", wire.Stat{}, err
	}
	data, stat, err := conn.Get(ctx, path, false)
	return string(data), stat, err
}

func (op *Operator) expectMissing(ctx context.Context, path string) error {
	switch _, stat, err := op.readLatest(ctx, path); {
	case errors.Is(err, wire.NoNode):
		return nil
	case err != nil:
		return err
	default:
		return fmt.Errorf("%s still exists, with %d children", path, stat.NumChildren)
	}
}

// churnConfig keeps changing the configuration until ctx ends, and checks that no file is incomplete or goes back.
func (w *Workload) churnConfig(ctx context.Context) {
	const interval = 200 * time.Millisecond
	highest := make([]int, len(w.machines))
	for servers.Sleep(ctx, interval) == nil {
		attempt, cancel := context.WithTimeout(ctx, interval)
		_ = w.Operator.ChangeConfig(attempt) // writes fail during faults; the files are compared with what the servers have
		cancel()
		for i, m := range w.machines {
			text, err := os.ReadFile(m.configFile())
			version, invalid := strconv.Atoi(string(text))
			if err != nil || invalid != nil || version < highest[i] {
				w.reportViolation(checkFiles, "the configuration of %s is %q (error: %v) after it was %d", m.name, text, err, highest[i])
				return
			}
			highest[i] = version
		}
	}
}

// compareFiles returns an error unless every machine has the latest configuration, and lists all instances.
func (w *Workload) compareFiles(ctx context.Context) error {
	config, _, err := w.Operator.readLatest(ctx, configPath)
	if err != nil {
		return err
	}
	var lines []string
	for _, m := range w.machines {
		lines = append(lines, m.name+"\n")
	}
	slices.Sort(lines)
	for _, m := range w.machines {
		for file, want := range map[string]string{m.configFile(): config, m.instancesFile(): strings.Join(lines, "")} {
			if got, err := os.ReadFile(file); err != nil {
				return err
			} else if string(got) != want {
				return fmt.Errorf("%s has %q, want %q", file, got, want)
			}
		}
	}
	return nil
}
