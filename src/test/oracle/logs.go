package main

import (
	"os"
	"path/filepath"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// persistedRequests returns the requests in the members' Raft logs. No member needs the whole log: etcd's reader merges
// the logs, and fails if an entry is in none.
//
// That reader panics on a request that its own clients never send, so it gets copies without the manager's two queries.
// Any other request of the manager still fails the test.
func persistedRequests(logs string) []model.EtcdRequest {
	scratch := must(os.MkdirTemp("", "oracle"))
	defer os.RemoveAll(scratch)
	wal.SegmentSizeBytes = 1 << 20 // etcd would allocate 64 MB for each copy.
	var copies []string
	for _, member := range must(os.ReadDir(logs)) {
		target := filepath.Join(scratch, member.Name())
		copyWithoutQueries(filepath.Join(logs, member.Name()), target)
		copies = append(copies, target)
	}
	return must(report.PersistedRequests(logger, copies))
}

func copyWithoutQueries(source, target string) {
	state, entries, err := report.ReadWAL(logger, source)
	check(err)
	for _, entry := range entries {
		if isQuery(entry) {
			entry.Data = nil
		}
	}
	log := must(wal.Create(logger, datadir.ToWALDir(target), nil))
	check(log.Save(state, entries))
	check(log.Close())
}

// isQuery reports whether an entry asks for the alarms or the authentication status. etcd sends both through Raft.
func isQuery(entry *raftpb.Entry) bool {
	var request pb.InternalRaftRequest
	if entry.GetType() != raftpb.EntryNormal || proto.Unmarshal(entry.Data, &request) != nil {
		return false
	}
	return request.AuthStatus != nil || request.Alarm != nil && request.Alarm.Action == pb.AlarmRequest_GET
}
