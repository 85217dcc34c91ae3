package persistence

// WithDisk returns o with a made-up amount of free space, and a budget for the files; 0 is the default.
func (o Options) WithDisk(free func() int64, budget int64) Options {
	o.freeBytes = func(string) (int64, error) { return free(), nil }
	o.budgetBytes = budget
	return o
}
