package io.meshd.operator.web;

import io.netty.handler.codec.http.HttpResponseStatus;

/** Says why a request is not answered. The page shows the message. */
final class PageRefusal extends Exception {
    private static final long serialVersionUID = 1;

    private final int status;

    PageRefusal(HttpResponseStatus status, String message) {
        super(message, null, false, false);
        this.status = status.code();
    }

    HttpResponseStatus status() {
        return HttpResponseStatus.valueOf(status);
    }
}
