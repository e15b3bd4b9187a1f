package stream

import (
	"context"
	"net"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"

	"lockstep/node/wire"
)

func TestGRPCClientIsToldWhy(t *testing.T) {
	conn, err := grpc.NewClient("passthrough:pipe", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			_, _, far, _ := open(t, wire.Remoting)
			return far, nil
		}))
	if err != nil {
		t.Fatal(err)
	}
	err = conn.Invoke(t.Context(), "/apache.rocketmq.v2.MessagingService/QueryRoute", &emptypb.Empty{}, &emptypb.Empty{})
	if err == nil || !strings.Contains(err.Error(), errGRPC.Error()) {
		t.Errorf("the client reports %v", err)
	}
	if err := conn.Close(); err != nil {
		t.Error(err)
	}
}
