module example {
    requires io.meshd.library;
    requires java.net.http;
}
