package lies

// Reasons that several servers share.
const (
	remark = "a remark for people"
)

// freeOfOthers lists the lies of name servers, controllers and proxies that no judge needs to notice.
// No stock client may act on one of them.
var freeOfOthers = []free{
	{remark, []string{"namesrv/*/remark", "controller/*/remark", "proxy/*/remark", "grpc/*/*status.message"}},
}
