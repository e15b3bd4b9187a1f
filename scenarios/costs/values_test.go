package costs

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
)

// request is a row of a dispatch table, or a gRPC method, at one address.
type request struct {
	name, addr string
	public     bool // it needs no signature
	// ordinary makes the i-th request of a series with usual values.
	ordinary func(f *fixtures, i int) frame
	variants []variant
}

// variant takes one field of a request to an extreme.
type variant struct {
	name string
	// sizes are lengths, counts or values, largest first. The test looks for the first that is accepted.
	sizes []int64
	make  func(f *fixtures, i int, size int64) frame
	// unread marks bytes that no handler needs. With inflates, a request holds size bytes once it is inflated.
	unread, inflates bool
}

// The sizes lie just below the limits that fields may have.
var (
	bodyLengths   = []int64{15 * mib, 4*mib - 64*kib, 2*mib - 64*kib, 500 * kib, 250 * kib, 120 * kib, 60 * kib, 30 * kib, 16000, 1000, 500, 250, 120, 60}
	headerLengths = bodyLengths[3:]
	counts        = []int64{100_000, 16_000, 9000, 4096, 1000, 128, 60}
	values        = []int64{math.MaxInt64, math.MaxInt32, 16383, 1024, 32}
	lowest        = []int64{math.MinInt64, math.MinInt32, -1}
	inflatedSizes = []int64{64 * mib, 8 * mib, 4 * mib}
)

// filling makes a long text of one kind. It differs with i, so that a series fills a table.
type filling struct {
	name string
	text func(i int, length int) string
	sql  bool // the filter's type must say so
}

func letters(i, length int) string {
	end := strconv.Itoa(i)
	return strings.Repeat("x", max(length-len(end), 0)) + end
}

// list joins up to most different items, which share the length. An item stands for the form's %s.
func list(most int, form string) func(i, length int) string {
	before, after, _ := strings.Cut(form, "%s")
	return func(i, length int) string {
		text := make([]byte, 0, length)
		padding := strings.Repeat("x", max(length/most-len(form)-8, 0))
		for n := 0; n < most && len(text) < length-len(form)-len(padding)-12; n++ {
			text = append(text, before...)
			text = append(text, padding...)
			text = strconv.AppendInt(text, int64(i*most+n), 36)
			text = append(text, after...)
		}
		return string(text)
	}
}

var (
	plainFillings  = []filling{{name: "long", text: letters}}
	filterFillings = []filling{
		{name: "long", text: letters},
		{name: "most tags", text: list(1024, "%s||")},
		{name: "too many tags", text: list(1<<20, "%s||")},
		{name: "long list", sql: true, text: func(i, length int) string { return "a IN (" + list(1<<20, "'%s',")(i, length-10) + "'')" }},
		{name: "long number", sql: true, text: func(_, length int) string { return "'0." + strings.Repeat("1", length-10) + "'=1.0" }},
		{name: "slow numbers", sql: true, text: func(_, length int) string { return strings.Repeat("n=1.5 OR ", min(length/9-1, 255)) + "n=2.5" }},
		{name: "deep", sql: true, text: func(_, length int) string { return strings.Repeat("NOT ", length/4-1) + "a=1" }},
	}
	propertyFillings = []filling{
		{name: "many properties", text: list(1<<20, "%s\x01v\x02")},
		{name: "many keys", text: func(i, length int) string { return "KEYS\x01" + list(1<<20, "%s ")(i, length-8) + "\x02" }},
		{name: "long tag", text: func(i, length int) string { return "TAGS\x01" + letters(i, length-8) + "\x02" }},
		{name: "long timer", text: func(i, length int) string { return "TIMER_DELAY_SEC\x013600\x02k\x01" + letters(i, length-30) + "\x02" }},
	}
)

// fillingsOf knows the fields that have a syntax of their own.
func fillingsOf(field string) []filling {
	switch strings.ToLower(field) {
	case "subscription", "exp", "substring", "expression":
		return filterFillings
	case "properties":
		return propertyFillings
	case "topiclist":
		return []filling{{name: "many topics", text: list(1<<20, "%s;")}}
	case "attributes":
		return []filling{{name: "long number", text: func(_, length int) string { return "+reserve.time=" + strings.Repeat("0", length-14) }}}
	}
	return plainFillings
}

// usualText is a value that handlers accept for a field of that name. Any other field stays empty.
func usualText(field string, f *fixtures, i int) string {
	switch n := strconv.Itoa(i); strings.ToLower(field) {
	case "topic", "t", "statskey":
		return topicName
	case "consumergroup", "group", "groupname", "producergroup", "c":
		return "G" + n
	case "topicname", "key", "name", "username", "lsname", "message_id", "lsowner", "lsnextowner", "registercheckcode":
		return "N" + n
	case "namespace", "clientid", "lsvalue", "value", "action", "attemptid":
		return "x"
	case "brokername", "bname":
		return brokerName
	case "clustername", "cluster":
		return clusterName
	case "brokeraddr", "brokeraddress", "haserveraddr":
		return "10.0.0.99:10911"
	case "defaulttopic":
		return "TBW102"
	case "topicfiltertype":
		return "SINGLE_TAG"
	case "subscription", "exp", "substring", "expression":
		return "*"
	case "expressiontype", "exptype":
		return f.filterType
	case "properties":
		return "KEYS\x01N0\x02REPLY_TO_CLIENT\x01x\x02"
	case "extrainfo", "receipt_handle":
		return f.handle
	case "msgid":
		return f.stored.MsgID
	case "recallhandle", "recall_handle":
		return f.recall
	case "lsplaces":
		return "0:0"
	case "b":
		return "AQ=="
	case "mode":
		return "POP"
	case "messagemodel":
		return "CLUSTERING"
	case "strategyname":
		return "AVG"
	case "statsname":
		return "TOPIC_PUT_NUMS"
	case "password":
		return "a password"
	case "subject":
		return "User:" + storedUser
	case "resource":
		return "Topic:N" + n
	case "actions":
		return "Pub"
	case "sourceips":
		return "10.1." + strconv.Itoa(i>>8&255) + "." + strconv.Itoa(i&255)
	case "decision":
		return "Allow"
	case "transaction_id":
		return "0-0-" + brokerName
	}
	return ""
}

// usualNumber is like usualText.
func usualNumber(field string) int64 {
	switch strings.ToLower(field) {
	case "readqueuenums", "writequeuenums", "defaulttopicqueuenums":
		return 4
	case "perm":
		return 6
	case "maxmsgnums", "maxnum", "count", "batch_size":
		return 32
	case "invisibletime", "polltime", "suspendtimeoutmillis":
		return 20_000
	case "seconds":
		return 20
	case "endtimestamp":
		return math.MaxInt64
	case "retryqueuenums", "brokerid", "client_type":
		return 1
	}
	return 0
}

var zeros = map[string][]byte{}

// compressedZeros inflates to so many bytes.
func compressedZeros(size int64, asGzip bool) []byte {
	key := fmt.Sprint(size, asGzip)
	if zeros[key] == nil {
		var packed bytes.Buffer
		var w io.WriteCloser = must(zlib.NewWriterLevel(&packed, zlib.BestSpeed))
		if asGzip {
			w = must(gzip.NewWriterLevel(&packed, gzip.BestSpeed))
		}
		must(w.Write(make([]byte, size)))
		must(0, w.Close())
		zeros[key] = packed.Bytes()
	}
	return zeros[key]
}
