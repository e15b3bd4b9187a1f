package model

import (
	"testing"

	"lockstep/node/controller"
	"lockstep/node/namesrv"
	"lockstep/node/proxy"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

func TestOtherServersHaveAllRows(t *testing.T) {
	for server, requests := range map[*Server][]acl.Request{namesrvs: namesrv.Requests(), controllers: controller.Requests()} {
		for _, r := range requests {
			if row := server.rows[r.Code]; row == nil || row.Allows == nil || row.Draw == nil {
				t.Errorf("the model does not judge or draw %s (%s)", wire.RequestName(r.Code), r.Name)
			}
		}
	}
	for _, method := range proxy.Methods() {
		if callRows[method] == nil {
			t.Errorf("the model does not judge the gRPC method %s", method)
		}
	}
}
