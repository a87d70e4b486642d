"""A gRPC service on loopback. With the arguments TARGET ROOT it is the client, and prints what it gets."""
import concurrent.futures, queue, sys, grpc


def who(request, context):
    context.set_trailing_metadata([("size", str(len(request)))])
    return dict(context.invocation_metadata())["meshd-host"].encode() + request


def serve():
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(), [grpc.method_handlers_generic_handler("test", {
        "who": grpc.unary_unary_rpc_method_handler(who),
        "echo": grpc.stream_stream_rpc_method_handler(lambda requests, _: (one.upper() for one in requests)),
        "fail": grpc.unary_unary_rpc_method_handler(lambda _, call: call.abort(grpc.StatusCode.NOT_FOUND, "gone")),
    })])
    server.add_insecure_port("127.0.0.1:50051")
    server.start()
    server.wait_for_termination()


def call(target, root):
    channel = grpc.secure_channel(target, grpc.ssl_channel_credentials(open(root, "rb").read()))
    answer, done = channel.unary_unary("/test/who").with_call(b" " * 3_000_000, timeout=30)
    print(answer.strip().decode(), len(answer), dict(done.trailing_metadata())["size"])
    # Each request waits for the answer to the one before.
    requests = queue.Queue()
    answers = channel.stream_stream("/test/echo")(iter(requests.get, None), timeout=30)
    for word in b"a", b"b":
        requests.put(word)
        print(next(answers).decode())
    requests.put(None)
    print(list(answers), answers.code().name)
    for method in "fail", "missing":
        print(channel.unary_unary("/test/" + method).future(b"", timeout=30).code().name)


call(*sys.argv[1:]) if sys.argv[1:] else serve()
