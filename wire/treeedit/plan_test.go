//go:build integration

package treeedit_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treeedit"
)

// tree is a server with the subtree /t, a client that edits it, and another that makes and checks it.
type tree struct {
	t             *testing.T
	editor, other *client.Conn
	created       []string
}

func newTree(t *testing.T) *tree {
	addr := inmemory.Start(t).Addr()
	dial := func() *client.Conn {
		conn, err := client.Dial(t.Context(), client.Options{Servers: []string{addr}, SessionTimeout: time.Minute})
		require.NoError(t, err)
		t.Cleanup(conn.Abandon)
		return conn
	}
	tr := &tree{t: t, editor: dial(), other: dial()}
	require.NoError(t, tr.other.AddAuth(t.Context(), "digest", []byte("other:pw")))
	tr.create("/t", wire.PermAll, wire.ModePersistent)
	return tr
}

// aclFor gives the editor some permissions, and the other client all.
func aclFor(perms wire.Perm) []wire.ACL {
	return []wire.ACL{{Perms: perms, ID: wire.OpenACL[0].ID}, {Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
}

func (tr *tree) create(path string, perms wire.Perm, mode wire.CreateMode) {
	_, err := tr.other.Create(tr.t.Context(), path, nil, aclFor(perms), mode)
	require.NoError(tr.t, err)
	tr.created = append(tr.created, path)
}

func (tr *tree) createLeaves(count int) {
	var ops []wire.Request
	for i := range count {
		path := fmt.Sprintf("/t/n%03d", i)
		ops = append(ops, &wire.Create{Kind: wire.OpCreate, Path: path, ACL: aclFor(wire.PermAll)})
		tr.created = append(tr.created, path)
	}
	_, err := tr.other.Multi(tr.t.Context(), ops...)
	require.NoError(tr.t, err)
}

// unchanged returns the znodes that still exist with their first ACL.
func (tr *tree) unchanged() (paths []string) {
	for _, path := range tr.created {
		stat, err := tr.other.Exists(tr.t.Context(), path, false)
		if err == nil && stat.Aversion == 0 {
			paths = append(paths, path)
		} else if err != nil && !errors.Is(err, wire.NoNode) && !errors.Is(err, wire.NoAuth) {
			tr.t.Fatal(err)
		}
	}
	return paths
}

var lockout = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "192.0.2.1"}}}

func editOf(acl []wire.ACL, onProgress func(treeedit.Totals) error) treeedit.Edit {
	return treeedit.Edit{
		Root:          "/t",
		ACL:           acl,
		MayDeleteRoot: true,
		Permits:       func(_ string, acl []wire.ACL, perm wire.Perm) (bool, error) { return acl[0].Perms&perm != 0, nil },
		Excludes:      func(path string) bool { return path == "/t/excluded" },
		MaxPlanBytes:  1 << 20,
		MaxBatchBytes: treeedit.DefaultBatchBytes,
		OnProgress:    onProgress,
	}
}

func carryOn(treeedit.Totals) error { return nil }

func (tr *tree) survey(e treeedit.Edit) *treeedit.Plan {
	plan, err := e.Survey(tr.t.Context(), tr.editor)
	require.NoError(tr.t, err)
	return plan
}

func checkSum(t *testing.T, totals treeedit.Totals) {
	t.Helper()
	sum := totals.Pending + totals.Changed + totals.Vanished + totals.Unknown
	for _, count := range totals.Kept {
		sum += count
	}
	if sum != totals.Found {
		t.Errorf("the totals %+v account for %d znodes, want all that were found", totals, sum)
	}
}

func TestPlan_ForecastsWhatTheServerAllows(t *testing.T) {
	type counts = map[treeedit.Reason]int
	for _, c := range []struct {
		name          string
		acl           []wire.ACL
		mayDeleteRoot bool
		changed       int
		kept          counts
		listed, left  string
	}{
		{name: "delete", mayDeleteRoot: true, changed: 4, kept: counts{treeedit.Unreadable: 2, treeedit.Denied: 1, treeedit.NotEmpty: 2},
			listed: "[{/t/hidden unreadable} {/t/unlisted unreadable} {/t/fixed/child denied}]",
			left:   "/t /t/fixed /t/fixed/child /t/hidden /t/hidden/child /t/unlisted /t/unlisted/child"},
		{name: "delete below a fixed root", changed: 4, kept: counts{treeedit.Unreadable: 2, treeedit.Denied: 2, treeedit.NotEmpty: 1},
			listed: "[{/t denied} {/t/hidden unreadable} {/t/unlisted unreadable} {/t/fixed/child denied}]",
			left:   "/t /t/fixed /t/fixed/child /t/hidden /t/hidden/child /t/unlisted /t/unlisted/child"},
		{name: "an ACL that locks its author out", acl: lockout, changed: 6, kept: counts{treeedit.Unreadable: 2, treeedit.Denied: 1},
			listed: "[{/t/hidden unreadable} {/t/noadmin denied} {/t/unlisted unreadable}]",
			left:   "/t/noadmin /t/hidden /t/hidden/child /t/unlisted /t/unlisted/child"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tr := newTree(t)
			for _, z := range []struct {
				path  string
				perms wire.Perm
			}{
				{"/t/fixed", wire.PermAll &^ wire.PermDelete}, {"/t/fixed/child", wire.PermAll}, {"/t/fixed/child/free", wire.PermAll},
				{"/t/noadmin", wire.PermAll &^ wire.PermAdmin}, {"/t/noadmin/child", wire.PermAll},
				{"/t/hidden", wire.PermDelete}, {"/t/hidden/child", wire.PermAll},
				{"/t/unlisted", wire.PermAll &^ wire.PermRead}, {"/t/unlisted/child", wire.PermAll},
			} {
				tr.create(z.path, z.perms, wire.ModePersistent)
			}
			tr.create("/t/ephemeral", wire.PermAll, wire.ModeEphemeral)
			tr.create("/t/excluded", wire.PermAll, wire.ModePersistent)
			e := editOf(c.acl, carryOn)
			e.MayDeleteRoot = c.mayDeleteRoot
			plan := tr.survey(e)
			if got := plan.Totals; got.Pending != c.changed || got.Ephemeral != 1 || !maps.Equal(got.Kept, c.kept) || fmt.Sprint(got.Listed) != c.listed {
				t.Errorf("forecast = %+v, want %d to change, 1 ephemeral, kept %v and %s", got, c.changed, c.kept, c.listed)
			}
			if left := tr.unchanged(); !slices.Equal(left, tr.created) {
				t.Errorf("the survey has left %v, want all znodes", left)
			}
			require.NoError(t, plan.Apply(t.Context()))
			if got := plan.Totals; got.Changed != c.changed || !maps.Equal(got.Kept, c.kept) {
				t.Errorf("result = %+v, want the forecast", got)
			}
			checkSum(t, plan.Totals)
			if left := strings.Join(tr.unchanged(), " "); left != c.left+" /t/excluded" {
				t.Errorf("unchanged znodes: %s, want %s /t/excluded", left, c.left)
			}
		})
	}
}

func TestPlan_AccountsForConcurrentChanges(t *testing.T) {
	tr := newTree(t)
	tr.createLeaves(150)
	tr.create("/t/n001/child", wire.PermAll, wire.ModePersistent)
	plan := tr.survey(editOf(nil, carryOn))
	require.NoError(t, tr.other.Delete(t.Context(), "/t/n149", client.AnyVersion))
	tr.create("/t/n002/new", wire.PermAll, wire.ModePersistent)
	_, err := tr.other.SetACL(t.Context(), "/t/n001", aclFor(wire.PermRead), client.AnyVersion)
	require.NoError(t, err)
	require.NoError(t, plan.Apply(t.Context()))
	const want = "[{/t/n001/child denied} {/t/n002 not_empty} {/t/n001 not_empty} {/t not_empty}]"
	if got := plan.Totals; got.Changed != 147 || got.Vanished != 1 || fmt.Sprint(got.Listed) != want {
		t.Errorf("result = %+v, want 147 changed, 1 vanished, and %s", got, want)
	}
	checkSum(t, plan.Totals)
	if left, err := tr.other.AllChildrenNumber(t.Context(), "/t"); left != 4 || err != nil {
		t.Errorf("%d descendants are left, %v; want 4", left, err)
	}
}

// writes are what another client may do to /t/n001, which has no children.
var writes = map[string]func(*tree) error{
	"setData": func(tr *tree) error {
		_, err := tr.other.Set(tr.t.Context(), "/t/n001", []byte("new"), client.AnyVersion)
		return err
	},
	"setACL": func(tr *tree) error {
		_, err := tr.other.SetACL(tr.t.Context(), "/t/n001", aclFor(wire.PermAll&^wire.PermWrite), client.AnyVersion)
		return err
	},
	"replace": func(tr *tree) error {
		_, err := tr.other.Multi(tr.t.Context(), &wire.Delete{Path: "/t/n001", Version: client.AnyVersion},
			&wire.Create{Kind: wire.OpCreate, Path: "/t/n001", ACL: aclFor(wire.PermAll), Mode: wire.ModeEphemeral})
		return err
	},
	"create a child": func(tr *tree) error {
		_, err := tr.other.Create(tr.t.Context(), "/t/n001/lock", nil, wire.OpenACL, wire.ModeEphemeral)
		return err
	},
}

func scoped(e treeedit.Edit, scope treeedit.Scope) treeedit.Edit {
	e.Scope = scope
	e.CanCheckStat = true
	return e
}

// The write comes after the survey, and after the first batch.
func TestPlan_UnchangedSparesWhatWasWrittenAfterTheSurvey(t *testing.T) {
	for name, write := range writes {
		for _, c := range []struct {
			what                 string
			acl                  []wire.ACL
			canCheckStat, vanish bool
			unnoticed            []string
			noticedAtTheEnd      []string // the caller then has to survey again
		}{
			{what: "delete", canCheckStat: true},
			{what: "delete one by one", canCheckStat: true, vanish: true},
			{what: "delete by versions", unnoticed: []string{"setACL", "replace"}},
			{what: "ACL", acl: wire.ReadACL, canCheckStat: true, unnoticed: []string{"setData"}, noticedAtTheEnd: []string{"create a child"}},
			{what: "ACL by versions", acl: wire.ReadACL, unnoticed: []string{"setData"}, noticedAtTheEnd: []string{"create a child", "replace"}},
		} {
			t.Run(c.what+", "+name, func(t *testing.T) {
				tr := newTree(t)
				tr.createLeaves(150)
				e := scoped(editOf(c.acl, func(totals treeedit.Totals) error {
					if totals.Changed == 0 {
						return nil
					}
					if c.vanish {
						require.NoError(t, tr.other.Delete(t.Context(), "/t/n040", client.AnyVersion))
					}
					return write(tr)
				}), treeedit.Unchanged)
				e.CanCheckStat = c.canCheckStat
				plan := tr.survey(e)
				err := plan.Apply(t.Context())
				checkSum(t, plan.Totals)
				if slices.Contains(c.unnoticed, name) {
					if err != nil || plan.Totals.Changed != 151 {
						t.Errorf("result = %+v, %v; want 151 changes", plan.Totals, err)
					}
					return
				}
				if !errors.Is(err, treeedit.ErrChanged) {
					t.Errorf("result = %+v, %v; want ErrChanged", plan.Totals, err)
				}
				if slices.Contains(c.noticedAtTheEnd, name) {
					return
				}
				if acl, _, err := tr.other.GetACL(t.Context(), "/t/n001"); err != nil || slices.Equal(acl, c.acl) {
					t.Errorf("the written znode has the ACL %v, %v; want it spared", acl, err)
				}
			})
		}
	}
}

func TestFingerprint_DiffersAfterEachWriteThatMatters(t *testing.T) {
	for name, write := range writes {
		for _, acl := range [][]wire.ACL{nil, lockout} {
			tr := newTree(t)
			tr.createLeaves(3)
			e := scoped(editOf(acl, carryOn), treeedit.Unchanged)
			before := tr.survey(e).Fingerprint()
			tr.create("/elsewhere", wire.PermAll, wire.ModePersistent)
			if tr.survey(e).Fingerprint() != before {
				t.Error("a write outside the subtree has changed the fingerprint")
			}
			require.NoError(t, write(tr))
			if differs, want := tr.survey(e).Fingerprint() != before, acl == nil || name != "setData"; differs != want {
				t.Errorf("%s, ACL %v: the fingerprint differs = %v, want %v", name, acl, differs, want)
			}
		}
	}
}

func TestPlan_UnchangedHandlesZnodesThatItCannotCheck(t *testing.T) {
	for _, acl := range [][]wire.ACL{nil, wire.ReadACL} {
		tr := newTree(t)
		tr.create("/t/blind", wire.PermAdmin, wire.ModePersistent)
		tr.create("/t/plain", wire.PermAll, wire.ModePersistent)
		plan := tr.survey(scoped(editOf(acl, carryOn), treeedit.Unchanged))
		forecast := plan.Totals.Pending
		require.NoError(t, plan.Apply(t.Context()))
		want := []string{"/t", "/t/blind"}
		if acl != nil {
			want = nil
		}
		if left := tr.unchanged(); !slices.Equal(left, want) || plan.Totals.Changed != forecast {
			t.Errorf("ACL %v: %v are left after %+v, want %v and %d changes", acl, left, plan.Totals, want, forecast)
		}
	}
}

func TestPlan_EverythingFollowsAGrowingQueueButEnds(t *testing.T) {
	for _, items := range []int{3, 1000} {
		tr := newTree(t)
		var plan *treeedit.Plan
		plan = tr.survey(scoped(editOf(nil, func(totals treeedit.Totals) error {
			if isDeleting := plan != nil && totals.Pending > 0; isDeleting && len(tr.created) <= items {
				tr.create(fmt.Sprint("/t/item", len(tr.created)), wire.PermAll, wire.ModePersistent)
			}
			return nil
		}), treeedit.Everything))
		require.NoError(t, plan.Apply(t.Context()))
		checkSum(t, plan.Totals)
		left := tr.unchanged()
		if plan.Totals.Changed != len(tr.created)-len(left) || (len(left) == 0) != (items == 3) || len(left) > 2 {
			t.Errorf("%d items: result = %+v, and of %d znodes %v are left", items, plan.Totals, len(tr.created), left)
		}
	}
}

func TestPlan_EverythingSparesANewRootOfTheSameName(t *testing.T) {
	tr := newTree(t)
	var plan *treeedit.Plan
	plan = tr.survey(scoped(editOf(nil, func(totals treeedit.Totals) error {
		switch {
		case plan == nil:
		case totals.Pending > 0:
			tr.create("/t/item", wire.PermAll, wire.ModePersistent)
		default: // the second survey begins
			require.NoError(t, tr.other.Delete(t.Context(), "/t/item", client.AnyVersion))
			require.NoError(t, tr.other.Delete(t.Context(), "/t", client.AnyVersion))
			tr.create("/t", wire.PermAll, wire.ModePersistent)
		}
		return nil
	}), treeedit.Everything))
	require.NoError(t, plan.Apply(t.Context()))
	checkSum(t, plan.Totals)
	if _, err := tr.other.Exists(t.Context(), "/t", false); err != nil || plan.Totals.Changed != 0 {
		t.Errorf("result = %+v, and the new root gives %v; want it spared", plan.Totals, err)
	}
}

func TestPlan_CountsExactlyAfterAStopOrALostConnection(t *testing.T) {
	errStop := errors.New("stop")
	for _, acl := range [][]wire.ACL{nil, lockout} {
		for _, want := range []error{errStop, client.ErrNotSent} {
			tr := newTree(t)
			tr.createLeaves(250)
			plan := tr.survey(editOf(acl, func(totals treeedit.Totals) error {
				switch {
				case totals.Changed == 0:
					return nil
				case want == errStop:
					return errStop
				}
				tr.editor.Abandon()
				return nil
			}))
			err := plan.Apply(t.Context())
			left := tr.unchanged()
			if got := plan.Totals; !errors.Is(err, want) || got.Changed != 100 || got.Pending != len(left) || left[0] != "/t" {
				t.Errorf("ACL %v: result = %+v, %v, and %d znodes unchanged; want %v after one batch, and the root unchanged", acl, got, err, len(left), want)
			}
			checkSum(t, plan.Totals)
		}
	}
}

func TestPlan_ChangesNothingForABadEdit(t *testing.T) {
	tr := newTree(t)
	tr.createLeaves(20)
	small, missing := editOf(nil, carryOn), editOf(nil, carryOn)
	small.MaxPlanBytes = 1000
	missing.Root = "/none"
	for want, e := range map[error]treeedit.Edit{treeedit.ErrTooLarge: small, wire.NoNode: missing} {
		if _, err := e.Survey(t.Context(), tr.editor); !errors.Is(err, want) {
			t.Errorf("survey = %v, want %v", err, want)
		}
	}
	plan := tr.survey(editOf([]wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "ip", ID: "no address"}}}, carryOn))
	if err := plan.Apply(t.Context()); !errors.Is(err, wire.InvalidACL) || plan.Totals.Pending != 21 || len(tr.unchanged()) != 21 {
		t.Errorf("an invalid ACL gives %+v, %v; want InvalidACL, and all znodes unchanged", plan.Totals, err)
	}
}
