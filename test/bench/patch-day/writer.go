// An ordinary application with etcd's own library: writer CA CERT KEY ENDPOINT...
//
// It puts new keys through all endpoints and repeats nothing itself. When its standard input ends, it reads the keys back
// and prints one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	between = 10 * time.Millisecond
	timeout = 5 * time.Second
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[3]}.ClientConfig()
	check(err)
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[4:], TLS: tls})
	check(err)
	running, stop := context.WithCancel(context.Background())
	go func() {
		io.Copy(io.Discard, os.Stdin)
		stop()
	}()

	var lock sync.Mutex
	var puts sync.WaitGroup
	var slowest time.Duration
	prefix := fmt.Sprint("writer/", os.Getpid(), "/")
	unseen, failed := map[string]bool{}, 0
	put := func(key string) {
		defer puts.Done()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		began := time.Now()
		_, err := client.Put(ctx, key, key)
		took := time.Since(began)
		lock.Lock()
		defer lock.Unlock()
		if took > slowest {
			slowest = took
		}
		if err == nil {
			unseen[key] = true
		} else {
			failed++
		}
	}
	for at, ticks := 0, time.Tick(between); running.Err() == nil; at++ {
		<-ticks
		puts.Add(1)
		go put(fmt.Sprint(prefix, at))
	}
	puts.Wait()

	acknowledged := len(unseen)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	stored, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	check(err)
	for _, pair := range stored.Kvs {
		delete(unseen, string(pair.Value))
	}
	check(json.NewEncoder(os.Stdout).Encode(map[string]int{
		"acknowledged": acknowledged, "failed": failed, "lost": len(unseen), "slowestMs": int(slowest.Milliseconds()),
	}))
}
