package dev.quorate.manager.etcd.grpc;

import io.grpc.Attributes;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;

/// Records whether a call was ever written to a connection. If not, no server can have received it.
final class SendTracker extends ClientStreamTracer.Factory {
    private volatile boolean any;

    boolean any() {
        return any;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
            ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void streamCreated(Attributes transport, Metadata sentHeaders) {
                any = true;
            }
        };
    }
}
