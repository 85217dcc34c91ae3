// Package production proves that the checks of "troupe chaos --workload production" work: each must find a planted bug.
// So must the check "journal", which the workload "requests" has too.
package production
