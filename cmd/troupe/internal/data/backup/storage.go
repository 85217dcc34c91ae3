package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"math"
	"regexp"
	"strings"

	"troupe/actors/sys/fstab"
	"troupe/cmd/troupe/internal/cmdutil/progress"
	"troupe/cmd/troupe/internal/data/backup/s3"
)

// storage holds the files of a backup: a directory or a bucket. Names are slash-separated, a missing file is
// fs.ErrNotExist, and a storage failure is an *fs.PathError.
type storage interface {
	fmt.Stringer // returns the location, for messages
	// manifest returns the content of the manifest, and a version for publish.
	manifest() (content []byte, version string, err error)
	// publish atomically replaces the manifest if it still has the given version, "" for none. It returns errConflict
	// if another writer was faster.
	publish(content []byte, version string) (newVersion string, err error)
	manifestCopy() ([]byte, error)
	putManifestCopy(content []byte) error
	// removeManifest removes what is left of a timeline that has no files.
	removeManifest() error
	// sub returns the storage of a subdirectory, and laterTimelines the numbers of the timelines in timelinesDir.
	sub(name string) storage
	laterTimelines() ([]int, error)
	// checkOnlyTimeline returns an error unless laterTimelines was right to find none.
	checkOnlyTimeline() error
	// prepareWriting is called at the start of each backup.
	prepareWriting() error
	// checkFree returns an error if a location without a backup holds other files.
	checkFree() error
	// lock excludes other writers if the storage is exclusive. It returns errLocked if one is at work.
	lock() (unlock func(), err error)
	// exclusive reports whether writers exclude each other with a lock. If not, every upload needs a unique name.
	exclusive() bool
	open(name string) (io.ReadCloser, error)
	size(name string) (int64, error)
	// checkReceived returns an error unless a read that has ended after so many bytes is known to have had the whole file.
	// Only then can its content prove damage.
	checkReceived(name string, bytes int64) error
	// put writes a file, which is durable when put returns.
	put(name string, from io.Reader) error
	list(prefix string) (names []string, err error)
	remove(name string) error
	// abortUploads removes the parts of interrupted uploads, which list does not show.
	abortUploads(abandoned func(name string) bool) error
}

// errConflict means that another writer has published a manifest since this one was read.
var errConflict = errors.New("another backup to the same location finished while this one was running")

// Store is a backup's directory or bucket. It is not safe for concurrent use.
type Store struct {
	// AcceptDigestMismatch lets Restore store a tree that differs from the one that the server had.
	AcceptDigestMismatch bool

	storage
	// Progress shows how much is read and written; it may be nil.
	Progress *progress.Meter
	// Timeline is the timeline to read; 0 for the only one.
	Timeline TimelineFlag

	writer writerState

	// The following fields are set if the Store stands for one timeline of a location.
	selected   int       // its number
	newestZxid Zxid      // the highest zxid in any timeline of the location; set by useTimeline
	rebuilt    *Manifest // see rebuildOnce
	// isTargetsOwn means that the timeline is the history of the server that is being restored.
	isTargetsOwn bool
	// leftTargetAt is the last zxid that the timeline has inherited from that server's history; 0 if there is none.
	leftTargetAt Zxid
}

// IsURL reports whether a location is a URL rather than a directory.
func IsURL(location string) bool { return urlScheme.MatchString(location) }

var urlScheme = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]*://`)

// CheckLocation returns an error if a location is neither a directory nor a valid S3 URL.
func CheckLocation(location string) error {
	switch {
	case s3.IsURL(location):
		_, _, err := s3.ParseURL(location)
		return err
	case IsURL(location):
		return fmt.Errorf("the URL scheme %s is not supported for backups: use a directory or s3://BUCKET/PREFIX, "+
			"and set a custom S3 endpoint in AWS_ENDPOINT_URL", urlScheme.FindString(location))
	case strings.HasPrefix(strings.ToLower(location), "s3:/"): // as a directory, it would silently keep the backup on this machine
		return errors.New("invalid S3 URL: want s3://BUCKET/PREFIX, with two slashes")
	}
	return nil
}

// Open returns the Store for a directory or for s3://bucket/prefix, without accessing it. Cancelling ctx aborts the
// Store's later S3 requests.
func Open(ctx context.Context, location string, o s3.Options) (*Store, error) {
	if err := CheckLocation(location); err != nil {
		return nil, err
	}
	if !IsURL(location) {
		if err := fstab.CheckMounted(location); err != nil {
			return nil, err
		}
		return &Store{storage: dirStorage(location)}, nil
	}
	b, err := s3.Open(ctx, location, o)
	if err != nil {
		return nil, err
	}
	return &Store{storage: &bucketStorage{bucketClient: &bucketClient{objects: b, ctx: ctx}}}, nil
}

// progressOf returns the progress meter of a storage; it may be nil.
func progressOf(p storage) *progress.Meter {
	if s, ok := p.(*Store); ok {
		return s.Progress
	}
	return nil
}

// putFile writes a file of a backup, and returns its manifest entry.
func putFile(to storage, name string, from io.Reader) (FileEntry, error) {
	h, all := sha256.New(), &io.LimitedReader{R: from, N: math.MaxInt64} // N counts down from MaxInt64, which yields the number of bytes copied
	err := to.put(name, io.TeeReader(all, io.MultiWriter(h, progressOf(to))))
	return FileEntry{File: name, Bytes: math.MaxInt64 - all.N, SHA256: hex.EncodeToString(h.Sum(nil))}, err
}

// incompleteError returns the error for a copy that ended early. An error of the backup's own storage is returned as it is.
func incompleteError(what string, err error) error {
	if disk := new(fs.PathError); errors.As(err, &disk) {
		return err
	}
	return fmt.Errorf("the download of %s is incomplete: %w", what, err)
}

// read passes the file's content to the callback, and verifies its size and checksum. A local file is verified first.
// An S3 object is downloaded only once, so the callback may already have seen damaged content when read returns
// errDamaged.
func (p *FileEntry) read(dir storage, use func(io.Reader) error) (err error) {
	f, err := dir.open(p.File)
	if errors.Is(err, fs.ErrNotExist) {
		return &missingFileError{damagedError(dir, "%s is missing", p.File)}
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	in := &checksumReader{source: f, hash: sha256.New()}
	if local, ok := f.(io.Seeker); ok {
		if err := p.check(dir, in); err != nil {
			return err
		}
		if _, err := local.Seek(0, io.SeekStart); err != nil {
			return err
		}
		return use(io.TeeReader(f, progressOf(dir)))
	}
	if err = use(io.TeeReader(in, progressOf(dir))); in.failed != nil {
		return in.failed // the callback may have mistaken the I/O error for damage
	}
	if bad := p.check(dir, in); bad != nil {
		return bad
	}
	return err
}

// missingFileError is the error for a file that the manifest lists, and that does not exist.
type missingFileError struct{ error }

func (e *missingFileError) Unwrap() error { return e.error }

// check reads the rest of a file, and compares it with the manifest.
func (p *FileEntry) check(dir storage, in *checksumReader) error {
	switch _, err := io.Copy(io.Discard, in); {
	case err != nil:
		return err
	case in.bytes != p.Bytes:
		return cmp.Or(dir.checkReceived(p.File, in.bytes),
			damagedError(dir, "%s has %d bytes, but the backup's manifest lists %d", p.File, in.bytes, p.Bytes))
	case hex.EncodeToString(in.hash.Sum(nil)) != p.SHA256:
		return damagedError(dir, "%s does not match its checksum", p.File)
	}
	return nil
}

// checksumReader computes the size and SHA-256 of what is read through it.
type checksumReader struct {
	source io.Reader
	hash   hash.Hash
	bytes  int64
	failed error
}

func (c *checksumReader) Read(b []byte) (int, error) {
	n, err := c.source.Read(b)
	c.hash.Write(b[:n])
	c.bytes += int64(n)
	if err != nil && err != io.EOF {
		c.failed = err
	}
	return n, err
}
