// Thousands of watchers.
package main

import (
	"fmt"
	"log"
	"sync"

	"go.etcd.io/etcd/clientv3"
)

const watchConnections = 6

func init() {
	workloads["fan-out"] = fanOut
	workloads["prefixes"] = prefixes
}

// Starts the watchers, spread over the nodes. The group is done when each has got its number of events, in order.
func watch(watchers int, prefixOf func(watcher int) string, events int) *sync.WaitGroup {
	var clients []*clientv3.Client
	for at := 0; at < watchConnections; at++ {
		clients = append(clients, connect([]string{endpoints[at%len(endpoints)]}))
	}
	var hearing sync.WaitGroup
	hearing.Add(watchers)
	inParallel(watchConnections, watchers, func(at int) {
		answers := clients[at%len(clients)].Watch(ctx, prefixOf(at), clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		created := <-answers
		check(created.Err())
		go func() {
			defer hearing.Done()
			hear(answers, events, smallBytes)
		}()
	})
	return &hearing
}

func hear(answers clientv3.WatchChan, events, valueBytes int) {
	heard, revision := 0, int64(0)
	for heard < events {
		answer, isOpen := <-answers
		check(answer.Err())
		if !isOpen {
			log.Fatal("a watch has ended")
		}
		for _, event := range answer.Events {
			if event.Kv.ModRevision <= revision || len(event.Kv.Value) != valueBytes {
				log.Fatalf("after revision %d came %v", revision, event)
			}
			revision = event.Kv.ModRevision
		}
		heard += len(answer.Events)
	}
	expect("events", heard, events)
}

func fanOut(puts int) {
	const watchers = 1000
	client, value := connect(endpoints), randomValue(smallBytes)
	hearing := watch(watchers, func(int) string { return "/services/" }, puts)
	measureRate(puts*watchers, func() {
		inParallel(16, puts, func(at int) { put(client, fmt.Sprint("/services/", at%100), value) })
		hearing.Wait()
	})
}

// Each watcher has its own prefix, which gets one put.
func prefixes(watchers int) {
	client, value := connect(endpoints), randomValue(smallBytes)
	prefixOf := func(at int) string { return fmt.Sprintf("/agents/%d/", at) }
	hearing := watch(watchers, prefixOf, 1)
	measureRate(watchers, func() {
		inParallel(manyCallers, watchers, func(at int) { put(client, prefixOf(at)+"task", value) })
		hearing.Wait()
	})
}
