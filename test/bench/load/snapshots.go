// Workloads in which nodes write or fetch snapshots.
package main

import (
	"fmt"
	"log"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	bulkBytes = 10_000
	// HASH_CHECK_SLOT_INTERVAL of cluster-node/kv/snapshot-schedule.ts.
	snapshotSlots = 1024
	// The index of the follower that is killed.
	absent = 2
)

func init() {
	workloads["catch-up"] = catchUp
	workloads["snapshot"] = snapshot
	workloads["rejoin"] = rejoin
}

// An overloaded cluster may refuse a write. That costs it time, but does not end the measurement.
func writeUntilAccepted(client *clientv3.Client, operation clientv3.Op) {
	for {
		_, err := client.Do(ctx, operation)
		if err == nil {
			return
		}
		log.Print("repeating a write: ", err)
		time.Sleep(200 * time.Millisecond)
	}
}

// Writes or rewrites bulk values, until they and the values of earlier workloads add up to `bytes`.
func fill(client *clientv3.Client, bytes, putsPerTxn int) {
	const bytesInFlight = 4_000_000
	bytes -= countKeys(client, objectPrefix)*objectBytes + countKeys(client, largePrefix)*largeBytes
	value, txnBytes := randomValue(bulkBytes), putsPerTxn*bulkBytes
	inParallel(bytesInFlight/txnBytes, bytes/txnBytes, func(txn int) {
		puts := make([]clientv3.Op, putsPerTxn)
		for at := range puts {
			puts[at] = clientv3.OpPut(fmt.Sprintf("/bulk/%08d", txn*putsPerTxn+at), value)
		}
		writeUntilAccepted(client, clientv3.OpTxn(nil, puts, nil))
	})
}

func revisionOf(client *clientv3.Client) int64 {
	return must(client.Get(ctx, "revision")).Header.Revision
}

// Makes small puts until the program ends, and counts the acknowledged ones.
func keepPutting(client *clientv3.Client, callers int) *atomic.Int64 {
	var sent, acknowledged atomic.Int64
	value := randomValue(smallBytes)
	for caller := 0; caller < callers; caller++ {
		go func() {
			for {
				writeUntilAccepted(client, clientv3.OpPut(smallKey(int(sent.Add(1))), value))
				acknowledged.Add(1)
			}
		}()
	}
	return &acknowledged
}

// A follower misses small puts, and returns while 16 callers go on writing.
func catchUp(missed int) {
	client, value := connect(endpoints[:1]), randomValue(smallBytes)
	ask("kill", absent)
	inParallel(512, missed, func(at int) { writeUntilAccepted(client, clientv3.OpPut(smallKey(at), value)) })
	puts := keepPutting(client, 16)
	took := elapsedMs(func() { ask("start", absent) })
	show(figures{"ms": took, "putsPerSecond": float64(puts.Load()) * 1000 / took})
}

// Measures small puts in sliding windows, immediately after the database has grown to `megabytes` including its history.
//
// Synod takes a snapshot at the next multiple of snapshotSlots once its database has grown by half. The growth
// fits between two multiples, so a snapshot of the full size becomes due during the first puts of the measurement.
func snapshot(megabytes int) {
	const step, stepsPerWindow, timePerMegabyte = 100 * time.Millisecond, 30, 36 * time.Millisecond
	leader := connect(endpoints[:1])
	for must(leader.Status(ctx, endpoints[0])).RaftIndex%snapshotSlots > snapshotSlots/2 {
		inParallel(manyCallers, 2*manyCallers, func(at int) { put(leader, smallKey(at), "") })
	}
	fill(leader, megabytes*1e6-int(revisionOf(leader))*smallBytes, 100)
	// A read waits until the node has applied all of it.
	for _, endpoint := range endpoints {
		connect([]string{endpoint}).Close()
	}
	puts := keepPutting(connect(endpoints), manyCallers)
	times, counts, rates := []time.Time{time.Now()}, []int64{0}, []float64{}
	for len(rates) == 0 || time.Since(times[0]) < time.Duration(megabytes)*timePerMegabyte {
		time.Sleep(step)
		times, counts = append(times, time.Now()), append(counts, puts.Load())
		if last := len(times) - 1; last >= stepsPerWindow {
			first := last - stepsPerWindow
			rates = append(rates, float64(counts[last]-counts[first])/times[last].Sub(times[first]).Seconds())
		}
	}
	show(figures{"worstPerSecond": percentile(rates, 0), "medianPerSecond": percentile(rates, 50)})
}

// While a follower is down, every bulk value is written and the history is compacted.
func rejoin(megabytes int) {
	client := connect(endpoints[:1])
	ask("kill", absent)
	// With fewer than 15,000 entries, etcd might send its log instead of a snapshot.
	fill(client, megabytes*1e6, 3)
	must(client.Compact(ctx, revisionOf(client), clientv3.WithCompactPhysical()))
	ask("rest", 0)
	show(figures{"ms": elapsedMs(func() { ask("start", absent) })})
}
