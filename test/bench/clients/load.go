// One measurement with etcd's own client: load CA CERT KEY WORK COUNT LEADER FOLLOWER...
//
// It prints "begin" when the measured time begins, and the result in JSON when it ends. Every answer is checked, and a
// wrong one ends the program. The other Go files of this folder add their works in `init`.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	objectPrefix     = "/registry/objects/"
	objectBytes      = 4096
	smallBytes       = 256
	largeBytes       = 1000 * 1000
	manyCallers      = 64
	watchConnections = 6
)

var (
	ctx       = context.Background()
	endpoints = os.Args[6:]
	leader    = endpoints[:1]
)

var works = map[string]func(count int){
	"warm-up":     warmUp,
	"create":      create,
	"fan-out":     fanOut,
	"prefixes":    prefixes,
	"list":        list,
	"first-list":  firstList,
	"beside-list": besideList,
	"create-more": create,
	"single":      smallPuts(1),
	"puts-16":     smallPuts(16),
	"puts-64":     smallPuts(64),
	"puts-256":    smallPuts(256),
	"renew":       renew,
	"large":       large,
}

// What `measure` prints. A work may add figures of its own.
var figures = map[string]float64{}

// Has go-load.ts carry out one of its `requests` on the node of endpoints[node], and waits until that is done.
func ask(request string, node int) {
	fmt.Println(request, node)
	_, err := fmt.Scanln(new(string))
	check(err)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func expect(what string, actual, wanted int) {
	if actual != wanted {
		log.Fatalf("%s: %d instead of %d", what, actual, wanted)
	}
}

// The client sends its calls to the endpoints in turn.
func connect(to []string) *clientv3.Client {
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[3]}.ClientConfig()
	check(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: to, TLS: tls})
	check(err)
	for range to {
		_, err = client.Get(ctx, "connected")
		check(err)
	}
	return client
}

func randomValue(bytes int) string {
	value := make([]byte, bytes)
	_, err := rand.Read(value)
	check(err)
	return string(value)
}

func put(client *clientv3.Client, key, value string) {
	_, err := client.Put(ctx, key, value)
	check(err)
}

// Calls `call` with 0 to count-1. Each caller makes its next call when its last one has ended.
func inParallel(callers, count int, call func(at int)) {
	var taken atomic.Int64
	var running sync.WaitGroup
	running.Add(callers)
	for caller := 0; caller < callers; caller++ {
		go func() {
			defer running.Done()
			for at := int(taken.Add(1)); at <= count; at = int(taken.Add(1)) {
				call(at - 1)
			}
		}()
	}
	running.Wait()
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func milliseconds(time time.Duration) float64 {
	return time.Seconds() * 1000
}

// `figure` is the row's figure, from the time that `work` took.
func measure(operations int, work func(), figure func(took time.Duration) float64) {
	fmt.Println("begin")
	began, cpuBefore := time.Now(), cpuTime()
	work()
	figures["figure"] = figure(time.Since(began))
	figures["operations"] = float64(operations)
	figures["clientCpuMs"] = milliseconds(cpuTime() - cpuBefore)
	check(json.NewEncoder(os.Stdout).Encode(figures))
}

func measureRate(operations int, work func()) {
	measure(operations, work, func(took time.Duration) float64 { return float64(operations) / took.Seconds() })
}

// V8 compiles a node's code during its first thousands of calls.
func warmUp(count int) {
	client, value := connect(endpoints), randomValue(smallBytes)
	measureRate(count, func() {
		inParallel(manyCallers, count, func(at int) {
			key := fmt.Sprint("/warm-up/", at%1000)
			if at%2 == 0 {
				put(client, key, value)
				return
			}
			isThere := clientv3.Compare(clientv3.ModRevision(key), ">", -1)
			_, err := client.Txn(ctx).If(isThere).Then(clientv3.OpPut(key, value)).Commit()
			check(err)
		})
	})
}

func countObjects(client *clientv3.Client) int {
	answer, err := client.Get(ctx, objectPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	check(err)
	return int(answer.Count)
}

// As kube-apiserver creates objects, in namespaces.
func createObjects(client *clientv3.Client, first, count int) {
	value := randomValue(objectBytes)
	inParallel(manyCallers, count, func(at int) {
		key := fmt.Sprintf("%snamespace-%d/object-%d", objectPrefix, at%50, first+at)
		isNew := clientv3.Compare(clientv3.ModRevision(key), "=", 0)
		answer, err := client.Txn(ctx).If(isNew).Then(clientv3.OpPut(key, value)).Commit()
		check(err)
		if !answer.Succeeded {
			log.Fatalf("%s existed already", key)
		}
	})
}

func create(count int) {
	client := connect(endpoints)
	before := countObjects(client)
	measureRate(count, func() { createObjects(client, before, count) })
	expect("objects", countObjects(client), before+count)
}

// Creates those that are missing, and returns their number.
func haveObjects(atLeast int) int {
	client := connect(endpoints)
	before := countObjects(client)
	createObjects(client, before, atLeast-before)
	ask("rest", 0)
	return countObjects(client)
}

// As kube-apiserver lists: all pages at the revision of the first.
func listObjects(client *clientv3.Client, pageSize int64, objects int) {
	end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(objectPrefix))
	from, revision, bytes := objectPrefix, int64(0), 0
	for more := true; more; {
		page, err := client.Get(ctx, from, end, clientv3.WithLimit(pageSize), clientv3.WithRev(revision))
		check(err)
		for _, pair := range page.Kvs {
			bytes += len(pair.Value)
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		from, more = string(page.Kvs[len(page.Kvs)-1].Key)+"\x00", page.More
	}
	expect("listed bytes", bytes, objects*objectBytes)
}

func list(count int) {
	objects, client := haveObjects(count), connect(endpoints)
	// Brings each etcd's file into memory.
	for _, endpoint := range endpoints {
		listObjects(connect([]string{endpoint}), 500, objects)
	}
	measure(objects, func() { listObjects(client, 500, objects) }, milliseconds)
}

// Like `list`, but without listing the objects beforehand.
func firstList(count int) {
	objects, client := haveObjects(count), connect(endpoints)
	measure(objects, func() { listObjects(client, 500, objects) }, milliseconds)
}

func besideList(count int) {
	objects, client := haveObjects(count), connect(endpoints)
	measureBeside(endpoints, objects, func() { listObjects(client, 10_000, objects) })
}

func smallPuts(callers int) func(count int) {
	return func(count int) {
		client, value, tookMs := connect(endpoints), randomValue(smallBytes), make([]float64, count)
		measureRate(count, func() {
			inParallel(callers, count, func(at int) {
				began := time.Now()
				put(client, fmt.Sprint("/small/", at%1000), value)
				tookMs[at] = milliseconds(time.Since(began))
			})
			sort.Float64s(tookMs)
			figures["p99 ms"] = tookMs[count*99/100]
		})
	}
}

// Starts the watchers, spread over the nodes. The group is done when each has got its number of events, in order.
func watch(watchers int, prefixOf func(watcher int) string, eventsOf func(watcher int) int) *sync.WaitGroup {
	var clients []*clientv3.Client
	for at := 0; at < watchConnections; at++ {
		clients = append(clients, connect([]string{endpoints[at%len(endpoints)]}))
	}
	return watchWith(clients, watchers, prefixOf, eventsOf)
}

func watchWith(clients []*clientv3.Client, watchers int, prefixOf func(int) string, eventsOf func(int) int) *sync.WaitGroup {
	var hearing sync.WaitGroup
	hearing.Add(watchers)
	inParallel(watchConnections, watchers, func(at int) {
		answers := clients[at%len(clients)].Watch(ctx, prefixOf(at), clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		created := <-answers
		check(created.Err())
		go func() {
			defer hearing.Done()
			hear(answers, eventsOf(at), smallBytes)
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
	hearing := watch(watchers, func(int) string { return "/services/" }, func(int) int { return puts })
	measureRate(puts*watchers, func() {
		inParallel(16, puts, func(at int) { put(client, fmt.Sprint("/services/", at%100), value) })
		hearing.Wait()
	})
}

func prefixes(puts int) {
	const watchers = 10_000
	client, value := connect(endpoints), randomValue(smallBytes)
	prefixOf := func(at int) string { return fmt.Sprintf("/agents/%d/", at%watchers) }
	hearing := watch(watchers, prefixOf, func(at int) int { return (puts - at + watchers - 1) / watchers })
	measureRate(puts, func() {
		inParallel(manyCallers, puts, func(at int) { put(client, prefixOf(at)+"task", value) })
		hearing.Wait()
	})
}

func renew(count int) {
	const seconds = 600
	client, leases := connect(endpoints), make([]clientv3.LeaseID, 1000)
	inParallel(manyCallers, len(leases), func(at int) {
		lease, err := client.Grant(ctx, seconds)
		check(err)
		leases[at] = lease.ID
	})
	measureRate(count, func() {
		inParallel(manyCallers, count, func(at int) {
			_, err := client.KeepAliveOnce(ctx, leases[at%len(leases)])
			check(err)
		})
	})
}

func large(count int) {
	client, value := connect(endpoints), randomValue(largeBytes)
	measureRate(count, func() {
		inParallel(4, count, func(at int) { put(client, fmt.Sprint("/large/", at%4), value) })
	})
}

func main() {
	count, err := strconv.Atoi(os.Args[5])
	check(err)
	works[os.Args[4]](count)
}
