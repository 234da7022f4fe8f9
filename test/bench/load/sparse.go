// Latency in a cluster that is idle between writes, as most clusters are.
package main

import (
	"log"
	"math/rand"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	sparseKey      = "/sparse/key"
	sparseInterval = 100 * time.Millisecond
)

func init() {
	workloads["sparse"] = func(count int) { sparse(count, 0) }
	workloads["busy-8"] = func(count int) { sparse(count, 8) }
	workloads["busy-40"] = func(count int) { sparse(count, 40) }
	workloads["stale-reads"] = staleReads
}

// Starts processes that only use CPU time, and end with this program. Each has its own session, as each node has, so the
// kernel gives all of them equal shares, however many threads they have.
func startBusyLoops(count int) {
	if string(must(os.ReadFile("/proc/sys/kernel/sched_autogroup_enabled"))) != "1\n" {
		log.Fatal("the busy rows need the sysctl kernel.sched_autogroup_enabled=1")
	}
	// The signal comes when the thread that started a process ends.
	runtime.LockOSThread()
	for at := 0; at < count; at++ {
		loop := exec.Command("sh", "-c", "while :; do :; done")
		loop.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
		check(loop.Start())
	}
	time.Sleep(time.Second)
}

// Sends ten puts per second, to each node in turn. Every node has one watcher of the key.
func sparse(count, busyLoops int) {
	type arrival struct {
		revision int64
		at       time.Time
	}
	var clients []*clientv3.Client
	arrivals := make(chan arrival, len(endpoints))
	for _, endpoint := range endpoints {
		clients = append(clients, connect([]string{endpoint}))
		responses := connect([]string{endpoint}).Watch(ctx, sparseKey, clientv3.WithCreatedNotify())
		created := <-responses
		check(created.Err())
		go func() {
			for response := range responses {
				check(response.Err())
				for _, event := range response.Events {
					arrivals <- arrival{event.Kv.ModRevision, time.Now()}
				}
			}
		}()
	}
	if busyLoops > 0 {
		startBusyLoops(busyLoops)
	}
	value, putMs, watchMs := randomValue(smallBytes), make([]float64, count), make([]float64, count)
	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	for at := range putMs {
		// A fixed interval would keep the puts in phase with the heartbeats.
		time.Sleep(sparseInterval/2 + time.Duration(random.Int63n(int64(sparseInterval))))
		began := time.Now()
		response, err := clients[at%len(clients)].Put(ctx, sparseKey, value)
		check(err)
		putMs[at] = milliseconds(time.Since(began))
		for range endpoints {
			event := <-arrivals
			expect("revision of the event", int(event.revision), int(response.Header.Revision))
			watchMs[at] = milliseconds(event.at.Sub(began))
		}
	}
	show(figures{"medianMs": percentile(putMs, 50), "p90Ms": percentile(putMs, 90), "watchersMs": percentile(watchMs, 50)})
}

// Counts the serializable reads that miss a put which another node has just acknowledged.
func staleReads(count int) {
	var clients []*clientv3.Client
	for _, endpoint := range endpoints {
		clients = append(clients, connect([]string{endpoint}))
	}
	value, stale := randomValue(smallBytes), 0.0
	for at := 0; at < count; at++ {
		written, err := clients[at%len(clients)].Put(ctx, sparseKey, value)
		check(err)
		read, err := clients[(at+1)%len(clients)].Get(ctx, sparseKey, clientv3.WithSerializable())
		check(err)
		if len(read.Kvs) == 0 || read.Kvs[0].ModRevision < written.Header.Revision {
			stale++
		}
	}
	show(figures{"stale": stale})
}
