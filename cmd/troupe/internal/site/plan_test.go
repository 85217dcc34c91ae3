package site

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const threeServers = "dataDir=/data\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=zk3:2888:3888\n"

func (f files) with(name, content string) files {
	f = maps.Clone(f)
	f[name] = []byte(content)
	return f
}

func TestPlan_ReplacesOnlyWhatThisDirectoryHasCopied(t *testing.T) {
	copied := files{configFile: []byte(threeServers), jaasFile: []byte("users")}
	deployed := serverState{files: copied, copyRecord: &copyRecord{id: "ours", checksums: copied.checksums()}, myID: "1", hasData: true, isRunning: true}
	fresh := serverState{files: files{configFile: []byte("dataDir=/var/lib/troupe\nclientPort=2181\n")}}
	changed := func(s serverState, change func(*serverState)) serverState {
		change(&s)
		return s
	}
	edited := changed(deployed, func(s *serverState) { s.files = copied.with(jaasFile, "edited") })
	foreign := changed(deployed, func(s *serverState) { s.copyRecord = &copyRecord{id: "theirs", checksums: copied.checksums()} })
	unrecorded := changed(deployed, func(s *serverState) { s.copyRecord = nil })
	stopped := changed(deployed, func(s *serverState) { s.isRunning = false })
	emptied := changed(stopped, func(s *serverState) { s.hasData, s.myID = false, "" })
	withoutID := changed(stopped, func(s *serverState) { s.myID = "" })
	moved := copied.with(configFile, strings.Replace(threeServers, "/data", "/disk", 1))
	grown := copied.with(configFile, threeServers+"server.4=zk4:2888:3888\n")
	confined := copied.with(configFile, threeServers+"authProvider.grants=/etc/troupe/grants\n")
	newUsers := copied.with(jaasFile, "new")
	for name, c := range map[string]struct {
		request copyRequest
		want    string // the plan, or a part of the error
	}{
		"up to date":                      {copyRequest{want: copied, server: deployed}, "{[] false false}"},
		"a new user":                      {copyRequest{want: newUsers, server: deployed}, "{[jaas.conf] true false}"},
		"a fresh machine":                 {copyRequest{want: confined, server: fresh, start: true}, "{[jaas.conf zoo.cfg] true true}"},
		"an edit on the server":           {copyRequest{want: copied, server: edited}, "a change in jaas.conf"},
		"the same edit in the site":       {copyRequest{want: edited.files, server: edited}, "{[] true false}"},
		"an overwritten edit":             {copyRequest{want: copied, server: edited, overwrite: true}, "{[jaas.conf] true false}"},
		"an outdated directory":           {copyRequest{want: newUsers, server: foreign}, "another copy"},
		"another directory, equal files":  {copyRequest{want: copied, server: foreign}, "{[] false false}"},
		"another tool, equal files":       {copyRequest{want: copied, server: unrecorded}, "{[] true false}"},
		"another tool, other files":       {copyRequest{want: newUsers, server: unrecorded}, "a change in jaas.conf"},
		"a new site on a used machine":    {copyRequest{want: copied, server: stopped, phase: phaseNew, overwrite: true}, "the site is new"},
		"a disk lost during the start":    {copyRequest{want: copied, server: emptied, phase: phaseStarting}, "has lost its data directory"},
		"a new disk":                      {copyRequest{want: grown, server: emptied, start: true}, "{[zoo.cfg] true true}"},
		"a new disk, before a recovery":   {copyRequest{want: copied, server: emptied, copyOnly: true}, "{[] false true}"},
		"a lost disk, in a routine run":   {copyRequest{want: newUsers, server: emptied}, "{[jaas.conf] true false}"},
		"the first deployment":            {copyRequest{want: copied, server: fresh, phase: phaseNew}, "{[jaas.conf zoo.cfg] true true}"},
		"data without an id":              {copyRequest{want: copied, server: withoutID, start: true}, "{[] false true}"},
		"another dataDir":                 {copyRequest{want: moved, server: emptied}, "move the data directory"},
		"its copy, before the data move":  {copyRequest{want: moved, server: emptied, copyOnly: true}, "{[zoo.cfg] true false}"},
		"another member":                  {copyRequest{want: grown, server: stopped}, "troupe help membership"},
		"its copy":                        {copyRequest{want: grown, server: deployed, copyOnly: true}, "{[zoo.cfg] true false}"},
		"another id":                      {copyRequest{want: copied, server: stopped, id: "2", copyOnly: true}, "must keep its id"},
		"grants that nobody has reviewed": {copyRequest{want: confined, server: deployed}, "enable-grants"},
		"reviewed grants":                 {copyRequest{want: confined, server: deployed, grantsConfirmed: true}, "{[zoo.cfg] true false}"},
	} {
		c.request.knownIDs = []string{"ours"}
		if c.request.id == "" {
			c.request.id = "1"
		}
		p, err := planCopy(c.request)
		got := fmt.Sprint(p)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Administrators duplicate the directory, add and remove a user, and deploy. Only an explicit addition may bring it back.
func TestPlan_NoCopyOfTheDirectoryBringsARemovedUserBack(t *testing.T) {
	type directory struct {
		want    files
		ids     []string
		addedAt int // the step of the addition that this directory has
	}
	without := files{configFile: []byte(threeServers), jaasFile: []byte("super")}
	with := without.with(jaasFile, "super billing")
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		server := serverState{files: without, copyRecord: &copyRecord{id: "0", checksums: without.checksums()}, myID: "1", hasData: true}
		all, revokedAddition := []directory{{want: without, ids: []string{"0"}}}, map[int]bool{}
		deployedAddition := 0
		for step := 1; step < 40; step++ {
			d := &all[random.IntN(len(all))]
			switch random.IntN(4) {
			case 0:
				all = append(all, directory{d.want, slices.Clone(d.ids), d.addedAt})
			case 1:
				d.want, d.addedAt = with.with(jaasFile, fmt.Sprint("super billing ", step)), step
			case 2:
				d.want, d.addedAt = without, 0
			default:
				p, err := planCopy(copyRequest{want: d.want, server: server, id: "1", knownIDs: d.ids})
				if err != nil {
					continue
				}
				if revokedAddition[d.addedAt] {
					t.Fatalf("seed %d, step %d: the password of step %d is back", seed, step, d.addedAt)
				}
				if p.needsRecord {
					server.files, server.copyRecord = d.want, &copyRecord{id: fmt.Sprint(step), checksums: d.want.checksums()}
				}
				d.ids = append(d.ids, server.copyRecord.id)
				revokedAddition[deployedAddition] = deployedAddition != 0 && deployedAddition != d.addedAt
				deployedAddition = d.addedAt
			}
		}
	}
}
