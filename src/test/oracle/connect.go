package main

import (
	"crypto/tls"
	"io"
	"math/rand/v2"
	"net"
	"net/url"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// clientConfig describes a client that follows the cluster's voters, and reads its certificate again for each connection.
func clientConfig() clientv3.Config {
	config := clientv3.Config{
		Endpoints:        strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ","),
		AutoSyncInterval: time.Second,
		Logger:           zap.NewNop(),
	}
	if strings.HasPrefix(config.Endpoints[0], "https:") {
		files := transport.TLSInfo{
			TrustedCAFile: os.Getenv("ETCDCTL_CACERT"),
			CertFile:      os.Getenv("ETCDCTL_CERT"),
			KeyFile:       os.Getenv("ETCDCTL_KEY"),
		}
		config.TLS = must(files.ClientConfig())
		config.TLS.NextProtos = []string{"h2"}
	}
	return config
}

// startRelay returns an address that passes each connection to a random voter, because etcd's recording client supports
// neither TLS nor membership changes. The relay copies bytes, so it cannot repeat or reorder a request.
func startRelay() string {
	config := clientConfig()
	cluster := must(clientv3.New(config))
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for {
			go forward(must(listener.Accept()), cluster.Endpoints(), config.TLS)
		}
	}()
	return listener.Addr().String()
}

// forward connects a client to one of the voters that answer, until either side closes the connection.
func forward(client net.Conn, voters []string, secure *tls.Config) {
	defer client.Close()
	for _, i := range rand.Perm(len(voters)) {
		member, err := tls.DialWithDialer(&net.Dialer{Timeout: requestTimeout}, "tcp", must(url.Parse(voters[i])).Host, secure)
		if err != nil {
			continue
		}
		go func() {
			io.Copy(member, client)
			member.Close()
		}()
		io.Copy(client, member)
		return
	}
}
