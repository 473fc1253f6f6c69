// Oracle judges a cluster with the clients, the model and the validator of etcd's robustness tests. RobustnessIT runs it.
//
//	oracle record HISTORY                 sends requests to an empty cluster, and saves them with their responses
//	oracle validate HISTORY LOGS [FAULT]  checks linearizability, watches and reads of old revisions
//	oracle model LOGS REVISION            prints the model's keys at a revision
//	oracle served                         prints the keys of a running etcd in the same form
//
// The ETCDCTL_* variables name the cluster. LOGS has a data directory for every member that ever existed, of which only
// member/wal is read. Each command prints one JSON document, and exits with 1 only if it has no result.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"

	"go.uber.org/zap"
)

var logger = must(zap.NewDevelopment(zap.IncreaseLevel(zap.ErrorLevel), zap.AddStacktrace(zap.FatalLevel)))

func main() {
	result := json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr // etcd's validator prints the differences that it finds.
	check(result.Encode(run(os.Args[1:])))
}

func run(args []string) any {
	switch {
	case len(args) == 2 && args[0] == "record":
		return record(args[1], os.Stdin)
	case len(args) == 3 && args[0] == "validate":
		return judge(loadHistory(args[1]), args[2])
	case len(args) == 4 && args[0] == "validate":
		return judge(falsify(loadHistory(args[1]), args[3]), args[2])
	case len(args) == 3 && args[0] == "model":
		return modelKeys(args[1], must(strconv.ParseInt(args[2], 10, 64)))
	case len(args) == 1 && args[0] == "served":
		return servedKeys()
	}
	check(errors.New("usage: oracle record HISTORY | validate HISTORY LOGS [FAULT] | model LOGS REVISION | served"))
	return nil
}

// check ends the program on an error. No command can continue after one.
func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
