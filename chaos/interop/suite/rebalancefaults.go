package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// rebalanceFault is a cluster, and a fault that ends once it has a new master.
type rebalanceFault struct {
	name          string
	start, inject func(*rebalanceRun, context.Context) error
}

var rebalanceFaults = map[string]rebalanceFault{
	"replacement": {"the master returns with an empty disk", (*rebalanceRun).startThrottled, (*rebalanceRun).replaceDisk},
	"promotion":   {"a slave is promoted without a tail that the groups have read", (*rebalanceRun).startClassic, (*rebalanceRun).promoteSlave},
}

const (
	smallSegments = " mappedFileSizeCommitLog=16777216"

	// An empty replica needs catchUpSeconds to reach the first commit, as with a log of real size.
	// That outlasts the clients' old routes.
	catchUpSeconds         = 120
	transferBytesPerSecond = 100_000
)

// startThrottled starts three replicas with a long log, which the next master transfers slowly.
func (r *rebalanceRun) startThrottled(ctx context.Context) error {
	peers, controller := r.peers(1)
	r.addNamesrv("", "enableControllerInNamesrv=true controllerDLegerSelfId=n0", "controllerDLegerPeers="+peers)
	for range 3 {
		r.addBroker("", "brokerName=broker-a enableControllerMode=true allAckInSyncStateSet=true", "controllerAddr="+controller+smallSegments)
	}
	if err := r.startAll(ctx); err != nil {
		return err
	}
	body := strings.Repeat(".", transferBytesPerSecond)
	if _, err := r.tool(ctx, "send", "--topic", "ballast", "--count", strconv.Itoa(catchUpSeconds), body); err != nil {
		return err
	}
	if err := await(ctx, r.logsEndAlike); err != nil {
		return err
	}
	for _, x := range r.brokers() {
		x.keys += fmt.Sprint(" maxHaTransferByteInSecond=", transferBytesPerSecond)
		x.kill()
		if err := r.start(x); err != nil {
			return err
		}
	}
	return r.awaitMasters(ctx)
}

func (r *rebalanceRun) replaceDisk(ctx context.Context) error {
	if err := r.killMaster(); err != nil {
		return err
	}
	store := filepath.Join(r.data, "stores", strconv.Itoa(r.killed.port))
	if err := errors.Join(r.awaitMasters(ctx), os.RemoveAll(store), r.start(r.killed)); err != nil {
		return err
	}
	return await(ctx, func() error {
		end, err := r.killed.logEnd()
		copiesBallast := end > 0 && end < catchUpSeconds*transferBytesPerSecond/2
		if err == nil && !copiesBallast {
			return fmt.Errorf("the log of %s ends at %d, want it early in its catch-up", r.killed.name, end)
		}
		return err
	})
}

func (r *rebalanceRun) startClassic(ctx context.Context) error {
	r.addNamesrv("", "", "")
	r.addBroker("", classicKeys("broker-a", 0, "ASYNC_MASTER"), smallSegments)
	r.addBroker("", classicKeys("broker-a", 1, "SLAVE"), smallSegments)
	return r.startAll(ctx)
}

func (r *rebalanceRun) promoteSlave(ctx context.Context) error {
	master, slave := r.brokers()[0], r.brokers()[1]
	slave.kill()
	readTail := r.each(func(ctx context.Context, c *client) error {
		tail, err := r.send(ctx, c, stepMessages)
		if err != nil {
			return err
		}
		return awaitMembers(ctx, c, tail)
	})
	if err := readTail(ctx); err != nil {
		return err
	}
	master.kill()
	slave.keys = master.keys
	if err := r.start(slave); err != nil {
		return err
	}
	return r.awaitMasters(ctx)
}
