package znodecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/persistence/durable"
	"troupe/wire"
)

// exportSubtree writes the subtree at root as text to the named file, or to out if the name is "" or "-".
func (r *exportResult) exportSubtree(ctx context.Context, conn *subtree.Conn, root, file string, versions bool, out, errs io.Writer) error {
	count, changed, began := 0, 0, conn.LastZxid()
	meter := progress.New(errs)
	write := func(to io.Writer) error {
		if progress.New(to) != nil { // no progress meter if the exported text goes to the terminal
			meter = nil
		}
		meter.Start("Exporting", 0, "znodes")
		defer meter.Stop()
		w := subtree.NewWriter(to)
		w.IncludeVersions = versions
		err := conn.Walk(ctx, root, nil, func(n subtree.Node, stat wire.Stat) error {
			count++
			if max(stat.Mzxid, stat.Pzxid) > began {
				changed++
			}
			meter.Add(1)
			return w.Write(n, stat.NumChildren)
		})
		if err != nil {
			return err
		}
		return w.Close()
	}
	if file == "" || file == "-" {
		if err := write(out); err != nil {
			return err
		}
	} else if err := writeExportFile(file, write); err != nil {
		return err
	} else {
		fmt.Fprintf(out, "%s has %d znodes of %s.\n", file, count, subtree.QuotePath(root))
	}
	*r = exportResult{File: file, Znodes: count, Zxid: adminapi.Zxid(began), ChangedZnodes: changed}
	warnOfChanges(changed, errs)
	if !conn.DetectsContainerAndTTLNodes() {
		fmt.Fprintln(errs, "warning: this server does not show which znodes are containers or have a TTL; they are exported as persistent")
	}
	return nil
}

func warnOfChanges(changed int, errs io.Writer) {
	if changed > 0 {
		fmt.Fprintf(errs, "warning: clients changed %d znodes during the export, so it is not a consistent snapshot\n", changed)
	}
}

// writeExportFile writes a file that only its owner can read, completely or not at all. A device or a pipe is written directly.
func writeExportFile(path string, write func(io.Writer) error) error {
	// Replace the file that a symbolic link points to, and keep the link. /dev/stdout is a link too, but to an open file.
	if target, err := filepath.EvalSymlinks(path); err == nil && !strings.HasPrefix(path, "/dev/") {
		path = target
	}
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_TRUNC, 0)
		if err != nil {
			return err
		}
		return errors.Join(write(f), f.Close())
	}
	return durable.Replace(path, 0o600, func(f *os.File) error { return write(f) })
}
