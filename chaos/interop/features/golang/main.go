// Command golang sends delayed and transactional messages with the stock Go client, consumes them
// through an SQL92 filter, and prints what it observes. Build it with -modfile=released.mod.
package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
)

const (
	topic      = "GoOrders"
	level      = 3
	levelDelay = 3 * time.Second
)

var namesrv = strings.Split(os.Getenv("NAMESRV_ADDR"), ";")

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	p, err := rocketmq.NewProducer(producer.WithNameServer(namesrv), producer.WithGroupName("go-plain"), producer.WithInstanceName("plain"), producer.WithSendMsgTimeout(20*time.Second))
	check(err)
	check(p.Start())
	send := func(m *primitive.Message) {
		_, err := p.SendSync(context.Background(), m)
		check(err)
	}
	send(message("filtered-out"))
	sendTransactions("rollback", "rollback-at-check", "commit", "commit-at-check")

	bodies, arrivals, deadline := consume(), map[string]time.Time{}, time.After(2*time.Minute)
	await := func(want string) {
		for arrivals[want].IsZero() {
			select {
			case body := <-bodies:
				arrivals[body] = time.Now()
			case <-deadline:
				log.Fatalf("%s did not arrive; these did: %v", want, arrivals)
			}
		}
	}
	await("commit")
	await("commit-at-check")
	sent := time.Now().Truncate(time.Millisecond)
	send(message("delayed").WithDelayTimeLevel(level))
	await("delayed")
	fmt.Println("= received:", slices.Sorted(maps.Keys(arrivals)))
	fmt.Println("= early:", arrivals["delayed"].Sub(sent) < levelDelay)
}

func message(body string) *primitive.Message {
	m := primitive.NewMessage(topic, []byte(body))
	m.WithProperty("name", body)
	return m
}

// byBody ends a transaction as its body says.
type byBody struct{}

func outcome(m *primitive.Message) primitive.LocalTransactionState {
	if strings.HasPrefix(string(m.Body), "commit") {
		return primitive.CommitMessageState
	}
	return primitive.RollbackMessageState
}

// ExecuteLocalTransaction leaves some transactions to the check-back.
func (byBody) ExecuteLocalTransaction(m *primitive.Message) primitive.LocalTransactionState {
	if strings.HasSuffix(string(m.Body), "at-check") {
		return primitive.RollbackMessageState + 1 // unknown; the client's versions spell its name differently
	}
	return outcome(m)
}

// CheckLocalTransaction always decides.
func (byBody) CheckLocalTransaction(m *primitive.MessageExt) primitive.LocalTransactionState {
	return outcome(&m.Message)
}

func sendTransactions(bodies ...string) {
	p, err := rocketmq.NewTransactionProducer(byBody{}, producer.WithNameServer(namesrv), producer.WithGroupName("go-transactions"),
		producer.WithInstanceName("transactions"), producer.WithSendMsgTimeout(20*time.Second))
	check(err)
	check(p.Start())
	for _, body := range bodies {
		_, err := p.SendMessageInTransaction(context.Background(), message(body))
		check(err)
	}
}

func consume() <-chan string {
	bodies := make(chan string)
	c, err := rocketmq.NewPushConsumer(consumer.WithNameServer(namesrv), consumer.WithGroupName("go-reader"), consumer.WithInstance("reader"),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	check(err)
	selector := consumer.MessageSelector{Type: consumer.SQL92, Expression: "name <> 'filtered-out'"}
	check(c.Subscribe(topic, selector, func(_ context.Context, batch ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range batch {
			bodies <- string(m.Body)
		}
		return consumer.ConsumeSuccess, nil
	}))
	check(c.Start())
	return bodies
}
