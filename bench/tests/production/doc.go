// Package production proves that the checks of the workload "production" of bench/cmd/chaos work: each must find a planted bug.
// So must the check "journal", which the workload "requests" has too.
package production
