package dedup

import "testing"

func TestWhatTellsSendsApart(t *testing.T) {
	const key = "UNIQ_KEY\x01k\x02"
	first := Send{Topic: "T", Properties: key + "a\x011\x02", Body: []byte("m")}
	for name, c := range map[string]struct {
		change func(*Send)
		equal  bool
	}{
		"order of properties": {func(s *Send) { s.Properties = "a\x011\x02" + key }, true},
		"time of birth":       {func(s *Send) { s.Properties += "BORN_TIMESTAMP\x017\x02" }, true},
		"topic":               {func(s *Send) { s.Topic = "U" }, false},
		"group":               {func(s *Send) { s.Group = "g" }, false},
		"key":                 {func(s *Send) { s.Properties = "UNIQ_KEY\x01k2\x02a\x011\x02" }, false},
		"property":            {func(s *Send) { s.Properties += "DELAY\x011\x02" }, false},
		"body":                {func(s *Send) { s.Body = []byte("n") }, false},
		"flag":                {func(s *Send) { s.Flag = 1 }, false},
		"sysFlag":             {func(s *Send) { s.SysFlag = 1 }, false},
		"reconsume count":     {func(s *Send) { s.Reconsumed = 1 }, false},
		"position":            {func(s *Send) { s.Position = 1 }, false},
	} {
		second := first
		if c.change(&second); (MarkOf(&first, "", true) == MarkOf(&second, "", true)) != c.equal {
			t.Errorf("%s: want equal %v", name, c.equal)
		}
	}
	if m := MarkOf(&Send{Topic: "T"}, "", true); m != (Mark{}) {
		t.Errorf("a send without a key has the mark %v", m)
	}
	m := MarkOf(&first, "1.2", true)
	if got, ok := parse(m.Append(nil)); !ok || got != m {
		t.Errorf("%v is read as %v", m, got)
	}
}

func BenchmarkMarkOf(b *testing.B) {
	s := Send{Topic: "T", Properties: "UNIQ_KEY\x017F00000100002A9F0000000000000000\x02WAIT\x01true\x02TAGS\x01a\x02", Body: make([]byte, 1024)}
	b.ReportAllocs()
	for b.Loop() {
		MarkOf(&s, "", true)
	}
}
