package habits

import (
	"os"
	"reflect"
	"slices"
	"sync"
	"testing"

	"lockstep/chaos/interop/driver"
	"lockstep/node/wire"
)

// drivers has a real client for each entry of the table.
var drivers = map[*wire.Client]driver.Client{
	wire.Java3:  driver.Java3,
	wire.Java41: driver.Java41,
	wire.Java4:  driver.Java4,
	wire.Java5:  driver.Java5,
	wire.Go:     driver.Go,
	wire.CPP:    driver.CPP,
}

// unobserved lists the clients that never make the request that a habit is about.
var unobserved = map[string][]*wire.Client{
	"SignsBeforeUniqueKey":  {wire.Java3, wire.Go, wire.CPP}, // they have no query by unique key
	"CopiesReportedOffsets": {wire.Go, wire.CPP},             // they have no admin tool that clones a group
}

// contradicted lists the real clients that show the opposite of their entry. The test fails if one agrees with it.
var contradicted = map[string][]*wire.Client{
	// The tool of 3.2.6 lets the broker clone. The entry also covers 4.0, whose tool copies.
	"CopiesReportedOffsets": {wire.Java3},
}

func TestEachEntryHasAnObserver(t *testing.T) {
	for habit := range reflect.TypeFor[wire.Habits]().Fields() {
		if _, ok := reflect.TypeFor[observers]().MethodByName(habit.Name); !ok {
			t.Errorf("the habit %s has no observer", habit.Name)
		}
	}
	for _, entry := range wire.StockClients {
		if drivers[entry] == "" {
			t.Errorf("the client %s has no driver", entry.Name)
		}
	}
}

func TestRealClientsHaveTheirHabits(t *testing.T) {
	bin := built(t)
	// t.Parallel would run only as many as there are processors, and an observer mostly waits.
	var clients sync.WaitGroup
	for entry, name := range drivers {
		clients.Go(func() { t.Run(string(name), func(t *testing.T) { observeAll(t, bin, entry) }) })
	}
	clients.Wait()
}

func observeAll(t *testing.T, bin string, entry *wire.Client) {
	c := &client{entry: entry, t: t}
	c.Process = startDriver(t, driver.Config{Bin: bin, Client: drivers[entry], Endpoint: c.newScene(t).namesrv, Observe: c.heard})
	c.warmUp()
	var observations sync.WaitGroup
	for habit, listed := range reflect.ValueOf(entry.Habits).Fields() {
		observe := func(t *testing.T) {
			if slices.Contains(unobserved[habit.Name], entry) {
				t.Skip("this client makes no such request")
			}
			observer := reflect.ValueOf(observers{c.newScene(t)}).MethodByName(habit.Name)
			want := listed.Bool() != slices.Contains(contradicted[habit.Name], entry)
			if got := observer.Call(nil)[0].Bool(); got != want {
				t.Errorf("the real client shows %v, want %v; the table says %v", got, want, listed)
			}
		}
		observations.Go(func() { t.Run(habit.Name, observe) })
	}
	observations.Wait()
}

// built returns the folder of the drivers.
func built(t *testing.T) string {
	bin := os.Getenv("LOCKSTEP_DRIVERS")
	if bin == "" {
		t.Skip("needs the real clients: use chaos/interop/run --habits, or set LOCKSTEP_DRIVERS to a folder that run --build has filled")
	}
	return bin
}

// startDriver runs a driver until the end of t. "go test -artifacts" keeps its logs.
func startDriver(t *testing.T, c driver.Config) *driver.Process {
	c.Home = t.ArtifactDir()
	p, err := driver.Start(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p
}
