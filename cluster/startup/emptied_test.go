package startup

import (
	"testing"

	"troupe/wire"
)

const (
	startsEmpty  = "NoteImportSkipped DiscardPartialImport OpenData{false} "
	importsAgain = "WarnImportingAgain OpenData{true} "
)

func TestBegin_AnEmptiedServerImportsOnlyIfAllServersAreEmptied(t *testing.T) {
	imported := wire.MakeZxid(2, 9)
	type outcome int // the highest among the peers wins
	const (
		imports outcome = iota
		waits
		joins
	)
	peers := map[string]struct {
		PeerData
		outcome
	}{
		"emptied":                      {PeerData{HasAnswered: true}, imports},
		"has just imported":            {PeerData{HasAnswered: true, LastZxid: imported, ImportedZxid: imported}, imports},
		"serves its import":            {PeerData{HasAnswered: true, LastZxid: imported, ImportedZxid: imported, IsServing: true}, joins},
		"serves an empty tree":         {PeerData{HasAnswered: true, IsServing: true}, imports},
		"silent":                       {PeerData{}, waits},
		"has written since its import": {PeerData{HasAnswered: true, LastZxid: wire.MakeZxid(3, 1), ImportedZxid: imported}, joins},
		"never imported":               {PeerData{HasAnswered: true, LastZxid: 1}, joins},
		"recovered or restored":        {PeerData{HasAnswered: true, LastZxid: imported, ImportedZxid: imported, IsRestored: true}, joins},
	}
	for first, a := range peers {
		for second, b := range peers {
			p := onPeerData(Facts{Peers: []PeerData{a.PeerData, b.PeerData}})
			got := waits
			if open, opens := p.Steps[len(p.Steps)-1].(OpenData); opens && open.MayImport {
				got = imports
			} else if opens {
				got = joins
			}
			if want := max(a.outcome, b.outcome); got != want {
				t.Errorf("peers %q and %q: steps %#v have the outcome %d, want %d", first, second, p.Steps, got, want)
			}
		}
	}
}

func TestBegin_PlansTheStartOfAnEmptiedServer(t *testing.T) {
	const (
		begin  = "LoadMigration FindImportedFiles "
		member = "LoadMembership PrepareToServe StartPeer"
	)
	for name, c := range map[string]struct {
		facts Facts
		want  string
	}{
		"standalone":            {Facts{Config: Config{Standalone: true}}, begin + importsAgain + "CheckStandalone PrepareToServe StartPeer"},
		"the only member":       {Facts{}, begin + "AskPeers{0s} " + importsAgain + member},
		"a peer has data":       {Facts{Peers: []PeerData{{HasAnswered: true, LastZxid: 1}}}, begin + "AskPeers{0s} " + startsEmpty + member},
		"self-managed, initial": {Facts{Config: Config{SelfManaged: true}, IsInitialMember: true}, begin + importsAgain + member},
		"self-managed, joined":  {Facts{Config: Config{SelfManaged: true}}, begin + startsEmpty + member},
	} {
		c.facts.IsEmptied = true
		if got := trace(c.facts, nil); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}
