import io.meshd.library.MeshHost;
import io.meshd.library.MeshSocketFactory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;

/** Greets peers by HTTP with an answer from PostgreSQL on the host db. Arguments: a directory and an invitation. */
public class Greeter {

    private static final String DATABASE = "jdbc:postgresql://db/postgres?user=postgres&socketFactory=Greeter$Sockets";
    private static MeshHost mesh;

    /** The driver creates this class by its name. */
    public static class Sockets extends MeshSocketFactory {
        public Sockets() {
            super(mesh);
        }
    }

    public static void main(String[] arguments) throws IOException {
        mesh = MeshHost.join(Path.of(arguments[0]), arguments[1]);
        Runtime.getRuntime().addShutdownHook(new Thread(mesh::close));
        try (var server = mesh.listen(80)) {
            System.out.println("serving http://" + mesh.name());
            while (true) {
                Socket client = server.accept();
                Thread.startVirtualThread(() -> greet(client));
            }
        }
    }

    private static void greet(Socket client) {
        try (client; var database = DriverManager.getConnection(DATABASE)) {
            client.setSoTimeout(10_000);
            var request = new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
            request.lines().takeWhile(line -> !line.isEmpty()).forEach(System.out::println);
            var rows = database.createStatement().executeQuery("select version()");
            rows.next();
            String who = mesh.peer(client).map(peer -> peer.name() + " of " + peer.groups()).orElse("stranger");
            client.getOutputStream().write(("HTTP/1.0 200 OK\r\n\r\nHello " + who + ", db runs " + rows.getString(1))
                    .getBytes(StandardCharsets.UTF_8));
        } catch (IOException | SQLException e) {
            e.printStackTrace();
        }
    }
}
