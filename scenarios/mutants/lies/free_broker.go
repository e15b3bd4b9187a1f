package lies

// freeOfBrokers lists the lies of brokers that no judge needs to notice. No stock client may act on one of them.
var freeOfBrokers = []free{
	{remark, []string{"broker/*/remark"}},
}
