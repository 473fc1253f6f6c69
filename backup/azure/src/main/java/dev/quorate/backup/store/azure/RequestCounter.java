package dev.quorate.backup.store.azure;

import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.policy.HttpPipelineSyncPolicy;

import dev.quorate.backup.store.StoreRequests;
import dev.quorate.backup.store.StoreRequests.Kind;
import dev.quorate.manager.spec.value.StoreAddress;

/// Counts the requests to a container. By default, a policy runs for each attempt.
final class RequestCounter extends HttpPipelineSyncPolicy {
    private final StoreAddress address;

    RequestCounter(StoreAddress address) {
        this.address = address;
    }

    @Override
    protected void beforeSendingRequest(HttpPipelineCallContext context) {
        HttpRequest request = context.getHttpRequest();
        boolean lists = String.valueOf(request.getUrl().getQuery()).contains("comp=list");
        StoreRequests.count(
                address, lists ? Kind.LIST : Kind.ofMethod(request.getHttpMethod().name()));
    }
}
