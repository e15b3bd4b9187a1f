// Command roundtrip sends messages to the topic Outside with Apache's remoting client and with its gRPC SDK,
// and reads all of them back with each: roundtrip HOST:PORT of a proxy. The topic and the groups must exist.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"

	"lockstep/chaos/interop/sdk/goack"
)

const (
	topic = "Outside"
	// each is the number of messages of one protocol. It is enough to reach every queue of two broker groups.
	each      = 16
	invisible = 20 * time.Second
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: roundtrip HOST:PORT")
	}
	rlog.SetLogLevel("error")
	goack.Install()
	if err := run(os.Args[1]); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("PASS both protocols sent %d messages through %s, and read %d\n", each, os.Args[1], 2*each)
}

func run(addr string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	config := &rmq.Config{Endpoint: addr, ConsumerGroup: "by-grpc", Credentials: &credentials.SessionCredentials{}}
	filters := map[string]*rmq.FilterExpression{topic: rmq.SUB_ALL}
	reader, err := rmq.NewSimpleConsumer(config, rmq.WithSimpleSubscriptionExpressions(filters), rmq.WithSimpleAwaitDuration(time.Second))
	if err != nil {
		return err
	}
	if err := reader.Start(); err != nil {
		return err
	}
	if _, err := receive(ctx, reader); err != nil { // a new group begins at its first receive
		return err
	}
	if err := errors.Join(sendByRemoting(ctx, addr), sendByGRPC(ctx, config)); err != nil {
		return err
	}
	for seen := map[string]bool{}; len(seen) < 2*each; {
		bodies, err := receive(ctx, reader)
		if err != nil {
			return fmt.Errorf("gRPC read %d messages: %w", len(seen), err)
		}
		for _, body := range bodies {
			seen[body] = true
		}
	}
	return readByRemoting(ctx, addr)
}

func sendByRemoting(ctx context.Context, addr string) error {
	// Without retries, a broker group that cannot be reached fails the run.
	p, err := rocketmq.NewProducer(producer.WithNameServer([]string{addr}), producer.WithRetry(0))
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	for i := range each {
		sent, err := p.SendSync(ctx, primitive.NewMessage(topic, fmt.Append(nil, "remoting ", i)))
		if err != nil {
			return fmt.Errorf("send by remoting: %w", err)
		}
		if sent.Status != primitive.SendOK {
			return fmt.Errorf("send by remoting: %v", sent)
		}
	}
	return nil
}

func sendByGRPC(ctx context.Context, config *rmq.Config) error {
	p, err := rmq.NewProducer(config, rmq.WithTopics(topic))
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	for i := range each {
		if _, err := p.Send(ctx, &rmq.Message{Topic: topic, Body: fmt.Append(nil, "gRPC ", i)}); err != nil {
			return fmt.Errorf("send by gRPC: %w", err)
		}
	}
	return nil
}

// receive acknowledges what one call returns.
func receive(ctx context.Context, reader rmq.SimpleConsumer) (bodies []string, err error) {
	const messageNotFound = 40401
	messages, err := reader.Receive(ctx, 2*each, invisible)
	if status, ok := errors.AsType[*rmq.ErrRpcStatus](err); ok && status.Code == messageNotFound {
		return nil, nil
	}
	for _, m := range messages {
		bodies = append(bodies, string(m.GetBody()))
		err = errors.Join(err, goack.Ack(ctx, reader, m))
	}
	return bodies, err
}

func readByRemoting(ctx context.Context, addr string) error {
	c, err := rocketmq.NewPushConsumer(consumer.WithNameServer([]string{addr}), consumer.WithGroupName("by-remoting"),
		consumer.WithInstance("reader"), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return err
	}
	bodies := make(chan string)
	listen := func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			bodies <- string(m.Body)
		}
		return consumer.ConsumeSuccess, nil
	}
	if err := errors.Join(c.Subscribe(topic, consumer.MessageSelector{}, listen), c.Start()); err != nil {
		return err
	}
	for seen := map[string]bool{}; len(seen) < 2*each; {
		select {
		case body := <-bodies:
			seen[body] = true
		case <-ctx.Done():
			return fmt.Errorf("remoting read %d messages: %w", len(seen), ctx.Err())
		}
	}
	return nil
}
