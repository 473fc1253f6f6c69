package main

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

// etcd's own tests have the same limit.
const linearizationTimeout = 5 * time.Minute

// judge returns the result of each check: "Success", "Failure: CAUSE" or "Timeout". A check that the validator has skipped
// has an empty result.
func judge(history []report.ClientReport, logs string) map[string]string {
	result := validate.ValidateAndReturnVisualize(logger, validate.Config{}, history, persistedRequests(logs), linearizationTimeout)
	check(result.Assumptions.Error())
	return map[string]string{
		"linearization": result.Linearization.String(),
		"watch":         result.Watch.String(),
		"serializable":  result.Serializable.String(),
	}
}

// falsify plants one fault in a history, which the validator must then reject. It takes the first client that fits,
// because the search for a valid order grows exponentially with the failed writes before the fault.
func falsify(history []report.ClientReport, fault string) []report.ClientReport {
	plant, known := map[string]func(*report.ClientReport) bool{
		"stale-read": repeatOldRead,
		"lost-write": addLostWrite,
		"lost-event": dropWatchResponse,
	}[fault]
	for i := range history {
		if known && plant(&history[i]) {
			return history
		}
	}
	check(fmt.Errorf("cannot plant the fault %q in this history", fault))
	return nil
}

// repeatOldRead gives a read the response to an earlier one, although the client has seen a newer revision in between.
func repeatOldRead(client *report.ClientReport) bool {
	ops := client.KeyValue
	for late := range ops {
		for early := range late {
			old, current := responseOf(ops[early]), responseOf(ops[late])
			if isLinearizableRead(ops[early]) && isLinearizableRead(ops[late]) &&
				reflect.DeepEqual(ops[early].Input, ops[late].Input) &&
				!reflect.DeepEqual(old.Range, current.Range) &&
				responseOf(ops[late-1]).Revision > old.Revision {
				ops[late].Output = old
				return true
			}
		}
	}
	return false
}

// addLostWrite adds an acknowledged write that left no trace: the client's next write gets the same revision.
func addLostWrite(client *report.ClientReport) bool {
	for i, op := range client.KeyValue {
		txn := op.Input.(model.EtcdRequest).Txn
		if txn == nil || responseOf(op).Error != "" || len(txn.Conditions) != 0 ||
			len(txn.OperationsOnSuccess) != 1 || txn.OperationsOnSuccess[0].Type != model.PutOperation {
			continue
		}
		put := txn.OperationsOnSuccess[0]
		put.Put.Value = model.ToValueOrHash("lost")
		lost := op
		lost.Input = model.EtcdRequest{Type: model.Txn, Txn: &model.TxnRequest{OperationsOnSuccess: []model.EtcdOperation{put}}}
		// The requests of one client must not overlap.
		lost.Return = op.Call + 1
		client.KeyValue[i].Call = lost.Return + 1
		client.KeyValue = slices.Insert(client.KeyValue, i, lost)
		return true
	}
	return false
}

// dropWatchResponse removes events from the middle of a watch.
func dropWatchResponse(client *report.ClientReport) bool {
	for i, watch := range client.Watch {
		responses := watch.Responses
		for j := 1; j+1 < len(responses); j++ {
			if len(responses[j-1].Events) > 0 && len(responses[j].Events) > 0 && len(responses[j+1].Events) > 0 {
				client.Watch[i].Responses = slices.Delete(responses, j, j+1)
				return true
			}
		}
	}
	return false
}

func isLinearizableRead(op porcupine.Operation) bool {
	request := op.Input.(model.EtcdRequest)
	return request.Type == model.Range && request.Range.Revision == 0 && responseOf(op).Range != nil
}

func responseOf(op porcupine.Operation) model.MaybeEtcdResponse {
	return op.Output.(model.MaybeEtcdResponse)
}
