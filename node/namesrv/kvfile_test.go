package namesrv

import (
	"reflect"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

func TestKVChangesAreAnsweredOnceSaved(t *testing.T) {
	r := newRig(t, nil)
	if err := r.n.PersistKV([]byte(`{"configTable":{"java":{"kept":"1","gone":"2"}}}`), nil); err != nil {
		t.Fatal(err)
	}
	r.up(1)
	var fx node.Effects
	change := func(code int32, h wire.KVRequest) {
		f := wire.NewRequest(code, code, &h, nil)
		r.n.Receive(r.now, 1, &f)
		r.n.Settle(r.now, &fx)
	}
	change(wire.ReqPutKV, wire.KVRequest{Namespace: "n", Key: "k", Value: "好\"\n\x01"})
	change(wire.ReqDeleteKV, wire.KVRequest{Namespace: "java", Key: "gone"})
	for i, err := range []error{storage.ErrDiskFull, nil} {
		if len(fx.Sends) != i || len(fx.Disk) != i+1 {
			t.Fatalf("%d answers and %d saves after %d results", len(fx.Sends), len(fx.Disk), i)
		}
		r.n.DiskDone(r.now, &storage.Result{Op: fx.Disk[i], Err: err})
		r.n.Settle(r.now, &fx)
		if h := fx.Sends[i].Frame.Head; (h.Code == wire.CodeSuccess) != (err == nil) {
			t.Fatalf("answer %+v after %v", h, err)
		}
	}
	restarted := newRig(t, nil).n
	err := restarted.PersistKV(fx.Disk[1].Blob, nil)
	if want := map[string]map[string]string{"java": {"kept": "1"}, "n": {"k": "好\"\n\x01"}}; err != nil || !reflect.DeepEqual(restarted.config.spaces, want) {
		t.Fatalf("restored %v: %v", restarted.config.spaces, err)
	}
	for _, damaged := range []string{`{"configTable":{"a"`, `{}`, "\x00"} {
		if restarted.PersistKV([]byte(damaged), nil) == nil {
			t.Errorf("%q was accepted", damaged)
		}
	}
}

func TestConfigurationIsShown(t *testing.T) {
	r := newRig(t, func(o *Options) { o.MaxGroups = 7 })
	r.n.ShowSettings([]string{"listenPort=1"})
	r.up(1)
	if text := string(r.call(1, wire.ReqGetNamesrvConfig, nil, nil).Body); !strings.HasPrefix(text, "listenPort=1\n") || !strings.Contains(text, "\nmaxGroups=7\n") {
		t.Fatal(text)
	}
}
