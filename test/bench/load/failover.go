// Write downtime when the leader fails.
package main

import (
	"time"
)

func init() {
	workloads["kill"] = func(puts int) { failover("kill", "start", puts) }
	workloads["silence"] = func(puts int) { failover("pause", "resume", puts) }
}

// Measures the longest time without an acknowledged put, until `puts` that were sent after the fault have succeeded.
// One put leaves every 5 ms, whether or not the last was answered.
func failover(fault, remedy string, puts int) {
	type write struct{ sent, acknowledged time.Time }
	client, value := connect(endpoints[1:]), randomValue(smallBytes)
	writes, pace := make(chan write, 1000), time.NewTicker(5*time.Millisecond)
	go func() {
		for range pace.C {
			go func(sent time.Time) {
				if errorOf(client.Put(ctx, "failover", value)) == nil {
					writes <- write{sent, time.Now()}
				}
			}(time.Now())
		}
	}()
	var last time.Time
	for at := 0; at < puts; at++ {
		last = (<-writes).acknowledged
	}
	ask(fault, 0)
	var longest time.Duration
	for failed := time.Now(); puts > 0; {
		next := <-writes
		if gap := next.acknowledged.Sub(last); gap > longest {
			longest = gap
		}
		last = next.acknowledged
		if next.sent.After(failed) {
			puts--
		}
	}
	pace.Stop()
	show(figures{"downtimeMs": milliseconds(longest), "returnMs": elapsedMs(func() { ask(remedy, 0) })})
}
