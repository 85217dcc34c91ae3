package reason

import (
	"errors"

	"troupe/cluster/health"
)

// Unknown is the code of a failure that has no reason in the table.
const Unknown = "unavailable"

// Code returns the reason's stable code.
func (k Kind) Code() string { return reasonTexts[k].code }

// FromError returns the reason that an error wraps, or else the error's text with the code Unknown.
func FromError(err error) health.Reason {
	if r, ok := errors.AsType[health.Reason](err); ok {
		return r
	}
	return health.Reason{Code: Unknown, Text: err.Error()}.WithMessages(errorMessage(err))
}
