package remoting

import (
	"errors"
	"fmt"
	"maps"
	"strconv"

	"lockstep/node/wire"
)

const (
	tablePage     = 2000 // rows in one response
	tableAttempts = 10   // readings of a table that changes between its pages
)

// Caller sends a request to one broker and returns its successful response.
type Caller func(wire.Frame) (wire.Frame, error)

// TopicTable is all topics of a broker.
type TopicTable struct {
	Topics map[string]wire.TopicConfig
	Static map[string]struct{} // those that are mapped to logical queues
}

// GroupTable is all consumer groups of a broker.
type GroupTable struct {
	Groups    map[string]wire.SubscriptionGroupConfig
	Forbidden map[string]map[string]int32 // by group and topic
}

// Topics reads a broker's topics. It returns the whole table or an error.
func Topics(call Caller) (TopicTable, error) {
	var table TopicTable
	err := readTable("topics", func(at *cursor) (page, error) {
		request := wire.NewRequest(wire.ReqGetAllTopicConfig, 0, nil, nil)
		if at != nil {
			header := wire.AllTopicConfigRequest{TopicSeq: at.row, DataVersion: at.version, MaxTopicNum: tablePage}
			request = wire.NewRequest(wire.ReqGetAllTopicConfig, 0, header, nil)
		}
		f, err := call(request)
		body, err := Body[wire.TopicConfigWrapper](f, err)
		if at == nil || at.row == 0 {
			table = TopicTable{map[string]wire.TopicConfig{}, map[string]struct{}{}}
		}
		maps.Copy(table.Topics, body.TopicConfigTable)
		maps.Copy(table.Static, body.MappingDetails)
		return page{len(table.Topics), field(f, "totalTopicNum"), body.DataVersion}, err
	})
	if err != nil {
		return TopicTable{}, err
	}
	return table, nil
}

// Groups reads a broker's consumer groups. It returns the whole table or an error.
func Groups(call Caller) (GroupTable, error) {
	var table GroupTable
	err := readTable("consumer groups", func(at *cursor) (page, error) {
		request := wire.NewRequest(wire.ReqGetAllGroupConfig, 0, nil, nil)
		if at != nil {
			header := wire.AllGroupConfigRequest{GroupSeq: at.row, DataVersion: at.version, MaxGroupNum: tablePage}
			request = wire.NewRequest(wire.ReqGetAllGroupConfig, 0, header, nil)
		}
		f, err := call(request)
		body, err := Body[wire.GroupConfigWrapper](f, err)
		if at == nil || at.row == 0 {
			table = GroupTable{map[string]wire.SubscriptionGroupConfig{}, map[string]map[string]int32{}}
		}
		maps.Copy(table.Groups, body.Groups)
		maps.Copy(table.Forbidden, body.ForbiddenTable)
		return page{len(table.Groups), field(f, "totalGroupNum"), body.DataVersion}, err
	})
	if err != nil {
		return GroupTable{}, err
	}
	return table, nil
}

func field(f wire.Frame, key string) string {
	value, _ := f.Head.Ext.Get(key)
	return value
}

// cursor names a page. RocketMQ sends the first page again unless the request has the table's version.
type cursor struct {
	row     int32
	version string
}

// page is what is known after a response.
type page struct {
	rows    int    // distinct rows so far
	total   string // as the broker gives it; empty if it does not page
	version wire.DataVersion
}

// pageReader adds a page to a table. The first page empties the table, and so does a nil cursor, which asks for all rows.
type pageReader func(*cursor) (page, error)

// ErrIncomplete says that a table kept changing while it was read.
var ErrIncomplete = errors.New("the list is incomplete")

func readTable(what string, read pageReader) (err error) {
	for range tableAttempts {
		if err = readPages(read); !errors.Is(err, ErrIncomplete) {
			return err
		}
	}
	return fmt.Errorf("%s: %w; try again when fewer are being created or deleted", what, err)
}

// readPages succeeds only if all pages have one version, and their rows add up to the broker's total.
func readPages(read pageReader) error {
	first, err := read(&cursor{})
	if err != nil {
		return err
	}
	if first.total == "" {
		_, err = read(nil)
		return err
	}
	total, err := strconv.Atoi(first.total)
	if err != nil {
		return fmt.Errorf("the broker's total of %q rows is no number", first.total)
	}
	rows := first.rows
	for rows < total {
		next, err := read(&cursor{int32(rows), string(wire.MarshalBody(first.version))})
		if err != nil {
			return err
		}
		if next.version != first.version || next.total != first.total {
			return fmt.Errorf("%w: it changed between two pages", ErrIncomplete)
		}
		if next.rows <= rows {
			break
		}
		rows = next.rows
	}
	if rows != total {
		return fmt.Errorf("%w: the broker has %d and listed %d", ErrIncomplete, total, rows)
	}
	return nil
}
