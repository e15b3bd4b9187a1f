package wire

import (
	"fmt"

	"lockstep/internal/ha"
)

// RemarkNotAlive is the format of the remark of CodeBrokerNotAlive: the broker's id and its
// group. Controllers of every release write it.
const RemarkNotAlive = "broker %d of %s is not alive"

// NotAliveBroker returns the member for which a set change was refused as not alive.
func NotAliveBroker(h *Head) (id ha.BrokerID, ok bool) {
	var group string
	_, err := fmt.Sscanf(h.Remark, RemarkNotAlive, &id, &group)
	return id, err == nil && h.Code == CodeBrokerNotAlive
}
