package example;

import io.meshd.library.MeshHost;
import io.meshd.library.MeshPeer;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestAttribute;
import org.springframework.web.bind.annotation.RestController;

/** Serves only the mesh, knows its caller, and queries PostgreSQL on the host db. */
@SpringBootApplication
public class Application {

    public static void main(String[] arguments) {
        SpringApplication.run(Application.class, arguments);
    }

    @Bean
    MeshHost mesh(@Value("${mesh.directory:mesh}") String directory) throws IOException {
        return MeshHost.join(Path.of(directory), System.getenv("MESHD_JOIN"));
    }

    @Bean
    DataSource database(MeshHost mesh) throws IOException {
        int port = mesh.forward("db", 5432).number();
        return DataSourceBuilder.create().url("jdbc:postgresql://127.0.0.1:" + port + "/postgres").username("postgres")
                .build();
    }

    @Bean
    ApplicationRunner expose(MeshHost mesh, Environment environment) {
        return _ -> {
            int port = environment.getRequiredProperty("local.server.port", Integer.class);
            mesh.expose(80, new InetSocketAddress("127.0.0.1", port));
            System.out.println("serving http://" + mesh.name());
        };
    }

    /** Programs of this machine reach the port on loopback too, but they are no peers. */
    @Bean
    Filter peersOnly(MeshHost mesh) {
        return (request, response, chain) -> {
            var caller = mesh.peer(new InetSocketAddress(request.getRemoteAddr(), request.getRemotePort()));
            if (caller.isPresent()) {
                request.setAttribute("caller", caller.get());
                chain.doFilter(request, response);
            } else {
                ((HttpServletResponse) response).sendError(HttpServletResponse.SC_FORBIDDEN);
            }
        };
    }

    @RestController
    record Greetings(JdbcClient database) {

        @GetMapping(path = "/", produces = "text/plain")
        String greet(@RequestAttribute MeshPeer caller) {
            String version = database.sql("select version()").query(String.class).single();
            return "Hello " + caller.name() + " of " + caller.groups() + ", db runs " + version;
        }
    }
}
