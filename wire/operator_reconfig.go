package wire

import "strings"

// operatorMark begins Reconfig.Leaving in a request from 'troupe ensemble add', remove or replace. It is no server id,
// so no ZooKeeper client sends it.
const operatorMark = "troupe-operator,"

// ByOperator returns the request marked as an operator's. A Troupe leader executes such a request from a super user
// even with reconfigEnabled=false, which then still disables the reconfig of applications and of zkCli.sh. It refuses
// the request if the new membership could not elect a leader.
func (r *Reconfig) ByOperator() *Reconfig {
	marked := *r
	marked.Leaving = operatorMark + r.Leaving
	return &marked
}

// CutOperatorMark removes the mark of ByOperator, and reports whether the request had it.
func (r *Reconfig) CutOperatorMark() (marked bool) {
	r.Leaving, marked = strings.CutPrefix(r.Leaving, operatorMark)
	return marked
}
