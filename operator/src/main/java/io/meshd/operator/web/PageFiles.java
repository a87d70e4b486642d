package io.meshd.operator.web;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The files of the page, from the class path. They contain nothing about this host, so everybody may have them. */
final class PageFiles {
    private static final Pattern OWN = Pattern.compile("/[a-z]+\\.(html|js|css|svg)");
    private static final Map<String, String> TYPES = Map.of("html", "text/html", "js", "text/javascript", "css",
            "text/css", "svg", "image/svg+xml");
    private static final Map<String, String> PLOTS = Map.of("/uplot.js", "uPlot.esm.js", "/uplot.css", "uPlot.min.css");

    private PageFiles() {}

    /** Returns the answer for a path. */
    static PageAnswer at(String path) throws PageRefusal, IOException {
        String name = path.equals("/") ? "/index.html" : path;
        Matcher own = OWN.matcher(name);
        if (own.matches()) {
            String plots = PLOTS.get(name);
            try (InputStream in = PageFiles.class
                    .getResourceAsStream(plots == null ? name.substring(1) : plots() + plots)) {
                if (in != null) {
                    return new PageAnswer(TYPES.get(own.group(1)) + "; charset=utf-8",
                            ByteBuffer.wrap(in.readAllBytes()));
                }
            }
        }
        throw new PageRefusal(HttpResponseStatus.NOT_FOUND, "There is no such page.");
    }

    /** A web jar has its version in its paths. */
    private static String plots() throws IOException {
        Properties jar = new Properties();
        try (InputStream in = PageFiles.class
                .getResourceAsStream("/META-INF/maven/org.webjars.npm/uplot/pom.properties")) {
            jar.load(Objects.requireNonNull(in, "uPlot is not on the class path"));
        }
        return "/META-INF/resources/webjars/uplot/" + jar.getProperty("version") + "/dist/";
    }
}
