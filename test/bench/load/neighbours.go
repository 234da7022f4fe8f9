// One of two applications that share a cluster.
//
// A role prints "ready", works until its input ends, and prints its figures in JSON.
package main

import (
	"context"
	"fmt"
	"log"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

const (
	password          = "only-here"
	listedKeys        = 1000
	leakedWatches     = 150000
	quietLeaseSeconds = 3
	quietTimeout      = 5 * time.Second
)

var (
	neighbourValue = strings.Repeat("v", 256)
	isEnded        atomic.Bool
)

func init() {
	for _, role := range []string{"quiet", "quiet-logins", "puts", "lists", "grants", "watches", "logins"} {
		role := role
		workloads["neighbour-"+role] = func(int) { show(play(role, dial(endpoints...))) }
	}
}

func login(ctx context.Context, client *clientv3.Client, name, password string) error {
	request := &pb.AuthenticateRequest{Name: name, Password: password}
	return errorOf(pb.NewAuthClient(client.ActiveConnection()).Authenticate(ctx, request))
}

func awaitEnd() {
	fmt.Println("ready")
	awaitEndOfInput()
	isEnded.Store(true)
}

// Each caller repeats its call at once, also after an error.
func flood(callers int, call func(number int64) error) figures {
	var sent, served atomic.Int64
	began := time.Now()
	for caller := 0; caller < callers; caller++ {
		go func() {
			for {
				if call(sent.Add(1)) == nil {
					served.Add(1)
				}
			}
		}()
	}
	awaitEnd()
	return figures{"noisy: served per second": float64(served.Load()) / time.Since(began).Seconds()}
}

// Asks for more watches than a node of Synod has room for, on three connections.
func leakWatches() figures {
	held := 0
	for connection := 0; connection < 3; connection++ {
		stream := must(pb.NewWatchClient(dial(endpoints...).ActiveConnection()).Watch(ctx))
		create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("leaked")}}
		go func() {
			for at := 0; at < leakedWatches/3; at++ {
				must(0, stream.Send(&pb.WatchRequest{RequestUnion: create}))
			}
		}()
		for at := 0; at < leakedWatches/3; at++ {
			if !must(stream.Recv()).Canceled {
				held++
			}
		}
	}
	awaitEnd()
	return figures{"noisy: watches held": float64(held)}
}

// Keeps a lease alive. Fifty times per second at most, it puts a key, reads it, and gets its event from a new watch.
func quiet(client *clientv3.Client, logsIn bool) figures {
	lease := must(client.Grant(ctx, quietLeaseSeconds)).ID
	renewals := must(client.KeepAlive(ctx, lease))
	var isLeaseLost atomic.Bool
	go func() {
		for range renewals {
		}
		isLeaseLost.Store(true)
	}()
	failures, tookMs := 0.0, map[string][]float64{}
	timed := func(name string, call func(context.Context) error) {
		limited, cancel := context.WithTimeout(ctx, quietTimeout)
		defer cancel()
		began := time.Now()
		if err := call(limited); err != nil {
			log.Println(name, err)
			failures++
		}
		tookMs[name] = append(tookMs[name], time.Since(began).Seconds()*1000)
	}
	go awaitEnd()
	for ; !isEnded.Load(); time.Sleep(20 * time.Millisecond) {
		timed("watch", func(ctx context.Context) error {
			events := client.Watch(ctx, "quiet")
			timed("put", func(ctx context.Context) error { return errorOf(client.Put(ctx, "quiet", neighbourValue)) })
			if response := <-events; len(response.Events) == 0 {
				return fmt.Errorf("no event: %v", response.Err())
			}
			return nil
		})
		timed("get", func(ctx context.Context) error { return errorOf(client.Get(ctx, "quiet")) })
		if logsIn {
			timed("login", func(ctx context.Context) error { return login(ctx, client, "quiet", password) })
		}
	}
	result := figures{"failures": failures, "lost leases": 0}
	if isLeaseLost.Load() || must(client.TimeToLive(ctx, lease)).TTL < 0 {
		result["lost leases"] = 1
	}
	for name, times := range tookMs {
		sort.Float64s(times)
		result[name+" median ms"] = times[len(times)/2]
	}
	result["put slowest ms"] = tookMs["put"][len(tookMs["put"])-1]
	return result
}

func play(role string, client *clientv3.Client) figures {
	switch role {
	case "quiet", "quiet-logins":
		return quiet(client, role == "quiet-logins")
	case "puts":
		return flood(1000, func(at int64) error { return errorOf(client.Put(ctx, fmt.Sprint("noisy/", at%10000), neighbourValue)) })
	case "lists":
		for at := 0; at < listedKeys; at += 100 {
			var puts []clientv3.Op
			for key := at; key < at+100; key++ {
				puts = append(puts, clientv3.OpPut(fmt.Sprint("listed/", key), neighbourValue))
			}
			must(client.Txn(ctx).Then(puts...).Commit())
		}
		return flood(200, func(int64) error { return errorOf(client.Get(ctx, "listed/", clientv3.WithPrefix())) })
	case "grants":
		return flood(1000, func(int64) error { return errorOf(client.Grant(ctx, 3600)) })
	case "watches":
		return leakWatches()
	case "logins":
		// An earlier round may have enabled authentication.
		if login(ctx, client, "root", password) != nil {
			must(client.RoleAdd(ctx, "root"))
			// The benchmark finds the leader as "operator", and etcd 3.6 reports its status only to the root role.
			for _, name := range []string{"root", "operator", "quiet", "noisy"} {
				must(client.UserAdd(ctx, name, password))
				must(client.UserGrantRole(ctx, name, "root"))
			}
			must(client.AuthEnable(ctx))
		}
		// Each password is new, so that no server can remember its result.
		return flood(200, func(at int64) error { return login(ctx, client, "noisy", fmt.Sprint(at)) })
	}
	panic("unknown role " + role)
}
