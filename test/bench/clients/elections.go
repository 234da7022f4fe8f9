// Leaders that fail, leaders on a starved host, and a cluster with nothing to do.
package main

import (
	"context"
	"fmt"
	"log"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

const (
	busyProcesses = 30
	steadyCallers = 16
	// Longer than etcd's slowest ordinary election.
	failoverTime = 4 * time.Second
)

func init() {
	works["kill"] = func(int) { failover("kill", "start") }
	works["silence"] = func(int) { failover("pause", "resume") }
	works["starved"] = starved
	works["idle"] = idle
}

// Measures the longest time without an acknowledged put. One leaves every 5 ms, whether or not the last was answered.
func failover(fault, remedy string) {
	client, value := connect(endpoints[1:]), randomValue(smallBytes)
	var guard sync.Mutex
	var longest time.Duration
	last := time.Now()
	pace := time.NewTicker(5 * time.Millisecond)
	go func() {
		for range pace.C {
			go func() {
				if _, err := client.Put(ctx, "failover", value); err != nil {
					return
				}
				guard.Lock()
				defer guard.Unlock()
				if gap := time.Since(last); gap > longest {
					longest = gap
				}
				last = time.Now()
			}()
		}
	}()
	time.Sleep(500 * time.Millisecond)
	measure(1, func() {
		ask(fault, 0)
		time.Sleep(failoverTime)
		pace.Stop()
	}, func(time.Duration) float64 {
		guard.Lock()
		defer guard.Unlock()
		if time.Since(last) > failoverTime/2 {
			log.Fatal("writes did not resume")
		}
		return milliseconds(longest)
	})
	ask(remedy, 0)
}

// Counts the changes of leader by the terms under which puts are acknowledged.
func starved(seconds int) {
	client, value := connect(endpoints), randomValue(objectBytes)
	first, err := client.Put(ctx, "/starved/0", value)
	check(err)
	terms := map[uint64]bool{first.Header.RaftTerm: true}
	for started := 0; started < busyProcesses; started++ {
		busy := exec.Command("sh", "-c", "while :; do :; done")
		busy.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		check(busy.Start())
		defer busy.Process.Kill()
	}
	running, stop := context.WithTimeout(ctx, time.Duration(seconds)*time.Second)
	defer stop()
	var guard sync.Mutex
	figures["failed puts"] = 0
	measure(seconds, func() {
		inParallel(steadyCallers, steadyCallers, func(at int) {
			for ; running.Err() == nil; time.Sleep(20 * time.Millisecond) {
				answer, err := client.Put(ctx, fmt.Sprint("/starved/", at), value)
				guard.Lock()
				if err != nil {
					figures["failed puts"]++
				} else if answer.Header.RaftTerm != 0 {
					terms[answer.Header.RaftTerm] = true
				}
				guard.Unlock()
			}
		})
	}, func(time.Duration) float64 { return float64(len(terms) - 1) })
}

// An operation is one millisecond of one node, so the nodes' CPU time comes out in thousandths of a core.
func idle(seconds int) {
	measure(seconds*1000*len(endpoints), func() { time.Sleep(time.Duration(seconds) * time.Second) }, milliseconds)
}
