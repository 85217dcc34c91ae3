// Package startup decides how a server gets from its files to its role, and what it stores at the cutover of a live
// migration. The replica and the simulator both carry out its plans.
//
// A plan is a list of steps. Some steps add to the facts, and the plan then names the function that decides the rest:
//
//	for plan := startup.Begin(facts); ; plan = plan.Then(facts) {
//		for _, step := range plan.Steps {
//			perform(step, &facts) // an error ends the start
//		}
//		if plan.Then == nil {
//			break
//		}
//	}
//
// Each write is durable before the next step, and the power may fail between any two.
//
// The package does no I/O, reads no clock and starts no goroutine.
package startup
