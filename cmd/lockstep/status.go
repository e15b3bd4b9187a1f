package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func newStatus() *cobra.Command {
	var r remoting.Client
	var groups []string
	c := &cobra.Command{Use: "status [--controller ADDR]", Short: "Show who is master of each broker group", Long: `Show the controllers' leader and, for each broker group, its master, epoch, in-sync
set and members, as the controllers have committed them. The groups are those the
name servers know, or the ones named by --group, as GROUP or CLUSTER/GROUP.

Classic and DLedger groups have no controllers. With --namesrv alone, status asks each
registered broker for its role and the end of its log.`, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		r.OnlyShows(cmd.ErrOrStderr())
		addrs := r.Controllers()
		if len(addrs) == 0 && r.Namesrv != "" {
			return brokerStatus(cmd.OutOrStdout(), &r, groups)
		}
		if len(addrs) == 0 {
			return refused(errors.New("no controller: give --controller HOST:PORT, an address for brokers, or --namesrv for groups without controllers"))
		}
		if len(groups) == 0 {
			var err error
			if groups, err = groupsOf(&r); err != nil {
				return err
			}
		}
		return status(cmd.OutOrStdout(), &r, addrs, groups)
	}}
	r.Flags(c.Flags(), 5*time.Second)
	r.ControllerFlag(c.Flags())
	c.Flags().StringSliceVar(&groups, "group", nil, "broker `GROUP` or CLUSTER/GROUP; may be repeated")
	return c
}

// groupsOf asks the name servers for the broker groups.
func groupsOf(r *remoting.Client) ([]string, error) {
	if len(r.Namesrvs()) == 0 {
		return nil, refused(errors.New("no group: give --group NAME, or --namesrv HOST:PORT to look them up"))
	}
	table, err := r.Brokers()
	if err != nil {
		return nil, err
	}
	var out []string
	for name, g := range table {
		out = append(out, g.Cluster+"/"+name)
	}
	if len(out) == 0 {
		return nil, errors.New("the name servers know no broker group, as when none of its brokers runs: --group NAME asks the controllers alone")
	}
	slices.Sort(out)
	return out, nil
}

func status(w io.Writer, r *remoting.Client, controllers, groups []string) error {
	f, at, err := r.CallAny(controllers, wire.NewRequest(wire.ReqGetControllerMetadata, 0, nil, nil))
	if err != nil {
		return fmt.Errorf("ask the controllers: %w", err)
	}
	var meta wire.ControllerMetadata
	if err := f.Header(&meta); err != nil {
		return fmt.Errorf("answer of controller %s: %w", at, err)
	}
	fmt.Fprintf(w, "controllers %s: leader %s at %s, term %d\n", meta.Group, orNone(meta.LeaderID), orNone(meta.LeaderAddress), meta.Term)
	if meta.LeaderAddress != "" { // the leader knows best; the others are asked when it is gone
		controllers = append([]string{meta.LeaderAddress}, without(controllers, meta.LeaderAddress)...)
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "GROUP\tMASTER\tADDRESS\tEPOCH\tSET EPOCH\tIN SYNC\tMIN\tMEMBERS")
	var errs []error
	var roles strings.Builder
	for _, g := range groups {
		info, set, err := replicaInfo(r, controllers, g)
		if err != nil {
			if remoting.HasCode(err, wire.CodeBrokerMetadataNotExist) {
				err = errors.New("the controllers know no such group: check its name; without --group all groups are shown")
			}
			errs = append(errs, fmt.Errorf("group %s: %w", g, err))
			continue
		}
		master := "none"
		if info.MasterBrokerID > 0 {
			master = fmt.Sprint(info.MasterBrokerID)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%d\t%v\t%d\t%s\n", g[strings.Index(g, "/")+1:], master, orNone(info.MasterAddress), info.MasterEpoch, set.SyncStateSetEpoch, set.SyncStateSet, info.MinInSync, memberIDs(info.Members))
		roles.WriteString(memberRoles(g[strings.Index(g, "/")+1:], &info, set.SyncStateSet))
	}
	errs = append(errs, table.Flush())
	_, err = io.WriteString(w, roles.String())
	return errors.Join(append(errs, err)...)
}

// memberRoles has a line for each member of a group.
func memberRoles(group string, info *wire.ReplicaInfoResponse, inSync ha.IDs) (lines string) {
	for _, m := range info.Members {
		role := "out of sync"
		switch {
		case m.Broker == info.MasterBrokerID:
			role = "master"
		case inSync.Has(m.Broker):
			role = "in sync"
		}
		lines += fmt.Sprintf("  %s: %s\n", ha.BrokerName(group, m.Broker), role)
	}
	return lines
}

// replicaInfo asks the controllers for what they have committed of a group, which may
// be named CLUSTER/GROUP: clusters that share controllers may share names of groups.
func replicaInfo(r *remoting.Client, controllers []string, group string) (info wire.ReplicaInfoResponse, set wire.SyncStateSetBody, err error) {
	h := wire.ReplicaInfoRequest{BrokerName: group}
	if cluster, name, ok := strings.Cut(group, "/"); ok {
		h = wire.ReplicaInfoRequest{ClusterName: cluster, BrokerName: name}
	}
	f, _, err := r.CallAny(controllers, wire.NewRequest(wire.ReqGetReplicaInfo, 0, h, nil))
	if err == nil {
		err = errors.Join(f.Header(&info), wire.UnmarshalBody(f.Body, &set))
	}
	return info, set, err
}

func orNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

func memberIDs(ms wire.Members) string {
	var ids ha.IDs
	for _, m := range ms {
		ids = append(ids, m.Broker)
	}
	return fmt.Sprint(ids)
}

// without is the list without one address.
func without(addrs []string, one string) []string {
	return slices.DeleteFunc(slices.Clone(addrs), func(a string) bool { return a == one })
}
