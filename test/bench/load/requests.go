// Puts, reads and leases, as fast as the cluster answers.
package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	smallKeys   = 10_000
	largePrefix = "/large/"
	largeBytes  = 1_000_000
	// No lease expires during a later workload.
	longLeaseSeconds = 3600
)

func init() {
	for _, callers := range []int{1, 16, 64, 256} {
		workloads[fmt.Sprint("puts-", callers)] = smallPuts(callers)
	}
	workloads["reads"] = reads
	workloads["leases"] = leases
	workloads["large"] = large
	workloads["join"] = join
}

func smallKey(at int) string { return fmt.Sprint("/small/", at%smallKeys) }

func smallPuts(callers int) func(count int) {
	return func(count int) {
		client, value := connect(endpoints), randomValue(smallBytes)
		measureRate(count, func() {
			inParallel(callers, count, func(at int) { put(client, smallKey(at), value) })
		})
	}
}

func reads(count int) {
	client, value := connect(endpoints), randomValue(smallBytes)
	inParallel(manyCallers, manyCallers, func(at int) { put(client, smallKey(at), value) })
	measureRate(count, func() {
		inParallel(manyCallers, count, func(at int) {
			expect("keys read", len(must(client.Get(ctx, smallKey(at%manyCallers))).Kvs), 1)
		})
	})
}

func leases(count int) {
	client, ids := connect(endpoints), make([]clientv3.LeaseID, count)
	rate := func(call func(at int)) float64 {
		return float64(count) * 1000 / elapsedMs(func() { inParallel(manyCallers, count, call) })
	}
	grants := rate(func(at int) { ids[at] = must(client.Grant(ctx, longLeaseSeconds)).ID })
	renewals := rate(func(at int) { must(client.KeepAliveOnce(ctx, ids[at])) })
	show(figures{"grantsPerSecond": grants, "renewalsPerSecond": renewals})
}

func large(count int) {
	client, value := connect(endpoints), randomValue(largeBytes)
	measureRate(count, func() {
		inParallel(4, count, func(at int) { put(client, fmt.Sprint(largePrefix, at), value) })
	})
}

// All clients start at once. Each opens a connection, puts a key with a lease, and keeps the lease alive.
func join(clients int) {
	const leaseSeconds = 15
	security := readCertificates()
	var retries atomic.Int64
	register := func(client *clientv3.Client, key string) error {
		lease, err := client.Grant(ctx, leaseSeconds)
		if err != nil {
			return err
		}
		if _, err = client.Put(ctx, key, "up", clientv3.WithLease(lease.ID)); err != nil {
			return err
		}
		return errorOf(client.KeepAlive(ctx, lease.ID))
	}
	took := elapsedMs(func() {
		inParallel(clients, clients, func(at int) {
			client := dialWith(security, endpoints[at%len(endpoints)])
			for register(client, fmt.Sprint("/joined/", at)) != nil {
				retries.Add(1)
				time.Sleep(100 * time.Millisecond)
			}
		})
	})
	// The leases must not expire during a later workload. Some may have expired already.
	client := connect(endpoints)
	kept := must(client.Get(ctx, "/joined/", clientv3.WithPrefix())).Kvs
	inParallel(manyCallers, len(kept), func(at int) { client.Revoke(ctx, clientv3.LeaseID(kept[at].Lease)) })
	show(figures{"ms": took, "retries": float64(retries.Load()), "keptKeys": float64(len(kept))})
}
