package dev.quorate.web;

import dev.quorate.OperatorException;
import dev.quorate.app.activity.RequestBudget;

import java.io.IOException;

/// Passes each request to the API or to the dashboard.
public record Site(Handler api, Handler pages) implements Handler {
    @Override
    public Response handle(Request request) throws IOException, InterruptedException {
        return part(request).handle(request);
    }

    @Override
    public boolean readsStore(Request request) {
        return part(request).readsStore(request);
    }

    @Override
    public Response refuse(Request request, RequestBudget.ExceededException exceeded)
            throws IOException {
        return part(request).refuse(request, exceeded);
    }

    @Override
    public Response errorPage(OperatorException error) {
        return pages.errorPage(error);
    }

    private Handler part(Request request) {
        return Api.covers(request) ? api : pages;
    }
}
