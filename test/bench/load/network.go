// The latency of single requests, for bench/network. The follower is the last endpoint.
package main

import (
	"log"
	"math/rand"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const (
	networkKey = "/network/key"
	// The first requests open streams and connections.
	unmeasuredRequests = 2
	maxPause           = 10 * time.Millisecond
)

// Prepares a kind of request. The function that it returns makes one, and gives its latency in milliseconds.
type timedRequest func(client *clientv3.Client) func() float64

func init() {
	follower := len(endpoints) - 1
	for name, request := range map[string]timedRequest{"put": timedPut, "txn": timedTxn, "read": timedRead} {
		workloads["leader-"+name] = latency(0, request)
		workloads["follower-"+name] = latency(follower, request)
	}
	workloads["follower-lock"] = latency(follower, timedLock)
	workloads["follower-renew"] = latency(follower, timedRenewal)
	workloads["follower-watch"] = latency(follower, timedEvent)
	workloads["hand-over"] = handOver
}

func latency(node int, prepare timedRequest) func(count int) {
	return func(count int) {
		client := connect(endpoints[node : node+1])
		before := must(client.Status(ctx, endpoints[node]))
		if (before.Leader == before.Header.MemberId) != (node == 0) {
			log.Fatal("the leader changed before the measurement")
		}
		request, times := prepare(client), make([]float64, unmeasuredRequests+count)
		random := rand.New(rand.NewSource(time.Now().UnixNano()))
		for at := range times {
			// Without a pause, the requests would stay in phase with the nodes' own messages.
			time.Sleep(time.Duration(random.Int63n(int64(maxPause))))
			times[at] = request()
		}
		expect("term after the measurement", int(must(client.Status(ctx, endpoints[node])).RaftTerm), int(before.RaftTerm))
		times = times[unmeasuredRequests:]
		show(figures{"medianMs": percentile(times, 50), "p90Ms": percentile(times, 90)})
	}
}

func timed(request func()) func() float64 {
	return func() float64 { return elapsedMs(request) }
}

func timedPut(client *clientv3.Client) func() float64 {
	value := randomValue(smallBytes)
	return timed(func() { put(client, networkKey, value) })
}

// Kubernetes updates an object in this way.
func timedTxn(client *clientv3.Client) func() float64 {
	value := randomValue(smallBytes)
	revision := must(client.Put(ctx, networkKey, value)).Header.Revision
	return timed(func() {
		isUnchanged := clientv3.Compare(clientv3.ModRevision(networkKey), "=", revision)
		answer := must(client.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(networkKey, value)).Else(clientv3.OpGet(networkKey)).Commit())
		expect("revision of the transaction", int(answer.Header.Revision), int(revision+1))
		revision++
	})
}

func timedRead(client *clientv3.Client) func() float64 {
	revision := must(client.Put(ctx, networkKey, randomValue(smallBytes))).Header.Revision
	return timed(func() {
		expect("revision read", int(must(client.Get(ctx, networkKey)).Kvs[0].ModRevision), int(revision))
	})
}

func timedLock(client *clientv3.Client) func() float64 {
	lock := concurrency.NewMutex(must(concurrency.NewSession(client, concurrency.WithTTL(longLeaseSeconds))), "/network/lock")
	return timed(func() {
		check(lock.Lock(ctx))
		check(lock.Unlock(ctx))
	})
}

func timedRenewal(client *clientv3.Client) func() float64 {
	lease := must(client.Grant(ctx, longLeaseSeconds)).ID
	return timed(func() { must(client.KeepAliveOnce(ctx, lease)) })
}

// The event may arrive before the leader has answered the put.
func timedEvent(client *clientv3.Client) func() float64 {
	leader, value := connect(endpoints[:1]), randomValue(smallBytes)
	responses := client.Watch(ctx, networkKey, clientv3.WithCreatedNotify())
	created := <-responses
	check(created.Err())
	return func() float64 {
		var response clientv3.WatchResponse
		written := make(chan int64)
		ms := elapsedMs(func() {
			go func() { written <- must(leader.Put(ctx, networkKey, value)).Header.Revision }()
			response = <-responses
		})
		check(response.Err())
		expect("revision of the event", int(response.Events[0].Kv.ModRevision), int(<-written))
		return ms
	}
}

// Makes the second endpoint the leader.
func handOver(int) {
	client := connect(endpoints[:1])
	must(client.MoveLeader(ctx, must(client.Status(ctx, endpoints[1])).Header.MemberId))
	show(figures{})
}
