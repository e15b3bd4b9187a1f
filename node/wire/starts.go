package wire

// Requests by which a master learns where consumer groups have started in a topic's other broker groups.
const (
	ReqGetStart         int32 = 19210 // StartRequest → StartResponse
	ReqGetStartedGroups int32 = 19211 // StartRequest without a group → GroupList as the body
)

// StartRequest goes from one broker group's master to another's.
type StartRequest struct {
	BrokerName    string `ext:"bname"` // of the master that is asked
	Topic         string `ext:"topic,required"`
	ConsumerGroup string `ext:"consumerGroup"`
	ClientID      string `ext:"clientId"` // of a broadcasting member; it asks for that member's start
}

// StartResponse says when a consumer group began to read a topic. It has an age, because the two clocks may differ.
type StartResponse struct {
	Started   bool  `ext:"started,always"`
	AgeMillis int64 `ext:"ageMillis"`

	// The rest concerns a broadcasting member.
	Resumed          bool  `ext:"resumed"`          // it has begun a queue at an offset of its own
	ResumedAgeMillis int64 `ext:"resumedAgeMillis"` // of the newest message before such an offset
	Incomplete       bool  `ext:"incomplete"`       // it has yet to pull some of the queues
}
