// Command deployed runs a rendered deployment as local processes. It waits for the probes, and
// sends and reads through the proxy before and after each broker is stopped. If a client command is
// given, it runs that from outside the cluster instead. .ci/deploy starts it in network and mount
// namespaces of its own.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

var readers = map[string]func(path string) ([]*container, error){"helm": readManifests, "compose": readCompose, "systemd": readUnits}

func main() {
	if len(os.Args) < 4 || readers[os.Args[1]] == nil {
		log.Fatal("usage: deployed helm|compose|systemd PATH WORKDIR [CLIENT...], with WORKDIR/hosts mounted on /etc/hosts and lockstep on the PATH")
	}
	containers, err := readers[os.Args[1]](os.Args[2])
	if err == nil {
		err = exercise(containers, os.Args[3], os.Args[4:])
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("PASS %s: %d processes\n", os.Args[1], len(containers))
}

func exercise(containers []*container, work string, client []string) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	if err := assignAddresses(containers, work); err != nil {
		return err
	}
	var brokers []*container
	var namesrv, proxy string
	for _, c := range containers {
		if err := c.start(ctx, work); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.stop()) }()
		switch c.args[0] {
		case "namesrv":
			namesrv = c.ip + ":9876"
		case "broker":
			brokers = append(brokers, c)
		case "proxy":
			if c.exposed == nil {
				proxy = c.ip + ":8080"
			}
		}
	}
	for _, c := range containers {
		if err := c.awaitProbes(ctx); err != nil {
			return err
		}
	}
	if len(brokers) == 0 || proxy == "" {
		return errors.New("the deployment needs a broker and a proxy")
	}
	if len(client) == 0 {
		return restartEach(ctx, brokers, proxy, work)
	}
	for _, line := range []string{"probe --wait 1m", "topic create Outside", "group create by-grpc", "group create by-remoting"} {
		if _, err := tool(ctx, strings.Fields("admin --namesrv "+namesrv+" "+line)...); err != nil {
			return err
		}
	}
	return fromOutside(ctx, containers, client)
}

func restartEach(ctx context.Context, brokers []*container, proxy, work string) error {
	for _, c := range brokers {
		if _, err := tool(ctx, "send", "--namesrv", proxy, "--topic", "Deployed", "--timeout", "60s", "before "+c.name); err != nil {
			return err
		}
		if err := errors.Join(c.stop(), c.start(ctx, work), c.awaitProbes(ctx)); err != nil {
			return err
		}
	}
	out, err := tool(ctx, "consume", "--namesrv", proxy, "--topic", "Deployed", "--count", fmt.Sprint(len(brokers)))
	for _, c := range brokers {
		if !strings.Contains(out, "before "+c.name) {
			err = errors.Join(err, fmt.Errorf("the message sent before %s restarted is missing", c.name))
		}
	}
	return err
}
