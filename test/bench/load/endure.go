// Writes and watches while long/trials/faults.ts disturbs the cluster, and then checks that nothing was lost or missed.
package main

import (
	"bufio"
	"context"
	"encoding/json"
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
	enduringWriters  = 4
	enduringWatchers = 6
	lastKey          = "/endure/last"
)

func init() {
	workloads["endure"] = endure
}

// Each write makes one revision, and is described as "key=value", or as "key=" for a deletion.
type ledger struct {
	sync.Mutex
	acknowledged map[int64]string
	unknown      int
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
	book.Lock()
	defer book.Unlock()
	var revision int64
	switch {
	case err != nil:
		book.unknown++
		return
	case answer.Put() != nil:
		revision = answer.Put().Header.Revision
	case answer.Del().Deleted > 0:
		revision = answer.Del().Header.Revision
	default:
		return
	}
	if _, isTaken := book.acknowledged[revision]; isTaken {
		log.Fatalf("two writes were acknowledged with revision %d", revision)
	}
	book.acknowledged[revision] = write
}

// What one watcher has heard: the writes by revision, and the values that they lead to.
type replica struct {
	writes []string
	values map[string]string
}

// Follows all keys of a new cluster until `lastKey` is put. The library alone resumes the watch.
func follow(client *clientv3.Client) replica {
	heard, puts := replica{make([]string, 2), map[string]string{}}, map[string]bool{}
	for answer := range client.Watch(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithRev(2), clientv3.WithPrevKV()) {
		check(answer.Err())
		for _, event := range answer.Events {
			key, value := string(event.Kv.Key), string(event.Kv.Value)
			expect("revision of the next event", int(event.Kv.ModRevision), len(heard.writes))
			before, existed := heard.values[key]
			if existed != (event.PrevKv != nil) || existed && before != string(event.PrevKv.Value) {
				log.Fatalf("a wrong previous value in %v", event)
			}
			write := key + "=" + value
			if puts[write] {
				log.Fatalf("executed twice: %v", event)
			}
			heard.writes = append(heard.writes, write)
			if event.Type == clientv3.EventTypeDelete {
				delete(heard.values, key)
			} else {
				heard.values[key], puts[write] = value, true
			}
			if key == lastKey {
				return heard
			}
		}
	}
	panic("a watch has ended")
}

func (heard replica) compare(book *ledger, node *clientv3.Client) {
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
func endure(writesPerLine int) {
	book, replicas := &ledger{acknowledged: map[int64]string{}}, make(chan replica)
	var clients []*clientv3.Client
	for at := 0; at < enduringWatchers; at++ {
		// So the watchers begin on different nodes.
		client := connect([]string{endpoints[at%len(endpoints)]})
		clients = append(clients, client)
		go func() { replicas <- follow(client) }()
	}
	written := make(chan bool)
	go func() {
		inParallel(enduringWriters, enduringWriters, func(at int) { book.write(clients[at], at) })
		close(written)
	}()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); fmt.Println(book.size()) {
		endpoints = strings.Fields(input.Text())
		for _, client := range clients {
			client.SetEndpoints(endpoints...)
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
		follow(node).compare(book, node)
	}
	events := 0
	for _, client := range clients {
		heard := <-replicas
		heard.compare(book, client)
		events += len(heard.writes) - 2
	}
	check(json.NewEncoder(os.Stdout).Encode(map[string]int{"acknowledged": book.size(), "unknown": book.unknown, "events": events}))
}
