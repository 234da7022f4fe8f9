// A client that keeps its own record of every revision.
//
// `record` puts, deletes and leases keys until its standard input ends, and prints one line of JSON for each revision
// that it has made. A line "compact" on its input compacts the history. `dump` prints all keys at the revision on its
// input, where 0 is the present.
package main

import (
	"bufio"
	"context"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	recordWriters      = 3
	recordInterval     = 30 * time.Millisecond
	recordTimeout      = 5 * time.Second
	recordLeaseSeconds = 20
)

// A change without a value deletes the keys that begin with `Key`.
type change struct {
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
	lease clientv3.LeaseID
}

var (
	stopping atomic.Bool
	leased   atomic.Int64
	watched  atomic.Int64
)

func init() {
	workloads["record"] = record
	workloads["dump"] = dump
}

func retry(attempt func(ctx context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), recordTimeout)
		err := attempt(ctx)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// Each transaction also counts up a key of its writer. So it happens once, and its revision is known after a lost answer.
func commit(client *clientv3.Client, counter string, count int64, changes []change) {
	changes = append(changes, change{Key: counter, Value: fmt.Sprint(count)})
	retry(func(ctx context.Context) error {
		var ops []clientv3.Op
		for _, one := range changes {
			if one.Value == "" {
				ops = append(ops, clientv3.OpDelete(one.Key, clientv3.WithPrefix()))
			} else {
				ops = append(ops, clientv3.OpPut(one.Key, one.Value, clientv3.WithLease(one.lease)))
			}
		}
		isNext := clientv3.Compare(clientv3.Version(counter), "=", count)
		answer, err := client.Txn(ctx).If(isNext).Then(ops...).Else(clientv3.OpGet(counter)).Commit()
		if err != nil && strings.Contains(err.Error(), "lease not found") {
			changes[0].lease = clientv3.NoLease
		}
		if err != nil {
			return err
		}
		revision := answer.Header.Revision
		if !answer.Succeeded {
			revision = answer.Responses[0].GetResponseRange().Kvs[0].ModRevision
		}
		if changes[0].lease != clientv3.NoLease {
			leased.Add(1)
		}
		show(map[string]any{"revision": revision, "changes": changes})
		return nil
	})
}

func writeRecorded(client *clientv3.Client, number int) {
	for count := int64(0); !stopping.Load(); count++ {
		key := fmt.Sprintf("data/%d/%03d", number, rand.Intn(300))
		one := change{Key: key, Value: fmt.Sprint(rand.Int63())}
		switch draw := rand.Intn(100); {
		case draw < 15:
			one.Value = ""
		case draw < 17:
			one = change{Key: key[:len(key)-1]}
		case draw < 27:
			one.Key = fmt.Sprintf("leased/%d/%09d", number, count)
			retry(func(ctx context.Context) error {
				granted, err := client.Grant(ctx, recordLeaseSeconds)
				if err == nil {
					one.lease = granted.ID
				}
				return err
			})
		}
		commit(client, fmt.Sprint("count/", number), count, []change{one})
		time.Sleep(recordInterval)
	}
}

// Only the cluster knows when a lease expires.
func watchExpiries(client *clientv3.Client) {
	for answer := range client.Watch(context.Background(), "leased/", clientv3.WithPrefix(), clientv3.WithRev(1)) {
		check(answer.Err())
		for _, event := range answer.Events {
			if event.Type == clientv3.EventTypeDelete {
				show(map[string]any{"revision": event.Kv.ModRevision, "changes": []change{{Key: string(event.Kv.Key)}}})
				leased.Add(-1)
			}
			watched.Store(event.Kv.ModRevision)
		}
	}
}

func dump(int) {
	client := dial(endpoints...)
	var revision int64
	_, err := fmt.Scan(&revision)
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	answer, err := client.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(revision))
	check(err)
	for _, pair := range answer.Kvs {
		show(map[string]any{
			"key": string(pair.Key), "value": string(pair.Value),
			"created": pair.CreateRevision, "modified": pair.ModRevision, "version": pair.Version,
		})
	}
}

func record(int) {
	client := dial(endpoints...)
	go watchExpiries(client)
	var running sync.WaitGroup
	for number := 0; number < recordWriters; number++ {
		running.Add(1)
		go func(number int) {
			defer running.Done()
			writeRecorded(client, number)
		}(number)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		revision := watched.Load()
		retry(func(ctx context.Context) error {
			_, err := client.Compact(ctx, revision)
			if err != nil && strings.Contains(err.Error(), "compacted") {
				return nil
			}
			return err
		})
		show(map[string]any{"compacted": revision})
	}
	stopping.Store(true)
	running.Wait()
	for leased.Load() > 0 {
		time.Sleep(100 * time.Millisecond)
	}
}
