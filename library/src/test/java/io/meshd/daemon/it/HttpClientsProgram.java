package io.meshd.daemon.it;

import io.meshd.library.MeshHost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import okhttp3.OkHttpClient;
import okhttp3.Request;
import okhttp3.Response;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SchemePortResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.apache.hc.client5.http.classic.methods.HttpGet;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.DefaultHttpClientConnectionOperator;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.io.HttpClientConnectionOperator;
import org.apache.hc.client5.http.ssl.TlsSocketStrategy;

/** Fetches a page with two libraries, uploads, and exits without closing its host. Its argument is a directory. */
final class HttpClientsProgram {

    private static final String PAGE = "http://web/page";

    private HttpClientsProgram() {}

    @SuppressWarnings("SystemOut")
    static void main(String[] arguments) throws IOException {
        MeshHost mesh = MeshHost.join(Path.of(arguments[0]), System.getenv("MESHD_JOIN"));
        OkHttpClient okHttp = new OkHttpClient.Builder().socketFactory(mesh.socketFactory()).dns(mesh::lookup).build();
        try (Response response = okHttp.newCall(new Request.Builder().url(PAGE).build()).execute();
                CloseableHttpClient apache = apache(mesh);
                Socket printer = mesh.connect("web", 9100)) {
            System.out.println(response.body().string());
            byte[] page = apache.execute(new HttpGet(PAGE),
                    answer -> answer.getEntity().getContent().readNBytes(1 << 16));
            System.out.println(new String(page, StandardCharsets.UTF_8));
            printer.getOutputStream().write(new byte[200_000]);
        }
    }

    private static CloseableHttpClient apache(MeshHost mesh) {
        DnsResolver names = new SystemDefaultDnsResolver() {
            @Override
            public InetAddress[] resolve(String host) throws UnknownHostException {
                return mesh.getAllByName(host);
            }
        };
        return HttpClients.custom().setConnectionManager(new PoolingHttpClientConnectionManagerBuilder() {
            @Override
            protected HttpClientConnectionOperator createConnectionOperator(SchemePortResolver ports,
                    DnsResolver unused,
                    TlsSocketStrategy tls) {
                return new DefaultHttpClientConnectionOperator(_ -> mesh.socketFactory().createSocket(), ports, names,
                        scheme -> scheme.equals("https") ? tls : null);
            }
        }.build()).build();
    }
}
