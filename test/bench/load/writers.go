// Clients that write at a steady rate during a trial, and record what was acknowledged. They end when their input does.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const callTimeout = 3 * time.Second

func init() {
	workloads["witness"] = atEachEndpoint(witness)
	workloads["ledger"] = atEachEndpoint(writeLedger)
	workloads["application"] = application
}

type call struct {
	Endpoint   int    `json:"endpoint"`
	Method     string `json:"method"`
	FromUnixMs int64  `json:"fromUnixMs"`
	ToUnixMs   int64  `json:"toUnixMs"`
	Error      string `json:"error,omitempty"`
	revision   int64
}

func attempt(client *clientv3.Client, operation clientv3.Op, timeout time.Duration) call {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	made := call{Method: "put", FromUnixMs: time.Now().UnixMilli()}
	if operation.IsGet() {
		made.Method = "get"
	}
	response, err := client.Do(limited, operation)
	made.ToUnixMs = time.Now().UnixMilli()
	if err != nil {
		made.Error = err.Error()
	} else if operation.IsPut() {
		made.revision = response.Put().Header.Revision
	}
	return made
}

func atEachEndpoint(write func(number int, endpoint string)) func(int) {
	return func(int) {
		for number, endpoint := range endpoints {
			go write(number, endpoint)
		}
		awaitEndOfInput()
	}
}

// Writes and reads one key, and prints every call. Calls start whether or not earlier ones have ended.
func witness(number int, endpoint string) {
	// Certificates are only checked for a new connection.
	const callsPerConnection = 15
	// The value does not fit in one packet.
	key, value := fmt.Sprint("witness/", number), strings.Repeat("v", 2000)
	for {
		client := dial(endpoint)
		for at := 0; at < callsPerConnection; at++ {
			operation := clientv3.OpPut(key, value)
			if at%5 == 4 {
				operation = clientv3.OpGet(key)
			}
			go func() {
				made := attempt(client, operation, callTimeout)
				made.Endpoint = number
				show(made)
			}()
			time.Sleep(200 * time.Millisecond)
		}
		time.AfterFunc(callTimeout, func() { client.Close() })
	}
}

// Puts new keys, with the key as value, and prints the acknowledged ones.
func writeLedger(number int, endpoint string) {
	client := dial(endpoint)
	for at := 0; ; at++ {
		key := fmt.Sprint("writer/", number, "/", at)
		if made := attempt(client, clientv3.OpPut(key, key), callTimeout); made.Error == "" {
			show(map[string]any{
				"key": key, "endpoint": endpoint, "revision": made.revision,
				"sentUnixMs": made.FromUnixMs, "acknowledgedUnixMs": made.ToUnixMs,
			})
			time.Sleep(50 * time.Millisecond)
			continue
		}
		// gRPC waits ever longer before it connects again, and would miss a node that serves only briefly.
		client.Close()
		time.Sleep(250 * time.Millisecond)
		client = dial(endpoint)
	}
}

// Puts new keys through all endpoints, and repeats nothing itself. At the end, it reads them back and prints a summary.
func application(int) {
	client, prefix := dial(endpoints...), fmt.Sprint("writer/", os.Getpid(), "/")
	running, stop := context.WithCancel(ctx)
	go func() {
		awaitEndOfInput()
		stop()
	}()
	var lock sync.Mutex
	var puts sync.WaitGroup
	unseen, failed, slowestMs := map[string]bool{}, 0, 0
	for at, ticks := 0, time.Tick(10*time.Millisecond); running.Err() == nil; at++ {
		<-ticks
		puts.Add(1)
		go func(key string) {
			defer puts.Done()
			made := attempt(client, clientv3.OpPut(key, key), 5*time.Second)
			lock.Lock()
			defer lock.Unlock()
			if tookMs := int(made.ToUnixMs - made.FromUnixMs); tookMs > slowestMs {
				slowestMs = tookMs
			}
			if made.Error == "" {
				unseen[key] = true
			} else {
				failed++
			}
		}(fmt.Sprint(prefix, at))
	}
	puts.Wait()
	acknowledged := len(unseen)
	limited, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, pair := range must(client.Get(limited, prefix, clientv3.WithPrefix())).Kvs {
		delete(unseen, string(pair.Value))
	}
	show(map[string]int{"acknowledged": acknowledged, "failed": failed, "lost": len(unseen), "slowestMs": slowestMs})
}
