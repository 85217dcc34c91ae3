package sim

func (r *firstElectionRun) followAdvice() { r.w.finish = done }
