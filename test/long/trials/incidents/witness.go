// An independent client of a cluster: witness CA CERT KEY ENDPOINT...
//
// It writes and reads through each endpoint with etcd's own library, and prints one line of JSON for each call. It
// ends when its standard input does.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
	"go.uber.org/zap"
)

const (
	between = 200 * time.Millisecond
	timeout = 3 * time.Second
	// Certificates are only checked for a new connection.
	callsPerConnection = 15
	// More than one packet holds.
	valueBytes = 2000
)

type call struct {
	Endpoint   int    `json:"endpoint"`
	Method     string `json:"method"`
	FromUnixMs int64  `json:"fromUnixMs"`
	ToUnixMs   int64  `json:"toUnixMs"`
	Error      string `json:"error,omitempty"`
}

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

func ask(client *clientv3.Client, made call) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	key := fmt.Sprint("witness/", made.Endpoint)
	made.FromUnixMs = time.Now().UnixMilli()
	var err error
	if made.Method == "get" {
		_, err = client.Get(ctx, key)
	} else {
		_, err = client.Put(ctx, key, strings.Repeat("v", valueBytes))
	}
	made.ToUnixMs = time.Now().UnixMilli()
	if err != nil {
		made.Error = err.Error()
	}
	printing.Lock()
	defer printing.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(made))
}

// Calls start at a steady rate, whether or not earlier ones have ended.
func watch(number int, endpoint string) {
	for {
		client := connect(endpoint)
		for at := 0; at < callsPerConnection; at++ {
			method := "put"
			if at%5 == 4 {
				method = "get"
			}
			go ask(client, call{Endpoint: number, Method: method})
			time.Sleep(between)
		}
		time.AfterFunc(timeout, func() { client.Close() })
	}
}

func main() {
	for number, endpoint := range os.Args[4:] {
		go watch(number, endpoint)
	}
	_, err := io.Copy(io.Discard, os.Stdin)
	check(err)
}
