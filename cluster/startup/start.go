package startup

import "slices"

func plan(then func(Facts) Plan, steps ...Step) Plan { return Plan{steps, then} }

// after returns the plan with some steps before its own.
func (p Plan) after(steps ...Step) Plan { return Plan{slices.Concat(steps, p.Steps), p.Then} }

// Begin returns the first plan of a start, from Facts.Config and Facts.TakenOver.
func Begin(f Facts) Plan {
	c := f.Config
	switch {
	case c.NeedsBootstrap:
		return plan(nil, QuarantineUnusedData{}, Bootstrap{})
	case c.HasStaticPeers && !c.Follows:
		return findData(f).after(QuarantineUnusedData{})
	}
	return findData(f)
}

func findData(f Facts) Plan {
	switch {
	case f.TakenOver:
		return plan(startPeer, OpenData{MayImport: true})
	case f.Config.Follows:
		return plan(openCopy, LoadMigration{}, InspectDirectory{})
	case f.Config.TrustCopiedData:
		return plan(openOwnData, InspectDirectory{}, LoadMigration{}, FindImportedFiles{})
	}
	return plan(openOwnData, LoadMigration{}, FindImportedFiles{})
}

// openOwnData opens the data of a server without follow=.
func openOwnData(f Facts) Plan {
	if f.LacksCopiedData() {
		return plan(nil, Refuse{NoCopiedData})
	}
	if f.IsEmptied {
		return openEmptied(f)
	}
	open := plan(checkOwnData, OpenData{MayImport: true})
	if m := f.Migration; m.SplitBrain { // by removing follow=, the operator has chosen to keep this ensemble
		m.SplitBrain = false
		return open.after(StoreMigration{m})
	}
	return open
}

// checkOwnData keeps a server from leading if follow= was removed before the cutover. The old ensemble may still be
// running, which would be a split brain. So the server waits until another one has taken over.
func checkOwnData(f Facts) Plan {
	if f.Config.TrustCopiedData || !f.Log.Imported {
		return startPeer(f)
	}
	return plan(func(f Facts) Plan {
		if f.IsUnfinishedMigration() {
			return joinWithData(f)
		}
		return startPeer(f)
	}, InspectDirectory{})
}

func startPeer(f Facts) Plan { return serve(f, StartPeer{}) }

// serve returns the last plan of a start.
func serve(f Facts, role Step) Plan {
	steps := []Step{LoadMembership{}, PrepareToServe{}}
	switch {
	case f.Config.Standalone:
		steps[0] = CheckStandalone{}
	case f.Config.TrustEmptyServers && !f.Log.Intact:
		steps = append(steps, BeginForcedRecovery{})
	}
	return plan(nil, append(steps, role)...)
}
