// Package ensemblecmd has 'troupe ensemble', which runs a local ensemble, and its subcommands, which inspect and change a
// running one.
package ensemblecmd
