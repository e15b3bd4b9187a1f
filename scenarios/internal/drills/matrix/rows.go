package matrix

import (
	"slices"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
)

// Row is one single fault of the failure matrix.
type Row struct {
	Fault    string          // in words
	Drill    *harness.Drill  // measures the row in every mode that has the fault
	Variant  harness.Variant // of Drill; unique among the rows
	Detail   string          // id of the drill that examines the fault in depth
	Failover bool            // the fault takes the master away
	Remedy   string          // what the operator does
}

// Settings adds the row's variant to the settings of a run of Drill.
func (row Row) Settings(settings []harness.Option) []harness.Option {
	return append(slices.Clone(settings), row.Variant.Option())
}

// Rows lists the failure matrix.
func Rows() []Row {
	return []Row{
		{"A slave's host dies", singleFault, slaveCrash, "A1", false, "Restart it; it catches up and rejoins."},
		{"The master's process exits", singleFault, masterExit, "A3", true, "Restart it. Resend unknown sends by key."},
		{"The master's host loses power", singleFault, masterPowerLoss, "A3", true, "Restart it. Resend unknown sends by key."},
		{"The master is cut off from the controllers", singleFault, controlPartition, "A5", true, "Repair the network. Never force a second master."},
		{"The controller leader dies", singleFault, leaderCrash, "A7", false, "Restart it."},
		{"The controllers lose their quorum", singleFault, quorumLoss, "A8", false, "Restore a majority first."},
		{"The master's zone loses power", zoneOutage, spreadZones, "A9", true, "Start the zone's nodes with unchanged files."},
		{"The master's disk is destroyed", singleFault, masterDiskLost, "A10", true, "Replace the disk. In classic mode, promote a slave first."},
		{"A slave's disk is destroyed", slaveDiskFault, slaveDiskLost, "A11", false, "Replace the disk; the slave copies the log."},
		{"A slave lags", singleFault, slaveLag, "A12", false, "Check its disk, its link and the replication throttle."},
		{"The master's disk is slow", sickNode, slowMasterDisk, "A20", true, "Check the disk that doctor names."},
		{"A slave's disk is slow", sickNode, slowSlaveDisk, "A20", false, "Check the disk that doctor names; the slave rejoins."},
		{"The master is cut off from its slaves", sickNode, masterIsolated, "A20", true, "Repair the link that doctor names."},
		{"The controller leader is cut off from some brokers", sickNode, leaderIsolated, "A20", false, "Repair the network; another controller leads."},
		{"A name server dies", namesrvCrash, oneNamesrv, "A13", false, "Restart it. Give clients several addresses."},
		{"A proxy dies", proxyCrash, proxyExit, "A19", false, "Restart it. Put several behind one address."},
		{"A proxy's host loses power", proxyCrash, proxyPowerLoss, "A19", false, "Restart it. Put several behind one address."},
	}
}

// RowsIn is Rows for a rehearsal in one mode. It runs both partitions of the brokers in any mode.
func RowsIn(mode broker.Mode) []Row {
	rows := Rows()
	for i := range rows {
		if rows[i].Variant == masterIsolated && mode != broker.ModeController {
			rows[i].Drill = singleFault
		}
	}
	return append(rows, Row{"All brokers are cut off from each other", singleFault, brokersCut, "A14", false, "Repair the network."})
}

// LeftBy is what the fault of a row leaves of a healthy group. Of the zones it takes the fullest.
func LeftBy(s *harness.Setup, fault harness.Variant) faultmodel.Left {
	left := setup.ContractOf(s).Whole()
	switch fault {
	case slaveCrash, slaveLag, slaveDiskLost, slowSlaveDisk:
		left.Slaves--
	case leaderCrash:
		left.Controllers--
	case quorumLoss:
		left.Controllers /= 2
	case masterExit, slowMasterDisk:
		left.Master = faultmodel.MasterGone
	case masterPowerLoss:
		left.Master = faultmodel.MasterGone
		left.Unpowered = 1
	case masterDiskLost:
		left.Master = faultmodel.MasterGone
		left.DiskLost = true
	case spreadZones:
		left.Master = faultmodel.MasterGone
		left.Unpowered = InLargestZone(s, s.Replicas)
		left.Slaves = s.Replicas - left.Unpowered
		left.Controllers -= InLargestZone(s, s.Controllers)
	case controlPartition:
		left.Master = faultmodel.MasterCutFromControllers
	case masterIsolated:
		left.Master = faultmodel.MasterCutFromSlaves
	case brokersCut:
		left.Slaves = 0
	}
	return left
}

// InLargestZone is how many of n servers share the fullest zone.
func InLargestZone(s *harness.Setup, n int) int {
	zones := max(1, s.Zones)
	return (n + zones - 1) / zones
}

// Outcome is what one run of a row measured.
type Outcome struct {
	// Writable and Readable describe the group just before the fault was repaired.
	Writable, Readable bool
	// Lost counts acknowledged messages. A master fails while its slaves lag by 500 ms.
	Lost int
	// RTO is the longest wait of a producer, and GroupPause the longest time without any acknowledged send.
	// Unless Writable, they include the wait for the repair.
	RTO, GroupPause time.Duration
}

// OutcomeOf reads the report of a row's run.
func OutcomeOf(rep *harness.Report) Outcome {
	rto, open := rep.RTO()
	return Outcome{
		Writable:   rep.Marks[steps.Writable] > 0 && !rep.UntilRepair && !open,
		Readable:   rep.Marks[steps.Readable] > 0,
		Lost:       rep.Lost,
		RTO:        time.Duration(rto) * time.Millisecond,
		GroupPause: time.Duration(rep.WriteGapMillis) * time.Millisecond,
	}
}
