// A client that makes small puts during some work. It is another process, so that the work's garbage collector does
// not delay it.
package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

func init() {
	workloads["bystander"] = bystander
}

// Prints a line after `warmUp` puts. It goes on until its input ends, and prints its slowest put in milliseconds.
func bystander(warmUp int) {
	client, value := connect(endpoints), randomValue(smallBytes)
	inParallel(1, warmUp, func(int) { put(client, "small", value) })
	fmt.Println("ready")
	ended := make(chan error, 1)
	go func() {
		_, err := io.ReadAll(os.Stdin)
		ended <- err
	}()
	var slowest time.Duration
	for ; len(ended) == 0; time.Sleep(time.Millisecond) {
		began := time.Now()
		put(client, "small", value)
		if took := time.Since(began); took > slowest {
			slowest = took
		}
	}
	fmt.Println(milliseconds(slowest))
}

// Returns the time of the slowest put of a bystander, in milliseconds.
func slowestPutDuring(work func()) (slowest float64) {
	child := exec.Command(os.Args[0], append([]string{os.Args[1], os.Args[2], os.Args[3], "bystander", "100"}, endpoints...)...)
	child.Stderr = os.Stderr
	input, err := child.StdinPipe()
	check(err)
	output, err := child.StdoutPipe()
	check(err)
	check(child.Start())
	_, err = fmt.Fscanln(output, new(string))
	check(err)
	work()
	check(input.Close())
	must(fmt.Fscanln(output, &slowest))
	check(child.Wait())
	return slowest
}
