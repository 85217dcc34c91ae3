package serverlog

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"troupe/actors/config"
)

// keeperNames is a log writer that replaces zoo.cfg keys by the equivalent ClickHouse Keeper keys, if the server has a
// Keeper configuration. It rewrites only the field "message", which is the last in a line and never has text from
// clients.
type keeperNames struct {
	w   io.Writer
	cfg atomic.Pointer[config.Config] // nil with a zoo.cfg
}

func (k *keeperNames) setConfig(cfg *config.Config) {
	if cfg.Keeper.File {
		k.cfg.Store(cfg)
	}
}

// config returns the Keeper configuration, or nil. k may be nil.
func (k *keeperNames) config() *config.Config {
	if k == nil {
		return nil
	}
	return k.cfg.Load()
}

// Write implements io.Writer.
func (k *keeperNames) Write(line []byte) (int, error) {
	cfg := k.cfg.Load()
	if cfg == nil {
		return k.w.Write(line)
	}
	const field = `"message":"`
	out := line
	if at := bytes.LastIndex(line, []byte(field)); at >= 0 {
		at += len(field)
		out = slices.Concat(line[:at], []byte(cfg.WithFileKeyNames(string(line[at:]))))
	}
	if _, err := k.w.Write(out); err != nil {
		return 0, err
	}
	return len(line), nil
}

// rewordedError is an error with another text.
type rewordedError struct {
	error
	text string
}

func (e rewordedError) Error() string { return e.text }
func (e rewordedError) Unwrap() error { return e.error }

// TranslateConfigKeys rewords err to use ClickHouse Keeper's key names, if cfg is a Keeper configuration. cfg may be
// nil. A config.Problems error is returned unchanged, because it already uses the file's own names.
func TranslateConfigKeys(cfg *config.Config, err error) error {
	if _, ofFile := errors.AsType[config.Problems](err); ofFile || err == nil || cfg == nil || !cfg.Keeper.File {
		return err
	}
	if _, done := errors.AsType[rewordedError](err); done {
		return err
	}
	return rewordedError{err, cfg.WithFileKeyNames(err.Error())}
}
