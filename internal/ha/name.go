package ha

import (
	"strconv"
	"strings"
)

// BrokerName is what every tool calls a broker: GROUP/ID, such as broker-a/1.
func BrokerName(group string, id BrokerID) string {
	return group + "/" + strconv.FormatInt(int64(id), 10)
}

// ParseBrokerName reads what BrokerName returns.
func ParseBrokerName(name string) (group string, id BrokerID, ok bool) {
	i := strings.LastIndexByte(name, '/')
	n, err := strconv.ParseUint(name[i+1:], 10, 31)
	if i < 1 || err != nil {
		return "", 0, false
	}
	return name[:i], BrokerID(n), true
}
