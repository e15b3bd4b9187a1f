package traffic

import (
	"slices"
	"strings"

	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/wire"
)

// DeadLetterRow counts the dead letters that this process has stored for one group as master.
// Letters that it found in its log or copied from another master are not among them.
type DeadLetterRow struct {
	Group    string
	Messages int64
	Last     node.Time
}

// DeadLetterCounts has at most one row for each dead-letter topic. The zero value is empty.
type DeadLetterCounts struct {
	rows   map[string]*DeadLetterRow
	latest []*DeadLetterRow // at most health.MaxRows, the newest last
}

// stored counts messages if their topic is one for dead letters. Every kind of consumer ends up here.
func (c *DeadLetterCounts) stored(now node.Time, topic string, messages int) {
	group, dead := strings.CutPrefix(topic, wire.DLQPrefix)
	if !dead || messages == 0 {
		return
	}
	if c.rows == nil {
		c.rows = map[string]*DeadLetterRow{}
	}
	row := c.rows[group]
	if row == nil {
		row = &DeadLetterRow{Group: strings.Clone(group)}
		c.rows[row.Group] = row
	}
	row.Messages += int64(messages)
	row.Last = now
	c.latest = KeepLatest(c.latest, row)
}

// Rows lists the groups that got a dead letter last, and counts the others. Callers must not change the list.
func (c *DeadLetterCounts) Rows() (listed []*DeadLetterRow, omitted int) {
	return c.latest, len(c.rows) - len(c.latest)
}

// Forget drops the rows of deleted groups and of deleted dead-letter topics.
func (c *DeadLetterCounts) Forget(d Deletion) {
	for group := range d.Groups { // tidy:unordered it only deletes
		delete(c.rows, group)
	}
	for topic := range d.Topics { // tidy:unordered it only deletes
		if group, dead := strings.CutPrefix(topic, wire.DLQPrefix); dead {
			delete(c.rows, group)
		}
	}
	c.latest = slices.DeleteFunc(c.latest, func(row *DeadLetterRow) bool { return c.rows[row.Group] == nil })
}

// KeepLatest moves a row to the end of a list of at most health.MaxRows.
func KeepLatest[Row comparable](list []Row, row Row) []Row {
	if i := slices.Index(list, row); i >= 0 {
		list = slices.Delete(list, i, i+1)
	} else if len(list) == health.MaxRows {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, row)
}
