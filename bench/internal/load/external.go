package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"troupe/bench/internal/report"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// external is the benchmark's hold on an ensemble that others use too. Everything that the benchmark writes is below
// one root. It keeps no connection between its steps, so that a run can use all that maxClientCnxns allows.
type external struct {
	options *Options
	client  client.Options // with the servers and the chroot
	root    string
	// owner is the root's data, which identifies this run. A root with other data is never deleted.
	owner   []byte
	meter   *meter
	refusal firstRefusal
	externalInfo
}

const ownerPrefix = "troupe bench, "

// SlowCleanup is the time after which a benchmark that is still deleting its znodes says how to do that by hand.
const SlowCleanup = 2 * time.Second

// LeftoverError says that a benchmark could not delete its znodes.
type LeftoverError struct {
	Root, Remedy string
	Cause        error
}

func (e *LeftoverError) Error() string {
	return fmt.Sprintf("could not delete %s: %v\nDelete it %s", e.Root, e.Cause, e.Remedy)
}

// connectExternal returns the target for Options.ExternalServers. Stopping the target deletes its root.
func (o *Options) connectExternal(ctx context.Context) (_ *target, err error) {
	host, _ := os.Hostname() // only a hint for the reader
	e := &external{options: o, client: o.ClientOptions, root: loadgen.UniqueRoot()}
	e.client.ConnectTimeout = 5 * time.Second // a saturated server is slow to accept
	e.owner = fmt.Appendf(nil, "%sprocess %d on %s", ownerPrefix, os.Getpid(), host)
	e.client.Servers, e.client.Chroot, err = client.ParseServers(o.ExternalServers)
	if err != nil {
		return nil, err
	}
	err = o.Progressf("This benchmark will saturate the ensemble at %s, and slow down its other clients.\n"+
		"It keeps at most %s (--max-data) below %s, and deletes that znode at the end.",
		o.ExternalServers, humanize.IBytes(o.MaxDataBytes), e.root)
	if err != nil {
		return nil, err
	}
	// The first contact is not retried, so that a wrong address fails at once.
	err = e.withSession(ctx, 0, justConnect)
	if loadgen.IsRefusal(err) {
		return nil, fmt.Errorf("%w; the server has no leader, expects TLS, or has reached maxClientCnxns", err)
	}
	if err != nil {
		return nil, err
	}
	if err := e.inspect(ctx); err != nil {
		return nil, err
	}
	e.meter = startMeter(o.Progress)
	stop := func() error { return errors.Join(e.deleteRoot(context.WithoutCancel(ctx)), e.meter.stop()) }
	return &target{name: ExternalTarget, addrs: e.client.Servers, client: e.client, external: e, stop: stop}, nil
}

func justConnect(*client.Conn) error { return nil }

// withSession calls a function with a new session, preferably on the server with the given index.
func (e *external) withSession(ctx context.Context, server int, use func(*client.Conn) error) error {
	conn, err := loadgen.DialFrom(ctx, e.client, e.client.Servers, server)
	if err != nil {
		return err
	}
	defer conn.Close(ctx) // if that fails, the empty session expires
	err = conn.Sync(ctx, "/")
	if err == nil {
		err = use(conn)
	}
	if conn.Err() != nil && e.meter != nil {
		e.meter.errors.Add(1)
	}
	return err
}

// retry repeats an idempotent step, each time with a new session, until it is not interrupted by an outage.
func (e *external) retry(ctx context.Context, step func(*client.Conn) error) error {
	var deadline time.Time
	for attempt := 0; ; attempt++ {
		err := e.withSession(ctx, attempt, step)
		if attempt == 0 {
			deadline = time.Now().Add(e.options.MaxOutage)
		}
		if err == nil || !isTransient(err) || time.Now().After(deadline) {
			return err
		}
		if err := servers.Sleep(ctx, loadgen.RetryPause); err != nil {
			return err
		}
	}
}

var errRootTaken = errors.New("another run has the same root: start again")

func isTransient(err error) bool {
	if code, ok := errors.AsType[wire.ErrorCode](err); ok {
		// NotEmpty is the result of a create that arrives late, from a connection that was lost.
		return slices.Contains([]wire.ErrorCode{wire.ConnectionLoss, wire.SessionExpired, wire.SessionMoved, wire.OperationTimeout,
			wire.RequestTimeout, wire.ThrottledOp, wire.NotEmpty}, code)
	}
	return !errors.Is(err, client.ErrLogin) && !errors.Is(err, errRootTaken)
}

// create creates the root, and the dataset below it.
func (e *external) create(ctx context.Context, d *dataset) error {
	err := e.retry(ctx, func(conn *client.Conn) error {
		// A signal does not end this wait: the deletion must not overtake the create.
		_, err := conn.Create(context.WithoutCancel(ctx), e.root, e.owner, wire.OpenACL, wire.ModePersistent)
		if errors.Is(err, wire.NodeExists) {
			err = e.checkOwner(ctx, conn)
		}
		if err != nil {
			return err
		}
		_, err = pipeline(ctx, conn, d.setUpRequests(), wire.NodeExists)
		return err
	})
	if errors.Is(err, wire.NoAuth) || errors.Is(err, wire.NoNode) {
		return fmt.Errorf("%w; authenticate, or name an existing znode that you may write, as in --connect HOST:PORT/PATH", err)
	}
	return loadgen.ExplainFull(err)
}

func (e *external) checkOwner(ctx context.Context, conn *client.Conn) error {
	owner, _, err := conn.Get(ctx, e.root, false)
	if err == nil && !bytes.Equal(owner, e.owner) {
		return errRootTaken
	}
	return err
}

// deleteCreated deletes the znodes that the sessions have created. It lists them, because the dataset's counts are wrong
// after a lost connection.
func (e *external) deleteCreated(ctx context.Context, d *dataset, sessions int) error {
	var parents []string
	for i := range sessions {
		parents = append(parents, d.parent(i))
	}
	clear(d.created)
	return e.retry(ctx, func(conn *client.Conn) error { return deleteDescendants(ctx, conn, parents) })
}

func (e *external) deleteRoot(ctx context.Context) error {
	e.meter.setActivity("deleting " + e.root)
	notice := time.AfterFunc(SlowCleanup, func() { // the process may be killed before it gives up
		_ = e.options.Progressf("Still deleting %s. If you end this process, delete it %s", e.root, e.howToDelete(e.root)) // the meter reports a failed output
	})
	defer notice.Stop()
	err := e.retry(ctx, func(conn *client.Conn) error {
		if err := e.checkOwner(ctx, conn); err != nil {
			return err
		}
		if err := deleteDescendants(ctx, conn, []string{e.root}); err != nil {
			return err
		}
		return conn.Delete(ctx, e.root, client.AnyVersion)
	})
	if err == nil || errors.Is(err, wire.NoNode) || errors.Is(err, errRootTaken) {
		return nil
	}
	return &LeftoverError{Root: e.root, Remedy: e.howToDelete(e.root), Cause: err}
}

// howToDelete completes the sentence "Delete it".
func (e *external) howToDelete(root string) string {
	command := report.ShellCommand("troupe", "cli", "--server", e.options.ExternalServers, "deleteall", root)
	if e.client.TLS != nil || e.client.Login != nil || len(e.client.Auth) > 0 {
		return "with this run's TLS and authentication flags: " + command
	}
	return "with: " + command
}

// reportOtherRoots names the roots of other runs. It deletes none, because their runs may be alive.
func (e *external) reportOtherRoots(ctx context.Context, conn *client.Conn) error {
	names, _, err := conn.Children(ctx, "/", false)
	if err != nil {
		return unlessRefused(err)
	}
	slices.Sort(names)
	isRoot := regexp.MustCompile(`^bench-[0-9a-f]{8}$`)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isRoot.MatchString(name) }) {
		other := dataset{root: "/" + name}
		data, stat, err := conn.Get(ctx, other.root, false)
		owner, isMarked := strings.CutPrefix(string(data), ownerPrefix)
		if err == nil && isMarked {
			err = e.options.Progressf("%s is from another run (%.100q, %s). If that run has ended, delete it %s",
				other.root, owner, time.UnixMilli(stat.Ctime).Format(time.DateTime), e.howToDelete(other.root))
		}
		if unlessRefused(err) != nil {
			return err
		}
	}
	return nil
}

// unlessRefused returns nil if a znode is missing or protected.
func unlessRefused(err error) error {
	if errors.Is(err, wire.NoNode) || errors.Is(err, wire.NoAuth) {
		return nil
	}
	return err
}
