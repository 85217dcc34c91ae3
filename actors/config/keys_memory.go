package config

func memoryKeys(c *Config) []Key {
	return []Key{
		supportedKey("memory.fullAt", "90",
			"the memory usage, as a percentage of the memory limit, at which this server counts as full. "+
				"Writes that add data are refused when the voters that are not full no longer form a quorum. 0 disables the check",
			intRule(&c.MemoryFullAt, 0, 100, "a percentage")),
	}
}
