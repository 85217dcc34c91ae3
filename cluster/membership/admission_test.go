package membership

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func helloOfFourth(t *testing.T, hasData bool) peermsg.Hello {
	h := peermsg.Hello{Server: 4, Address: "own:2888", File: peermsg.ConfigFile{Lines: at(t, "1=a 4=own").String()}}
	if hasData {
		h.StoredData.LastZxid = 1
		h.File.HasStoredRules = true
	}
	return h
}

func TestAdmission_GivesTheDataOnlyToServersThatMayBeJoining(t *testing.T) {
	for name, c := range map[string]struct {
		admission Admission
		hasData   bool
		listedBy  wire.ServerID
		address   string // "" if the server is refused
	}{
		"no member lists it":              {},
		"a member lists it":               {hasData: true, listedBy: 2, address: "d:2888"},
		"another removed server lists it": {hasData: true, listedBy: 5},
		"empty, with the secret":          {admission: Admission{PeersKnowSecret: true}, address: "own:2888"},
		"removed, with the secret":        {admission: Admission{PeersKnowSecret: true}, hasData: true},
		"removed, with reconfigEnabled":   {admission: Admission{ReconfigEnabled: true}, hasData: true, address: "own:2888"},
	} {
		v := firstView(t, restart(t, "1=a 2=b", "1=a 2=b")).WithPeers([]ConfigFile{{Server: c.listedBy, Lines: at(t, "4=d")}})
		address, admitted := c.admission.Admit(v, helloOfFourth(t, c.hasData))
		if admitted != (c.address != "") || admitted && address != c.address {
			t.Errorf("%s: admitted at %q: %t, want %q", name, address, admitted, c.address)
		}
		if stays := c.admission.MayStayLinked(v, 4, 1); stays != admitted {
			t.Errorf("%s: stays linked: %t", name, stays)
		}
		if !c.admission.MayStayLinked(v, 4, 4) || !c.admission.MayStayLinked(v, 2, 1) {
			t.Errorf("%s: drops its leader or a member", name)
		}
	}
}

func TestAdmission_ANewServerKeepsItsLinkUntilItHasVotedAndIsRemoved(t *testing.T) {
	a := Admission{PeersKnowSecret: true}
	without := firstView(t, restart(t, "1=a 2=b", "1=a 2=b"))
	with := firstView(t, restart(t, "1=a 2=b 4=d", "1=a 2=b"))
	for i, step := range []struct {
		view          View
		hasData, want bool
	}{{without, false, true}, {without, true, true}, {with, true, true}, {without, true, false}} {
		a.OnViewChanged(step.view)
		if _, admitted := a.Admit(step.view, helloOfFourth(t, step.hasData)); admitted != step.want {
			t.Errorf("step %d: admitted = %t", i, admitted)
		}
	}
}

func TestAdmission_AFormerPeerIsDialedOnceItCallsIfItStillVotes(t *testing.T) {
	a := Admission{Former: at(t, "1=a 2=b 4=d")}
	for voters, want := range map[string]string{"1=a 2=b 4=d": "d:2888", "1=a 2=b": ""} {
		if address, _ := a.Admit(firstView(t, restart(t, voters, "1=a 5=e")), helloOfFourth(t, true)); address != want {
			t.Errorf("voters %s: dials %q, want %q", voters, address, want)
		}
	}
}

func TestAdmission_TheSecretAdmitsNoServerThatMayHaveBeenAMember(t *testing.T) {
	for name, change := range map[string]func(*peermsg.Hello){
		"it has data":          func(h *peermsg.Hello) { h.StoredData.LastZxid = 1 },
		"it has had a leader":  func(h *peermsg.Hello) { h.File.HasStoredRules = true },
		"it ignores the rules": func(h *peermsg.Hello) { h.File.Lines = "" },
	} {
		a := Admission{PeersKnowSecret: true}
		h := helloOfFourth(t, false)
		change(&h)
		if _, admitted := a.Admit(firstView(t, restart(t, "1=a 2=b", "1=a 2=b")), h); admitted {
			t.Errorf("admitted, although %s", name)
		}
	}
}

func TestAdmission_RefusesWhomTheStoredRulesDoNotExplain(t *testing.T) {
	moved := firstView(t, restart(t, "1=a 2=b 4=d", "1=a 5=e"))
	for name, c := range map[string]struct {
		admission Admission
		view      View
		hasData   bool
	}{
		"the membership is in the log":            {Admission{PeersKnowSecret: true}, viewAfterEdit(t, FromLog, "a b", "a b", "a b"), false},
		"a voter without a known address":         {Admission{}, moved, true},
		"an empty server with a former peer's id": {Admission{Former: at(t, "1=a 2=b 4=d")}, moved, false},
	} {
		if _, admitted := c.admission.Admit(c.view, helloOfFourth(t, c.hasData)); admitted {
			t.Errorf("%s: admitted", name)
		}
	}
}

func TestAdmission_AServerThatKeepsCallingEvictsNoOtherNewServer(t *testing.T) {
	a := Admission{PeersKnowSecret: true}
	v := firstView(t, restart(t, "1=a 2=b", "1=a 2=b"))
	h := helloOfFourth(t, false)
	a.Admit(v, h)
	h.Server = 5
	for range maxNewcomers {
		a.Admit(v, h)
	}
	if !a.MayStayLinked(v, 4, 1) {
		t.Error("server 4 loses its link")
	}
}
