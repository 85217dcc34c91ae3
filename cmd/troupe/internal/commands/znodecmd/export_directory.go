package znodecmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"troupe/actors/admin/adminapi"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/subtree"
)

// isDirectory reports whether an argument names a directory. One that does not exist has to end with a slash.
func isDirectory(name string) bool {
	info, err := os.Stat(name)
	if err != nil {
		return strings.HasSuffix(name, "/")
	}
	return name != "-" && info.IsDir()
}

// shortList keeps the first lines of a list that may be long.
type shortList struct {
	count int
	lines string
}

const maxListed = 20

func (l *shortList) add(line string) {
	if l.count++; l.count <= maxListed {
		l.lines += "\n  " + line
	}
}

func (l *shortList) String() string {
	if l.count > maxListed {
		return fmt.Sprintf("%s\n  ... and %d more", l.lines, l.count-maxListed)
	}
	return l.lines
}

// exportDirectory writes the subtree at root as files.
func (r *exportResult) exportDirectory(ctx context.Context, conn *subtree.Conn, root, dir string, out, errs io.Writer) error {
	var leftOut, leftOver shortList
	meter, began := progress.New(errs), conn.LastZxid()
	meter.Start("Reading", 0, "znodes")
	x, err := conn.ReadForDirectory(ctx, root, func() { meter.Add(1) }, func(path string, why error) {
		leftOut.add(fmt.Sprintf("%s: %v", subtree.QuotePath(path), why))
	})
	meter.Stop()
	if err != nil {
		return err
	}
	meter.Start("Writing the files", 0, "")
	err = x.Write(ctx, dir, func(path string) { leftOver.add(subtree.QuotePath(path)) })
	meter.Stop()
	if err != nil {
		return fmt.Errorf("cannot export to %s: %w", dir, err)
	}
	fmt.Fprintf(out, "%s has %d znodes of %s.\n", dir, x.Znodes, subtree.QuotePath(root))
	*r = exportResult{File: dir, Znodes: x.Znodes, Zxid: adminapi.Zxid(began), ChangedZnodes: x.Changed, OtherFiles: leftOver.count}
	warnOfChanges(x.Changed, errs)
	for _, w := range []struct {
		count                  int
		singular, plural, rest string
	}{
		{x.Ephemerals, "ephemeral znode is", "ephemeral znodes are", "left out"},
		{x.OwnACLs, "znode has", "znodes have", "another ACL than the parent, which only an export as YAML records"},
		{x.ContainersAndTTL, "znode is a container or has", "znodes are containers or have", "a TTL, which only an export as YAML records"},
		{x.EmptyDirectories, "znode with null data is an empty directory", "znodes with null data are empty directories",
			"(Git tracks none: add an empty file zknode.data)"},
		{leftOver.count, "file or directory has", "files or directories have", "no znode, and would become one in an import. An export deletes nothing:" +
			leftOver.String()},
	} {
		if w.count > 0 {
			fmt.Fprintf(errs, "warning: %s %s\n", output.Pluralize(w.count, w.singular, w.plural), w.rest)
		}
	}
	if leftOut.count > 0 {
		return fmt.Errorf("the export lacks %s that no file can stand for, and any descendants. An export as YAML has all:%s",
			output.Pluralize(leftOut.count, "znode", "znodes"), &leftOut)
	}
	return nil
}
