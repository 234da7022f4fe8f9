// Reads, writes and watches while long/trials/faults.ts disturbs the cluster, and then checks that nothing was lost or missed.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	roamingClients = 4
	callersPerNode = 2
	lastKey        = "/endure/last"
)

func init() {
	workloads["endure"] = func(writes int) { endure(writes) }
	workloads["endure-stale"] = func(writes int) { endure(writes, clientv3.WithSerializable()) }
}

// Each write makes one revision, and is described as "key=value", or as "key=" for a deletion.
type ledger struct {
	sync.Mutex
	acknowledged map[int64]string
	unknown      atomic.Int64
	isEnding     atomic.Bool
}

func (book *ledger) size() int {
	book.Lock()
	defer book.Unlock()
	return len(book.acknowledged)
}

func (book *ledger) write(client *clientv3.Client, writer int) {
	for at := 0; !book.isEnding.Load(); at++ {
		key, value := fmt.Sprint("/endure/", writer, "/", at%200), fmt.Sprintf("%-*d", smallBytes, at)
		operation := clientv3.OpPut(key, value)
		if at%7 == 0 {
			operation, value = clientv3.OpDelete(key), ""
		}
		limited, cancel := context.WithTimeout(ctx, time.Second)
		answer, err := client.Do(limited, operation)
		cancel()
		book.note(answer, err, key+"="+value)
		time.Sleep(2 * time.Millisecond)
	}
}

func (book *ledger) note(answer clientv3.OpResponse, err error, write string) {
	switch {
	case err != nil:
		book.unknown.Add(1)
	case answer.Put() != nil:
		book.acknowledge(answer.Put().Header.Revision, write)
	case answer.Del().Deleted > 0:
		book.acknowledge(answer.Del().Header.Revision, write)
	}
}

func (book *ledger) acknowledge(revision int64, write string) {
	book.Lock()
	defer book.Unlock()
	if _, isTaken := book.acknowledged[revision]; isTaken {
		log.Fatalf("two writes were acknowledged with revision %d", revision)
	}
	book.acknowledged[revision] = write
}

// What one watcher has heard: the writes by revision, and the values that they lead to.
type replica struct {
	writes []string
	values map[string]string
	puts   map[string]bool
}

func newReplica() *replica {
	return &replica{make([]string, 2), map[string]string{}, map[string]bool{}}
}

func (heard *replica) hear(event *clientv3.Event) error {
	key, value := string(event.Kv.Key), string(event.Kv.Value)
	write := key + "=" + value
	before, existed := heard.values[key]
	switch {
	case int(event.Kv.ModRevision) != len(heard.writes):
		return fmt.Errorf("an event of revision %d instead of %d", event.Kv.ModRevision, len(heard.writes))
	case existed != (event.PrevKv != nil) || existed && before != string(event.PrevKv.Value):
		return fmt.Errorf("a wrong previous value in %v", event)
	case heard.puts[write]:
		return fmt.Errorf("executed twice: %v", event)
	}
	heard.writes = append(heard.writes, write)
	if event.Type == clientv3.EventTypeDelete {
		delete(heard.values, key)
	} else {
		heard.values[key], heard.puts[write] = value, true
	}
	return nil
}

// The library alone resumes the watch.
func watchHistory(ctx context.Context, client *clientv3.Client) clientv3.WatchChan {
	return client.Watch(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(2), clientv3.WithPrevKV())
}

// Follows all keys of a new cluster until `lastKey` is put.
func follow(client *clientv3.Client, calls *callHistory) *replica {
	heard := newReplica()
	for answer := range watchHistory(ctx, client) {
		check(answer.Err())
		for _, event := range answer.Events {
			check(heard.hear(event))
			if string(event.Kv.Key) == lastKey {
				return heard
			}
			calls.noteEvent(event.Kv.ModRevision)
		}
	}
	panic("a watch has ended")
}

// Shows the watchers' check the first events with a gap, and with a repetition.
func expectForgeriesRefused(client *clientv3.Client) {
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	var events []*clientv3.Event
	for answers := watchHistory(limited, client); len(events) < 3; {
		answer := <-answers
		check(answer.Err())
		events = append(events, answer.Events...)
	}
	for _, forged := range []*clientv3.Event{events[2], events[0]} {
		heard := newReplica()
		check(heard.hear(events[0]))
		if heard.hear(forged) == nil {
			log.Fatalf("the check accepts the forged event %v", forged)
		}
	}
}

func (heard *replica) compare(book *ledger, node *clientv3.Client) {
	for revision, write := range book.acknowledged {
		if int(revision) >= len(heard.writes) || heard.writes[revision] != write {
			log.Fatalf("lost: the write of revision %d, %s", revision, write)
		}
	}
	stored, err := node.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(int64(len(heard.writes)-1)))
	check(err)
	expect("stored keys", len(stored.Kvs), len(heard.values))
	for _, pair := range stored.Kvs {
		if heard.values[string(pair.Key)] != string(pair.Value) {
			log.Fatalf("%s stores another value of %s than a watcher has heard", node.Endpoints(), pair.Key)
		}
	}
}

// Each line of input has the present endpoints, and is answered after `writesPerLine` more acknowledged writes.
// Every client watches. The roaming clients use all nodes, and each node has a client that uses no other.
func endure(writesPerLine int, readOptions ...clientv3.OpOption) {
	book, replicas := &ledger{acknowledged: map[int64]string{}}, make(chan *replica)
	calls := &callHistory{began: time.Now(), readOptions: readOptions}
	var clients []*clientv3.Client
	for at := 0; at < roamingClients+len(endpoints); at++ {
		client := connect([]string{endpoints[at%len(endpoints)]})
		clients = append(clients, client)
		go func() { replicas <- follow(client, calls) }()
	}
	residents, roaming := clients[:len(endpoints)], clients[len(endpoints):]
	written, callers := make(chan bool), roamingClients+callersPerNode*len(residents)
	go func() {
		inParallel(callers, callers, func(at int) {
			if at < roamingClients {
				book.write(roaming[at], at)
			} else {
				calls.callRegisters(residents[at%len(residents)], at, book)
			}
		})
		close(written)
	}()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); fmt.Println(book.size()) {
		endpoints = strings.Fields(input.Text())
		for _, client := range roaming {
			client.SetEndpoints(endpoints...)
		}
		for at, client := range residents {
			client.SetEndpoints(endpoints[at])
		}
		for goal := book.size() + writesPerLine; book.size() < goal; {
			time.Sleep(10 * time.Millisecond)
		}
	}
	book.isEnding.Store(true)
	<-written
	put(connect(endpoints), lastKey, "last")
	// Each node also tells its whole history to a new watcher.
	for _, endpoint := range endpoints {
		node := connect([]string{endpoint})
		follow(node, calls).compare(book, node)
	}
	events := 0
	for _, client := range clients {
		heard := <-replicas
		heard.compare(book, client)
		events += len(heard.writes) - 2
	}
	expectForgeriesRefused(clients[0])
	show(object{"acknowledged": book.size(), "unknown": book.unknown.Load(), "events": events, "calls": calls})
}
