package storage

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/javapending"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

func offline(t *testing.T, fsys vfs.FS, do func(*Offline) error) error {
	t.Helper()
	o, err := OpenOffline(fsys, 0)
	if err != nil {
		t.Fatal(err)
	}
	return errors.Join(do(o), o.Close())
}

func TestStrandedPopMessagesAreFound(t *testing.T) {
	const revive, pop = javapending.RevivePrefix + "c", `"t":"T","c":"g","q":0,"so":5,"pt":9`
	note := func(topic, tag, fields string) Draft {
		properties := AppendProperty(AppendProperty(AppendProperty(nil, PropTags, tag), "REAL_TOPIC", revive), "TIMER_OUT_MS", "9000")
		return Draft{Topic: topic, Body: []byte("{" + pop + "," + fields + "}"), Properties: properties}
	}
	retry := func(topic string) Draft {
		return Draft{Topic: topic, Body: []byte("m"), Properties: AppendProperty(nil, "1ST_POP_TIME", "9")}
	}
	three := `"n":3,"d":[0,2,3],"bm":0`
	for name, c := range map[string]struct {
		records       []Draft
		offsets, want string
	}{
		"invisible":    {[]Draft{note(javapending.TimerTopic, "ck", three), note(javapending.TimerTopic, "ack", `"ao":7`)}, ``, "2 pop messages in flight"},
		"acknowledged": {[]Draft{note(revive, "ck", three), note(javapending.TimerTopic, "bAck", `"aol":[5,7,8]`)}, ``, ""},
		"not revived":  {[]Draft{note(revive, "ck", three)}, ``, "3 pop messages in flight"},
		"revived":      {[]Draft{note(revive, "ck", three)}, `"` + revive + `@` + javapending.ReviveGroup + `":{0:0}`, ""},
		"returned":     {[]Draft{retry("%RETRY%g_T"), retry("%RETRY%g_T"), retry("%RETRY%g_U")}, `"%RETRY%g_T@g":{0:1}`, "2 messages in pop retry topics"},
		"consumed":     {[]Draft{retry("%RETRY%g_T")}, `"%RETRY%g_T@g":{"0":1}`, ""},
		"both":         {[]Draft{retry("%RETRY%g_T")}, `"%RETRY%g_T@g_T":{0:1},"%RETRY%g_T@g":{0:0}`, "1 messages in pop retry topics"},
		"pull retry":   {[]Draft{retry("%RETRY%g_T")}, `"%RETRY%g_T@g_T":{0:0}`, ""},
	} {
		fsys := vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, fsys, testOptions(1))
		for _, d := range c.records {
			a.append(d)
		}
		a.stop()
		openStore(t, fsys, testOptions(2)).stop() // it fills the consume queues
		leaveTable(t, fsys, NameOffsetTable, `{"offsetTable":{`+c.offsets+`}}`)
		var list []string
		err := offline(t, fsys, func(o *Offline) (err error) { list, err = o.Stranded(); return err })
		if got := strings.Join(list, "; "); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// Lockstep loads no queue with a plus sign in its name, which enableRetryTopicV2 writes.
func TestPopRetryTopicsOfVersion2AreFound(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.append(Draft{Topic: "T", Body: []byte("m")})
	a.stop()
	for _, id := range []int32{0, 1, 5} {
		dir, unit := consumequeue.Dir("%RETRY%g+T", id), consumequeue.Unit{Size: 100}.Append(nil)
		if err := fsys.MkdirAll(dir); err != nil {
			t.Fatal(err)
		}
		leaveTable(t, fsys, storefs.SegmentName(dir, 0), string(slices.Concat(unit, unit, unit, make([]byte, 100))))
	}
	leaveTable(t, fsys, NameOffsetTable, `{"offsetTable":{"%RETRY%g+T@g":{0:3,1:1}}}`)
	var list []string
	err := offline(t, fsys, func(o *Offline) (err error) { list, err = o.Stranded(); return err })
	if err != nil || !slices.Equal(list, []string{"5 messages in pop retry topics"}) {
		t.Errorf("got %q, %v", list, err)
	}
}

func TestEpochsSurviveAVisitOfRocketMQ(t *testing.T) {
	const own = "1\n0\n7-0\n"
	var master, slave *vfs.Mem
	for _, fsys := range []**vfs.Mem{&master, &slave} {
		*fsys = vfs.NewMem(vfs.MemOptions{})
		a := openStore(t, *fsys, testOptions(1))
		a.append(Draft{Topic: "T", Body: []byte("m")})
		a.stop()
		leaveTable(t, *fsys, NameEpochFile, own)
	}
	fromRocketMQ := func(o *Offline) error { return o.FromRocketMQ(master) }
	if offline(t, slave, fromRocketMQ) == nil {
		t.Error("a store that Lockstep wrote last was changed")
	}
	if err := errors.Join(offline(t, master, (*Offline).ToRocketMQ), offline(t, master, (*Offline).ToRocketMQ), offline(t, slave, (*Offline).ToRocketMQ)); err != nil {
		t.Fatal(err)
	}
	if epochs, _ := vfs.ReadFile(slave, NameEpochFile); !restartedEpochs(epochs) {
		t.Errorf("RocketMQ gets the epochs %q", epochs)
	}
	leaveTable(t, master, NameOffsetTable, "newest")
	leaveTable(t, master, NameOffsetTable+tables.Backup, "older")
	err := errors.Join(offline(t, slave, fromRocketMQ), offline(t, slave, fromRocketMQ))
	epochs, _ := vfs.ReadFile(slave, NameEpochFile)
	offsets, _ := vfs.ReadFile(slave, NameOffsetTable)
	if err != nil || string(epochs) != own || string(offsets) != "newest" {
		t.Errorf("got the epochs %q, the offsets %q and %v", epochs, offsets, err)
	}
}
