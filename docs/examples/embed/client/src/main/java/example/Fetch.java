package example;

import io.meshd.library.MeshHost;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;

/** Prints a page of the mesh. Arguments: a directory and a URL. */
public class Fetch {

    public static void main(String[] arguments) throws IOException, InterruptedException {
        try (MeshHost mesh = MeshHost.join(Path.of(arguments[0]), System.getenv("MESHD_JOIN"));
                HttpClient client = HttpClient.newBuilder().proxy(mesh.proxy().selector()).build()) {
            HttpRequest request = HttpRequest.newBuilder(URI.create(arguments[1])).build();
            System.out.println(client.send(request, BodyHandlers.ofString()).body());
        }
    }
}
