// Callers that read and write the same few keys, and record every call for a linearizability check.
package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
)

const (
	registerKeys = 2
	// Then the callers move to new keys, which keeps each key's history short enough for a search.
	registerLifetime = 5 * time.Second
)

type object = map[string]any

// In the format of test/fixtures/crash/history-check.ts. Times are milliseconds since `began`.
type callHistory struct {
	sync.Mutex
	began       time.Time
	readOptions []clientv3.OpOption
	lastHeard   int64
	History     []object `json:"history"`
	Revisions   []object `json:"revisions"`
}

func (calls *callHistory) now() float64 { return milliseconds(time.Since(calls.began)) }

// Once a watcher has an event, no later call may miss its revision. The watcher itself may be behind, hence `calledAt`.
func (calls *callHistory) noteEvent(revision int64) {
	calls.Lock()
	defer calls.Unlock()
	if revision > calls.lastHeard {
		calls.lastHeard = revision
		calls.Revisions = append(calls.Revisions, object{"calledAt": 0, "returnedAt": calls.now(), "revision": revision, "isWrite": false})
	}
}

func (calls *callHistory) callRegisters(client *clientv3.Client, caller int, book *ledger) {
	lastRead := map[string]*mvccpb.KeyValue{}
	for at := 0; !book.isEnding.Load(); at++ {
		key := fmt.Sprint("/register/", int(time.Since(calls.began)/registerLifetime), "/", rand.Intn(registerKeys))
		value := fmt.Sprint(caller, "-", at)
		input, operation := object{"kind": "get", "key": key}, clientv3.OpGet(key, calls.readOptions...)
		switch rand.Intn(4) {
		case 0:
			input, operation = object{"kind": "put", "key": key, "value": value}, clientv3.OpPut(key, value)
		case 1:
			input = object{"kind": "cas", "key": key, "value": value, "expected": keyState(lastRead[key])}
			operation = compareAndSwap(key, lastRead[key], value)
		}
		calledAt := calls.now()
		limited, cancel := context.WithTimeout(ctx, time.Second)
		answer, err := client.Do(limited, operation)
		returnedAt := calls.now()
		cancel()
		call := object{"client": caller, "input": input, "calledAt": calledAt, "returned": nil}
		if err != nil {
			if !operation.IsGet() {
				calls.add(&calls.History, call)
			}
			time.Sleep(100 * time.Millisecond)
			continue
		}
		kind, revision, found := outcome(answer)
		output, isWrite := object{"kind": kind, "revision": revision}, kind == "put" || kind == "swapped"
		if isWrite {
			book.acknowledge(revision, key+"="+value)
		} else {
			output, lastRead[key] = object{"kind": kind, "found": keyState(found)}, found
		}
		call["returned"] = object{"at": returnedAt, "output": output}
		calls.add(&calls.History, call)
		calls.add(&calls.Revisions, object{"calledAt": calledAt, "returnedAt": returnedAt, "revision": revision, "isWrite": isWrite})
		time.Sleep(time.Duration(rand.Intn(20_000)) * time.Microsecond)
	}
}

func (calls *callHistory) add(list *[]object, entry object) {
	calls.Lock()
	defer calls.Unlock()
	*list = append(*list, entry)
}

func compareAndSwap(key string, expected *mvccpb.KeyValue, value string) clientv3.Op {
	var revision int64
	if expected != nil {
		revision = expected.ModRevision
	}
	isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
	return clientv3.OpTxn([]clientv3.Cmp{isUnchanged}, []clientv3.Op{clientv3.OpPut(key, value)}, []clientv3.Op{clientv3.OpGet(key)})
}

// `revision` is that of the store.
func outcome(answer clientv3.OpResponse) (kind string, revision int64, found *mvccpb.KeyValue) {
	switch txn := answer.Txn(); {
	case answer.Get() != nil:
		return "get", answer.Get().Header.Revision, firstOrNil(answer.Get().Kvs)
	case answer.Put() != nil:
		return "put", answer.Put().Header.Revision, nil
	case txn.Succeeded:
		return "swapped", txn.Header.Revision, nil
	default:
		return "notSwapped", txn.Header.Revision, firstOrNil(txn.Responses[0].GetResponseRange().Kvs)
	}
}

func firstOrNil(pairs []*mvccpb.KeyValue) *mvccpb.KeyValue {
	if len(pairs) == 0 {
		return nil
	}
	return pairs[0]
}

func keyState(pair *mvccpb.KeyValue) object {
	if pair == nil {
		return nil
	}
	return object{"value": string(pair.Value), "modRevision": pair.ModRevision}
}
