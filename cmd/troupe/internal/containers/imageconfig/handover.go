package imageconfig

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// Handover predicts what a start as root does to the owners of files.
type Handover struct {
	// HasUnreadableCredentials says that the server's user cannot load the configuration before the handover.
	HasUnreadableCredentials bool

	user  account
	paths map[string]bool // without symbolic links
}

// PredictHandover returns nil unless this process is root's, and the configuration is valid.
func (s *Setup) PredictHandover() *Handover {
	if os.Getuid() != 0 || s.Config == nil {
		return nil
	}
	h := &Handover{user: s.serverUser(), paths: map[string]bool{}}
	paths, err := s.missingOwnership(h.user)
	if err != nil {
		return nil // the start fails before it changes an owner
	}
	unreadable := s.unreadableCredentials(h.user)
	h.HasUnreadableCredentials = len(unreadable) > 0
	for _, path := range slices.Concat(paths, s.writtenCredentials, unreadable) {
		dir, name := filepath.Split(path) // a link gets the new owner, and its target does not
		if dir, err := filepath.EvalSymlinks(dir); err == nil && !errors.Is(unix.Access(path, unix.W_OK), unix.EROFS) {
			h.paths[filepath.Join(dir, name)] = true
		}
	}
	return h
}

// Grants reports whether the server's user will have access to a path after the handover. The permissions are those of
// access(2). A nil Handover grants nothing.
func (h *Handover) Grants(path string, permissions uint32) bool {
	if h == nil || len(h.paths) == 0 {
		return false
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return false
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	for ; path != "/"; path, permissions = filepath.Dir(path), search {
		var file syscall.Stat_t
		if syscall.Stat(path, &file) != nil {
			continue // the server creates it
		}
		if h.paths[path] {
			file.Uid = uint32(h.user.uid)
		}
		if !h.user.may(permissions, &file) {
			return false
		}
	}
	return true
}

type handoverKey struct{}

// WithHandover returns the context of a command that predicts a container's start.
func WithHandover(ctx context.Context, h *Handover) context.Context {
	return context.WithValue(ctx, handoverKey{}, h)
}

// HandoverOf returns the Handover of a command's context, or nil.
func HandoverOf(ctx context.Context) *Handover {
	h, _ := ctx.Value(handoverKey{}).(*Handover)
	return h
}
