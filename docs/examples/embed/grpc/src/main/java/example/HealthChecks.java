package example;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.meshd.library.MeshHost;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;

/** Serves gRPC's health check to the mesh, and asks another host for its health. Arguments: a directory and that host. */
public class HealthChecks {

    private static final int PORT = 50051;

    public static void main(String[] arguments) throws IOException, InterruptedException {
        try (MeshHost mesh = MeshHost.join(Path.of(arguments[0]), System.getenv("MESHD_JOIN"))) {
            Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                    .addService(new HealthStatusManager().getHealthService()).intercept(new PeersOnly(mesh)).build()
                    .start();
            mesh.expose(PORT, (InetSocketAddress) server.getListenSockets().getFirst());

            ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", mesh.forward(arguments[1], PORT).number())
                    .usePlaintext().build();
            var answer = HealthGrpc.newBlockingStub(channel).withWaitForReady()
                    .check(HealthCheckRequest.getDefaultInstance());
            System.out.println(arguments[1] + " is " + answer.getStatus());
            server.awaitTermination();
        }
    }

    /** Programs of this machine reach the port on loopback too, but they are no peers. */
    private record PeersOnly(MeshHost mesh) implements ServerInterceptor {

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(ServerCall<Q, A> call, Metadata headers,
                ServerCallHandler<Q, A> next) {
            var caller = mesh.peer((InetSocketAddress) call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
            if (caller.isEmpty()) {
                call.close(Status.PERMISSION_DENIED, new Metadata());
                return new ServerCall.Listener<>() {};
            }
            System.out.println("asked by " + caller.get().name());
            return next.startCall(call, headers);
        }
    }
}
