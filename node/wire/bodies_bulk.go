package wire

// TopicConfigList is the body of code 18.
type TopicConfigList struct {
	Topics []TopicConfig `json:"topicConfigList"`
}

// GroupConfigList is the body of code 225.
type GroupConfigList struct {
	Groups []SubscriptionGroupConfig `json:"groupConfigList"`
}

// defaulted is a row of a list whose absent members have the defaults of Java's class.
type defaulted interface{ setDefaults() }

func (c *TopicConfig) setDefaults() {
	*c = TopicConfig{ReadQueueNums: 16, WriteQueueNums: 16, Perm: PermRead | PermWrite, TopicFilterType: FilterTypeSingleTag}
}

func (c *SubscriptionGroupConfig) setDefaults() { *c = NewSubscriptionGroup("") }
