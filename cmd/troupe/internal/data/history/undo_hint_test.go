package history

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
	"troupe/wire/treeedit"
)

// parseScript returns a record for each "SESSION OPERATION ARGUMENT..." of a script, with the zxids 1, 2 and so on.
// Several paths make a multi. Each record comes a second after the previous one, or an hour with the operation wait.
func parseScript(script string) (records []*schema.Record) {
	var now int64
	for line := range strings.SplitSeq(script, ";") {
		words := strings.Fields(line)
		r := &schema.Record{Zxid: wire.Zxid(len(records) + 1), ClusterVersion: schema.MaxClusterVersion, Flags: schema.FlagLocalSession}
		session, _ := strconv.Atoi(words[0])
		var ops []wire.Request
		for _, arg := range words[2:] {
			continued, _ := strconv.Atoi(arg)
			ops = append(ops, map[string]wire.Request{
				"create":    createOf(arg, "", wire.ModePersistent),
				"ephemeral": createOf(arg, "", wire.ModeEphemeral),
				"set":       &wire.SetData{Path: arg, Version: -1},
				"acl":       &wire.SetACL{Path: arg, ACL: wire.OpenACL, Version: -1},
				"delete":    &wire.Delete{Path: arg, Version: -1},
				"begin":     treeedit.ChangeMarker{Continues: wire.SessionID(continued)}.Request("/"),
			}[words[1]])
		}
		switch now += 1000; {
		case words[1] == "wait":
			now, r.Request = now+3_600_000, multi()
		case words[1] == "connect":
			r.Request = &wire.CreateSession{}
		case words[1] == "end":
			r.Request = treeedit.ChangeMarker{IsEnd: true}.Request("/")
		case len(ops) == 1:
			r.Request = ops[0]
		default:
			r.Request = multi(ops...)
		}
		r.Session, r.Op, r.Time = wire.SessionID(session), r.Request.Op(), now
		records = append(records, r)
	}
	return records
}

func TestUndoHint_NamesTheLastChangeThatIsListed(t *testing.T) {
	const setUp = "9 create /a /a/x /a/y /b; " // zxid 1
	below := Query{Path: "/a", Recursive: true}
	for name, c := range map[string]struct {
		script     string
		query      Query
		checkpoint int
		want       string
	}{
		"a write":                  {script: "1 set /a/x; 1 set /a/x; 1 set /b", query: Query{Path: "/a/x"}, want: "/a/x 0x3"},
		"an ACL":                   {script: "1 acl /a", query: below, want: "/a 0x2"},
		"a whole multi":            {script: "1 set /a/x /b", query: Query{Path: "/b"}, want: "/ 0x2"},
		"an earlier change":        {script: "1 set /a/x; 1 set /a/y", query: Query{Path: "/a", Recursive: true, ToZxid: 2}, want: "/a/x 0x2"},
		"no failure or ephemeral":  {script: "1 set /a/x; 1 create /a/y; 1 ephemeral /a/e; 1 delete /a/e", query: below, want: "/a/x 0x2"},
		"no change of a child":     {script: "1 create /c; 1 create /c/d", query: Query{Path: "/c"}, want: "/c 0x2"},
		"a recursive deletion":     {script: "1 delete /b; 1 delete /a/x; 2 create /c; 1 delete /a/y; 1 delete /a", query: Query{Path: "/a"}, want: "/a 0x3..0x6 deletion"},
		"with the deleted parent":  {script: "1 delete /a/x; 1 delete /a/y; 1 delete /a", query: Query{Path: "/a/y"}, want: "/a 0x2..0x4 deletion"},
		"without a sibling":        {script: "1 delete /a/x; 1 delete /a/y", query: Query{Path: "/a/y"}, want: "/a/y 0x3 deletion"},
		"the deletion of children": {script: "1 delete /a/x; 1 delete /a/y", query: below, want: "/a 0x2..0x3 deletion"},
		"not after a pause":        {script: "1 delete /a/x; 1 wait; 1 delete /a/y", query: below, want: "/a/y 0x4 deletion"},
		"not across a write":       {script: "1 delete /a/x; 1 set /a; 1 delete /a/y", query: below, want: "/a/y 0x4 deletion"},
		"nor one that it covers":   {script: "1 delete /a/x; 1 create /c; 1 delete /a/y /b", query: below, want: "/ 0x4 deletion"},
		"not of another session":   {script: "1 delete /a/x; 2 delete /a/y", query: below, want: "/a/y 0x3 deletion"},
		"not before the range":     {script: "1 delete /a/x; 1 delete /a/y", query: Query{Path: "/a", Recursive: true, FromZxid: 3}, want: "/a/y 0x3 deletion"},
		"not of an earlier znode":  {script: "1 delete /b; 2 create /b; 1 delete /b", query: Query{Path: "/b"}, want: "/b 0x4 deletion"},
		"after a deletion":         {script: "1 delete /b; 2 create /b", query: Query{Path: "/b"}, want: "/b 0x3, earlier 0x2"},
		"a deployment":             {script: "1 begin 0; 1 set /a/x; 2 set /a; 1 delete /a/y; 1 end; 1 set /b", query: Query{Path: "/a/x"}, want: "/a 0x3..0x5"},
		"in two sessions":          {script: "1 begin 0; 1 set /a/x; 2 begin 1; 2 set /b; 2 end", query: Query{Path: "/b"}, want: "/ 0x3..0x5"},
		"two of one session":       {script: "1 begin 0; 1 set /a/x; 1 end; 1 begin 0; 1 set /a/y; 1 end", query: below, want: "/a/y 0x6"},
		"the end of a deployment":  {script: "1 set /a/x; 1 end", query: below, want: "begun earlier"},
		"across the checkpoint":    {script: "1 delete /a/x; 1 delete /a/y", query: below, checkpoint: 2, want: "/a 0x2..0x3 deletion backup"},
		"after the checkpoint":     {script: "1 set /a/x; 1 set /a/y", query: below, checkpoint: 2, want: "/a/y 0x3"},
	} {
		records, checkpoint := parseScript(setUp+c.script), znode.New()
		for _, r := range records[:c.checkpoint] {
			applyTo(checkpoint, r)
		}
		if got := describeHint(scanOn(checkpoint, c.query, records).history); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestUndoHint_SaysThatADeletionMayHaveBegunBeforeTheLog(t *testing.T) {
	const missing = "9 create /a /a/x /a/y /a/z /b; 1 delete /a/x; " // zxids 1 and 2
	for name, c := range map[string]struct {
		script    string
		fromZxid  wire.Zxid
		isPartial bool
	}{
		"at the log's start":      {script: "1 delete /a/y; 1 delete /a/z; 1 delete /a", isPartial: true},
		"after another's request": {script: "2 set /b; 1 delete /a/y", isPartial: true},
		"after a write elsewhere": {script: "1 set /b; 1 delete /a/y", isPartial: true},
		"from before the log":     {script: "1 delete /a/y", fromZxid: 2, isPartial: true},
		"from a zxid in the log":  {script: "1 delete /a/y", fromZxid: 3},
		"after a pause":           {script: "2 set /b; 2 wait; 1 delete /a/y"},
		"after a write there":     {script: "1 set /a; 1 delete /a/y"},
		"in a new session":        {script: "2 connect; 2 delete /a/y"},
		"in a marked change":      {script: "1 begin 0; 1 delete /a/y; 1 end"},
	} {
		records, checkpoint := parseScript(missing+c.script), znode.New()
		for _, r := range records[:2] {
			applyTo(checkpoint, r)
		}
		q := Query{Path: "/a", Recursive: true, FromZxid: c.fromZxid}
		h := scanOn(checkpoint, q, records[2:]).history
		var out strings.Builder
		if err := h.Print(&out); err != nil || h.UndoHint == nil || strings.Contains(out.String(), "may be incomplete") != c.isPartial {
			t.Errorf("%s: got %v and this output, want an undo with a warning: %t\n%s", name, err, c.isPartial, out.String())
		}
	}
}

func describeHint(h *History) (text string) {
	if h.lacksChangeStart {
		return "begun earlier"
	}
	hint := h.UndoHint
	if hint == nil {
		return ""
	}
	text = hint.Path + " " + hint.Change
	if hint.isDeletion {
		text += " deletion"
	}
	if hint.NeedsBackup {
		text += " backup"
	}
	if d := h.earlierDeletion; d != nil {
		text += fmt.Sprint(", earlier ", d.change.Last)
	}
	return text
}
