// Workloads in which nodes write or fetch snapshots.
package main

import (
	"fmt"
	"log"
	"sync"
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

// Callers that make small puts until they are stopped.
type putters struct {
	acknowledged, slowestNs atomic.Int64
	isStopped               atomic.Bool
	running                 sync.WaitGroup
}

func keepPutting(client *clientv3.Client, callers int) *putters {
	var sent atomic.Int64
	puts, value := &putters{}, randomValue(smallBytes)
	puts.running.Add(callers)
	for caller := 0; caller < callers; caller++ {
		go func() {
			defer puts.running.Done()
			for !puts.isStopped.Load() {
				began := time.Now()
				writeUntilAccepted(client, clientv3.OpPut(smallKey(int(sent.Add(1))), value))
				puts.acknowledged.Add(1)
				if took := int64(time.Since(began)); callers == 1 && took > puts.slowestNs.Load() {
					puts.slowestNs.Store(took)
				}
			}
		}()
	}
	return puts
}

// Returns the puts per second in sliding windows, and then stops the callers.
func (puts *putters) rates(window, duration time.Duration) (rates []float64) {
	const step = 100 * time.Millisecond
	times, counts := []time.Time{time.Now()}, []int64{0}
	for len(rates) == 0 || time.Since(times[0]) < duration {
		time.Sleep(step)
		times, counts = append(times, time.Now()), append(counts, puts.acknowledged.Load())
		last := len(times) - 1
		if first := last - int(window/step); first >= 0 {
			rates = append(rates, float64(counts[last]-counts[first])/times[last].Sub(times[first]).Seconds())
		}
	}
	puts.isStopped.Store(true)
	puts.running.Wait()
	return rates
}

// A follower misses small puts, and returns while 16 callers go on writing.
func catchUp(missed int) {
	client, value := connect(endpoints[:1]), randomValue(smallBytes)
	ask("kill", absent)
	inParallel(512, missed, func(at int) { writeUntilAccepted(client, clientv3.OpPut(smallKey(at), value)) })
	puts := keepPutting(client, 16)
	took := elapsedMs(func() { ask("start", absent) })
	show(figures{"ms": took, "putsPerSecond": float64(puts.acknowledged.Load()) * 1000 / took})
}

// Measures small puts in sliding windows, immediately after the database has grown to `megabytes` including its history:
// first from many callers, and then from one.
//
// Synod takes a snapshot at the next multiple of snapshotSlots once its database has grown by half. The growth
// fits between two multiples, so a snapshot of the full size becomes due during the first puts of the measurement.
func snapshot(megabytes int) {
	duration := time.Duration(megabytes) * 36 * time.Millisecond
	leader := connect(endpoints[:1])
	for must(leader.Status(ctx, endpoints[0])).RaftIndex%snapshotSlots > snapshotSlots/2 {
		inParallel(manyCallers, 2*manyCallers, func(at int) { put(leader, smallKey(at), "") })
	}
	fill(leader, megabytes*1e6-int(revisionOf(leader))*smallBytes, 100)
	// A read waits until the node has applied all of it.
	for _, endpoint := range endpoints {
		connect([]string{endpoint}).Close()
	}
	client := connect(endpoints)
	burst := keepPutting(client, manyCallers).rates(3*time.Second, duration)
	caller := keepPutting(client, 1)
	single := caller.rates(2*time.Second, duration)
	show(figures{
		"worstPerSecond": percentile(burst, 0), "medianPerSecond": percentile(burst, 50),
		"singleWorstPerSecond": percentile(single, 0), "singleMedianPerSecond": percentile(single, 50),
		"singleSlowestMs": milliseconds(time.Duration(caller.slowestNs.Load())),
	})
}

// While a follower is down, every bulk value is written and the history is compacted.
func rejoin(megabytes int) {
	client := connect(endpoints[:1])
	ask("kill", absent)
	// With fewer than 15,000 entries, etcd might send its log instead of a snapshot.
	fill(client, megabytes*1e6, 2)
	must(client.Compact(ctx, revisionOf(client), clientv3.WithCompactPhysical()))
	ask("rest", 0)
	show(figures{"ms": elapsedMs(func() { ask("start", absent) })})
}
