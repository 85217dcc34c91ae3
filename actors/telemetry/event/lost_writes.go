package event

// The loss of committed writes. Every member reports WritesLost, with the same Key.
var (
	WritesLost             = define("writes_lost", failure, KindRepair, "the ensemble has lost committed writes that server {server} had")
	LostWritesAcknowledged = define("lost_writes_acknowledged", info, KindOperator, "an operator acknowledged the loss of committed writes")
	CopyAcknowledged       = define("copy_acknowledged", info, KindOperator, "an operator acknowledged a copy of replaced data")
)
