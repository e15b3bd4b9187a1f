package storage

import (
	"encoding/binary"
	"testing"

	"lockstep/storage/internal/javapending"
	"lockstep/storage/vfs"
)

func TestPendingMessagesAreCounted(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	put := func(topic string, queue int32, body, name, value string) {
		a.append(Draft{Topic: topic, QueueID: queue, Body: []byte(body), Properties: AppendProperty(nil, name, value)})
	}
	for _, topic := range []string{"Delivered", "T", "%RETRY%g", "T"} {
		put(javapending.ScheduleTopic, 2, "m", "REAL_TOPIC", topic)
	}
	for _, due := range []string{"1000", "9000", "9000", "1000"} {
		put(javapending.TimerTopic, 0, "m", "TIMER_OUT_MS", due)
	}
	for range 7 {
		put(javapending.HalfTopic, 0, "m", "PGROUP", "p")
	}
	put(javapending.HalfOpTopic, 0, "2,4,", PropTags, "d")
	a.stop()
	check := make([]byte, 56)
	binary.BigEndian.PutUint64(check, 5000)
	binary.BigEndian.PutUint64(check[16:], 3)
	leaveTable(t, fsys, javapending.NameTimerCheck, string(check))
	leaveTable(t, fsys, javapending.NameDelayOffsets, "{\n\t\"offsetTable\":{13:4,3:1\n\t}\n}")
	leaveTable(t, fsys, NameOffsetTable, `{"offsetTable":{"T@g":{0:6},"`+javapending.HalfProgressRow+`":{"0":1}}}`)
	if got, want := openStore(t, fsys, testOptions(2)).rec.Pending, (Pending{Delayed: 2, Retried: 1, Timer: 3, Half: 4}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
