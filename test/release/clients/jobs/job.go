package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/pkg/transport"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx := context.Background()
	// The lines of the manual come here.

	session, err := concurrency.NewSession(client, concurrency.WithTTL(120))
	check(err)
	lock := concurrency.NewMutex(session, "lock")
	check(lock.Lock(ctx))
	fmt.Println("has the lock")
	for news := range client.Watch(ctx, "order", clientv3.WithRev(1)) {
		check(news.Err())
		for _, event := range news.Events {
			order := string(event.Kv.Value)
			serve := client.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut("served/"+order, "yes"))
			for _, err := serve.Commit(); err != nil; _, err = serve.Commit() {
				time.Sleep(200 * time.Millisecond)
			}
			fmt.Println("served", order)
			if order == "last" {
				check(session.Close())
				fmt.Println("released the lock")
			}
		}
	}
}
