// Package procedure performs the manual's procedures, such as replacing a member or restoring a backup, during a run of
// package production. A fault hits most of them, and each checks that its commands have had their effect.
package procedure
