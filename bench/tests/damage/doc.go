// Package damage damages the files of real servers, and checks that no acknowledged write is lost silently, that no wrong
// data are served, that 'troupe check' has predicted the outcome, and that one damaged member of three repairs itself.
//
// TestMatrix_EveryCorruptedFileIsRepairedOrRefused runs a seeded sample of file × fault × victim × stop. All cells, or those of one kind:
//
//	go test -tags integration ./bench/tests/damage -run Matrix -timeout 2h -args -cells 0
//	go test -tags integration ./bench/tests/damage -run 'Matrix/standalone/log_journal' -args -cells 0 -seed 7
package damage
