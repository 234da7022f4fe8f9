// Objects as Kubernetes creates and lists them.
package main

import (
	"fmt"
	"log"

	"go.etcd.io/etcd/clientv3"
)

const (
	objectPrefix = "/registry/objects/"
	objectBytes  = 4096
)

func init() {
	workloads["create"] = create
	workloads["list"] = list
	workloads["beside-list"] = besideList
	workloads["resume"] = resume
}

func countKeys(client *clientv3.Client, prefix string) int {
	return int(must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count)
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
	before := countKeys(client, objectPrefix)
	measureRate(count, func() { createObjects(client, before, count) })
	expect("objects", countKeys(client, objectPrefix), before+count)
}

// Creates those that are missing, and returns their number.
func haveObjects(atLeast int) int {
	client := connect(endpoints)
	before := countKeys(client, objectPrefix)
	createObjects(client, before, atLeast-before)
	return countKeys(client, objectPrefix)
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
	show(figures{"ms": elapsedMs(func() { listObjects(client, 500, objects) })})
}

func besideList(count int) {
	objects, client := haveObjects(count), connect(endpoints)
	show(figures{"slowestMs": slowestPutDuring(func() { listObjects(client, 10_000, objects) })})
}

// One watcher at a follower reads the creation of every object.
func resume(count int) {
	objects, client := haveObjects(count), connect(endpoints[1:2])
	show(figures{"ms": elapsedMs(func() {
		hear(client.Watch(ctx, objectPrefix, clientv3.WithPrefix(), clientv3.WithRev(1)), objects, objectBytes)
	})})
}
