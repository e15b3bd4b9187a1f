package wire

import (
	"time"

	"lockstep/internal/ha"
)

// ReqRelayHello is the first, one-way request of a proxy or forwarding broker on a
// connection to a broker. That broker forwards nothing from this connection.
const ReqRelayHello int32 = 19101

// WatchField turns code 106 into a long poll. The request has the version that the asker
// knows, and the answer has the current one. A name server without watches leaves it out.
const WatchField = "lsWatch"

// WatchPeriod is how long a name server holds a watch while nothing changes.
const WatchPeriod = 2 * time.Second

// ClusterWatch is the body of the answer to a watch; it is empty if the version is the
// same. A ClusterInfo decodes as one without epochs.
type ClusterWatch struct {
	BrokerAddrTable map[string]BrokerData     `json:"brokerAddrTable"`
	MasterEpochs    map[string]ha.MasterEpoch `json:"lsMasterEpochs"`
}
