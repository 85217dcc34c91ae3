// Package recovery implements 'troupe ensemble recover', which makes the members of a zoo.cfg the membership of a stopped
// server's data. Package cluster/restore has the design and the decisions.
//
// The command writes the recovered data to a restore's staging directories, and switches to them as a restore does. So
// a crash leaves either the previous data or the recovered ones, and the previous files stay in troupe.before-<time>.
package recovery
