package maelstrom

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestMajorityStartsBehindAPartition(t *testing.T) {
	for _, c := range []struct {
		nodes    int
		minority []string
	}{{3, []string{"n0"}}, {3, []string{"n1"}}, {5, []string{"n0", "n4"}}} {
		synctest.Test(t, func(t *testing.T) {
			r := newRouter(t, c.nodes)
			for _, name := range c.minority {
				r.isolate(name)
			}
			r.must("n2", `"type":"write","key":1,"value":7`, "write_ok", 8*time.Second)
			r.must("n2", `"type":"send","key":"k","msg":8`, "send_ok", 10*time.Second)
			late, asked := c.minority[0], time.Now()
			if b, err := r.ask(late, `"type":"write","key":1,"value":9`); err != nil || text(b["code"]) != "11" || time.Since(asked) > 700*time.Millisecond {
				t.Errorf("the minority answers %v, %v after %v of virtual time", b, err, time.Since(asked))
			}
			r.heal()
			if b := r.must(late, `"type":"read","key":1`, "read_ok", 10*time.Second); text(b["value"]) != "7" {
				t.Errorf("%s reads %v", late, b)
			}
		})
	}
}

func TestLostControllerStoreIsNoFounder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(t, 3)
		r.isolate("n2")
		r.must("n0", `"type":"write","key":1,"value":7`, "write_ok", 10*time.Second)
		r.kill("n0")
		r.kill("n1")
		if err := os.RemoveAll(filepath.Join(r.data, "n1", controllerFolder)); err != nil {
			t.Fatal(err)
		}
		r.heal()
		r.start("n1")
		for range 15 {
			if b, err := r.ask("n2", `"type":"read","key":1`); err != nil || text(b["code"]) != "11" {
				t.Fatalf("two nodes without the write answer %v, %v", b, err)
			}
		}
	})
}
