// Package checks verifies servers against what their clients observed. Its functions are pure: histories and trees from package
// clients go in, and violations come out, one sentence each. A request without a reply may have been applied or
// not, and the checks allow both.
//
//	CompareTrees  two trees
//	CheckWrites   a tree, and the request logs of clients that each write below a znode of their own
//	CheckAll      the RunRecord of a run of "troupe chaos", whose sessions (package history) share their znodes; AllChecks lists its checks
//
// Tests inject errors into a correct history or tree, and each must be detected.
package checks
