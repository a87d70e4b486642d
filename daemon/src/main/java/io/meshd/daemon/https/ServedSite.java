package io.meshd.daemon.https;

import io.meshd.config.ports.HttpsSite;
import io.meshd.daemon.stream.ServerCertificate;
import io.netty.handler.codec.http2.Http2SecurityUtil;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import javax.net.ssl.SSLException;

/** A site with its whole name, such as {@code wiki.mesh}, and its certificate. */
record ServedSite(String host, HttpsSite config, SslContext tls) {

    /** Browsers open only six connections of HTTP/1.1 to a site, which event streams would use up. */
    static SslContext tls(ServerCertificate certificate) throws SSLException {
        return SslContextBuilder.forServer(certificate.key(), certificate.chain()).sslProvider(SslProvider.JDK)
                .ciphers(Http2SecurityUtil.CIPHERS, SupportedCipherSuiteFilter.INSTANCE).sessionCacheSize(256)
                .applicationProtocolConfig(alpn(
                        ApplicationProtocolNames.HTTP_2,
                        ApplicationProtocolNames.HTTP_1_1, "http/1.0"))
                .build();
    }

    static ApplicationProtocolConfig alpn(String... protocols) {
        return new ApplicationProtocolConfig(ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT, protocols);
    }

    /** Whether a Host header means this site. The port may be any, because ssh and {@code forward} change it. */
    boolean isNamedBy(String authority) {
        return authority.replaceFirst("\\.?(:[0-9]{1,5})?$", "").equalsIgnoreCase(host);
    }

    boolean isSameService(ServedSite other) {
        return host.equals(other.host) && forRequests().equals(other.forRequests());
    }

    /** These options do not concern requests that run. */
    private HttpsSite forRequests() {
        return config.with(HttpsSite.Option.REDIRECT).with(HttpsSite.Option.ALLOW_BYPASS);
    }
}
