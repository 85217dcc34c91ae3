// Package production is the workload "production". It runs sessions, recipe commands, client libraries and
// a continuous backup, on a configuration that the seed draws. Its plan alternates faults with an operator's procedures
// (package procedure), and it also checks what the product reports.
package production
