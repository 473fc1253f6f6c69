package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/model"
)

// modelKeys replays the members' logs on etcd's model, and returns its keys at a revision.
func modelKeys(logs string, revision int64) []string {
	replay := model.NewReplay(persistedRequests(logs))
	created := createRevisions(replay, revision)
	keys, values, leases := must(replay.StateForRevision(revision)).KeysValueLeases()
	lines := []string{}
	for i, key := range keys {
		lines = append(lines, describe(key, values[i], created[key], leases[i]))
	}
	return lines
}

// createRevisions reads the model's events, because its state has no create revisions.
func createRevisions(replay *model.EtcdReplay, until int64) map[string]int64 {
	created := map[string]int64{}
	for _, event := range replay.Events {
		if event.IsCreate && event.Revision <= until {
			created[event.Key] = event.Revision
		}
	}
	return created
}

// servedKeys returns the keys of a running etcd. A key whose lease does not exist adds a line that the model never has.
func servedKeys() []string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	etcd := must(clientv3.New(clientConfig()))
	lines := []string{}
	for _, kv := range must(etcd.Get(ctx, "", clientv3.WithPrefix())).Kvs {
		value := model.ValueRevision{Value: model.ToValueOrHash(string(kv.Value)), ModRevision: kv.ModRevision, Version: kv.Version}
		lines = append(lines, describe(string(kv.Key), value, kv.CreateRevision, kv.Lease))
		if kv.Lease != 0 && must(etcd.TimeToLive(ctx, clientv3.LeaseID(kv.Lease))).TTL <= 0 {
			lines = append(lines, fmt.Sprintf("lease %x does not exist", kv.Lease))
		}
	}
	return lines
}

// describe formats a key. The model keeps only the hash of a long value.
func describe(key string, v model.ValueRevision, created, lease int64) string {
	return fmt.Sprintf("%s value=%s hash=%x create=%d mod=%d version=%d lease=%x",
		key, v.Value.Value, v.Value.Hash, created, v.ModRevision, v.Version, lease)
}
