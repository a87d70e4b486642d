package io.meshd.daemon.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BrowserCheckTest {

    @ParameterizedTest
    @ValueSource(strings = {"GET / HTTP/1.0\r\nHost: localhost\r\nAccept: */*\r\n\r\n",
            "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\nhi",
            "{\"command\": \"switch\", \"lamp\": \"kitchen\", \"state\": \"on\"}"})
    void whatCameInOnePieceIsPassedOnInOne(String request) throws IOException {
        List<String> writes = new ArrayList<>();
        OutputStream target = new OutputStream() {
            @Override
            public void write(int one) {
                writes.add(Character.toString(one));
            }

            @Override
            public void write(byte[] bytes, int from, int count) {
                writes.add(new String(bytes, from, count, US_ASCII));
            }
        };

        try (Socket client = new Socket()) {
            new BrowserCheck(client, Set.of(), () -> {}).pass(new ByteArrayInputStream(request.getBytes(US_ASCII)),
                    target);
        }

        assertThat(writes).containsExactly(request);
    }
}
