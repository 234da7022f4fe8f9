// Writes while long/trials/late-writes.ts isolates a node, and then checks that no key returned to an older value.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	ownedPrefix = "/late/owned/"
	roundKey    = ownedPrefix + "round"
	// These stop at their first error. So an old leader has more leftover entries than its successor writes slots.
	quitters = 48
	// Long enough that a node in the majority fails no write, even on a busy machine.
	majorityPatience = 30 * time.Second
)

func init() {
	workloads["late-writes"] = lateWrites
}

// A client that has one key, and one write in flight. Its values count up.
type owner struct {
	key                         string
	sent, acknowledged, watched int
	errors                      int
}

func (one *owner) put(within context.Context, client *clientv3.Client, bytes int) bool {
	one.sent++
	if _, err := client.Put(within, one.key, fmt.Sprintf("%-*d", bytes, one.sent)); err != nil {
		one.errors++
		return false
	}
	one.acknowledged = one.sent
	return true
}

// Tries the nodes in turn, each time with a newer value.
func (one *owner) putAtAny(nodes []*clientv3.Client, bytes int) {
	limited, cancel := context.WithTimeout(ctx, majorityPatience)
	defer cancel()
	for turn := one.sent; !one.put(limited, nodes[turn%len(nodes)], bytes); turn++ {
		check(limited.Err())
		time.Sleep(50 * time.Millisecond)
	}
}

// Prints a line, and waits until the trial has done its part.
func report(state string) {
	fmt.Println(state)
	_, err := fmt.Scanln(new(string))
	check(err)
}

// Each owner writes through `node` until its first error, and then once through another node.
func writeThrough(node int, owners []*owner, bytes int) {
	var others []*clientv3.Client
	for at := range endpoints {
		if at != node {
			other := connect(endpoints[at : at+1])
			defer other.Close()
			others = append(others, other)
		}
	}
	// The calls have no deadline, so the node learns only from a cancellation or a closed connection that a client has gone.
	cancelling, closing := connect(endpoints[node:node+1]), connect(endpoints[node:node+1])
	defer cancelling.Close()
	cancellable, cancel := context.WithCancel(ctx)
	var begun, ended sync.WaitGroup
	begun.Add(len(owners))
	ended.Add(len(owners))
	for at, one := range owners {
		within, client := cancellable, cancelling
		if at%2 == 1 {
			within, client = ctx, closing
		}
		go func(one *owner) {
			defer ended.Done()
			one.putAtAny([]*clientv3.Client{client}, bytes)
			begun.Done()
			for one.put(within, client, bytes) {
			}
			one.putAtAny(others, bytes)
		}(one)
	}
	for at := 0; at < quitters; at++ {
		go func(one owner) {
			for one.put(cancellable, cancelling, 0) {
			}
		}(owner{key: fmt.Sprint("/late/quitters/", at)})
	}
	begun.Wait()
	report("writing")
	cancel()
	closing.Close()
	ended.Wait()
}

// Watches the owners' keys from a revision until now. Returns the steps back to older values, and the last revision.
func stepsBack(client *clientv3.Client, owners map[string]*owner, fromRevision int64) ([]string, int64) {
	put(client, roundKey, "ended")
	steps := []string{}
	for answer := range client.Watch(ctx, ownedPrefix, clientv3.WithPrefix(), clientv3.WithRev(fromRevision)) {
		check(answer.Err())
		for _, event := range answer.Events {
			pair := event.Kv
			if string(pair.Key) == roundKey {
				return steps, pair.ModRevision
			}
			one := owners[string(pair.Key)]
			value, err := strconv.Atoi(strings.TrimSpace(string(pair.Value)))
			check(err)
			if value <= one.watched {
				steps = append(steps, fmt.Sprintf("%s went from %d to %d at revision %d", one.key, one.watched, value, pair.ModRevision))
			} else {
				one.watched = value
			}
		}
	}
	panic("a watch has ended")
}

// A round begins with the line "NODE BYTES". The client reports "writing" and "rewritten", and then the round's result.
func lateWrites(count int) {
	owners, byKey := make([]*owner, count), map[string]*owner{}
	for at := range owners {
		owners[at] = &owner{key: fmt.Sprint(ownedPrefix, at)}
		byKey[owners[at].key] = owners[at]
	}
	var node, bytes int
	for checkedUpTo := int64(0); ; {
		if _, err := fmt.Scanln(&node, &bytes); err != nil {
			return
		}
		writeThrough(node, owners, bytes)
		report("rewritten")
		client := connect(endpoints)
		steps, revision := stepsBack(client, byKey, checkedUpTo+1)
		checkedUpTo = revision
		errors := 0
		for _, one := range owners {
			if one.watched < one.acknowledged {
				log.Fatalf("lost: the value %d of %s", one.acknowledged, one.key)
			}
			errors, one.errors = errors+one.errors, 0
		}
		_, err := client.Compact(ctx, revision)
		check(err)
		client.Close()
		check(json.NewEncoder(os.Stdout).Encode(map[string]any{"errors": errors, "stepsBack": steps}))
	}
}
