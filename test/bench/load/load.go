// Generates load with etcd's own client: load CA CERT KEY WORKLOAD COUNT ENDPOINT...
//
// The other files register their workloads in `init`. A measurement gets the leader as its first endpoint, and prints
// its figures as one line of JSON. A wrong response ends the program.
package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/pkg/transport"
	"go.uber.org/zap"
)

const (
	smallBytes  = 256
	manyCallers = 64
)

type figures map[string]float64

var (
	ctx       = context.Background()
	endpoints = os.Args[6:]
	workloads = map[string]func(count int){}
	printing  sync.Mutex
)

func show(line any) {
	printing.Lock()
	defer printing.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(line))
}

// Has measure.ts carry out one of its `requests` on the node of endpoints[node], and waits until that is done.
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

func must[T any](result T, err error) T {
	check(err)
	return result
}

func errorOf[T any](_ T, err error) error { return err }

func awaitEndOfInput() { must(io.Copy(io.Discard, os.Stdin)) }

// The client connects in the background, and sends its calls to the endpoints in turn.
func dial(to ...string) *clientv3.Client { return dialWith(readCertificates(), to...) }

func readCertificates() *tls.Config {
	return must(transport.TLSInfo{TrustedCAFile: os.Args[1], CertFile: os.Args[2], KeyFile: os.Args[3]}.ClientConfig())
}

func dialWith(security *tls.Config, to ...string) *clientv3.Client {
	silent := zap.NewProductionConfig()
	silent.Level.SetLevel(zap.FatalLevel)
	// Sampling allocates half a megabyte for each client.
	silent.Sampling = nil
	return must(clientv3.New(clientv3.Config{Endpoints: to, TLS: security, LogConfig: &silent}))
}

// Returns once the cluster has answered.
func connect(to []string) *clientv3.Client {
	client := dial(to...)
	for range to {
		must(client.Get(ctx, "connected"))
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

func milliseconds(time time.Duration) float64 {
	return time.Seconds() * 1000
}

func elapsedMs(work func()) float64 {
	began := time.Now()
	work()
	return milliseconds(time.Since(began))
}

func percentile(values []float64, percent int) float64 {
	sort.Float64s(values)
	return values[len(values)*percent/100]
}

func measureRate(operations int, work func()) {
	show(figures{"perSecond": float64(operations) * 1000 / elapsedMs(work)})
}

func main() {
	workload, isKnown := workloads[os.Args[4]]
	if !isKnown {
		log.Fatalf("there is no workload %q", os.Args[4])
	}
	workload(must(strconv.Atoi(os.Args[5])))
}
