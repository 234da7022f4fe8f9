// Watchers that are behind, and what they cost another client.
package main

import (
	"fmt"
	"log"

	"go.etcd.io/etcd/clientv3"
)

const resumedBytes = 10_000

func init() {
	works["resume"] = resume
	works["rewatch"] = rewatch
}

// One watcher reads `count` revisions again. The first round writes them.
func resume(count int) {
	const prefix = "/resume/"
	client := connect(endpoints)
	mark, err := client.Get(ctx, "resume-from")
	check(err)
	from := mark.Header.Revision
	if mark.Count > 0 {
		from = mark.Kvs[0].ModRevision
	} else {
		put(client, "resume-from", "")
		value := randomValue(resumedBytes)
		inParallel(manyCallers, count, func(at int) { put(client, fmt.Sprint(prefix, at), value) })
		ask("rest", 0)
	}
	watcher := connect(endpoints[1:2])
	measureBeside(endpoints, count, func() {
		hear(watcher.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(from)), count, resumedBytes)
	})
}

// All watchers are on one follower. It is killed, and then each prefix changes once. The client resumes them elsewhere.
func rewatch(watchers int) {
	const victim, putsTogether = 2, 10
	survivors := endpoints[:victim]
	writer, watcher, value := connect(survivors), connect(endpoints[victim:]), randomValue(smallBytes)
	prefixOf := func(at int) string { return fmt.Sprintf("/rewatch/%d/", at) }
	hearing := watchWith([]*clientv3.Client{watcher}, watchers, prefixOf, func(int) int { return 1 })
	watcher.SetEndpoints(endpoints...)
	if watchers%putsTogether != 0 {
		log.Fatalf("%d watchers are no multiple of %d", watchers, putsTogether)
	}
	measureBeside(survivors, watchers, func() {
		ask("kill", victim)
		inParallel(8, watchers/putsTogether, func(batch int) {
			var puts []clientv3.Op
			for at := 0; at < putsTogether; at++ {
				puts = append(puts, clientv3.OpPut(prefixOf(batch*putsTogether+at)+"task", value))
			}
			_, err := writer.Txn(ctx).Then(puts...).Commit()
			check(err)
		})
		hearing.Wait()
	})
	ask("start", victim)
}
