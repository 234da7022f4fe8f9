// A client with etcd's own library: writer CA CERT KEY ENDPOINT...
//
// It puts new keys through each endpoint, with the key as value, and prints one line of JSON for each put that was
// acknowledged. It ends when its standard input does.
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
	"go.uber.org/zap"
)

const (
	between      = 50 * time.Millisecond
	afterFailure = 250 * time.Millisecond
	timeout      = 3 * time.Second
)

var printing sync.Mutex

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(endpoint string) *clientv3.Client {
	tls, err := transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[3]}.ClientConfig()
	check(err)
	quiet := zap.NewProductionConfig()
	quiet.Level.SetLevel(zap.FatalLevel)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: tls, LogConfig: &quiet})
	check(err)
	return client
}

func put(client *clientv3.Client, endpoint string, key string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	sent := time.Now().UnixMilli()
	answer, err := client.Put(ctx, key, key)
	if err != nil {
		return false
	}
	write := map[string]any{
		"key": key, "endpoint": endpoint, "revision": answer.Header.Revision,
		"sentUnixMs": sent, "acknowledgedUnixMs": time.Now().UnixMilli(),
	}
	printing.Lock()
	defer printing.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(write))
	return true
}

func write(number int, endpoint string) {
	client := connect(endpoint)
	for at := 0; ; at++ {
		if put(client, endpoint, fmt.Sprint("writer/", number, "/", at)) {
			time.Sleep(between)
			continue
		}
		// gRPC waits ever longer before it connects again, and would miss a node that serves only for a moment.
		client.Close()
		time.Sleep(afterFailure)
		client = connect(endpoint)
	}
}

func main() {
	for number, endpoint := range os.Args[4:] {
		go write(number, endpoint)
	}
	_, err := io.Copy(io.Discard, os.Stdin)
	check(err)
}
